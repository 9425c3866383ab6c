// The frames that leave a simulated node, and the mail between its loops.
#include <absl/strings/str_cat.h>

#include "cluster/wire/codec.h"
#include "test/sim/cluster/node.h"

namespace causeway::sim {

void SimNode::watch_sending(const wire::RaftFrame& frame) {
    if (!is_stranger()) {
        checker_.sending(id_, frame.group, frame.message);
    }
    check_standing(frame);
    check_own_vote(frame);
    const auto* request = std::get_if<raft::AppendRequest>(&frame.message.body);
    if (request != nullptr && frame.group != control::kControlGroup) {
        process_->counted.at(frame.group)->sending(*request);
    }
    if (frame.group != control::kControlGroup && level_marked_ < control_check_.truth().level &&
        std::holds_alternative<raft::AppendResponse>(frame.message.body)) {
        world_.fail(absl::StrCat("INV-marks-first: node ", id_.value(), " follows set ",
                                 frame.group.value(), " while an older program could open it"));
    }
}

TimeUs SimNode::held_until(const wire::Frame& frame) const {
    if (const auto* items = std::get_if<wire::PeerItems>(&frame)) {
        return network_.held_until(items->from, items->to);
    }
    const auto* entries = std::get_if<wire::ParentEntries>(&frame);
    return entries == nullptr
               ? 0
               : network_.held_until(control_check_.truth().growth.split.parent, entries->child);
}

void SimNode::send(NodeId to, const wire::Frame& frame) {
    if (const auto* items = std::get_if<wire::PeerItems>(&frame);
        items != nullptr && network_.loses(*items)) {
        return;
    }
    if (const TimeUs until = held_until(frame); until != 0 && until >= world_.now()) {
        later(until - world_.now(), [this, to, frame] { send_now(to, frame); });
    } else {
        send_now(to, frame);
    }
}

void SimNode::send_now(NodeId to, const wire::Frame& frame) {
    if (const auto* items = std::get_if<wire::PeerItems>(&frame);
        items != nullptr && settings_.sleepers) {
        totals.sleepers.count_batch(items->items);
    }
    if (to == id_) {
        pass_on(node::FrameFromLoop{to, frame});
        return;
    }
    totals.slow_ways.sending(frame, settings_.bounds);
    if (const auto* raft = std::get_if<wire::RaftFrame>(&frame)) {
        watch_sending(*raft);
        if (is_in_blind_vote(*raft)) {
            return;
        }
    }
    // What a lane of its own sends goes by way of the core loop.
    if (process_->lanes.size() > 1 && node::set_of(frame)) {
        later(process_->outgoing.next(world_.now(), world_.random.below(100)),
              [this, to, frame] { send_out(to, frame); });
    } else {
        send_out(to, frame);
    }
}

void SimNode::send_out(NodeId to, const wire::Frame& frame) {
    if (!process_->gate->may_send_frame(to, frame) || !network_.is_open(id_, to)) {
        return;
    }
    ++totals.frames;
    std::string bytes;
    wire::append(frame, bytes);
    network_.send(id_, to, std::move(bytes));
}

void SimNode::doze_gateway(bool mute) {
    if (process_ && !process_->dozed) {
        process_->dozed.emplace();
        process_->mute = mute;
    }
}

void SimNode::wake_gateway() {
    if (process_ && process_->dozed) {
        std::vector<Action> mail = std::move(*process_->dozed);
        process_->dozed.reset();
        for (Action& one : mail) {
            one();
        }
    }
}

void SimNode::from_loop(node::FrameFromLoop message) {
    if (process_->dozed && process_->mute) {
        process_->dozed->emplace_back(
            [this, kept = std::move(message)]() mutable { pass_on(std::move(kept)); });
    } else {
        pass_on(std::move(message));
    }
}

void SimNode::pass_on(node::FrameFromLoop message) {
    if (message.to != id_) {
        totals.slow_ways.sending(message.frame, settings_.bounds);
        later(process_->outgoing.next(world_.now(), world_.random.below(100)),
              [this, message = std::move(message)] { send_out(message.to, message.frame); });
    } else if (const GroupId set = node::set_of(message.frame)) {
        post(lane_of(set), [this, set, frame = std::move(message.frame)]() mutable {
            lane_of(set).lane->on_frame(id_, frame);
        });
    }
}

SimNode::SimLane& SimNode::lane_of(GroupId group) const {
    return process_->lanes[group ? (group.value() - 1) % process_->lanes.size() : 0];
}

// Now and then a lane is busy, and falls behind the core loop and the other lanes.
void SimNode::post(SimLane& lane, Action action) {
    const bool busy = process_->lanes.size() > 1 && world_.random.chance(1, 500);
    later(lane.inbox.next(world_.now(), world_.random.below(busy ? 20 * kMs : 100)),
          [this, &lane, action = std::move(action)]() mutable {
              hear_applied(lane);
              action();
          });
}

void SimNode::to_lane(std::size_t index, LaneTask task) {
    SimLane& to = process_->lanes[index];
    if (process_->lanes.size() == 1) {
        task(*to.lane);
    } else {
        post(to, [&to, task = std::move(task)]() mutable { task(*to.lane); });
    }
}

void SimNode::frame_to_lane(std::size_t index, NodeId from, wire::Frame& frame) {
    SimLane& to = process_->lanes[index];
    if (process_->lanes.size() == 1) {
        hear_applied(to);
        take_on_lane(to, from, frame);
    } else {
        post(to, [this, &to, from, frame = std::move(frame)]() mutable {
            take_on_lane(to, from, frame);
        });
    }
}

void SimNode::to_core(CoreTask task) {
    later(process_->for_core.next(world_.now(), world_.random.below(100)),
          [this, task = std::move(task)]() mutable {
              task(*process_->core);
              turn();
          });
}

void SimNode::tell_loop(wire::LoopId loop, node::ToLoop message) {
    if (loop != 0) {
        return;
    }
    // The control group's word comes by another way than that of the sets, and may pass it.
    if (process_->dozed && !std::holds_alternative<node::SlotMapUpdate>(message)) {
        process_->dozed->emplace_back(
            [this, kept = std::move(message)]() mutable { tell_loop(0, std::move(kept)); });
        return;
    }
    later(process_->to_loops.next(world_.now(), world_.random.below(100)),
          [this, message = std::move(message)]() mutable {
              std::vector<node::ToLoop> messages;
              messages.push_back(std::move(message));
              process_->gateway->take(messages);
          });
}

void SimNode::tell_loops(const node::ToLoop& message) { tell_loop(0, message); }

void SimNode::queues_ready(std::vector<std::string> queues) {
    if (process_->gateway) {
        process_->gateway->queues_ready(std::move(queues));
    }
}

void SimNode::role_changed(GroupId set, bool serving) {
    world_.note("node " + std::to_string(id_.value()) + (serving ? " serves" : " leaves") +
                " set " + std::to_string(set.value()));
    // The product calls its sinks from now on.
    const auto& held = std::as_const(*lane_of(set).lane).sets();
    if (serving && held.at(set)->campus().status().standby) {
        world_.fail(absl::StrCat("INV-standby-silent: set ", set.value(), " serves"));
    }
    turn();
}

}  // namespace causeway::sim
