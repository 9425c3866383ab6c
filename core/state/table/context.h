// What the parts of a set's state machine share while one entry is applied: the table, the set's
// time and counters, and where outputs go. Owned by Machine; apply thread only.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <absl/container/btree_set.h>
#include <absl/container/flat_hash_map.h>

#include "core/base/bytes.h"
#include "core/base/calendar.h"
#include "core/message/command.h"
#include "core/message/fold.h"
#include "core/message/losses.h"
#include "core/message/output.h"
#include "core/message/topic.h"
#include "core/queue/parking.h"
#include "core/state/table/campus_rows.h"
#include "core/state/table/cost.h"
#include "core/state/table/expiries.h"
#include "core/state/table/kv.h"
#include "core/state/table/layout.h"
#include "core/state/table/ledger.h"
#include "core/state/table/shortage_rows.h"
#include "core/state/table/split_row.h"
#include "core/state/table/spread_row.h"
#include "core/trace/notes.h"

namespace causeway::state {

// Counters of the replicated state (promise 6: what was made = what became of it + what is
// pending).
struct Counters {
    struct Inbox {
        std::uint64_t made = 0;
        std::uint64_t acknowledged = 0;
        std::uint64_t expired = 0;
        std::uint64_t evicted = 0;        // the inbox was full
        std::uint64_t session_ended = 0;  // the session ended with messages pending
        std::uint64_t handed_over = 0;    // to another member of a shared subscription
        // Both halves of a split count what was pending as made. Each counts here the other's
        // share.
        std::uint64_t moved = 0;
        bool operator==(const Inbox&) const = default;
    } inbox{};
    struct Queue {
        std::uint64_t made = 0;
        std::uint64_t acknowledged = 0;
        std::uint64_t expired = 0;
        std::uint64_t dead_lettered = 0;  // moved to a dead-letter queue, or dropped
        std::uint64_t evicted = 0;        // a forced output met a full queue
        std::uint64_t moved = 0;
        bool operator==(const Queue&) const = default;
    } queue{};
    std::uint64_t sink_made = 0;
    std::uint64_t sink_delivered = 0;
    std::uint64_t sink_dead_lettered = 0;
    std::uint64_t sink_evicted = 0;
    std::uint64_t self_made = 0;
    std::uint64_t self_done = 0;
    std::uint64_t publishes = 0;
    std::uint64_t publishes_refused = 0;
    std::uint64_t retained_evicted = 0;  // a forced output met a full table of retained messages
    struct Peer {
        std::uint64_t made = 0;  // items for other sets
        std::uint64_t acknowledged = 0;
        std::uint64_t evicted = 0;
        std::uint64_t accepted = 0;  // items from other sets; each is exactly one of:
        std::uint64_t done = 0;      // applied
        std::uint64_t expired = 0;   // its message was too old
        std::uint64_t invalid = 0;   // no item: bytes of a newer version, or damaged
        bool operator==(const Peer&) const = default;
    } peer{};
    std::uint64_t subscribes_timed_out = 0;  // filters refused because another set did not answer
    std::uint64_t fences_evicted = 0;
    std::uint64_t events_dropped = 0;  // too many waited for the rules
    // Messages that it has held as a partner, and that it got back from one in order or late.
    std::uint64_t cover_held = 0;
    std::uint64_t cover_returned = 0;
    std::uint64_t cover_late = 0;

    // Sums up what several sets counted.
    Counters& operator+=(const Counters& other);
    friend bool operator==(const Counters&, const Counters&) = default;
};

// One record, written with each commit.
struct Meta {
    SetMs time = 0;
    std::uint64_t next_epoch = 1;
    std::uint64_t next_id = 1;  // of sessions and queues; never used again
    std::uint64_t next_body = 1;
    std::uint64_t next_work = 1;
    StreamId next_stream = 1;
    std::uint64_t retained_messages = 0;
    std::uint64_t retained_bytes = 0;
    StateLimits limits;
    Counters counters;
    Losses losses{};                      // that no operator has cleared; from level 21 on
    std::uint64_t first_owned_epoch = 0;  // the first that was given at level 21; 0: none yet
    SetMs written_ages_since = 0;         // when it rose to level 22; 0: not yet
    RecentExpiries expiries{};
    // The search for abandoned sessions that hold bytes (session/absences.h).
    struct Sweep {
        SetMs at = 0;  // of its next slice; 0: there is no search
        SetMs after_left_at = 0;
        std::uint64_t after_id = 0;
    } sweep{};
    Calendar calendar{};  // from level 22 on
};

void encode(const Meta& meta, std::string& out);
bool decode(std::string_view in, Meta& out);

// A will, a delayed message or an event that waits for the leader to evaluate rules and propose
// kSelfPublish.
struct SelfItem {
    std::uint64_t n = 0;
    std::string topic;
    std::string body;
    std::string client_id;
    std::uint8_t qos = 0;
    bool retain = false;
    std::string event;  // of an event: event.h; `topic` and `body` are of its message
    SetMs at = 0;       // when it was made
};

// A gateway loop's stream that lives. The leader watches its gateway (INV-dead-gateway).
struct LiveStream {
    StreamId stream = 0;
    std::uint64_t node = 0;
    std::uint64_t boot = 0;
    std::uint32_t loop = 0;
    friend bool operator==(const LiveStream&, const LiveStream&) = default;
};

// A QoS 0 publish that other sets have subscribers of: a kPublish command, not in any log. Their
// leaders give it to Machine::publish_unlogged. The `seq` of its header is the item of
// the stream to them that it must come behind; 0: none.
struct UnloggedPeers {
    std::vector<GroupId> sets;  // ascending
    std::string frame;
    Term term;  // in which the leader took it
};

// What applying a batch of entries gave.
// A client's publish to a platform's topic that had no subscriber.
struct UnservedPublish {
    std::string client_id;
    std::string topic;
};

struct Outputs {
    std::vector<StreamOutputs> streams;  // few: one per gateway loop; in order of first use
    std::vector<CommandResult> leader;   // results of commands of stream 0, by their seq
    std::vector<SelfItem> self_items;
    std::vector<std::string> ready_queues;  // something became receivable
    std::vector<std::string> ready_sinks;   // something was put into the outbox
    std::vector<GroupId> ready_peers;       // sets that have new items; each once
    std::vector<UnloggedPeers> unlogged_peers;
    std::uint64_t unlogged_dropped = 0;        // for other sets, and had no room
    std::vector<std::string> changed_records;  // keys
    std::vector<std::string> refused_qos0;     // the ids of clients whose publish had no room
    std::vector<UnservedPublish> unserved;
    Losses losses;                             // for the program's log
    std::uint64_t late_messages = 0;
    std::string slow_readers;  // as StreamOutputs has them; each entry with commands writes it anew
    std::vector<LiveStream> opened;
    std::vector<StreamId> closed;  // declared dead
    trace::Notes steps;
    ApplyCostMeter* meter = nullptr;  // The caller may set it to learn what applying costs.

    StreamOutputs& stream(StreamId id) {
        for (StreamOutputs& stream : streams) {
            if (stream.stream == id) {
                return stream;
            }
        }
        streams.emplace_back().stream = id;
        return streams.back();
    }
    void clear() { *this = Outputs{}; }
};

// Of two times, of which 0 is none.
constexpr SetMs earlier(SetMs a, SetMs b) { return a == 0 || (b != 0 && b < a) ? b : a; }

struct Timer {
    enum class Kind : std::uint8_t { kSession, kQueue, kSubscribe, kRetained, kFormerOwner };
    SetMs at = 0;
    Kind kind{};
    std::uint64_t id = 0;
    auto operator<=>(const Timer&) const = default;  // NOLINT(modernize-use-nullptr): no pointer
};

// Bytes of messages that one entry takes out of the table to send them on, with a step and without.
// The rest waits for the next step: a frame and the ring of outputs have room for so much, and the
// leader makes steps as fast as its links take it.
inline constexpr std::uint64_t kReplayStepBytes = 4U << 20;
inline constexpr std::uint64_t kReplayAtOnceBytes = 256U << 10;

// More numbers than a cluster can have given out in one queue after its data was copied.
inline constexpr std::uint64_t kSkippedNumbers = 1'000'000'000'000;

// What one entry has pushed to gateways so far, and what it has filled.
struct EntryPushes {
    std::uint64_t bytes = 0;  // that its deliveries take on a link, about
    // This takes the place of Context::replay_left for the places that acknowledgements free.
    std::uint64_t refill_left = kReplayStepBytes;
    // What was sent above QoS 0 to each session without an inbox, by its id.
    absl::flat_hash_map<std::uint64_t, std::uint64_t> direct_bytes{};
    absl::btree_set<std::uint64_t> filled_inboxes{};  // of sessions that refuse then
    std::vector<ExhaustedOwnerShare> filled_shares{};
};

// What a half knows of its split, from the end of that entry until its ghosts are erased.
struct Half {
    GroupId other;  // 0: the set is no half
    bool child = false;
    // The item at hand was sent to both halves, and each performs only its own share.
    bool for_both = false;
    std::uint64_t first_epoch = 0;  // that was given after the split
};

struct Context {
    Kv& kv;
    Meta meta;
    Outputs* out = nullptr;              // set during apply
    const SharedBytes* entry = nullptr;  // the bytes views of the current command point into
    bool logged = false;                 // an entry is applied: only then may the state change
    bool from_event = false;             // what rules made of an event is performed
    absl::btree_set<Timer> timers;
    Layout layout;
    std::uint64_t replay_left = 0;  // bytes; above 0 one message more may be taken, of any size
    EntryPushes pushes{};
    SplitRow split{};
    Half half{};
    SpreadRow spread{};
    SessionGraceAfterPromotionRow grace{};
    bool repeated = false;                   // the publish at hand was accepted before
    SetMs held_since = 0;                    // when a partner took the message at hand; 0: none did
    bool late = false;                       // and it may have been overtaken
    absl::btree_set<GroupId> with_covers{};  // the peers whose rows have a PeerCover
    ShortageRow shortages{};
    UsageLedger ledger{kv};

    // What nobody can refuse any more is kept beyond the limit of its target.
    [[nodiscard]] bool may_exceed_limits() const {
        return !below_level_21() && !meta.limits.disk_low;
    }

    [[nodiscard]] bool parks() const { return meta.limits.parked_bytes_max != kNoParking; }

    // The holder that a command names, or none below level 21.
    [[nodiscard]] std::string_view holder_of(std::string_view named) const {
        return below_level_21() ? std::string_view() : named;
    }

    // The stream was one of the other campus, whose clients still have time to come over.
    [[nodiscard]] bool is_in_grace(StreamId stream) const {
        return stream < grace.first_new_channel_id;
    }

    // What is stored for this client, topic or key belongs to the other half. Nothing acts on it.
    [[nodiscard]] bool is_ghost(std::string_view key) const {
        return half.other && layout.owner(key) == half.other;
    }

    // A command for this key is answered kMoved.
    [[nodiscard]] bool has_moved(std::string_view key) const {
        return !below_level_12() && !layout.owns(key);
    }

    // Effect: records that something acknowledged was dropped although nobody chose that. An
    // expiry, a retention time, an operator's purge and QoS 0 are no losses.
    void lose(Loss cause, std::string_view whose, std::uint64_t count = 1) {
        out->losses.add(cause, whose, count, date(), date());
        if (!below_level_21()) {
            meta.losses.add(cause, whose, count, date(), date());
        }
    }

    // Effect: records that messages ended unread, by an age that somebody wrote.
    void note_expiry(ExpiryCause cause, std::string_view whose, std::uint64_t count = 1) {
        if (count != 0 && !below_level_22()) {
            meta.expiries.record_expiry(cause, whose, count, now());
        }
    }

    void spend(std::uint64_t cost) const {
        if (out != nullptr && out->meter != nullptr) {
            out->meter->add_cost(cost);
        }
    }
    void count_replay(std::uint64_t bytes) { replay_left -= std::min(replay_left, bytes); }
    void begin_entry(const SharedBytes& bytes, Outputs& outputs) {
        out = &outputs;
        entry = &bytes;
        logged = true;
        replay_left = kReplayAtOnceBytes;
        pushes = {};
    }

    [[nodiscard]] SetMs now() const { return meta.time; }
    // How much of the set time since `at` has passed while the set did not run. It counts for ages
    // that somebody wrote, and not for defaults.
    [[nodiscard]] std::uint64_t downtime_since(SetMs at) const {
        return meta.calendar.downtime_since(at);
    }
    // Set time is for ages. Whatever is shown as a date, or goes to another set, is converted.
    [[nodiscard]] const Calendar& calendar() const { return meta.calendar; }
    [[nodiscard]] DateMs date() const { return now() + meta.calendar.offset(); }
    // Whether an expiry has come, of which 0 is none: see Calendar::end_of().
    [[nodiscard]] bool has_expired(SetMs expires_at) const {
        return expires_at != 0 && meta.calendar.end_of(expires_at) <= now();
    }
    // When the hub accepted the message at hand.
    [[nodiscard]] SetMs accepted_at() const { return held_since != 0 ? held_since : now(); }

    // Each of these returns whether the entry at hand is older than that format level. A killed
    // node's state is in its log, so an entry must be replayed by the rules of the release that
    // logged it (docs/formats/levels.md). Logs hold the levels 0, 5, 12, 21 and 22, and level 3
    // after an item for a queue has raised a set from 0. A hub serves at level 21 or 22, so what
    // the first four guard is only replayed, and may never change. That includes a mere refusal of
    // a command, because the log may hold the older form of that command behind it.
    [[nodiscard]] bool below_level_3() const { return meta.limits.level < 3; }
    [[nodiscard]] bool below_level_5() const { return meta.limits.level < 5; }
    [[nodiscard]] bool below_level_12() const { return meta.limits.level < 12; }
    [[nodiscard]] bool below_level_21() const { return meta.limits.level < 21; }
    [[nodiscard]] bool below_level_22() const { return meta.limits.level < 22; }

    [[nodiscard]] Counters& counters() { return meta.counters; }
    // The other sets that are told of the filter. From level 12 on all know of a shared one, so
    // that each can pass a message straight to a set with a connected member. All know of a hint.
    [[nodiscard]] std::vector<GroupId> reached(std::string_view filter) const {
        const bool to_all = is_hint(filter) || (!below_level_12() && is_shared_filter(filter));
        return to_all ? layout.others() : layout.reached(without_fold_head(filter));
    }
    // Whether the rules ask for this event, and it can be made now.
    [[nodiscard]] bool wants(EventKind kind) const {
        return (meta.limits.events & mask_of(kind)) != 0 && logged && !from_event;
    }

    // Shared bytes of a view into the current entry, without a copy; of any other view, a copy.
    [[nodiscard]] SharedBytes share(std::string_view view) const {
        const std::string_view all = entry == nullptr ? std::string_view{} : entry->view();
        const bool inside = !all.empty() && view.data() >= all.data() &&
                            view.data() + view.size() <= all.data() + all.size();
        return inside ? entry->slice_of(view) : SharedBytes::copy(view);
    }
};

}  // namespace causeway::state
