// The deliveries that a Dispatcher has in memory, and which of them may be tried next. Pure.
//
// A waiting delivery that may be tried is "offered": it is startable, or delayed until its time. In
// the line of a key only the head is offered, and only while none of the line is in flight.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include <absl/container/btree_set.h>
#include <absl/container/flat_hash_map.h>

#include "core/base/bytes.h"
#include "core/base/time.h"
#include "core/message/outbox.h"
#include "rules/runner/suspects.h"

namespace causeway::rules {

// A strike is an answer of 500 to a delivery when others have succeeded since its last attempt.
// Blame takes so many, over so long, that a receiver which fails at random causes hardly any.
struct Strikes {
    static constexpr std::uint32_t kMax = 8;
    static constexpr MonoMs kLastingMs = 60'000;

    std::uint32_t count = 0;
    MonoMs first_at = 0;
    std::optional<std::uint64_t> delivered_before{};  // count of successes at the last 500

    // Returns whether the delivery is at fault.
    bool note(std::uint64_t delivered, MonoMs now) {
        if (std::exchange(delivered_before, delivered).value_or(delivered) != delivered) {
            first_at = count++ == 0 ? now : first_at;
            return count >= kMax && now - first_at >= kLastingMs;
        }
        return false;
    }
};

struct HeldDelivery {
    std::string key;
    SharedBytes request;
    std::int64_t born = 0;  // by our monotonic clock; may lie before its zero
    std::uint32_t attempts = 0;
    Attempt attempt;  // the last attempt, or the next
    Strikes strikes;
    bool in_flight = false;
    bool lined = false;
    MonoMs not_before = 0;  // others may set it only between land() and wait()
    std::string last_reason;
    [[nodiscard]] std::uint64_t bytes() const { return key.size() + request.size(); }
};

class HeldDeliveries {
public:
    using Items = std::map<std::uint64_t, HeldDelivery>;  // A B-tree would move them all the time.
    using At = Items::iterator;

    // Effect: adds the delivery as waiting. `by_key`: in the line of its key, if it has one.
    HeldDelivery& hold(OwedDelivery owed, SetMs set_now, MonoMs now, bool by_key);
    // Effect: from now on all deliveries stand in the lines of their keys, or none does.
    void line_up(bool by_key);
    // Effect: the deliveries that were delayed until `now` are startable.
    void promote(MonoMs now);
    // Effect: the delivery is in flight. Precondition: it is startable.
    void start(At at);
    // Effect: the delivery is not in flight any more. wait() or release() must follow.
    void land(At at);
    void wait(At at) { wait(at->first, at->second); }
    // Effect: forgets the delivery, and returns the next. Precondition: it is not in flight.
    At release(At at);
    void release_waiting();

    // Fast for the usual cases: the oldest delivery ends, and the newest or none is read.
    [[nodiscard]] At find(std::uint64_t n) {
        if (items_.empty() || n > items_.rbegin()->first) {
            return items_.end();
        }
        if (n == items_.rbegin()->first) {
            return std::prev(items_.end());
        }
        return n == items_.begin()->first ? items_.begin() : items_.find(n);
    }
    [[nodiscard]] At after(std::uint64_t n) { return items_.upper_bound(n); }
    [[nodiscard]] At end() { return items_.end(); }
    [[nodiscard]] bool has_startable() const { return !startable_.empty(); }
    // Precondition: has_startable().
    [[nodiscard]] At first_startable() { return items_.find(*startable_.begin()); }
    [[nodiscard]] At last_startable() { return items_.find(*startable_.rbegin()); }
    // When promote() will next have an effect.
    [[nodiscard]] std::optional<MonoMs> delayed_until() const {
        return delayed_.empty() ? std::nullopt : std::optional(delayed_.begin()->first);
    }
    // How many deliveries are delayed after `attempts` or more attempts.
    [[nodiscard]] std::size_t delayed_after(std::uint32_t attempts) const;
    [[nodiscard]] std::size_t count() const { return items_.size(); }
    [[nodiscard]] std::size_t in_flight() const { return in_flight_; }
    [[nodiscard]] std::uint64_t bytes() const { return bytes_; }
    [[nodiscard]] std::uint64_t waiting_bytes() const { return bytes_ - in_flight_bytes_; }

private:
    struct Line {
        std::uint32_t in_flight = 0;
        std::uint64_t head = 0;  // the one of `waiting` that is offered; 0: none
        absl::btree_set<std::uint64_t> waiting;
    };

    void wait(std::uint64_t n, HeldDelivery& item);
    void unwait(std::uint64_t n, HeldDelivery& item);
    void join_line(std::uint64_t n, HeldDelivery& item, bool by_key);
    void leave_line(std::uint64_t n, HeldDelivery& item);
    void update_head(Line& line);
    void offer(std::uint64_t n);
    void withdraw(std::uint64_t n);

    Items items_;
    std::uint64_t bytes_ = 0;
    std::uint64_t in_flight_bytes_ = 0;
    std::size_t in_flight_ = 0;
    absl::flat_hash_map<std::string, Line> lines_;  // never iterated for an output
    absl::btree_set<std::uint64_t> startable_;
    absl::btree_set<std::pair<MonoMs, std::uint64_t>> delayed_;
};

}  // namespace causeway::rules
