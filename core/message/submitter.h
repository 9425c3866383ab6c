// The Submitter port: what one gateway loop sees of the core. Implemented by cluster/node; tests
// and the simulator have their own. An instance belongs to one loop and is used on its thread only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/tagged.h"
#include "core/message/command.h"
#include "core/message/output.h"
#include "core/message/records.h"
#include "core/message/slots.h"
#include "core/message/spread.h"

namespace causeway {

// Where a command's result goes: a connection {slot, generation} of the loop, and a word of its
// own.
struct CommandTag {
    std::uint32_t slot = 0;
    std::uint32_t generation = 0;
    std::uint64_t token = 0;
    // While its set has no leader, a partner may take a publish at QoS 1 or a send to a queue.
    bool standby = false;
    // Set by the Submitter: another set may have performed it, so a refusal proves nothing.
    bool sent_before = false;

    bool operator==(const CommandTag&) const = default;
};

// What a loop holds back so as not to swamp the sets, over all sets.
struct Pacing {
    std::uint64_t opens = 0;
    std::uint64_t subscribes = 0;
    std::uint64_t closes = 0;
    std::uint64_t window = 0;     // so many of them may be under way
    std::uint64_t slowdowns = 0;  // how often a window was halved
    bool crowded = false;         // so many OPENs wait that newcomers should stay outside
};

// Receives what comes back, on the loop's thread, never from inside a call of the Submitter.
class SubmitterEvents {
public:
    virtual ~SubmitterEvents() = default;
    // An OPEN may have two: with kLater it is performed, and the client is told so; what it asks
    // for next must wait for the second one, because a will of its is on the way to another set.
    // A run has one for each range of its messages that fared alike. The detail holds their packet
    // ids, as a u16 each. A rejected message is a range by itself, and its own detail follows the
    // id.
    virtual void on_result(const CommandTag& tag, ResultCode code, std::string_view detail) = 0;
    // The command's result will never be known: its stream was lost, or its client before it was
    // settled. Nothing may be answered, unless it was never `sent`: then it is known not to have
    // been performed. A run has one for each of its messages.
    virtual void on_result_lost(const CommandTag& tag, bool sent) = 0;
    // Deliveries and takeovers of one stream, in order. Messages may be kept by copying
    // SharedBytes.
    virtual void on_outputs(const StreamOutputs& outputs) = 0;
    // Some window opened again after has_room() or submit() said false.
    virtual void on_room() = 0;
    // The stream to this set is lost: every session at home there is. A new stream is opened by
    // itself.
    virtual void on_home_lost(GroupId home) = 0;
    // A partner covers this set, and the stream to it is kept. So no session there is lost, but
    // only those with a standby are to go on. Results of session commands come when it is back.
    virtual void on_home_covered(GroupId /*home*/) {}
    // `child` has taken slots of `parent`, and sets() and owner() say so already. Every result and
    // answer of the parent before this call is from before the split, and none after it is, but
    // for the second result of an OPEN or the result of a SUBSCRIBE that waited for other sets.
    virtual void on_split(GroupId /*parent*/, GroupId /*child*/) {}
};

class Submitter {
public:
    virtual ~Submitter() = default;

    // The set that owns `key`: the home of a client, or the set of a topic.
    [[nodiscard]] virtual GroupId home(std::string_view key) const = 0;
    // The set that owns a slot. A core with a single set need not override it.
    [[nodiscard]] virtual GroupId owner(Slot /*slot*/) const { return sets().front(); }

    // The prefixes under which this loop's connections publish in their homes.
    [[nodiscard]] const PrefixSet& spread() const { return spread_; }

    // Effect: queues one command for the set that owns `key` (a client id for session commands, a
    // topic for a publish). Sent at flush(). Each command's result comes back exactly once, in
    // order per set, through on_result or on_result_lost. False: it was taken, but the window of
    // that set is full now: send nothing more that may need it until on_room().
    // `command` is an encoded command whose stream and seq are zero; they are filled in here.
    bool submit(std::string_view key, std::string_view command, const CommandTag& tag) {
        return submit_for(home(key), slot_of(key), command, tag);
    }
    // The same for the set that owns a slot.
    bool submit_at(Slot slot, std::string_view command, const CommandTag& tag) {
        return submit_for(owner(slot), slot, command, tag);
    }
    // The same for a set of the caller's choice, one of sets(). If that splits before it has
    // performed the command, the command follows `slot`, as those above do.
    virtual bool submit_for(GroupId set, Slot /*slot*/, std::string_view command,
                            const CommandTag& tag) {
        return submit_to(set, command, tag);
    }
    // The same, but the command stays with the parent. Whoever asks every set must then ask the
    // child too.
    virtual bool submit_to(GroupId set, std::string_view command, const CommandTag& tag) = 0;
    // Effect: nobody wants the command for the set that owns `key` any more. True: it was not sent
    // yet, will never be performed and has no result. False: it is performed or refused, whichever
    // comes first, and its result tells which.
    virtual bool withdraw(std::string_view key, const CommandTag& tag) = 0;
    // All sets, ascending. Splits add to them, at any place, but never inside a call of the
    // Submitter. So their number tells whether they have changed.
    [[nodiscard]] virtual const std::vector<GroupId>& sets() const = 0;
    // Effect: `split` is called just before SubmitterEvents::on_split(). Many watchers.
    using SplitWatcher = absl::AnyInvocable<void(GroupId parent, GroupId child)>;
    virtual void watch_splits(SplitWatcher&& /*split*/) {}

    // Effect: notes that a client has acknowledged inbox items. Sent lazily, many sessions in one
    // command: within 20 ms, in front of the next CLOSE or OPEN of its set, or at the next flush()
    // when `urgent` (the client's window is half used up) or 256 ranges wait.
    virtual void acknowledge(std::string_view client_id, const AckRange& range, bool urgent) = 0;

    // Effect: queues a QoS 0 publish: no number, no log, no result. False: as of submit().
    virtual bool submit_unlogged(std::string_view key, const Publish& publish) = 0;

    // False: 4,096 commands or 4 MiB for that set are unanswered. Stop reading until on_room().
    [[nodiscard]] virtual bool has_room(GroupId set) const = 0;
    // True: the set takes no publish, send or Produce until on_room(), because other sets must
    // first catch up with it. Acknowledgements and all other commands go on.
    [[nodiscard]] virtual bool is_braked(GroupId /*set*/) const { return false; }
    // The readers (readers.h) of all sets for which publishes above QoS 0 have to wait.
    struct SlowReaders {
        std::string_view list;
        std::uint8_t version = 0;  // It is never 0 with a list. on_room() follows each change.
        std::string_view wide_filters{};  // Those of all sets, as StreamOutputs has them.
    };
    [[nodiscard]] virtual SlowReaders slow_readers() const { return {}; }
    [[nodiscard]] bool takes_messages(GroupId set) const {
        return has_room(set) && !is_braked(set);
    }

    // How many messages a run (run.h) for that set may have now. 0: the set is not known to take
    // runs. Else at least 1, also without room.
    [[nodiscard]] virtual std::size_t run_messages_max(GroupId /*set*/) const { return 0; }

    // False: the set has had no leader for more than 2 s; refuse CONNECT with 0x88.
    [[nodiscard]] virtual bool available(GroupId set) const = 0;

    // The set that takes the standby commands of this one now: itself, or its partner.
    [[nodiscard]] virtual GroupId taker_of(GroupId set) const { return set; }
    // How many messages were sent to both of those, and so may come twice.
    [[nodiscard]] virtual std::uint64_t sent_twice() const { return 0; }
    // Effect: the loop has a client with a standby, and asks for covers from now on.
    virtual void want_covers() {}

    // As far as this loop knows; 0: none. Records::watch() tells when it has reached another.
    [[nodiscard]] virtual NodeId leader_of(GroupId /*set*/) const { return {}; }

    // available() of every set.
    [[nodiscard]] virtual bool all_available() const = 0;

    // Null: this campus serves. Else it does not, and this is the Server Reference of the one that
    // does, which may be empty.
    [[nodiscard]] virtual const std::string* elsewhere() const { return nullptr; }

    // The records of the same sets, for the same loop; null: this core keeps none.
    [[nodiscard]] virtual Records* records() { return nullptr; }

    // An OPEN, a SUBSCRIBE and the CLOSE of a lost connection may be held back, and then the
    // commands of other connections pass them.
    [[nodiscard]] virtual Pacing pacing() const { return {}; }
    // Effect: nothing is held back any more, because the loop is about to end.
    virtual void end_pacing() {}

    // Effect: hands what was queued to the core. Call at the end of the loop turn.
    virtual void flush() = 0;

protected:
    PrefixSet spread_;
};

}  // namespace causeway
