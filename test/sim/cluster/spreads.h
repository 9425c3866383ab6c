// An operator who spreads prefixes (docs/decisions/0070-spread-prefixes.md), the faults that are
// aimed at each step of that, and what must hold of the sets' logs and tables then.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <string_view>

#include "test/sim/cluster/cluster.h"
#include "test/sim/cluster/split_faults.h"

namespace causeway::sim {

struct SpreadTotals {
    std::uint64_t runs = 0;
    std::uint64_t spread = 0;  // prefixes
    // A run with campuses counts nothing from here to `rerouted`.
    std::uint64_t spread_amid_faults = 0;
    std::uint64_t reopened = 0;   // by a direct publish while the owner was closing
    std::uint64_t at_home = 0;    // numbered publishes
    std::uint64_t forwarded = 0;  // to the owner
    std::uint64_t rerouted = 0;   // direct publishes that came behind the owner's leap
    std::uint64_t to_sink = 0;
    std::uint64_t to_queue = 0;
    std::uint64_t retained_late = 0;  // whose answer may not have waited for the owner
    std::uint64_t rounds = 0;
};

class Spreads {
public:
    // It sees the entries of `cluster` through its SplitCheck.
    Spreads(SimCluster& cluster, Fleet& fleet, SplitFaults& split_faults, SpreadTotals& totals);

    // Effect: after `delay` the operator lists the prefix, again and again until that is answered.
    void list(std::string prefix, TimeUs delay);
    // Call when the other faults end. Effect: all that is not listed yet is due now.
    void hurry();
    // Empty: all prefixes are spread in every set.
    [[nodiscard]] std::string unfinished(const SimCluster& serving) const;
    // When all has come to rest and the tables are committed. Empty: all is as it should be.
    // `sinks_called`: no outbox may wait for another set any more.
    [[nodiscard]] std::string judge(const SimCluster& serving, bool sinks_called);

private:
    struct Order {
        std::string prefix;
        TimeUs due = 0;
        bool answered = false;
        std::uint64_t generation = 0;  // of the campus that has answered
    };
    struct Progress {
        std::size_t listed = 0;
        std::uint64_t done = 0;
        state::SpreadPhase phase{};
        SpreadTurn turn{};
        bool operator==(const Progress&) const = default;
    };

    void act();
    void ask(Order& order);
    // Before the machine applies the entry.
    void read(GroupId set, const state::Machine& machine, std::string_view entry);
    void read(const state::Machine& machine, const CommandHeader& header, const Publish& publish);
    void read(const state::Machine& machine, const PeerItems& items);
    // After it has.
    void look(GroupId set, const state::Machine& machine);
    void hinder(GroupId set, const state::Machine& machine);

    SimCluster& cluster_;
    World& world_;
    Fleet& fleet_;
    SplitFaults& split_faults_;
    SpreadTotals& totals_;
    std::deque<Order> orders_;
    std::map<GroupId, Progress> progress_;
};

}  // namespace causeway::sim
