#include "cluster/campus/orders.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "cluster/control/campus.h"
#include "cluster/members/problems.h"

namespace causeway::campus {
namespace {

constexpr MonoMs kOrderLimitMs = 2'000;
constexpr MonoMs kOrderAgainMs = 30;
constexpr MonoMs kOrderTroubleMs = 3'000;

}  // namespace

Position position_in(const Cut& cut, GroupId set) {
    const control::SetInCut* found = control::find_set(cut, set);
    return found == nullptr ? Position{} : Position{cut.era, found->index};
}

NodeId node_with_sealed_log(const Site& site, const control::SetInCut& sealed) {
    std::vector<NodeId> voters = site.model().groups.at(sealed.set).voters;
    std::erase_if(voters, [&site](NodeId id) { return !site.core.hears(id); });
    return voters.empty() || std::ranges::count(voters, sealed.node) != 0 ? sealed.node
                                                                          : voters.front();
}

void Orders::begin(std::uint64_t coordinator) {
    coordinator_ = coordinator;
    for (auto& [set, known] : sets_) {
        known.status_is_current = false;
    }
}

const CampusStatus* Orders::current_status(GroupId set) {
    const SetProgress& known = sets_[set];
    if (!known.status_is_current) {
        send_order(set, {});
    }
    return known.status_is_current && !known.in_flight && known.status ? &*known.status : nullptr;
}

const CampusStatus* Orders::last_status(GroupId set) const {
    const auto found = sets_.find(set);
    return found != sets_.end() && found->second.status ? &*found->second.status : nullptr;
}

NodeId Orders::leader_of(GroupId set) const {
    const auto found = sets_.find(set);
    return found == sets_.end() ? NodeId{} : found->second.node;
}

// A standby set does not announce its leader, so the last announced one may be long gone. Every
// second attempt therefore goes to the next core node in turn.
NodeId Orders::next_node(GroupId set, SetProgress& known) {
    const NodeId serving = site_.core.leader_of(set).node;
    if (serving && serving != known.node && site_.core.hears(serving)) {
        return serving;
    }
    std::vector<NodeId> reachable;
    for (const auto& [id, node] : site_.model().nodes) {
        if (node.roles.core && site_.core.hears(id)) {
            reachable.push_back(id);
        }
    }
    const auto next = std::ranges::upper_bound(reachable, known.last_tried);
    known.last_tried = next != reachable.end() ? *next
                       : reachable.empty()     ? site_.core.options().self
                                               : reachable.front();
    return known.last_tried;
}

void Orders::send_order(GroupId set, CampusOrder order) {
    SetProgress& known = sets_[set];
    if (known.in_flight || coordinator() == 0 || site_.now() < known.next_at) {
        return;
    }
    if (!known.node || !site_.core.hears(known.node)) {
        known.node = next_node(set, known);
    }
    order.number = {coordinator_, ++order_count_};
    order.cut = position_in(site_.campus().cut, set);
    known.in_flight = true;
    known.carries_data = !order.bytes.empty();
    known.status_is_current = false;
    Request request{.step = Step::kOrder, .node = known.node, .set = set};
    encode(CommandHeader{}, order, request.bytes);
    site_.ask(std::move(request), kOrderLimitMs,
              guard_([this, set, number = order.number](const Result<std::string>& answer) {
                  on_answer(set, number, decoded<Replicas>(answer));
              }));
}

void Orders::on_answer(GroupId set, OrderNumber number, const Result<Replicas>& answer) {
    SetProgress& known = sets_.at(set);
    known.in_flight = false;
    const ReplicaReport report =
        answer && !answer->all.empty() ? answer->all.front() : ReplicaReport{};
    highest_coordinator_ = std::max(highest_coordinator_, report.status.last.coordinator);
    // A coordinator from before a restore may have used the same number, so a higher one is needed.
    if (report.status.last.coordinator == coordinator_ && report.status.last.count > order_count_) {
        highest_coordinator_ = std::max(highest_coordinator_, coordinator_ + 1);
    }
    if (report.done && report.status.last == number) {
        known.status = report.status;
        known.status_is_current = number.coordinator == coordinator_;
        known.failing_since = 0;
        known.fault.clear();
        return;
    }
    known.failing_since = known.failing_since == 0 ? site_.now() : known.failing_since;
    known.fault = answer ? known.fault : answer.error().message;
    known.refusal = known.carries_data && !answer ? known.fault : known.refusal;
    known.next_at = site_.now() + kOrderAgainMs;
    known.node = report.leader ? report.leader : next_node(set, known);
}

std::string Orders::take_refusal(GroupId set) { return std::exchange(sets_[set].refusal, ""); }

std::string Orders::stuck_set_text() const {
    for (const auto& [set, known] : sets_) {
        if (known.failing_since != 0 && site_.now() - known.failing_since >= kOrderTroubleMs &&
            site_.model().groups.contains(set)) {
            return node::group_text(set) + " takes no order: " +
                   (known.fault.empty() ? "it has no leader; see `causeway cluster status`"
                                        : known.fault);
        }
    }
    return "";
}

}  // namespace causeway::campus
