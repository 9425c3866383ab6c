// What alarms need of a node: its vitals, a survey of its queues, and a way into the log.
#include <algorithm>
#include <utility>

#include "cluster/members/vitals.h"
#include "cluster/node/runtime.h"
#include "core/state/queue_survey.h"

namespace causeway::node {

Vitals Node::Runtime::vitals() const {
    const control::Model& model = control_->model();
    Vitals vitals;
    vitals.self = options_.self;
    vitals.level = model.level;
    std::uint32_t cores = 0;
    for (const auto& [id, node] : model.nodes) {
        vitals.members[id] = {node.name, core_->hears(id), core_->clock_ahead_ms(id)};
        cores += node.roles.core && !node.draining ? 1 : 0;
    }
    vitals.voters_wanted = std::min(model.voters_per_set, cores);
    const auto if_heard = [this](NodeId id) { return core_->hears(id) ? id : NodeId{}; };
    vitals.groups[control::kControlGroup].leader = if_heard(control_->leader());
    for (const GroupId set : sets_) {
        vitals.groups[set].leader = if_heard(core_->leader_of(set).node);
    }
    for (const auto& [id, members] : model.groups) {
        vitals.groups[id].voters = members.voters;
    }
    vitals.replicas = control_->own_report().groups;
    vitals.disk_low = disk_watch_.low();
    vitals.disk_free_bytes = disk_watch_.free_bytes();
    vitals.disk_reserve_bytes = options_.disk_reserve_bytes;
    vitals.log = writer_->status();
    return vitals;
}

struct Node::Runtime::Surveying {
    io::Loop& loop;
    state::QueueSurvey survey;
    Surveyed take;
    std::vector<GroupId> done;
    std::size_t at = 0;  // in sets_
};

// Each slice comes by the core loop, which knows whether the replica is still there.
void Node::Runtime::survey_on(const std::shared_ptr<Surveying>& all) {
    for (; all->at < sets_.size(); ++all->at, all->survey.after.clear()) {
        SetReplica* set = core_->find_set(sets_[all->at]);
        if (set == nullptr || !set->serving()) {
            continue;
        }
        all->survey.now = set->now();
        apply_thread_.ask(set->id(), [this, all, id = set->id()](replica::SetState& state) {
            state.machine().survey_queues(all->survey);
            if (all->survey.after.empty()) {
                all->done.push_back(id);
                ++all->at;
            }
            loop_.post([this, all] { survey_on(all); });
        });
        return;
    }
    all->loop.post([all] { all->take(all->survey, all->done); });
}

void Node::Runtime::announce(const std::vector<Announcement>& all) {
    for (const Announcement& one : all) {
        if (SetReplica* set = core_->find_set(core_->options().slots.set_of(one.topic))) {
            set->announce({one.number, one.cleared, one.topic, one.body});
        }
    }
}

void Node::vitals(io::Loop& loop, absl::AnyInvocable<void(const Vitals&)> take) {
    runtime_->ping([runtime = runtime_.get(), &loop, take = std::move(take)]() mutable {
        loop.post([vitals = runtime->vitals(), take = std::move(take)]() mutable { take(vitals); });
    });
}

void Node::survey_queues(io::Loop& loop, const state::QueueSurvey& survey, Surveyed take) {
    using Surveying = Runtime::Surveying;
    auto all = std::make_shared<Surveying>(Surveying{loop, survey, std::move(take), {}});
    runtime_->ping([runtime = runtime_.get(), all] { runtime->survey_on(all); });
}

void Node::announce(std::shared_ptr<const std::vector<Announcement>> all) {
    runtime_->ping([runtime = runtime_.get(), all = std::move(all)] { runtime->announce(*all); });
}

}  // namespace causeway::node
