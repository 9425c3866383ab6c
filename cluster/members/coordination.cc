#include "cluster/members/coordination.h"

#include <algorithm>
#include <utility>

#include "cluster/control/archives.h"

namespace causeway::node {
namespace {

constexpr std::size_t kCopiesMax = 2;

const MemberReport* member(const GroupReport& report, NodeId id) {
    const auto found = std::find_if(report.members.begin(), report.members.end(),
                                    [id](const MemberReport& member) { return member.id == id; });
    return found == report.members.end() ? nullptr : &*found;
}

// While the child needs the parent's log, the replicas of both stay where they are. A replica of
// the parent that came by a snapshot would lack that log. A mirror only gets its voters.
bool stays_for_split(const control::Model& model, const Reports& reports, GroupId group) {
    const control::Splitting& split = model.growth.split;
    if (!split.child || (group != split.parent && group != split.child)) {
        return false;
    }
    if (!split.divided) {
        return group == split.parent || split.giving_up != control::GiveUp::kNone;
    }
    const GroupReport* parent = leading(reports, split.parent);
    return parent == nullptr || parent->split.child != split.child || parent->split.kept_from;
}

template <typename Ids>
void insert(Ids& ids, NodeId id) {
    ids.insert(std::lower_bound(ids.begin(), ids.end(), id), id);
}

template <typename Ids>
bool erase(Ids& ids, NodeId id) {
    const auto found = std::find(ids.begin(), ids.end(), id);
    if (found == ids.end()) {
        return false;
    }
    ids.erase(found);
    return true;
}

}  // namespace

void fields(auto& a, flat::Is<Order> auto& v) {
    a.field(1, "leader", v.leader);
    a.field(2, "term", v.term);
    a.field(3, "configuration at", v.configuration_at);
    a.field(4, "step group", v.step.group);
    a.field(5, "step kind", v.step.kind);
    a.field(6, "step node", v.step.node);
}

std::string encode(const Order& order) { return control::encode_tagged(order); }

std::optional<Order> decode_order(std::string_view bytes) {
    Order out{};
    const bool sound =
        control::read_tagged(bytes, out) && out.step.kind <= placement::StepKind::kTransfer;
    return sound ? std::optional(out) : std::nullopt;
}

const GroupReport* leading(const Reports& reports, GroupId group) {
    const GroupReport* newest = nullptr;
    for (const auto& [id, node] : reports) {
        for (const GroupReport& report : node.groups) {
            if (report.group == group && report.leads &&
                (newest == nullptr || report.term > newest->term)) {
                newest = &report;
            }
        }
    }
    return newest;
}

bool is_fit(const GroupReport& report, NodeId id) {
    const MemberReport* known = member(report, id);
    return known != nullptr && known->heard && known->caught_up;
}

const GroupReport* replica_of(const Reports& reports, NodeId node, GroupId group) {
    const auto report = reports.find(node);
    if (report == reports.end()) {
        return nullptr;
    }
    const auto& groups = report->second.groups;
    const auto found = std::find_if(groups.begin(), groups.end(),
                                    [group](const GroupReport& one) { return one.group == group; });
    return found == groups.end() ? nullptr : &*found;
}

Index applied_by_all(const Reports& reports, GroupId group, const raft::Configuration& members) {
    std::vector<Index> applied;
    for (const auto& [id, node] : reports) {
        for (const GroupReport& report : node.groups) {
            if (report.group == group && (members.has_voter(id) || members.has_learner(id))) {
                applied.push_back(report.applied);
            }
        }
    }
    if (applied.empty() || applied.size() != members.voters.size() + members.learners.size()) {
        return Index{};
    }
    return *std::min_element(applied.begin(), applied.end());
}

namespace {

// A set takes no command while its leader waits for a transfer, so none is tried in vain.
bool declines_transfer(const Reports& reports, NodeId id, GroupId group) {
    const GroupReport* own = replica_of(reports, id, group);
    return own != nullptr && own->delay.declines_transfer;
}

}  // namespace

std::vector<placement::GroupStatus> statuses_of(const control::Model& model,
                                                const Reports& reports) {
    std::vector<placement::GroupStatus> out;
    for (const auto& [group, members] : model.groups) {
        placement::GroupStatus& status = out.emplace_back();
        status.group = group;
        const GroupReport* report = leading(reports, group);
        if (report == nullptr) {
            continue;
        }
        status.leader = report->leader;
        status.voters = report->voters;
        status.learners = report->learners;
        status.changing = !report->settled;
        for (const auto& [id, node] : reports) {
            const MemberReport* known = member(*report, id);
            if (known == nullptr || known->heard) {
                status.alive.push_back(id);
            }
            const bool is_voter = placement::contains(report->voters, id);
            if (is_fit(*report, id) && !(is_voter && declines_transfer(reports, id, group))) {
                status.caught_up.push_back(id);
            }
        }
    }
    return out;
}

std::optional<raft::Configuration> configuration_after(const GroupReport& report,
                                                       const placement::Step& step) {
    raft::Configuration from;
    from.voters.assign(report.voters.begin(), report.voters.end());
    from.learners.assign(report.learners.begin(), report.learners.end());
    raft::Configuration to = from;
    bool possible = true;
    switch (step.kind) {
        case placement::StepKind::kAddLearner:
            possible = !from.has_voter(step.node) && !from.has_learner(step.node);
            insert(to.learners, step.node);
            break;
        case placement::StepKind::kPromote:
            possible = erase(to.learners, step.node) && is_fit(report, step.node);
            insert(to.voters, step.node);
            break;
        case placement::StepKind::kRemove:
            possible = erase(to.voters, step.node) && step.node != report.leader;
            break;
        case placement::StepKind::kRemoveLearner:
            possible = erase(to.learners, step.node);
            break;
        case placement::StepKind::kTransfer:
            possible = false;
            break;
    }
    if (!possible || !report.settled || !raft::is_single_change(from, to)) {
        return std::nullopt;
    }
    const auto fit = static_cast<std::size_t>(std::count_if(
        to.voters.begin(), to.voters.end(), [&](NodeId id) { return is_fit(report, id); }));
    return fit * 2 > to.voters.size() ? std::optional(std::move(to)) : std::nullopt;
}

std::vector<control::SetMembers> to_record(const control::Model& model, const Reports& reports) {
    std::vector<control::SetMembers> out;
    for (const auto& [group, known] : model.groups) {
        const GroupReport* report = leading(reports, group);
        if (report == nullptr || !report->settled) {
            continue;
        }
        const control::Members now{report->configuration_at, report->voters, report->learners};
        if (now != known && (known.voters.empty() || now.at > known.at)) {
            out.push_back(control::SetMembers{group, now});
        }
    }
    return out;
}

std::vector<control::SetZone> zones_to_record(const control::Model& model, const Reports& reports) {
    std::vector<control::SetZone> out;
    for (const auto& [id, report] : reports) {
        const auto node = model.nodes.find(id);
        if (node != model.nodes.end() && node->second.zone != report.zone) {
            out.push_back({id, report.zone});
        }
    }
    return out;
}

std::vector<Order> steps(const control::Model& model, const Reports& reports) {
    if (!zones_to_record(model, reports).empty()) {
        return {};
    }
    const auto statuses = statuses_of(model, reports);
    auto copies = static_cast<std::size_t>(
        std::count_if(statuses.begin(), statuses.end(),
                      [](const auto& status) { return !status.learners.empty(); }));
    std::vector<Order> out;
    for (const placement::Step& step : placement::next_step(model, statuses)) {
        const GroupReport* report = leading(reports, step.group);
        if (stays_for_split(model, reports, step.group) ||
            (step.kind == placement::StepKind::kAddLearner && copies++ >= kCopiesMax &&
             !control::is_mirror(model, step.group))) {
            continue;
        }
        out.push_back(Order{report->leader, report->term, report->configuration_at, step});
    }
    return out;
}

// --- leaders -----------------------------------------------------------------------------------

namespace {

// Every node reports, every group has its voters, all of them close to the leader's end.
bool is_calm(const control::Model& model, const Reports& reports) {
    const bool all = std::all_of(model.nodes.begin(), model.nodes.end(),
                                 [&](const auto& node) { return reports.contains(node.first); });
    return all && !model.growth.split.child && steps(model, reports).empty() &&
           std::all_of(model.groups.begin(), model.groups.end(), [&](const auto& group) {
               const GroupReport* report = leading(reports, group.first);
               return report != nullptr && report->settled && report->learners.empty() &&
                      std::all_of(report->voters.begin(), report->voters.end(),
                                  [&](NodeId id) { return is_fit(*report, id); });
           });
}

bool may_lead(const Reports& reports, NodeId id) {
    const auto found = reports.find(id);
    return found != reports.end() && !found->second.disk_low && !found->second.leaving;
}

Order transfer_to(NodeId to, const GroupReport& report) {
    return Order{report.leader,
                 report.term,
                 report.configuration_at,
                 {report.group, placement::StepKind::kTransfer, to}};
}

// The transfer that evens out best what the nodes lead. A set counts as its load and a tenth of a
// lane, so that idle sets are spread by their number. Loads waver, so the gain must exceed a
// quarter of the load that the giver leads. Precondition: every set has a leader.
std::optional<Order> best_transfer(const control::Model& model, const Reports& reports,
                                   const std::set<NodeId>& slow, bool by_load) {
    constexpr std::uint64_t kIdleSet = 100;
    const auto load_of = [by_load](const GroupReport& set) { return by_load ? set.load : 0; };
    std::vector<const GroupReport*> sets;
    std::map<NodeId, std::uint64_t> led;
    std::map<NodeId, std::uint64_t> load;
    for (const auto& [group, members] : model.groups) {
        if (group != control::kControlGroup) {
            const GroupReport& set = *sets.emplace_back(leading(reports, group));
            led[set.leader] += kIdleSet + load_of(set);
            load[set.leader] += load_of(set);
        }
    }
    std::optional<Order> best;
    std::uint64_t best_gain = 0;
    for (const GroupReport* set : sets) {
        const auto quick = static_cast<std::size_t>(
            std::ranges::count_if(set->voters, [&slow](NodeId id) { return !slow.contains(id); }));
        if (!raft::is_majority(quick, set->voters.size())) {
            continue;
        }
        const std::uint64_t moved = kIdleSet + load_of(*set);
        const std::uint64_t margin = std::max(kIdleSet / 2, load[set->leader] / 4);
        for (const NodeId to : set->voters) {
            if (!placement::may_hold(model, to) || !may_lead(reports, to) || slow.contains(to) ||
                declines_transfer(reports, to, set->group) ||
                led[set->leader] <= led[to] + moved + margin) {
                continue;
            }
            const std::uint64_t gain = moved * (led[set->leader] - led[to] - moved);
            if (gain > best_gain) {
                best_gain = gain;
                best = transfer_to(to, *set);
            }
        }
    }
    return best;
}

}  // namespace

std::vector<Order> off_unfit_leaders(const control::Model& model, const Reports& reports,
                                     const std::set<NodeId>& slow) {
    std::map<NodeId, std::size_t> led;
    std::vector<const GroupReport*> to_move;
    for (const auto& [group, members] : model.groups) {
        if (const GroupReport* report = leading(reports, group)) {
            ++led[report->leader];
            if (!may_lead(reports, report->leader)) {
                to_move.push_back(report);
            }
        }
    }
    const auto burden = [&](NodeId id) { return std::pair(slow.contains(id), led[id]); };
    std::vector<Order> out;
    for (const GroupReport* report : to_move) {
        std::size_t able = 0;
        NodeId best;
        for (const NodeId id : report->voters) {
            if (!may_lead(reports, id)) {
                continue;
            }
            ++able;
            const auto node = model.nodes.find(id);
            const bool stays = node != model.nodes.end() && !node->second.draining;
            if (stays && is_fit(*report, id) && !declines_transfer(reports, id, report->group) &&
                (!best || burden(id) < burden(best))) {
                best = id;
            }
        }
        if (best && raft::is_majority(able, report->voters.size())) {
            ++led[best];
            out.push_back(transfer_to(best, *report));
        }
    }
    return out;
}

std::optional<Order> Balance::next(const control::Model& model, const Reports& reports, MonoMs now,
                                   const std::set<NodeId>& slow) {
    std::map<GroupId, std::pair<NodeId, Term>> leaders;
    for (const auto& [group, members] : model.groups) {
        const GroupReport* report = leading(reports, group);
        if (report != nullptr && group != control::kControlGroup) {
            leaders[group] = {report->leader, report->term};
        }
    }
    grown_ = grown_ || model.growth.split.divided;
    const bool same = leaders == std::exchange(leaders_, leaders);
    if (calm_ms_ == 0 || !same || !is_calm(model, reports)) {
        calm_since_ = 0;
        return std::nullopt;
    }
    if (calm_since_ == 0) {
        calm_since_ = now;
    }
    constexpr MonoMs kCalmAfterGrowthMs = 500;
    if (now - calm_since_ < (grown_ ? std::min(calm_ms_, kCalmAfterGrowthMs) : calm_ms_)) {
        return std::nullopt;
    }
    const std::optional<Order> best = best_transfer(model, reports, slow, !grown_);
    grown_ = grown_ && best;
    if (best) {
        calm_since_ = 0;
    }
    return best;
}

}  // namespace causeway::node
