// Commands and reads of queues that are under way from one loop, and what waits for a time.
//
// A command or read that a set answers with kMoved is repeated at the home of its name. The loop
// knows of a split before any answer from behind it, so the home is then another set.
//
// In this whole module, a `done` is called once, unless it was cancelled. It may call into the
// module again, and its arguments live only during the call. It is not called from inside the
// function that was given it, unless that says so. Their number is bounded by the callers' own
// limits. Deterministic; the loop's thread only.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <absl/container/flat_hash_map.h>
#include <absl/functional/any_invocable.h>

#include "core/message/submitter.h"
#include "core/queue/query.h"
#include "gateway/queues/client/message_parts.h"

namespace causeway::keyring {
class Keyring;
}

namespace causeway::queues {

// Large because commands, reads and alarms share their numbers and their loop.
class Calls {
public:
    static constexpr std::uint32_t kSlot = ~1U;  // in the tags of its commands
    using Now = std::function<MonoMs()>;
    using Done = absl::AnyInvocable<void(const mq::Answer& answer)>;
    using Seen = absl::AnyInvocable<void(mq::View view)>;
    using Alarm = std::pair<MonoMs, std::uint64_t>;

    Calls(Submitter& submitter, Now now) : submitter_(submitter), now_(std::move(now)) {}

    // Effect: the document of a queue with an endpoint is sealed by stored_settings(), and opened
    // in every view. `keys` must outlive this.
    void seal_with(const keyring::Keyring& keys) { keys_ = &keys; }
    [[nodiscard]] mq::Settings stored_settings(std::string_view queue, mq::Settings settings) const;

    [[nodiscard]] GroupId home(std::string_view name) const { return submitter_.home(name); }
    [[nodiscard]] const std::vector<GroupId>& sets() const { return submitter_.sets(); }
    [[nodiscard]] bool has_set(GroupId set) const {
        return std::binary_search(sets().begin(), sets().end(), set);
    }
    [[nodiscard]] bool available(GroupId set) const { return submitter_.available(set); }
    [[nodiscard]] MonoMs now() const { return now_(); }

    // Effect: the set performs it. One with messages waits here while the core has no room. Returns
    // its number for withdraw().
    std::uint64_t call(GroupId set, const mq::Command& command, Done done);
    // The same at the home of its name.
    std::uint64_t call(const mq::Command& command, Done done) {
        return call(home(command.name), command, std::move(done));
    }
    std::uint64_t call_encoded(GroupId set, std::string command, bool waits_for_room, Done done);
    // For a command of a later level that is not about queues. The answer has only a fault, and the
    // detail of the result as `messages`. With a `slot` it follows that through splits.
    void call_foreign(GroupId set, std::string command, bool waits_for_room, Done done,
                      std::optional<Slot> slot = {});
    // For Submitter::watch_splits(). Effect: what waits for room follows its slot, in its order.
    void follow_slots(GroupId parent);
    // Effect: if it still waits for room, it is not performed, and is answered kUnavailable.
    void withdraw(std::uint64_t call);
    // In every set, with the numbers summed. The fault is that of any set, though others may have
    // performed it. It is kNotFound, kNoJob or kNoRewind only if none has.
    void call_all(const mq::Command& command, Done done);
    // Each in the set that gave it, with one outcome for each. The answer has a fault only if no
    // set could look at its receipts.
    void settle(std::string_view queue, const std::vector<SetReceipt>& receipts, Done done);

    void read(GroupId set, const mq::Query& query, Seen seen);
    void read_key(GroupId set, std::string record_key, Records::Take take,
                  std::optional<Slot> slot = {});
    // The views are in the order of sets().
    void read_all(const mq::Query& query, absl::AnyInvocable<void(std::vector<mq::View>)> seen);
    // For a receipt of a set that this loop does not know, though another one may. `done` gets
    // kNone when sets() has all that there were at this call, or else kUnavailable.
    void learn_sets(absl::AnyInvocable<void(mq::Fault)> done);

    Alarm after(MonoMs delay_ms, absl::AnyInvocable<void()> task);
    void cancel(Alarm alarm) { alarms_.erase(alarm); }

    // For the loop's owner: the results with kSlot, and on_room() also for a lost home.
    void on_result(const CommandTag& tag, ResultCode code, std::string_view detail);
    void on_result_lost(const CommandTag& tag, bool sent);
    void on_room();
    void on_timer();
    // When on_timer() is wanted; 0: never. Ask at the end of each turn.
    [[nodiscard]] MonoMs deadline() const {
        return alarms_.empty() ? 0 : alarms_.begin()->first.first;
    }

private:
    struct Call {
        GroupId set;
        std::string command;
        Done done;
        bool foreign = false;
        std::optional<Slot> slot{};
        bool standby = false;  // it need not reach its set
    };

    std::uint64_t begin(Call made, bool waits_for_room);
    void submit(std::uint64_t id);
    void follow(std::uint64_t id);
    void answer(std::uint64_t id, mq::Answer answer);
    void refuse(std::uint64_t id, mq::Fault fault);
    void refuse_soon(std::uint64_t id, mq::Fault fault);
    void try_older(std::uint64_t id);
    void read_next();
    [[nodiscard]] mq::View opened(mq::View view) const;

    struct Read {
        GroupId set;
        std::string key;
        Records::Take take;
        std::optional<Slot> slot{};
    };

    Submitter& submitter_;
    Now now_;
    const keyring::Keyring* keys_ = nullptr;
    std::uint64_t last_id_ = 0;
    absl::flat_hash_map<std::uint64_t, Call> calls_;
    std::map<GroupId, std::set<std::uint64_t>> held_;
    std::map<std::uint64_t, Read> reads_;  // that wait for their turn
    std::size_t reading_ = 0;
    std::map<Alarm, absl::AnyInvocable<void()>> alarms_;
};

}  // namespace causeway::queues
