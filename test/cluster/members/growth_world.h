// The real control state and coordinators over a model of the sets. Orders and commands may be
// lost, late or doubled, and the control group's leader may lose its memory in any round.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "cluster/members/split_coordinator.h"
#include "core/base/random.h"
#include "core/message/level.h"
#include "test/cluster/control/support.h"

namespace causeway::node::growing {

inline constexpr std::uint64_t kMiB = 1U << 20;
inline constexpr GroupId kFirst{1};
inline constexpr GroupId kSecond{2};

class Cluster : public control::test::Rig {
public:
    explicit Cluster(std::uint64_t count, std::uint32_t sets = 1, std::uint64_t seed = 1)
        : random(seed) {
        control::CreateCluster create = control::test::create(count, sets);
        create.level = kLevel;
        apply(create);
        slots = model().slots;
        for (const auto& [id, node] : model().nodes) {
            nodes[id].level = nodes[id].level_marked = kLevel;
        }
        for (const auto& [id, voters] : placement::place(model())) {
            add_group(id, voters).split.sets = sets;
        }
        round();
    }

    // They pass through their bytes, as between nodes.
    [[nodiscard]] Reports reports() const {
        Reports all;
        for (auto [id, node] : nodes) {
            node.control_applied = model().applied;
            for (const auto& [number, group] : groups) {
                if (placement::contains(group.voters, id) ||
                    placement::contains(group.learners, id)) {
                    node.groups.push_back(seen_by(id, group));
                }
            }
            if (!down.contains(id) && model().nodes.contains(id)) {
                all[id] = encoded ? decode_report(encode(node)).value() : node;
            }
        }
        return all;
    }
    [[nodiscard]] GrowthProgress progress() const { return growth_progress_of(model(), reports()); }

    void new_leader() { coordinator_ = SplitCoordinator(options); }

    void round() {
        now += round_ms;
        const Reports heard = reports();
        const SplitCoordinator::Actions actions = coordinator_.next_actions(model(), heard, now);
        for (const control::Command& command : actions.commands) {
            send([this, command] { apply(command); });
        }
        if (actions.order) {
            send([this, bytes = encode(*actions.order)] {
                obey(decode_split_order(bytes).value());
            });
        }
        for (const control::SetMembers& members : to_record(model(), heard)) {
            send([this, members] { apply(members); });
        }
        for (const Order& order : steps(model(), heard)) {
            obey(order);
        }
        if (const auto transfer = balance_.next(model(), heard, now)) {
            obey(*transfer);
        }
        work();
        for (auto& message : std::exchange(mail_, {})) {
            if (!unreliable || random.chance(1, 2)) {
                message();
            }
            if (unreliable && random.chance(2, 3)) {
                mail_.push_back(std::move(message));
            }
        }
        for (const auto& [id, group] : groups) {
            EXPECT_FALSE(group.split.born && !model().groups.contains(id)) << "a set was given up";
        }
    }
    void run(int rounds) {
        for (int i = 0; i < rounds; ++i) {
            round();
        }
    }
    bool reach(GrowthStage stage) {
        for (int i = 0; i < 1'000 && progress().stage != stage; ++i) {
            round();
        }
        return progress().stage == stage;
    }
    // Growth ends, and the control group and the sets agree on what came of it.
    void finish() {
        for (int i = 0; i < 1'000 && control::is_growing(model()); ++i) {
            round();
        }
        EXPECT_FALSE(control::is_growing(model())) << progress().waits_for;
        EXPECT_TRUE(model().slots == slots);
        EXPECT_EQ(model().groups.size(), model().sets + 1);
        for (const GroupId set : slots.sets()) {
            EXPECT_EQ(groups.at(set).split.stage, SplitStage::kSettled);
        }
    }

    Random random;
    SplitCoordinator::Options options;
    MonoMs now = 0;
    MonoMs round_ms = 250;
    std::map<NodeId, NodeReport> nodes;
    std::map<GroupId, GroupReport> groups;  // as their leaders know them
    std::set<NodeId> down;
    SlotMap slots;  // as the sets have it
    bool unreliable = false;
    bool encoded = false;
    bool follows = true;
    bool hot_slot = false;  // all load stays with the parent
    int moves = 0;          // replicas that have left a node
    int transfers = 0;

private:
    GroupReport& add_group(GroupId id, const std::vector<NodeId>& voters) {
        GroupReport& group = groups[id];
        group.group = id;
        group.voters = voters;
        group.leader = voters.front();
        group.settled = true;
        group.level = kLevel;
        group.commit = Index(1);
        return group;
    }
    [[nodiscard]] bool has_majority(const GroupReport& group) const {
        const auto up = std::count_if(group.voters.begin(), group.voters.end(),
                                      [this](NodeId id) { return !down.contains(id); });
        return static_cast<std::size_t>(up) * 2 > group.voters.size();
    }
    [[nodiscard]] GroupReport seen_by(NodeId node, GroupReport group) const {
        group.leads = node == group.leader && has_majority(group);
        group.load /= group.leads ? 1 : 4;
        group.lane = (group.group.value() - 1) % nodes.at(node).lanes;
        for (const auto* ids : {&group.voters, &group.learners}) {
            for (const NodeId id : group.leads ? *ids : std::vector<NodeId>()) {
                group.members.push_back({id, {}, true, false, !down.contains(id)});
            }
        }
        return group;
    }
    void send(std::function<void()> message) { mail_.push_back(std::move(message)); }

    void obey(const Order& order) {
        GroupReport& group = groups.at(order.step.group);
        const bool released =
            !group.split.kept_from || group.split.child != model().growth.split.child;
        EXPECT_TRUE(released) << "a parent moves while its log is needed";
        if (order.step.kind == placement::StepKind::kTransfer) {
            group.leader = order.step.node;
            ++transfers;
        } else if (const auto to = configuration_after(seen_by(group.leader, group), order.step)) {
            group.voters.assign(to->voters.begin(), to->voters.end());
            group.learners.assign(to->learners.begin(), to->learners.end());
            group.configuration_at = group.configuration_at.next();
            moves += order.step.kind == placement::StepKind::kRemove ? 1 : 0;
        }
    }

    void obey(const SplitOrder& order) {
        GroupReport& parent = groups.at(order.parent);
        SplitStatus& split = parent.split;
        const bool prepared = split.stage == SplitStage::kPrepared && split.child == order.child;
        const bool is_new = split.stage == SplitStage::kSettled && split.child < order.child;
        SplitStatus next{SplitStage::kSettled, order.parent, order.child, false,
                         split.sets,           {},           {},          {}};
        if (order.kind == SplitOrder::Kind::kPrepare && is_new) {
            split = next;
            split.stage = SplitStage::kPrepared;
            split.kept_from = parent.commit;
        } else if (order.kind == SplitOrder::Kind::kAbandon && (prepared || is_new)) {
            split = next;
        } else if (order.kind == SplitOrder::Kind::kDivide && prepared) {
            divide(parent, groups.at(order.child));
        } else if (order.kind == SplitOrder::Kind::kFound && prepared &&
                   !groups.contains(order.child)) {
            EXPECT_TRUE(placement::contains(parent.voters, order.node));
            next.stage = SplitStage::kMirror;
            add_group(order.child, {order.node}).split = next;
        }
    }

    void divide(GroupReport& parent, GroupReport& child) {
        EXPECT_EQ(child.voters, model().growth.split.voters);
        EXPECT_TRUE(follows);
        slots.divide(parent.group, child.group);
        for (const GroupId set : slots.sets()) {
            SplitStatus& split = groups.at(set).split;
            EXPECT_TRUE(split.child == child.group || split.stage == SplitStage::kSettled);
            split.stage = split.child == child.group ? SplitStage::kHalf : SplitStage::kObserver;
            split.child = child.group;
            split.divided = true;
            ++split.sets;
        }
        child.split.born = parent.commit;
        child.bytes = parent.bytes /= 2;
        child.load = hot_slot ? 0 : parent.load / 2;
        parent.load -= child.load;
    }

    void work() {
        std::erase_if(
            groups, [this](const auto& one) { return control::is_abandoned(model(), one.first); });
        for (auto& [id, group] : groups) {
            for (const NodeId voter : group.voters) {
                group.leader = down.contains(group.leader) ? voter : group.leader;
            }
            group.commit = Index(group.commit.value() + 100);
            if (group.split.stage == SplitStage::kMirror && follows) {
                group.split.followed = groups.at(group.split.parent).commit;
            } else if (group.split.divided && random.chance(1, 2)) {
                group.split.stage = SplitStage::kSettled;
                group.split.kept_from = {};
            }
        }
    }

    SplitCoordinator coordinator_{options};
    Balance balance_{30'000};
    std::vector<std::function<void()>> mail_;
};

}  // namespace causeway::node::growing
