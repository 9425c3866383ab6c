// What an operator is told about growth: what a request would do, how far growth is, and when the
// cluster should grow. Every node gets the same result from the same model and reports. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/control/machine.h"
#include "cluster/members/coordination.h"

namespace causeway::node {

struct PlannedSplit {
    GroupId parent{};
    GroupId child{};          // if no try is given up
    std::uint32_t slots = 0;  // that the child gets
    std::uint64_t bytes = 0;  // the parent's table, once for each voter of the child
};

struct GrowthPlan {
    control::Code code = control::Code::kOk;
    std::string refusal{};  // with its remedy; empty: control::Grow may be proposed
    std::vector<PlannedSplit> splits{};
    std::uint64_t bytes = 0;
    MonoMs duration_ms = 0;               // an estimate
    std::vector<std::string> warnings{};  // what the first split would have to wait for
};

// Plans growth to `sets` sets. The current number needs no splits, and the number that is wanted
// already needs those that are left. `bytes_per_s` 0: there is no limit.
GrowthPlan plan_growth(const control::Model& model, const Reports& reports, std::uint32_t sets,
                       std::uint64_t bytes_per_s);

enum class GrowthStage : std::uint8_t {
    kNone,
    kWaiting,    // no split is in progress, and more sets are wanted
    kPreparing,  // the parent is told to keep its log
    kFounding,   // one node copies the parent's table
    kCopying,    // the child gets its other voters
    kCatchingUp,
    kDividing,
    kSettling,  // each half erases what belongs to the other
    kGivingUp,
};
// One word for the API, such as "catching_up".
std::string_view word_of(GrowthStage stage);

struct GrowthProgress {
    GrowthStage stage = GrowthStage::kNone;
    std::uint32_t sets = 0;
    std::uint32_t wanted = 0;  // at least `sets`
    // The next four fields describe the split in progress.
    GroupId parent{};
    GroupId child{};
    std::uint64_t bytes = 0;
    std::uint64_t copied_bytes = 0;
    // The next two fields cover all splits that are left.
    std::uint64_t left_bytes = 0;
    MonoMs left_ms = 0;
    std::string waits_for{};  // in words; empty only at kNone
    std::string gave_up{};    // why the last try was given up, in words; empty: it was not
    bool blocked = false;     // Growth waits for a node or an operator; `left_ms` omits that.
    bool failed = false;      // growth has ended because too many tries were given up
};

GrowthProgress growth_of(const control::Model& model, const Reports& reports);

// A lane is hot from this load on, in thousandths (GroupReport::load).
inline constexpr std::uint32_t kHotLoad = 700;

struct GrowthAdvice {
    enum class Limit : std::uint8_t { kLane, kDisk, kPrefix };
    GroupId set{};
    NodeId node{};
    Limit limit{};
    std::uint32_t sets = 0;  // growing to this many sets helps; 0: splitting alone does not
    std::string text{};      // what is near its limit
    std::string remedy{};    // with the command
    std::string prefix{};    // at kPrefix: spreading this one helps
};

// Returns at most one advice per set and limit or prefix, the busiest lane first. Advice is
// momentary, so an alarm should wait until it has lasted. Finding idle lanes needs the reports of
// all core nodes.
std::vector<GrowthAdvice> advise_growth(const control::Model& model, const Reports& reports,
                                        std::uint32_t hot_load = kHotLoad);

}  // namespace causeway::node
