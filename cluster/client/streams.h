// The gateway's end of the streams between one gateway loop and every set (INV-once-in-order,
// INV-stream-window, INV-reattach, INV-dead-gateway): numbers the commands, keeps each with the tag
// of its connection until its result is back, sends them again in order to a new leader, and bounds
// what is unanswered. Implements Submitter.
//
// A set is reached like this: whoever leads it is told by the node (LeaderIs); the loop attaches
// there with the index of the outputs it has received (or opens a stream); what was not applied is
// sent again, what was applied comes back as outputs. A set nobody speaks for during 5 s is given
// up, unless a partner covers it (covers.h): its sessions here are closed, and another stream is
// opened. When a set splits, so does its stream (division.cc).
//
// Deterministic: no clock, socket or thread of its own. Used on the gateway loop's thread, or by a
// simulator.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include <absl/functional/any_invocable.h>

#include "cluster/client/covers.h"
#include "cluster/client/crossing.h"
#include "cluster/client/record_reads.h"
#include "cluster/wire/frames.h"
#include "core/base/time.h"
#include "core/message/slots.h"
#include "core/message/submitter.h"

namespace causeway::node {

// What the node tells each of its gateway loops.
struct LeaderIs {
    GroupId set;
    NodeId node;  // 0: nobody that is known of
    Term term;
};
// What was under way between this node and that one is gone.
struct PeerReset {
    NodeId node;
};
// So many nodes of the cluster take clients.
struct GatewayCount {
    std::size_t nodes = 1;
};
// Who owns each slot, as the control group has it.
struct LayoutIs {
    std::shared_ptr<const SlotMap> slots;
};
// This campus does not serve, and clients are sent to `reference`, which may be empty. Nothing: it
// serves again.
struct Elsewhere {
    std::optional<std::string> reference;
};
// Outputs of a set this node leads itself, shared with the ring of its replica.
struct LocalNews {
    GroupId set;
    wire::Attachment attachment = 0;
    Index upto;
    std::shared_ptr<const StreamOutputs> outputs;  // null: none
};
using ToLoop = std::variant<LeaderIs, PeerReset, GatewayCount, LayoutIs, Elsewhere, LocalNews,
                            wire::StreamOpened, wire::Welcome, wire::StreamRefused,
                            wire::StreamNews, wire::RecordsRead, wire::RecordsChanged>;

struct FromLoop {
    NodeId to;
    wire::Frame frame;
};

struct StreamsOptions {
    wire::LoopId loop = 0;
    std::uint64_t boot = 0;  // answers to the attachments of an earlier one are not taken for ours
    SlotMap slots;
    std::vector<GroupId> sets;
    std::size_t window_commands = 4096;
    std::size_t window_bytes = 4U << 20;
    // Of the commands in one frame; more go into the next.
    std::size_t frame_bytes = 1U << 20;
    MonoMs retry_ms = 250;          // an attach without an answer is tried again
    MonoMs unavailable_ms = 2'000;  // promise 8
    MonoMs give_up_ms = 5'000;      // promise 8 and INV-dead-gateway
    PacerOptions pacer{};
};

// Large because it implements two ports, and has a method for each frame that a leader can send.
// Any of these may change which commands are sent again.
class Streams : public Submitter, public Records {
public:
    // `send` hands a frame to the node's core loop; frames to one node stay in order. `now` is the
    // boot clock.
    using Send = absl::AnyInvocable<void(FromLoop)>;
    Streams(const StreamsOptions& options, SubmitterEvents& events, Send send, MonoMs now);

    // Submitter.
    [[nodiscard]] GroupId home(std::string_view key) const override {
        return options_.sets.size() == 1 ? options_.sets.front() : options_.slots.set_of(key);
    }
    [[nodiscard]] GroupId owner(Slot slot) const override { return options_.slots.owner(slot); }
    [[nodiscard]] NodeId leader_of(GroupId set) const override { return streams_.at(set).leader; }
    bool submit_to(GroupId set, std::string_view command, const CommandTag& tag) override {
        return Streams::submit_for(set, kNoSlot, command, tag);
    }
    bool submit_for(GroupId set, Slot slot, std::string_view command,
                    const CommandTag& tag) override;
    void watch_splits(SplitWatcher&& split) override {
        split_watchers_.push_back(std::move(split));
    }
    bool withdraw(std::string_view key, const CommandTag& tag) override;
    [[nodiscard]] const std::vector<GroupId>& sets() const override { return options_.sets; }
    void acknowledge(std::string_view client_id, const AckRange& range, bool urgent) override;
    bool submit_unlogged(std::string_view key, const Publish& publish) override;
    [[nodiscard]] bool has_room(GroupId set) const override;
    [[nodiscard]] bool is_braked(GroupId set) const override {
        const auto found = streams_.find(set);
        return found != streams_.end() && found->second.braked;
    }
    [[nodiscard]] std::size_t run_messages_max(GroupId set) const override;
    [[nodiscard]] bool available(GroupId set) const override;
    [[nodiscard]] bool all_available() const override;
    [[nodiscard]] const std::string* elsewhere() const override {
        return elsewhere_ ? &*elsewhere_ : nullptr;
    }
    [[nodiscard]] GroupId taker_of(GroupId set) const override { return covers_.taker_of(set); }
    [[nodiscard]] std::uint64_t sent_twice() const override { return covers_.sent_twice(); }
    void want_covers() override {
        if (!covers_.wanted()) {
            covers_.want();
            stir();
        }
    }
    [[nodiscard]] Pacing pacing() const override;
    void end_pacing() override;
    void flush() override;
    [[nodiscard]] Records* records() override { return this; }

    // Records.
    void find(std::string_view key, Take take) override {
        read_for(home(key), slot_of(key), RecordQuery{std::string(key), false, {}, 1},
                 std::move(take));
    }
    void read(GroupId set, const RecordQuery& query, Take take) override {
        read_for(set, kNoSlot, query, std::move(take));
    }
    void read_for(GroupId set, Slot slot, const RecordQuery& query, Take take) override;
    void watch(Changed changed) override { reads_.watch(std::move(changed)); }

    // Effect: takes what came from the node, calls the events, then on_room() if a window opened.
    void take(std::vector<ToLoop>& messages, MonoMs now);
    // Effect: gives up every set that said nothing for give_up_ms, and all of them when this was
    // not called for so long. Before anything is sent or taken.
    void give_up_silent(MonoMs now);
    // Effect: retries and time limits. Returns after how long it is to be called again: kTickMs
    // while anything waits, else when a silent set would be given up.
    MonoMs on_tick(MonoMs now);

    [[nodiscard]] std::uint64_t unlogged_dropped() const { return unlogged_dropped_; }
    [[nodiscard]] std::uint64_t streams_lost() const { return streams_lost_; }

    static constexpr MonoMs kTickMs = 20;

protected:
    // Something waits after on_tick() has named a long time: the next tick is due in kTickMs.
    // Returns the time.
    virtual MonoMs wake() { return now_; }

private:
    using Stream = LoopStream;

    void take(const LeaderIs& leader);
    void take(const PeerReset& reset);
    void take(const GatewayCount& count);
    void take(const LayoutIs& layout);
    void take(const Elsewhere& told);
    void take(const LocalNews& news);
    void take(const wire::StreamOpened& opened);
    void take(const wire::Welcome& welcome);
    void take(const wire::StreamRefused& refused);
    void take(const wire::StreamNews& news);
    void take(wire::RecordsRead& answer);
    void take(const wire::RecordsChanged& changed) { reads_.take(changed); }
    void take_news(GroupId set, wire::Attachment attachment, Index upto,
                   const StreamOutputs* outputs);

    Stream& stream_of(std::string_view key) { return stream_of(home(key)); }
    Stream& stream_of(GroupId set);
    Stream* find(GroupId set, wire::Attachment attachment);
    [[nodiscard]] bool window_open(const Stream& stream) const;
    [[nodiscard]] bool has_room(const Stream& stream) const;
    void tell_room();
    void stir();
    void note_work(Stream& stream);
    // Effect: numbers it, or gives it to the pacer.
    void enqueue(Stream& stream, Pacer::Held&& one);
    void add(Stream& stream, std::string command, const CommandTag& tag, Slot slot = kNoSlot);
    // Effect: numbers it, whatever the pacer's window says.
    void give_number(Unnumbered one);
    // Effect: numbers a command for which Pacer::paces() holds.
    void add_paced(Stream& stream, Pacer::Held held);
    // Effect: numbers what the pacer lets go.
    void go_on(Stream& stream);
    void reach(Stream& stream);
    void detach(Stream& stream);
    // False: the set sees another order than was sent, so the stream must be attached anew.
    [[nodiscard]] bool answer(Stream& stream, const CommandResult& result);
    void settle(Stream& stream, const Settled& settled);
    void lose(Stream& stream);
    void send_acks(Stream& stream);
    void flush(Stream& stream);
    void ask(const Stream& stream, std::uint64_t question);
    void ask_all(const Stream& stream);

    // division.cc. The parent is the last of `halves`.
    Stream& add_stream(GroupId set, Pacer pacer);
    void follow_opened(Stream& stream, const wire::StreamOpened& opened);
    void follow_told_layout(Stream& stream);
    // Effect: the parent's slots go to the new sets that `layout` has for them. Returns those.
    std::vector<GroupId> adopt(const Stream& parent, const SlotMap& layout);
    void take_split(Stream& parent, GroupId child);
    // Effect: all that the parent has under way follows its slot, and the callers hear of it. The
    // numbers of the streams that have an id grow by `leap`.
    void divide(Stream& parent, const std::vector<GroupId>& children, std::uint64_t leap);
    [[nodiscard]] GroupId half_of(const std::vector<GroupId>& halves, Slot slot) const;
    void move_commands(Stream& parent, const Unanswered& before,
                       const std::vector<GroupId>& halves);
    // Of `frames`, those in front of the command `before`.
    void move_unlogged(ByteReader& frames, std::uint64_t before,
                       const std::vector<GroupId>& halves);
    bool joins_crossing(const Stream& stream, Slot slot, const std::string& command,
                        const CommandTag& tag);
    // Effect: sends what has its turn now, and behind the last of it Crossed.
    void go_on_crossing();

    StreamsOptions options_;
    SubmitterEvents& events_;
    Send send_;
    MonoMs now_;
    std::map<GroupId, Stream> streams_;
    std::vector<Stream*> with_work_;  // since the last flush()
    bool asleep_ = false;
    MonoMs give_up_at_ = 0;  // no set is given up before
    RecordReads reads_;
    Crossing crossing_{options_.slots};
    Covers covers_{{streams_, events_, [this](Stream& stream) { note_work(stream); },
                    [this](Stream& stream) {
                        reads_.give_up(stream.set);
                        reach(stream);
                    }}};
    bool crosses_ = false;                       // go_on_crossing() has more to do
    std::map<GroupId, LeaderIs> early_leaders_;  // of sets that are not known here yet
    std::shared_ptr<const SlotMap> told_layout_;
    std::optional<std::string> elsewhere_;
    std::deque<SplitWatcher> split_watchers_;
    std::string packet_ids_;  // of the range that is being answered
    wire::Attachment last_attachment_;
    MonoMs acks_since_ = 0;  // 0: no acknowledgement waits
    std::uint64_t unlogged_dropped_ = 0;
    std::uint64_t streams_lost_ = 0;
};

}  // namespace causeway::node
