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
    GroupId child{};  // the new set's id, if no attempt is given up
    std::uint32_t child_slot_count = 0;
    std::uint64_t bytes_to_copy = 0;  // the parent's table size times the child's voters
};

struct GrowthPlan {
    control::Code refusal_code = control::Code::kOk;
    std::string refusal{};  // why growth is refused, with the remedy; empty: it is allowed
    std::vector<PlannedSplit> splits{};
    std::uint64_t bytes_to_copy = 0;
    MonoMs estimated_duration_ms = 0;
    std::vector<std::string> first_split_blockers{};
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
// Returns the stage's name in the API, such as "catching_up".
std::string_view growth_stage_name(GrowthStage stage);

struct GrowthProgress {
    GrowthStage stage = GrowthStage::kNone;
    std::uint32_t set_count = 0;
    std::uint32_t target_set_count = 0;  // at least `set_count`
    GroupId split_parent{};
    GroupId split_child{};
    std::uint64_t split_bytes_to_copy = 0;
    std::uint64_t split_copied_bytes = 0;
    // The next two fields are totals over all splits that have yet to finish.
    std::uint64_t bytes_left_to_copy = 0;
    MonoMs estimated_remaining_ms = 0;
    std::string waits_for{};       // a text on what growth waits for; empty only at kNone
    std::string give_up_reason{};  // why the last attempt was given up; empty: it was not
    bool blocked = false;          // Growth waits for a node or an operator, for an unknown time.
    bool failed = false;
};

GrowthProgress growth_progress_of(const control::Model& model, const Reports& reports);

inline constexpr std::uint32_t kHotLoadPermille = 700;  // Compare with GroupReport::load.

struct GrowthAdvice {
    enum class Bottleneck : std::uint8_t { kLane, kDisk, kPrefix };
    GroupId set{};
    NodeId node{};
    Bottleneck bottleneck{};
    std::uint32_t advised_set_count = 0;  // 0: splitting alone does not
    std::string problem_text{};
    std::string remedy{};  // what to do, including the command to run
    std::string prefix{};  // for kPrefix: the prefix that should be spread
};

// Returns at most one advice per set and bottleneck or prefix, the busiest lane first. Advice is
// momentary, so an alarm should wait until it lasts. Finding idle lanes needs all cores' reports.
std::vector<GrowthAdvice> advise_growth(const control::Model& model, const Reports& reports,
                                        std::uint32_t hot_load = kHotLoadPermille);

}  // namespace causeway::node
