// See place.h: who should hold what.
#include "cluster/placement/place.h"

#include <algorithm>
#include <optional>
#include <tuple>
#include <utility>

#include "cluster/placement/zones.h"
#include "core/base/check.h"

namespace causeway::placement {
namespace {

class Planner {
public:
    explicit Planner(const control::Model& model) : model_(model), zones_(model) {
        for (const auto& [id, node] : model.nodes) {
            if (node.roles.core && !node.draining) {
                load_[id] = 0;
            }
        }
        wanted_ = std::min<std::size_t>(model.voters_per_set, load_.size());
    }

    Placement plan() {
        for (const auto& [group, members] : model_.groups) {
            auto& voters = placement_[group];
            const bool mirror = control::is_mirror(model_, group);
            for (const NodeId id : mirror ? model_.growth.split.voters : members.voters) {
                if (load_.empty()) {
                    voters.push_back(id);
                } else if (load_.contains(id)) {
                    voters.push_back(id);
                    load_[id] += weight(group);
                }
            }
        }
        if (!load_.empty()) {
            drop_crowded();
            drop_surplus();
            fill();
            balance();
        }
        for (auto& [group, voters] : placement_) {
            std::sort(voters.begin(), voters.end());
        }
        if (const auto& split = model_.growth.split; control::is_mirror(model_, split.child)) {
            placement_[split.child] = split.voters;
        }
        return std::move(placement_);
    }

private:
    void drop_crowded() {
        for (auto& [group, voters] : placement_) {
            const auto is_crowded = [this, &all = voters](NodeId id) {
                return !zones_.zone_has_room_for_voter(all, id);
            };
            while (std::ranges::any_of(voters, is_crowded)) {
                drop_most_loaded(group, voters);
            }
        }
    }

    void drop_surplus() {
        for (auto& [group, voters] : placement_) {
            while (voters.size() > wanted_) {
                drop_most_loaded(group, voters);
            }
        }
    }

    // One in a zone that has too many goes first.
    void drop_most_loaded(GroupId group, std::vector<NodeId>& voters) {
        const auto most = std::ranges::max_element(voters, {}, [&](NodeId id) {
            return std::tuple(!zones_.zone_has_room_for_voter(voters, id), load_.at(id), id);
        });
        load_[*most] -= weight(group);
        voters.erase(most);
    }

    void fill() {
        for (auto& [group, voters] : placement_) {
            while (voters.size() < wanted_) {
                const NodeId id = least_loaded(group, voters);
                voters.push_back(id);
                load_[id] += weight(group);
            }
        }
    }

    // Among equals one that has begun to receive the group, so that no half-done move is dropped.
    NodeId least_loaded(GroupId group, const std::vector<NodeId>& voters) const {
        const auto& learners = model_.groups.at(group).learners;
        const auto rank = [&](NodeId id) {
            return std::tuple(load_.at(id), !contains(learners, id), id);
        };
        NodeId best;
        for (const auto& [id, load] : load_) {
            if (!contains(voters, id) && zones_.zone_has_room_for_voter(voters, id) &&
                (!best || rank(id) < rank(best))) {
                best = id;
            }
        }
        CW_CHECK(best, "the zones have at least as many places as voters are wanted");
        return best;
    }

    // Every move lowers the sum of the squares of the loads, so this ends.
    void balance() {
        while (move_any()) {
        }
    }

    // From the fullest node that can give something, to the emptiest that can take it.
    bool move_any() {
        std::vector<std::pair<NodeId, std::size_t>> emptiest(load_.begin(), load_.end());
        auto fullest = emptiest;
        std::stable_sort(emptiest.begin(), emptiest.end(),
                         [](const auto& a, const auto& b) { return a.second < b.second; });
        std::stable_sort(fullest.begin(), fullest.end(),
                         [](const auto& a, const auto& b) { return a.second > b.second; });
        for (const auto& [from, more] : fullest) {
            for (const auto& [to, less] : emptiest) {
                if (more > less + 1 && move_one(from, to)) {
                    return true;
                }
            }
        }
        return false;
    }

    // The move that evens the two out best. A heavy group costs a long copy, and does not move for
    // a small gain. One that has begun wins only among equals, or beginning would change the plan.
    bool move_one(NodeId from, NodeId to) {
        const std::size_t difference = load_.at(from) - load_.at(to);
        std::optional<GroupId> chosen;
        std::tuple<std::size_t, std::size_t, bool> best{};
        for (const auto& [group, voters] : placement_) {
            const std::size_t moved = weight(group);
            if (!contains(voters, from) || contains(voters, to) ||
                difference <= moved + moved / 4 || !may_replace(voters, from, to)) {
                continue;
            }
            const std::tuple rank(moved * (difference - moved), moved,
                                  contains(model_.groups.at(group).learners, to));
            if (rank > best) {
                best = rank;
                chosen = group;
            }
        }
        if (chosen) {
            std::vector<NodeId>& voters = placement_.at(*chosen);
            std::replace(voters.begin(), voters.end(), from, to);
            load_[from] -= weight(*chosen);
            load_[to] += weight(*chosen);
        }
        return chosen.has_value();
    }

    [[nodiscard]] bool may_replace(std::vector<NodeId> voters, NodeId from, NodeId to) const {
        std::erase(voters, from);
        return zones_.zone_has_room_for_voter(voters, to);
    }

    [[nodiscard]] std::size_t weight(GroupId group) const {
        return control::weight_of(model_, group);
    }

    const control::Model& model_;
    VotersPerZoneLimit zones_;
    std::size_t wanted_ = 0;
    std::map<NodeId, std::size_t> load_;  // Weights held by each node that may hold any.
    Placement placement_;
};

}  // namespace

Placement place(const control::Model& model) { return Planner(model).plan(); }

std::vector<NodeId> place_child(const control::Model& model, GroupId parent,
                                std::vector<NodeId> usable) {
    std::map<NodeId, std::size_t> load;
    for (const auto& [group, voters] : place(model)) {
        for (const NodeId id : voters) {
            load[id] += control::weight_of(model, group);
        }
    }
    std::stable_sort(usable.begin(), usable.end(),
                     [&](NodeId a, NodeId b) { return load[a] < load[b]; });
    const std::vector<NodeId>& holders = model.groups.at(parent).voters;
    const auto holder =
        std::find_first_of(usable.begin(), usable.end(), holders.begin(), holders.end());
    if (holder == usable.end()) {
        return {};
    }
    std::rotate(usable.begin(), holder, holder + 1);
    const VotersPerZoneLimit zones(model);
    const std::size_t wanted = voters_wanted(model);
    std::vector<NodeId> voters;
    for (const NodeId id : usable) {
        if (voters.size() < wanted && zones.zone_has_room_for_voter(voters, id)) {
            voters.push_back(id);
        }
    }
    std::sort(voters.begin(), voters.end());
    return voters.size() == wanted ? voters : std::vector<NodeId>();
}

bool may_hold(const control::Model& model, NodeId id) {
    const auto node = model.nodes.find(id);
    return node != model.nodes.end() && node->second.roles.core && !node->second.draining;
}

std::size_t voters_wanted(const control::Model& model) {
    const auto nodes = std::count_if(model.nodes.begin(), model.nodes.end(),
                                     [&](const auto& node) { return may_hold(model, node.first); });
    return std::min<std::size_t>(model.voters_per_set, static_cast<std::size_t>(nodes));
}

}  // namespace causeway::placement
