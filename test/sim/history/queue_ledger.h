// A history of queues, sorted by message and lease for the rules of queue_check.h.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "test/sim/history/queue_operation.h"

namespace causeway::sim::ledger {

using Op = QueueOperation;
using Kind = Op::Kind;
using Ops = std::vector<const Op*>;

inline bool any(const Ops& all, auto holds) {
    return std::any_of(all.begin(), all.end(), [&](const Op* op) { return holds(*op); });
}
inline bool settles(const Op& op) {
    return op.kind >= Kind::kAcknowledge && op.kind <= Kind::kReject;
}
inline bool acknowledges(const Op& op) {
    return op.kind == Kind::kAcknowledge || op.kind == Kind::kAcknowledgeLate;
}
inline auto place_of(const Op& op) { return std::tie(op.queue, op.set, op.n); }
// Of two receives. A queue and that of its dead letters may have left one set for two others.
inline bool precedes(const Op& a, const Op& b) {
    const bool parted = a.queue != b.queue && a.first_set != 0 && a.first_set == b.first_set;
    return a.set == b.set || parted ? a.lease < b.lease : a.before(b);
}
inline bool reaches(const Op& order, const Op& message) {
    return order.set == 0 || message.set == 0 || order.set == message.set;
}
// By the tags of a receive, job or subscription.
bool selects(const Op& filter, const Op& message);

// One message of one queue, also while it is a dead letter elsewhere.
struct Trail {
    Ops offers;  // that may have put it there
    Ops receives;
    bool owed = false;
};

class Ledger {
public:
    explicit Ledger(std::vector<Op> history);
    Ledger(const Ledger&) = delete;
    Ledger& operator=(const Ledger&) = delete;

    [[nodiscard]] const std::vector<Op>& history() const { return history_; }
    using Trails = std::map<std::pair<std::string_view, std::uint64_t>, Trail>;  // by queue and id
    [[nodiscard]] const Trails& trails() const { return trails_; }
    [[nodiscard]] const Trail& trail_of(const Op& receive) const;
    [[nodiscard]] const Op& definition(std::string_view queue) const;
    // Null: nobody was given that receipt.
    [[nodiscard]] const Op* receive_of(const Op& receipt) const;

    // These leave out what is known not to have been done.
    [[nodiscard]] const Ops& all(Kind kind, std::string_view queue,
                                 std::string_view transaction = {}) const;
    [[nodiscard]] const Ops& receipts_of(const Op& receive) const;
    [[nodiscard]] const Ops& request_of(const Op& op) const;

    // Bounds of what the clock of its set showed when it was performed.
    [[nodiscard]] std::uint64_t earliest_ms(const Op& op) const;
    [[nodiscard]] std::uint64_t latest_ms(const Op& op) const;
    // Whether a retention, purge, delete or drop may have taken the message of `offer` after
    // `seen`, from `queue` or from among its dead letters.
    [[nodiscard]] bool may_be_removed(std::string_view queue, const Op& offer,
                                      const Op& seen) const;

    void fail(std::string_view rule, const Op& op, std::string_view what);
    std::vector<std::string> violations;

private:
    struct Lease {
        const Op* receive = nullptr;
        Ops receipts;
    };
    // What receives have shown of a set's clock, by the time of the observers.
    struct Readings {
        std::map<std::uint64_t, std::uint64_t> at_least_from;
        std::map<std::uint64_t, std::uint64_t> at_most_until;
    };
    void note_receive(const Op& receive);
    void close_readings();
    void resolve_forwards();
    void note_offer(const Op& offer);
    void note_publish(const Op& publish);

    std::vector<Op> history_;
    Trails trails_;
    std::map<std::tuple<Kind, std::string_view, std::string_view>, Ops> by_kind_;
    std::map<std::uint64_t, Ops> by_request_;
    std::map<std::uint64_t, Ops> offers_;             // by id
    std::map<std::uint64_t, std::uint64_t> seen_us_;  // by id
    std::map<std::tuple<std::string_view, std::uint64_t, std::uint64_t, std::uint64_t>, Lease>
        leases_;
    std::map<std::uint64_t, Readings> readings_;
    std::map<std::string_view, std::size_t> broken_;  // by rule
    Ops none_;
    Op undefined_;
};

// The rules early, receipt and order.
void check_leases(Ledger& ledger);

}  // namespace causeway::sim::ledger
