// An apply thread: owns the applied side of a lane's sets. Only such threads may wait for
// RocksDB. Work and questions come in one queue and are taken in order; after each batch the state
// machines report. A set whose entries have to wait for a gateway loop is parked, with
// all that follows for it, and the other sets go on. Only run_there() waits for those sets.
// A set is also parked for a moment between costly entries, and when it does not lead and has much
// to catch up with.
//
// Bounded by what feeds it: committed entries by the raft machine's unapplied_bytes_max, QoS 0
// publishes by the window of each gateway stream.
#pragma once

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <variant>
#include <vector>

#include <absl/container/flat_hash_map.h>
#include <absl/container/flat_hash_set.h>
#include <absl/functional/any_invocable.h>

#include "core/base/latency.h"
#include "core/replica/set_state.h"

namespace causeway::replica {

class ApplyThread {
public:
    ApplyThread() = default;
    ~ApplyThread();
    ApplyThread(const ApplyThread&) = delete;
    ApplyThread& operator=(const ApplyThread&) = delete;

    // Before start(); the Kv behind the machine must outlive this object.
    void add(GroupId group, std::unique_ptr<SetState> state);
    // `name`: of the thread.
    void start(std::string name = "apply");
    // Effect: what is queued is still done and stored; then the thread ends.
    void stop();

    // Thread-safe; items of one thread stay in order.
    void push(GroupId group, Work work);
    // The same for work that nobody waits for. It does not wake the thread, unless much of it has
    // gathered, so call wake_for_queued() now and then.
    void push_quietly(GroupId group, Work work);
    void wake_for_queued();
    // Runs `query` between batches, after what was queued before it. That may not be stored yet.
    using Query = absl::AnyInvocable<void(SetState& state)>;
    void ask(GroupId group, Query query);
    // Effect: the set is one of this thread's, behind what was queued before and before what is
    // queued after. Thread-safe.
    void adopt(GroupId group, std::unique_ptr<SetState> state);
    // Effect: behind what was queued for the set before, it reports and stores, and `borrow` gets
    // it. What follows for the set waits until adopt() brings it back, and nothing else waits for
    // that. Thread-safe.
    using Borrow = absl::AnyInvocable<void(std::unique_ptr<SetState> state)>;
    void lend(GroupId group, Borrow borrow);
    // Effect: every set looks whether it has something to do. Thread-safe.
    void wake();
    // Runs something that waits and concerns no set. The store then has all that was applied.
    // Thread-safe, in order with the rest.
    using Task = absl::AnyInvocable<void()>;
    void run_there(Task task);
    // The same for what need not come behind the sets: it passes those that are parked.
    void run_apart(Task task);
    // Returns a number that rises while the thread works, and wakes it, so that an idle one has
    // raised it by the next call. Thread-safe.
    std::uint64_t pulse();
    // How long a set took for the entries that it was given at once. Thread-safe.
    [[nodiscard]] LatencyCounts latency();
    // Effect: `told` gets, on the thread, how long each set has had it since the call before. The
    // sets that have applied nothing since then are stored, since no entry will do that for them.
    // Thread-safe.
    using Spent = absl::flat_hash_map<GroupId, std::chrono::nanoseconds>;
    using Measure = absl::AnyInvocable<void(Spent spent)>;
    void measure(Measure told);

private:
    struct Item {
        GroupId group;
        std::variant<Work, Query, Task, Measure, Borrow, std::unique_ptr<SetState>> what;
        bool apart = false;

        // A beat says how far a set has come, which is true at any time. Gateways give the set up
        // without, so it passes what is parked, and a long backlog.
        [[nodiscard]] bool is_beat() const {
            return std::get_if<Beat>(std::get_if<Work>(&what)) != nullptr;
        }
    };

    void push(Item item, bool quietly = false);
    void run();
    void take(Item& item);
    void take_for_set(Item& item);
    void take_beats();
    // False: the set has to wait, and `item` holds the rest.
    bool perform(Item& item);
    bool follow(GroupId group, SetState& state, ApplyEntries& work);
    void resume_parked();
    void wait_for_parked();
    // True: some set has more to do at once.
    bool finish();
    void store();
    void store_idle();

    absl::flat_hash_map<GroupId, std::unique_ptr<SetState>> states_;
    std::map<GroupId, std::deque<Item>> parked_;
    std::map<GroupId, std::vector<Item>> lent_;  // what has come for sets that are not here
    absl::flat_hash_set<GroupId> had_entries_;  // since the last measure()
    Spent spent_;
    Spent followed_;        // since the last finish()
    bool yielded_ = false;  // A set was parked since then only to let the others go on.
    bool ending_ = false;   // The thread has seen stopping_: no set waits any more.
    std::mutex mutex_;      // Guards queue_, woken_, stopping_ and latency_.
    std::condition_variable wake_;
    std::vector<Item> queue_;
    bool woken_ = false;  // The thread is to take the queue, even if that is empty.
    bool stopping_ = false;
    LatencyCounts latency_;
    std::atomic<std::uint64_t> steps_ = 0;  // Items, and times that the thread was woken.
    std::thread thread_;
};

}  // namespace causeway::replica
