// From findings to alarms: a change enters the book only when it has lasted. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/base/time.h"
#include "gateway/admin/alarms/alarm.h"
#include "gateway/admin/alarms/options.h"

namespace causeway::alarms {

// The findings of one moment. An alarm stays unchanged while no node can say that it is over.
struct Round {
    std::vector<Finding> findings;  // of several with one id, the first of the worst counts
    std::set<std::string> silent;   // members that have not said what they see
    bool all_sets = true;           // the leader of every set has reported
    bool devices_counted = true;    // The certificates of all devices were examined.
    MonoMs now = 0;
    std::uint64_t wall_ms = 0;
};

class Judge {
public:
    // Further alarms clear in the next round, so that none leaves Book::cleared unannounced.
    static constexpr std::size_t kClearedAtOnceMax = 16;

    explicit Judge(const Options& options) : options_(options) {}

    // The book as it should be now. A change that the caller does not keep is made again.
    [[nodiscard]] Book next(Book book, const Round& round);
    // Follows a round while another node keeps the book. If this node takes over, the time for
    // which it has seen a finding counts, and what it could not see is not taken to be over.
    void stand_by(const Round& round) { static_cast<void>(next({}, round)); }
    // The alarms that were about to clear in the last round.
    [[nodiscard]] const Clearing& clearing() const { return clearing_; }

private:
    enum class Change : std::uint8_t { kWorse, kBetter, kOtherCause };
    struct Pending {
        Change change{};
        Finding from;
        MonoMs since = 0;
    };

    // Whether this change was called for in every round for long enough.
    bool has_lasted(const std::string& id, Change change, const Finding& from, MonoMs now);
    void revise(Book& book, const std::map<std::string, Finding>& seen, const Round& round);

    Options options_;
    std::map<std::string, Pending> pending_;  // by id
    std::map<std::string, Pending> before_;   // pending_ of the previous round
    Clearing clearing_;
};

// Merges the stored book with a node's own, for the node to show while no leader keeps the book.
[[nodiscard]] Book together(const Book& stored, const Book& own);

}  // namespace causeway::alarms
