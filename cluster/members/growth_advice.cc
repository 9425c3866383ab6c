// Finds the sets that near the limit of their lane or disk, and the busy prefixes (growth.h).
#include <algorithm>
#include <map>
#include <set>

#include <absl/strings/str_cat.h>

#include "cluster/members/growth.h"
#include "cluster/members/problems.h"
#include "cluster/members/split_step.h"
#include "core/base/shell_word.h"

namespace causeway::node {
namespace {

// Smaller sets get no advice about the disk. The alarm about disk space covers them.
constexpr std::uint64_t kLargeSetBytes = 1U << 30;
// Spreading a prefix helps only if at least this many clients publish under it.
constexpr std::uint32_t kSpreadClientsMin = 16;

class Adviser {
public:
    Adviser(const control::Model& model, const Reports& reports, std::uint32_t hot_load)
        : model_(model), reports_(reports), hot_load_(hot_load) {
        for (const SetSizeAndLoad& size : sizes_and_loads_of_sets(model, reports)) {
            sizes_[size.set] = size;
            slots_max_ = std::max(slots_max_, size.slot_count);
            load_of_all_ += size.load_permille;
        }
        for (const auto& [id, node] : reports) {
            if (placement::may_hold(model, id)) {
                add_lanes(id, node);
            }
        }
        std::stable_sort(lanes_.begin(), lanes_.end(),
                         [](const LaneLoad& a, const LaneLoad& b) { return a.load > b.load; });
    }

    [[nodiscard]] std::vector<GrowthAdvice> advice() const {
        std::vector<GrowthAdvice> all;
        std::set<GroupId> named;
        for (const LaneLoad& lane : lanes_) {
            if (lane.load >= hot_load_ && named.insert(lane.busiest).second) {
                all.push_back(advice_for_lane(lane));
            }
        }
        named.clear();
        for (const auto& [id, node] : reports_) {
            const auto largest = std::max_element(
                node.groups.begin(), node.groups.end(),
                [](const GroupReport& a, const GroupReport& b) { return a.bytes < b.bytes; });
            // A split needs disk space for a copy, so the advice comes while there still is some.
            if (largest != node.groups.end() && largest->bytes >= kLargeSetBytes &&
                node.room_bytes && *node.room_bytes < 2 * largest->bytes &&
                sizes_.contains(largest->group) && named.insert(largest->group).second) {
                all.push_back(advice_for_disk(id, *largest, *node.room_bytes));
            }
        }
        add_busy_prefixes(all);
        return all;
    }

private:
    struct LaneLoad {
        NodeId node{};
        std::uint32_t load = 0;
        GroupId busiest{};
        std::uint32_t busiest_load = 0;
    };

    // A replica that catches up works as fast as it can, which says nothing of its set's load.
    [[nodiscard]] bool catches_up(const GroupReport& replica) const {
        const GroupReport* leader = leading(reports_, replica.group);
        return leader != nullptr && leader != &replica &&
               replica.applied.value() + kCaughtUpEntries < leader->commit.value();
    }

    void add_lanes(NodeId id, const NodeReport& node) {
        ++nodes_;
        std::map<std::uint32_t, LaneLoad> used;
        for (const GroupReport& group : node.groups) {
            if (!sizes_.contains(group.group)) {
                continue;
            }
            LaneLoad& lane = used[group.lane];
            if (catches_up(group)) {
                continue;
            }
            lane.load += group.load;
            if (group.load >= lane.busiest_load) {
                lane = {id, lane.load, group.group, group.load};
            }
        }
        has_idle_lane_ = has_idle_lane_ || used.size() < node.lanes;
        for (const auto& [index, lane] : used) {
            has_idle_lane_ = has_idle_lane_ || lane.load < hot_load_ / 2;
            lanes_.push_back(lane);
        }
    }

    // Returns whether the load sits in few slots: the set is far smaller than another and still the
    // busiest, or it does nearly all the work with an eighth of the slots.
    [[nodiscard]] bool has_hot_slot(const SetSizeAndLoad& size) const {
        return size.slot_count * 4 <= slots_max_ ||
               (size.slot_count * 8 <= kSlots && size.load_permille * 10 >= load_of_all_ * 9);
    }

    // Returns to how many sets the cluster must grow before this set is the one that splits.
    [[nodiscard]] std::uint32_t set_count_to_split(const SetSizeAndLoad& size) const {
        std::uint32_t sets = 0;
        for (const auto& [id, other] : sizes_) {
            std::uint32_t parts = 1;
            while (other.slot_count / parts * 4 > size.slot_count * 3) {
                parts *= 2;
            }
            sets += parts;
        }
        return std::min(sets, control::kSetsMax);
    }

    // Fills in the advice to grow. `lacking` says what the operator must do first, or is empty.
    void recommend(GrowthAdvice& advice, const std::string& lacking) const {
        if (model_.sets >= control::kSetsMax) {
            advice.remedy = "add core nodes; the cluster has as many sets as it can";
            return;
        }
        const std::uint32_t sets = set_count_to_split(sizes_.at(advice.set));
        advice.advised_set_count = lacking.empty() ? sets : 0;
        advice.remedy = absl::StrCat(lacking, "run `causeway cluster grow --sets ", sets, "`");
    }

    [[nodiscard]] GrowthAdvice advice_for_prefix(const GroupReport& leader,
                                                 const PrefixLoad& load) const {
        GrowthAdvice advice{leader.group, leader.leader, GrowthAdvice::Bottleneck::kPrefix};
        advice.prefix = load.prefix;
        advice.problem_text = absl::StrCat(
            group_text(leader.group), " takes ", load.messages_per_s, " messages a second, or ",
            load.percent_of_set, " % of its messages, under the prefix ", shell_word(load.prefix));
        advice.remedy =
            absl::StrCat("run `causeway cluster spread ", last_shell_argument(load.prefix), "`",
                         model_.sets == 1 ? ", and then `causeway cluster grow --sets 2`" : "");
        return advice;
    }

    void add_busy_prefixes(std::vector<GrowthAdvice>& all) const {
        for (const auto& [set, size] : sizes_) {
            const GroupReport* leader = leading(reports_, set);
            if (leader == nullptr) {
                continue;
            }
            for (const PrefixLoad& load : leader->prefixes) {
                if (load.is_busy() &&
                    std::ranges::count(all, load.prefix, &GrowthAdvice::prefix) == 0) {
                    all.push_back(advice_for_prefix(*leader, load));
                }
            }
        }
    }

    // Returns the prefix that has most of the set's messages, or null if none has.
    [[nodiscard]] static const PrefixLoad* dominant_prefix(const GroupReport* leader) {
        if (leader == nullptr) {
            return nullptr;
        }
        const auto found = std::ranges::find_if(leader->prefixes, &PrefixLoad::dominates_its_set);
        return found == leader->prefixes.end() ? nullptr : &*found;
    }

    [[nodiscard]] GrowthAdvice advice_for_lane(const LaneLoad& lane) const {
        const bool is_crowded = has_idle_lane_ && lane.busiest_load * 4 < lane.load;
        const GroupReport* leader = leading(reports_, lane.busiest);
        const PrefixLoad* dominant = is_crowded ? nullptr : dominant_prefix(leader);
        if (dominant != nullptr && dominant->clients >= kSpreadClientsMin) {
            return advice_for_prefix(*leader, *dominant);
        }
        GrowthAdvice advice{lane.busiest, lane.node, GrowthAdvice::Bottleneck::kLane};
        advice.problem_text = absl::StrCat("the lane of ", group_text(lane.busiest), " on ",
                                           name_of(model_, lane.node), " is busy ",
                                           std::min(lane.load / 10, 100U), " % of the time");
        if (dominant != nullptr) {
            advice.remedy = absl::StrCat(
                "neither splitting nor spreading helps, because too few clients publish most of "
                "its messages, under the prefix ",
                shell_word(dominant->prefix),
                ": vary the first two levels of their topics, or publish with more client ids");
        } else if (has_hot_slot(sizes_.at(lane.busiest))) {
            advice.remedy =
                "splitting does not help, because the load is in very few slots: vary the first "
                "two levels of the busiest topics, or let the busiest queue spread";
        } else if (is_crowded) {
            advice.remedy =
                "the lane has many small sets while another is idle: let the hub spread leaders "
                "and replicas, or give this node more processors";
        } else {
            recommend(advice,
                      has_idle_lane_ ? "" : "no lane is idle: add core nodes or processors, then ");
        }
        return advice;
    }

    [[nodiscard]] GrowthAdvice advice_for_disk(NodeId id, const GroupReport& set,
                                               std::uint64_t free_bytes) const {
        GrowthAdvice advice{set.group, id, GrowthAdvice::Bottleneck::kDisk};
        advice.problem_text =
            absl::StrCat(group_text(set.group), " holds ", set.bytes >> 20U, " MiB, and ",
                         name_of(model_, id), " has room for ", free_bytes >> 20U, " MiB more");
        const bool spare = nodes_ > model_.voters_per_set;
        recommend(advice, spare ? "" : "enlarge the disk, or add core nodes and ");
        return advice;
    }

    const control::Model& model_;
    const Reports& reports_;
    std::uint32_t hot_load_;
    std::map<GroupId, SetSizeAndLoad> sizes_;
    std::uint32_t slots_max_ = 0;
    std::uint32_t load_of_all_ = 0;
    std::uint32_t nodes_ = 0;      // the number of reachable nodes that may hold sets
    std::vector<LaneLoad> lanes_;  // the lanes that have sets, the busiest first
    bool has_idle_lane_ = false;   // some lane could take half of a hot lane's load
};

}  // namespace

std::vector<GrowthAdvice> advise_growth(const control::Model& model, const Reports& reports,
                                        std::uint32_t hot_load) {
    if (model.cluster_id.empty()) {
        return {};
    }
    return Adviser(model, reports, hot_load).advice();
}

}  // namespace causeway::node
