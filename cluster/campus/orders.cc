#include "cluster/campus/orders.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "cluster/control/campus.h"
#include "cluster/members/problems.h"

namespace causeway::campus {
namespace {

constexpr MonoMs kOrderTimeoutMs = 2'000;
constexpr MonoMs kOrderRetryMs = 30;
constexpr MonoMs kSetStuckAfterMs = 3'000;

}  // namespace

Position position_in(const Cut& cut, GroupId set) {
    const control::SetInCut* found = control::find_set(cut, set);
    return found == nullptr ? Position{} : Position{cut.era, found->index};
}

NodeId node_with_sealed_log(const CampusContext& context, const control::SetInCut& sealed) {
    std::vector<NodeId> voters = context.model().groups.at(sealed.set).voters;
    std::erase_if(voters, [&context](NodeId id) { return !context.core.hears(id); });
    return voters.empty() || std::ranges::count(voters, sealed.node) != 0 ? sealed.node
                                                                          : voters.front();
}

void SetOrderSender::use_coordinator_number(std::uint64_t coordinator) {
    coordinator_number_ = coordinator;
    for (auto& [set, known] : progress_by_set_) {
        known.status_is_current = false;
    }
}

const CampusStatus* SetOrderSender::current_status(GroupId set) {
    const OrderProgress& known = progress_by_set_[set];
    if (!known.status_is_current) {
        send_order(set, {});
    }
    return known.status_is_current && !known.order_in_flight && known.status ? &*known.status
                                                                             : nullptr;
}

const CampusStatus* SetOrderSender::last_status(GroupId set) const {
    const auto found = progress_by_set_.find(set);
    return found != progress_by_set_.end() && found->second.status ? &*found->second.status
                                                                   : nullptr;
}

NodeId SetOrderSender::leader_of(GroupId set) const {
    const auto found = progress_by_set_.find(set);
    return found == progress_by_set_.end() ? NodeId{} : found->second.presumed_leader;
}

// A standby set does not announce its leader, so the last announced one may be long gone. Every
// second attempt therefore goes to the next core node in turn.
NodeId SetOrderSender::next_node_to_try(GroupId set, OrderProgress& known) {
    const NodeId serving = context_.core.leader_of(set).node;
    if (serving && serving != known.presumed_leader && context_.core.hears(serving)) {
        return serving;
    }
    std::vector<NodeId> reachable;
    for (const auto& [id, node] : context_.model().nodes) {
        if (node.roles.core && context_.core.hears(id)) {
            reachable.push_back(id);
        }
    }
    const auto next = std::ranges::upper_bound(reachable, known.last_tried_node);
    known.last_tried_node = next != reachable.end() ? *next
                            : reachable.empty()     ? context_.core.options().self
                                                    : reachable.front();
    return known.last_tried_node;
}

void SetOrderSender::send_order(GroupId set, CampusOrder order) {
    OrderProgress& known = progress_by_set_[set];
    if (known.order_in_flight || coordinator_number() == 0 ||
        context_.now() < known.next_order_at) {
        return;
    }
    if (!known.presumed_leader || !context_.core.hears(known.presumed_leader)) {
        known.presumed_leader = next_node_to_try(set, known);
    }
    order.number = {coordinator_number_, ++orders_sent_};
    order.cut = position_in(context_.campus().cut, set);
    known.order_in_flight = true;
    known.last_order_had_entries_or_chunk = !order.bytes.empty();
    known.status_is_current = false;
    Request request{.kind = RequestKind::kOrder, .target_node = known.presumed_leader, .set = set};
    encode(CommandHeader{}, order, request.encoded_heartbeat_or_order);
    context_.send_to_node(
        std::move(request), kOrderTimeoutMs,
        callback_guard_([this, set, number = order.number](const Result<std::string>& answer) {
            on_order_answer(set, number, decode_answer<ReplicaProgressList>(answer));
        }));
}

void SetOrderSender::on_order_answer(GroupId set, OrderNumber number,
                                     const Result<ReplicaProgressList>& answer) {
    OrderProgress& known = progress_by_set_.at(set);
    known.order_in_flight = false;
    const ReplicaProgress report = answer && !answer->progress_by_replica.empty()
                                       ? answer->progress_by_replica.front()
                                       : ReplicaProgress{};
    highest_coordinator_number_ =
        std::max(highest_coordinator_number_, report.status.last.coordinator);
    // A coordinator from before a restore may have used the same number, so a higher one is needed.
    if (report.status.last.coordinator == coordinator_number_ &&
        report.status.last.count > orders_sent_) {
        highest_coordinator_number_ =
            std::max(highest_coordinator_number_, coordinator_number_ + 1);
    }
    if (report.is_held_or_applied_order && report.status.last == number) {
        known.status = report.status;
        known.status_is_current = number.coordinator == coordinator_number_;
        known.failing_since = 0;
        known.last_error.clear();
        return;
    }
    known.failing_since = known.failing_since == 0 ? context_.now() : known.failing_since;
    known.last_error = answer ? known.last_error : answer.error().message;
    known.entries_refusal_reason = known.last_order_had_entries_or_chunk && !answer
                                       ? known.last_error
                                       : known.entries_refusal_reason;
    known.next_order_at = context_.now() + kOrderRetryMs;
    known.presumed_leader = report.leader ? report.leader : next_node_to_try(set, known);
}

std::string SetOrderSender::take_entries_refusal_reason(GroupId set) {
    return std::exchange(progress_by_set_[set].entries_refusal_reason, "");
}

std::string SetOrderSender::describe_set_accepting_no_orders() const {
    for (const auto& [set, known] : progress_by_set_) {
        if (known.failing_since != 0 && context_.now() - known.failing_since >= kSetStuckAfterMs &&
            context_.model().groups.contains(set)) {
            return node::group_text(set) + " takes no order: " +
                   (known.last_error.empty() ? "it has no leader; see `causeway cluster status`"
                                             : known.last_error);
        }
    }
    return "";
}

}  // namespace causeway::campus
