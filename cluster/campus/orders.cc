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

NodeId holder_of(const Site& site, const control::SetInCut& sealed) {
    std::vector<NodeId> voters = site.model().groups.at(sealed.set).voters;
    std::erase_if(voters, [&site](NodeId id) { return !site.core.hears(id); });
    return voters.empty() || std::ranges::count(voters, sealed.node) != 0 ? sealed.node
                                                                          : voters.front();
}

void Orders::begin(std::uint64_t coordinator) {
    coordinator_ = coordinator;
    for (auto& [set, known] : sets_) {
        known.current = false;
    }
}

const CampusStatus* Orders::look(GroupId set) {
    const Known& known = sets_[set];
    if (!known.current) {
        give(set, {});
    }
    return known.current && !known.under_way && known.status ? &*known.status : nullptr;
}

const CampusStatus* Orders::last_heard(GroupId set) const {
    const auto found = sets_.find(set);
    return found != sets_.end() && found->second.status ? &*found->second.status : nullptr;
}

NodeId Orders::leader_of(GroupId set) const {
    const auto found = sets_.find(set);
    return found == sets_.end() ? NodeId{} : found->second.node;
}

// The leader of a set that stands by is not announced, and the last one that was may be long gone.
// So every other try goes to the next node in turn.
NodeId Orders::next_node(GroupId set, Known& known) {
    const NodeId serving = site_.core.leader_of(set).node;
    if (serving && serving != known.node && site_.core.hears(serving)) {
        return serving;
    }
    std::vector<NodeId> heard;
    for (const auto& [id, node] : site_.model().nodes) {
        if (node.roles.core && site_.core.hears(id)) {
            heard.push_back(id);
        }
    }
    const auto next = std::ranges::upper_bound(heard, known.turn);
    known.turn = next != heard.end() ? *next
                 : heard.empty()     ? site_.core.options().self
                                     : heard.front();
    return known.turn;
}

void Orders::give(GroupId set, CampusOrder order) {
    Known& known = sets_[set];
    if (known.under_way || coordinator() == 0 || site_.now() < known.next_at) {
        return;
    }
    if (!known.node || !site_.core.hears(known.node)) {
        known.node = next_node(set, known);
    }
    order.number = {coordinator_, ++count_};
    order.cut = position_in(site_.campus().cut, set);
    known.under_way = true;
    known.stages = !order.bytes.empty();
    known.current = false;
    Request request{.step = Step::kOrder, .node = known.node, .set = set};
    encode(CommandHeader{}, order, request.bytes);
    site_.ask(std::move(request), kOrderLimitMs,
              guard_([this, set, number = order.number](const Result<std::string>& answer) {
                  on_answer(set, number, decoded<Replicas>(answer));
              }));
}

void Orders::on_answer(GroupId set, OrderNumber number, const Result<Replicas>& answer) {
    Known& known = sets_.at(set);
    known.under_way = false;
    const ReplicaWord word = answer && !answer->all.empty() ? answer->all.front() : ReplicaWord{};
    highest_ = std::max(highest_, word.status.last.coordinator);
    // A coordinator before a restore may have had this very number.
    if (word.status.last.coordinator == coordinator_ && word.status.last.count > count_) {
        highest_ = std::max(highest_, coordinator_ + 1);
    }
    if (word.done && word.status.last == number) {
        known.status = word.status;
        known.current = number.coordinator == coordinator_;
        known.failing_since = 0;
        known.fault.clear();
        return;
    }
    known.failing_since = known.failing_since == 0 ? site_.now() : known.failing_since;
    known.fault = answer ? known.fault : answer.error().message;
    known.refusal = known.stages && !answer ? known.fault : known.refusal;
    known.next_at = site_.now() + kOrderAgainMs;
    known.node = word.leader ? word.leader : next_node(set, known);
}

std::string Orders::take_refusal(GroupId set) { return std::exchange(sets_[set].refusal, ""); }

std::string Orders::trouble() const {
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
