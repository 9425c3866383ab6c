#include "cluster/members/split_step.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include <absl/strings/str_cat.h>

#include "cluster/control/archives.h"
#include "cluster/members/problems.h"

namespace causeway::node {
namespace {

using control::AdvanceSplit;
using control::GiveUp;

// Returns a text on a set that lacks a leader or has not finished an earlier split, or "".
std::string unsettled_set(const control::Model& model, const Reports& reports) {
    for (const GroupId set : model.slots.sets()) {
        const GroupReport* leader = leading(reports, set);
        if (leader == nullptr) {
            return group_text(set) + " has no leader that answers";
        }
        if (leader->split.stage == SplitStage::kHalf) {
            return group_text(set) + " has yet to erase what belongs to its other half";
        }
        if (leader->split.stage != SplitStage::kSettled || leader->split.sets != model.sets) {
            return group_text(set) + " has yet to take the new layout";
        }
    }
    return "";
}

// After a restore a set may be prepared for a child that the control group does not know.
std::optional<SplitOrder> abandon_unknown_child(const control::Model& model,
                                                const Reports& reports) {
    for (const auto& [id, node] : reports) {
        for (const GroupReport& group : node.groups) {
            if (group.leads && group.split.stage == SplitStage::kPrepared &&
                group.split.child != model.growth.split.child &&
                leading(reports, group.group) == &group) {
                return SplitOrder{id, SplitOrder::Kind::kAbandon, group.group, group.split.child};
            }
        }
    }
    return std::nullopt;
}

class NextSplitChooser {
public:
    NextSplitChooser(const control::Model& model, const Reports& reports)
        : model_(model), reports_(reports) {
        std::vector<SetSizeAndLoad> sizes = sizes_and_loads_of_sets(model, reports);
        parent_ = choose_set_to_split(sizes, model.growth.hot);
    }

    [[nodiscard]] SplitStep step() const {
        if (std::string why = obstacle(); !why.empty()) {
            return {GrowthStage::kWaiting, std::move(why)};
        }
        std::vector<NodeId> usable;
        std::string unusable;
        if (!zones_to_record(model_, reports_).empty()) {
            return {GrowthStage::kWaiting, "the control group records a zone"};
        }
        for (const auto& [id, node] : model_.nodes) {
            if (!node.roles.core || node.draining) {
                continue;
            }
            if (const std::string why = why_unusable(id); why.empty()) {
                usable.push_back(id);
            } else {
                unusable = ": " + node.name + why;
            }
        }
        const std::vector<NodeId> voters = placement::place_child(model_, parent_.set, usable);
        if (voters.empty()) {
            return {GrowthStage::kWaiting, "too few nodes can hold a new set" + unusable};
        }
        return {GrowthStage::kWaiting, group_text(parent_.set) + " splits next",
                control::BeginSplit{parent_.set, child(), founder_among(voters), voters}};
    }

private:
    [[nodiscard]] std::string obstacle() const {
        if (model_.level_required > model_.level) {
            return "an upgrade is finishing";
        }
        if (child().value() > control::kSetIdMax) {
            return std::string(control::text_of(control::Code::kNoSetIds));
        }
        if (std::string why = unsettled_set(model_, reports_); !why.empty()) {
            return why;
        }
        const GroupReport& leader = *leading(reports_, parent_.set);
        bool moves = !leader.settled || !leader.learners.empty() ||
                     leader.voters != model_.groups.at(parent_.set).voters;
        for (const auto& move : placement::next_step(model_, statuses_of(model_, reports_))) {
            moves = moves || move.group == parent_.set;
        }
        for (const NodeId id : leader.voters) {
            if (reports_.contains(id) && reports_.at(id).disk_low) {
                return name_of(model_, id) + " is low on disk space; free some, or drain it";
            }
            moves = moves || !placement::may_hold(model_, id);
        }
        return moves ? "the replicas of " + group_text(parent_.set) + " are being moved" : "";
    }

    // Until the halves have erased each other's rows, the child is as large as the parent.
    [[nodiscard]] std::string why_unusable(NodeId id) const {
        const auto report = reports_.find(id);
        if (report == reports_.end()) {
            return " does not answer; start it, or drain it";
        }
        const std::uint64_t needed = parent_.bytes + parent_.bytes / 4;
        if (report->second.disk_low || report->second.room_bytes.value_or(needed) < needed) {
            return absl::StrCat(" needs ", (needed >> 20U) + 1,
                                " MiB of disk space above its reserve; free some, or add nodes");
        }
        return "";
    }

    // Returns the child's id. Restored sets may know of a later attempt than the control group.
    [[nodiscard]] GroupId child() const {
        GroupId id = control::next_set(model_);
        for (const auto& [node, report] : reports_) {
            for (const GroupReport& group : report.groups) {
                id = std::max(id, group.split.child.next());
            }
        }
        return id;
    }

    // The founder will lead the child, so the node that leads the fewest sets is preferred.
    [[nodiscard]] NodeId founder_among(const std::vector<NodeId>& voters) const {
        const GroupReport& leader = *leading(reports_, parent_.set);
        const auto rank = [&](NodeId id) {
            const auto& groups = reports_.at(id).groups;
            const auto led = std::count_if(groups.begin(), groups.end(), [](const auto& group) {
                return group.leads && group.group != control::kControlGroup;
            });
            return std::tuple(!placement::contains(leader.voters, id), !is_fit(leader, id), led);
        };
        return *std::min_element(voters.begin(), voters.end(),
                                 [&](NodeId a, NodeId b) { return rank(a) < rank(b); });
    }

    const control::Model& model_;
    const Reports& reports_;
    SetSizeAndLoad parent_;
};

class SplitInProgress {
public:
    SplitInProgress(const control::Model& model, const Reports& reports)
        : model_(model),
          reports_(reports),
          split_(model.growth.split),
          parent_(leading(reports, split_.parent)),
          child_(leading(reports, split_.child)) {}

    [[nodiscard]] SplitStep step() const {
        if (split_.divided) {
            std::string why = unsettled_set(model_, reports_);
            return why.empty() ? outcome_step(GrowthStage::kSettling, AdvanceSplit::To::kEnded)
                               : SplitStep{GrowthStage::kSettling, std::move(why)};
        }
        const bool giving_up = split_.giving_up != GiveUp::kNone;
        if (giving_up && CAUSEWAY_BUG(kAbandonDividedSplit)) {
            return outcome_step(GrowthStage::kGivingUp, AdvanceSplit::To::kAbandoned);
        }
        if (const SplitStatus* outcome = parent_outcome()) {
            return outcome->divided
                       ? outcome_step(GrowthStage::kDividing, AdvanceSplit::To::kDivided)
                       : outcome_step(GrowthStage::kGivingUp, AdvanceSplit::To::kAbandoned);
        }
        if (giving_up) {
            return order_parent_step(GrowthStage::kGivingUp, SplitOrder::Kind::kAbandon,
                                     " is told to abandon the split");
        }
        if (const GiveUp why = reason_to_give_up(); why != GiveUp::kNone) {
            return {GrowthStage::kGivingUp, std::string(text_of(why)),
                    AdvanceSplit{split_.child, AdvanceSplit::To::kGivingUp, why}};
        }
        if (parent_ == nullptr || !is_prepared(parent_)) {
            return order_parent_step(
                child_ == nullptr ? GrowthStage::kPreparing : GrowthStage::kCopying,
                SplitOrder::Kind::kPrepare, " is told to keep its log");
        }
        return child_ == nullptr ? founding_step() : catch_up_step(*parent_, *child_);
    }

private:
    // Returns the status of any parent replica that has applied a division or abandonment, or null.
    [[nodiscard]] const SplitStatus* parent_outcome() const {
        for (const auto& [id, node] : reports_) {
            const GroupReport* held = replica_of(reports_, id, split_.parent);
            if (held != nullptr && held->split.child == split_.child &&
                (held->split.divided || held->split.stage == SplitStage::kSettled)) {
                return &held->split;
            }
        }
        return nullptr;
    }

    // The parent's voters are checked too, because they must keep its log until the split ends.
    [[nodiscard]] GiveUp reason_to_give_up() const {
        for (const auto* nodes : {&split_.voters, &model_.groups.at(split_.parent).voters}) {
            for (const NodeId id : *nodes) {
                if (!placement::may_hold(model_, id)) {
                    return GiveUp::kNodeDrained;
                }
                if (reports_.contains(id) &&
                    (reports_.at(id).disk_low || reports_.at(id).room_bytes == 0U)) {
                    return GiveUp::kDiskFull;
                }
            }
        }
        return child_ != nullptr && child_->mirror.stranded ? GiveUp::kStalled : GiveUp::kNone;
    }

    [[nodiscard]] SplitStep founding_step() const {
        const GroupReport* copy = replica_of(reports_, split_.founder, split_.child);
        const bool founded = !model_.groups.at(split_.child).voters.empty() ||
                             (copy != nullptr && copy->split.child == split_.child);
        const GrowthStage stage = founded ? GrowthStage::kCopying : GrowthStage::kFounding;
        if (!reports_.contains(split_.founder)) {
            return missing_node_step(stage, split_.founder);
        }
        SplitStep next{stage, group_text(split_.child) + " has no leader that answers"};
        next.give_up_reason = GiveUp::kStalled;
        if (!founded) {
            next.waits_for =
                name_of(model_, split_.founder) + " copies " + group_text(split_.parent);
            next.bytes_or_entries_left =
                copy == nullptr ? 0 : -static_cast<std::int64_t>(copy->mirror.copied_bytes);
            if (is_prepared(replica_of(reports_, split_.founder, split_.parent))) {
                next.order = {split_.founder, SplitOrder::Kind::kFound, split_.parent,
                              split_.child};
            }
        }
        return next;
    }

    [[nodiscard]] SplitStep catch_up_step(const GroupReport& parent,
                                          const GroupReport& child) const {
        SplitStep next = voters_step(parent, child);
        const Index followed = child.split.followed;
        if (next.stage == GrowthStage::kDividing) {
            next.give_up_reason = GiveUp::kStalled;  // A parent may refuse to divide forever.
        } else if (next.give_up_reason == GiveUp::kNone && !is_nearly_caught_up(&child, parent)) {
            next.give_up_reason = GiveUp::kStalled;
            next.bytes_or_entries_left =
                static_cast<std::int64_t>(parent.commit.value() - followed.value());
        }
        return next;
    }

    // A voter that has fallen silent is not waited for: it finds the split in the child's log.
    [[nodiscard]] SplitStep voters_step(const GroupReport& parent, const GroupReport& child) const {
        const std::string set = group_text(split_.child);
        NodeId arriving;
        for (const NodeId id : split_.voters) {
            if (placement::contains(model_.groups.at(split_.child).voters, id)) {
                continue;
            }
            if (!reports_.contains(id)) {
                return missing_node_step(GrowthStage::kCopying, id);
            }
            arriving = !arriving || placement::contains(child.learners, id) ? id : arriving;
        }
        if (arriving) {
            return {GrowthStage::kCopying, name_of(model_, arriving) + " receives " + set};
        }
        std::size_t close = 0;
        for (const auto& [id, node] : reports_) {
            const bool votes = placement::contains(split_.voters, id);
            if (node.control_applied < split_.begun) {
                return {GrowthStage::kCatchingUp,
                        name_of(model_, id) + " has yet to hear of " + set};
            }
            if (votes && !(is_fit(child, id) &&
                           is_nearly_caught_up(replica_of(reports_, id, split_.child), parent))) {
                return {GrowthStage::kCatchingUp, set + " catches up on " + name_of(model_, id)};
            }
            close += votes ? 1 : 0;
        }
        if (!raft::is_majority(close, split_.voters.size())) {
            return {GrowthStage::kCatchingUp, "most voters of " + set + " do not answer"};
        }
        return order_parent_step(
            GrowthStage::kDividing, SplitOrder::Kind::kDivide,
            " divides once its copy is close behind, unless many wills and events wait for the "
            "rules, its way to another set is half full, or it has over 16,384 shared filters");
    }

    [[nodiscard]] bool is_prepared(const GroupReport* held) const {
        return held != nullptr && held->split.stage == SplitStage::kPrepared &&
               held->split.child == split_.child;
    }
    static bool is_nearly_caught_up(const GroupReport* mirror, const GroupReport& parent) {
        return mirror != nullptr && mirror->split.stage == SplitStage::kMirror &&
               mirror->split.followed.value() + kCaughtUpEntries >= parent.commit.value();
    }
    [[nodiscard]] SplitStep missing_node_step(GrowthStage stage, NodeId id) const {
        return {stage, name_of(model_, id) + " does not answer", {}, {}, GiveUp::kNodeGone};
    }
    [[nodiscard]] SplitStep outcome_step(GrowthStage stage, AdvanceSplit::To to) const {
        return {stage, "the control group records the outcome", AdvanceSplit{split_.child, to}};
    }
    [[nodiscard]] SplitStep order_parent_step(GrowthStage stage, SplitOrder::Kind kind,
                                              const char* words) const {
        if (parent_ == nullptr) {
            return {stage, group_text(split_.parent) + " has no leader that answers"};
        }
        return {stage, group_text(split_.parent) + words, std::nullopt,
                SplitOrder{parent_->leader, kind, split_.parent, split_.child}};
    }

    const control::Model& model_;
    const Reports& reports_;
    const control::Splitting& split_;
    const GroupReport* parent_;  // the report of the parent's leader, or null
    const GroupReport* child_;
};

}  // namespace

SplitStep next_split_step(const control::Model& model, const Reports& reports) {
    SplitStep step;
    if (model.growth.split.child) {
        step = SplitInProgress(model, reports).step();
    } else if (model.growth.wanted != 0) {
        step = NextSplitChooser(model, reports).step();
    }
    if (const auto release = abandon_unknown_child(model, reports)) {
        step.order = release;
    }
    return step;
}

std::vector<SetSizeAndLoad> sizes_and_loads_of_sets(const control::Model& model,
                                                    const Reports& reports) {
    std::map<GroupId, SetSizeAndLoad> sets;
    auto run = sets.end();
    for (std::uint16_t slot = 0; slot < kSlots; ++slot) {
        const GroupId owner = model.slots.owner(Slot(slot));
        run = slot != 0 && run->first == owner ? run : sets.try_emplace(owner).first;
        ++run->second.slot_count;
    }
    for (const auto& [id, node] : reports) {
        for (const GroupReport& group : node.groups) {
            if (const auto set = sets.find(group.group); set != sets.end()) {
                set->second.load_permille =
                    std::max(set->second.load_permille, group.leads ? group.load : 0);
                set->second.bytes = std::max(set->second.bytes, group.bytes);
            }
        }
    }
    std::vector<SetSizeAndLoad> sizes;
    sizes.reserve(sets.size());
    for (const auto& [id, size] : sets) {
        sizes.emplace_back(size).set = id;
    }
    return sizes;
}

SetSizeAndLoad& choose_set_to_split(std::vector<SetSizeAndLoad>& sizes, GroupId hot) {
    // Loads are compared in steps of this size, because smaller differences are noise.
    constexpr std::uint32_t kLoadStep = 50;
    const auto rank = [hot](const SetSizeAndLoad& one) {
        return std::tuple(one.set == hot, one.slot_count, one.load_permille / kLoadStep, one.bytes);
    };
    return *std::max_element(
        sizes.begin(), sizes.end(),
        [&](const SetSizeAndLoad& a, const SetSizeAndLoad& b) { return rank(a) < rank(b); });
}

std::string_view text_of(GiveUp why) {
    switch (why) {
        case GiveUp::kNone:
            break;
        case GiveUp::kCancelled:
            return "it was cancelled";
        case GiveUp::kDiskFull:
            return "one of its nodes ran low on disk space";
        case GiveUp::kNodeGone:
            return "a node of the new set did not answer";
        case GiveUp::kNodeDrained:
            return "one of its nodes was drained or removed";
        case GiveUp::kStalled:
            return "the new set was not copied or did not catch up; see the logs of its nodes";
        case GiveUp::kRecovered:
            return "the cluster was recovered from one node";
    }
    return "";
}

void fields(auto& a, flat::Is<SplitOrder> auto& v) {
    a.field(1, "node", v.node);
    a.field(2, "kind", v.kind);
    a.field(3, "parent", v.parent);
    a.field(4, "child", v.child);
}

std::string encode(const SplitOrder& order) { return control::encode_tagged(order); }

std::optional<SplitOrder> decode_split_order(std::string_view bytes) {
    SplitOrder out;
    if (!control::read_tagged(bytes, out) || out.kind > SplitOrder::Kind::kAbandon || !out.parent ||
        out.child <= out.parent) {
        return std::nullopt;
    }
    return out;
}

}  // namespace causeway::node
