// A change of documents, rules or sets is answered only when the nodes know of it. The caller's
// next request may go to any node, which would otherwise say "there is no such product". The leader
// asks each reachable node, and waits for a second at most.
#include <algorithm>
#include <utility>

#include "cluster/control/archives.h"
#include "cluster/control/growth.h"
#include "cluster/members/control.h"
#include "core/base/gather.h"

namespace causeway::node {
namespace {

// Membership changes are excluded, because a removed node loses its links before it can answer.
bool is_awaited_everywhere(const control::Command& command) {
    return std::holds_alternative<control::PutDocument>(command) ||
           std::holds_alternative<control::DeleteDocument>(command) ||
           std::holds_alternative<control::ActivateRules>(command) ||
           control::is_growth_command(command);
}

// A founding node may not be removed until the control group has recorded its replicas.
bool removes_too_early(const control::Command& command, const control::Model& model,
                       const std::vector<GroupId>& sets) {
    const auto unrecorded = [&model](GroupId id) {
        const auto group = model.groups.find(id);
        return group != model.groups.end() && group->second.voters.empty() &&
               !control::is_mirror(model, id);
    };
    const auto* remove = std::get_if<control::RemoveNode>(&command);
    return remove != nullptr && model.nodes.contains(remove->node) &&
           (unrecorded(control::kControlGroup) ||
            std::any_of(sets.begin(), sets.end(), unrecorded));
}

// A node that is to create a new set may be removed only if it is unreachable.
bool removes_founder(const control::Command& command, const control::Model& model,
                     const Core& core) {
    const auto* remove = std::get_if<control::RemoveNode>(&command);
    return remove != nullptr && core.hears(remove->node) &&
           std::ranges::any_of(model.campus.newcomers, [&](const control::Newcomer& one) {
               return one.founder == remove->node && model.groups.at(one.set).voters.empty();
           });
}

}  // namespace

void Control::decide(const control::Command& command, ControlGroup::Done done) {
    if (removes_too_early(command, model(), core_.options().founding_sets) ||
        removes_founder(command, model(), core_)) {
        done(control::Outcome{control::Code::kStillMember, {}, 0});
        return;
    }
    if (!is_awaited_everywhere(command)) {
        group_.propose(command, std::move(done));
        return;
    }
    group_.propose(command, [this, done = std::move(done)](
                                const std::optional<control::Outcome>& outcome) mutable {
        if (!outcome || outcome->code != control::Code::kOk) {
            done(outcome);
            return;
        }
        spread(group_.replica()->raft().log().commit(),
               [outcome, done = std::move(done)]() mutable { done(outcome); });
    });
}

struct AwaitedIndex {
    Index index;
};

void fields(auto& a, flat::Is<AwaitedIndex> auto& v) { a.field(1, "index", v.index); }

void Control::spread(Index index, absl::AnyInvocable<void()> done) {
    const auto all = after_all(1, std::move(done));
    const auto one_less = [all](bool) { all->arrive(); };
    const std::string body = control::encode_tagged(AwaitedIndex{index});
    for (const auto& [id, node] : model().nodes) {
        if (id != options_.self && core_.hears(id)) {
            all->expect_another();
            calls_.call(id, "await", body, kControlIndexWaitMsMax,
                        [one_less](bool known, std::string_view) { one_less(known); });
        }
    }
    waits_.await_index(index, options_.self, one_less);
}

void Control::on_await(std::uint64_t connection, NodeId from, const wire::Call& call) {
    AwaitedIndex awaited;
    if (!control::read_tagged(call.body, awaited)) {
        control_.reply(connection, wire::Reply{call.id, false, "a malformed index"});
        return;
    }
    waits_.await_index(awaited.index, from, [this, connection, id = call.id](bool known) {
        control_.reply(connection, wire::Reply{id, known, known ? "" : "not known here yet"});
    });
}

}  // namespace causeway::node
