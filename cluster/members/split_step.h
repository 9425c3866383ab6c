// Where a split stands and what comes next (docs/decisions/0051-splits.md). Nothing is remembered,
// so any leader of the control group goes on from the same model and reports. Every command and
// order may be lost, late or repeated. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/members/growth.h"

namespace causeway::node {

inline constexpr std::string_view kSplitMethod = "split";

struct SplitOrder {
    // kFound goes to the founder. The others match Split::Action, and go to the parent's leader.
    enum class Kind : std::uint8_t { kFound, kPrepare, kDivide, kAbandon };
    NodeId node{};
    Kind kind{};
    GroupId parent{};
    GroupId child{};
    bool operator==(const SplitOrder&) const = default;
};
std::string encode(const SplitOrder& order);
std::optional<SplitOrder> decode_split_order(std::string_view bytes);

struct SplitStep {
    GrowthStage stage = GrowthStage::kNone;
    std::string waits_for{};
    std::optional<control::Command> command{};
    std::optional<SplitOrder> order{};
    // The split is abandoned if this reason persists while `bytes_or_entries_left` does not fall.
    control::GiveUp give_up_reason{};
    std::int64_t bytes_or_entries_left = 0;
};

SplitStep next_split_step(const control::Model& model, const Reports& reports);

struct SetSizeAndLoad {
    GroupId set{};
    std::uint32_t slot_count = 0;
    std::uint32_t load_permille = 0;  // on the set's leader
    std::uint64_t bytes = 0;          // the size of the largest replica
};
// Returns the sizes of the sets that own slots, ascending by set.
std::vector<SetSizeAndLoad> sizes_and_loads_of_sets(const control::Model& model,
                                                    const Reports& reports);
// Picks the set to split: `hot` if it is in `sizes`, else the one with most slots, so that 8 or 16
// sets are even, and of those the busiest and then the largest. Precondition: there is a set.
SetSizeAndLoad& choose_set_to_split(std::vector<SetSizeAndLoad>& sizes, GroupId hot);

std::string_view text_of(control::GiveUp why);

}  // namespace causeway::node
