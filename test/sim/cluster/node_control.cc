// What the control group of a simulated node asks of the outside, and hears from it: small files,
// the router, links and calls.
#include <absl/strings/str_cat.h>

#include "cluster/members/level_mark.h"
#include "cluster/members/whole_file.h"
#include "cluster/wire/codec.h"
#include "cluster/wire/frame_reader.h"
#include "core/base/check.h"
#include "test/sim/cluster/node.h"

namespace causeway::sim {

// --- ControlPorts ------------------------------------------------------------------------------

void SimNode::save_control(node::ControlImage image) {
    const bool created = !model().cluster_id.empty();
    after_sync([this, created, image = std::move(image)] {
        if (!node::store_control(*files_, node::encode(image))) {
            later(kSecond, [this, image] { save_control(image); });
            return;
        }
        remembers_cluster_ = created;
        to_core([this, applied = image.applied, own = image.replica](node::Core&) {
            process_->control->on_saved(applied, own);
        });
        if (!image.origin.empty()) {
            step(SnapshotStep::kInstalled);
        }
    });
}

void SimNode::control_changed(const node::SharedModel& model) {
    control_check_.knows(id_, *model, process_->readers[control::kControlGroup].get());
    split_check_.check_control();
    if (model->level_required > program_level_) {
        // The program ends, and its operator installs the one that it asks for.
        later(0, [this] {
            crash(false);
            program_level_ = kLevel;
            world_.after(100 * kMs, [this] { start(); });
        });
        return;
    }
    process_->control->on_changed();
    tell_of_campus();
    load_rules(model->active_rules);
    for (const NodeId peer : process_->gate->former_members()) {
        network_.reset(peer, id_);
    }
    for (const NodeId peer : process_->gate->forget_unknown_peers_now_known()) {
        network_.reset(id_, peer);
    }
    for (const control::RemovedNode& removed : model->removed) {
        network_.reset(id_, removed.id);
    }
}

void SimNode::note(const std::string& line) {
    world_.note(absl::StrCat("node ", id_.value(), " says: ", line));
}

void SimNode::open_group(GroupId group, bool to_vote) {
    const auto open_reader = [this, group]() -> auto& {
        return *(process_->readers[group] = std::make_unique<replica::WalReader>(
                     *process_->log, group, replica::WalReader::New{}));
    };
    if (group == control::kControlGroup) {
        process_->control->group().hold(replica_options(group), {}, open_reader(),
                                        control::Machine());
        return;
    }
    process_->core->tell_lane(group, [this, group, to_vote, open_reader](node::Lane& lane) {
        if (lane.find_set(group) != nullptr) {
            return;
        }
        if (const auto start =
                lane_of(group).eraser->start_state_for_empty_replica(group, to_vote)) {
            open_reader();
            add_set(group, *start);
        }
    });
}

void SimNode::reply(std::uint64_t connection, const wire::Reply& reply) {
    auto caller = process_->callers.extract(connection);
    CW_CHECK(!caller.empty(), "a call is answered once");
    caller.mapped()(reply);
}

// --- ReplicaEraserPorts
// ----------------------------------------------------------------------------

void SimNode::watch_departures() {
    for (std::size_t index = 0; index < process_->lanes.size(); ++index) {
        node::ReplicaEraser* eraser = process_->lanes[index].eraser.get();
        const auto on_view = [this, index, eraser](const node::ClusterView& view) {
            to_lane(index,
                    [eraser, reports = view.reports](node::Lane&) { eraser->on_reports(reports); });
        };
        control::Model known;
        known.level = model().level;
        known.growth = model().growth;
        known.slots = model().slots;
        known.groups = model().groups;
        to_lane(index, [this, eraser, on_view, known = std::move(known)](node::Lane&) {
            if (eraser->tick_needs_reports(known)) {
                to_core([this, on_view](node::Core&) { process_->control->view(on_view); });
            }
        });
    }
}

void SimNode::append_durably(wal::Batch batch, std::function<void()> done) {
    const GroupId group = batch.group;
    checker_.appending(id_, batch);
    process_->to_append.push_back(Append{group, 0, std::move(batch), std::move(done)});
    begin_commit();
    step(SnapshotStep::kErasing);
}

void SimNode::close_set(GroupId set) {
    lane_of(set).eraser->is_erased_for_refill(set) ? control_check_.makes_room(id_, set)
                                                   : control_check_.erases(id_, set);
    process_->told_of.erase(set);
    ask(set, [this, set] {
        process_->held.erase(set);
        process_->states.erase(set);
    });
}

void SimNode::erase_set_table(GroupId set, std::function<void(bool)> done) {
    ask(set, [this, set, done = std::move(done)] {
        if (!disk_full_) {
            kvs_[set].replace({}, Index{}, "");
        }
        tell_lane(set, [done, erased = !disk_full_] { done(erased); });
    });
}

// --- rules and levels --------------------------------------------------------------------------

void SimNode::load_rules(std::uint64_t version) {
    if (std::exchange(process_->rules_told, version) == version) {
        return;
    }
    const TimeUs compiling = world_.delay(1 * kMs, world_.random.chance(1, 3) ? kSecond : 20 * kMs);
    later(process_->rules.next(world_.now(), compiling), [this, version] {
        process_->rules_active = version;
        process_->control->set_rules_active(version);
        turn();
    });
}

void SimNode::check_standing(const wire::RaftFrame& frame) {
    const auto* request = std::get_if<raft::VoteRequest>(&frame.message.body);
    if (request != nullptr && request->pre && frame.group != control::kControlGroup &&
        lane_of(frame.group).ticked_with_old_rules) {
        world_.fail(absl::StrCat("INV-active-rules: node ", id_.value(), " stands for set ",
                                 frame.group.value(), " with rules ", rules_active()));
    }
}

// A program that the mark refuses is replaced by the one that it asks for.
void SimNode::read_level_mark() {
    const auto text = node::read_whole(*files_, node::kLevelFileName).value();
    if (text && !node::check_level_file(*text, name_, program_level_)) {
        program_level_ = kLevel;
    }
}

void SimNode::update_level_mark() {
    process_->control->set_level_marked(level_marked_);
    const std::uint32_t level = node::level_for_level_file(model(), id_, level_marked_);
    if (level <= level_marked_) {
        return;
    }
    ask(control::kControlGroup, [this, level] {
        if (node::write_whole(*files_, node::kLevelFileName,
                              node::encode_level_file(level, "new"))) {
            level_marked_ = level;
            control_check_.marked(id_, level);
        }
    });
}

// --- operators ---------------------------------------------------------------------------------

void SimNode::with_control(absl::AnyInvocable<void(node::Control&)> action) {
    later(world_.delay(100, 3 * kMs), [this, action = std::move(action)]() mutable {
        action(*process_->control);
        turn();
    });
}

control::AddNode SimNode::application() const {
    return {{node::uuid_text(uuid_), name_, greeting().address, roles_, ""}};
}

void SimNode::on_join(const SimNode& applicant, Replied replied) {
    with_control([this, from = applicant.greeting(),
                  body = control::encode(applicant.application()),
                  replied = std::move(replied)](node::Control&) mutable {
        on_call(from, wire::Call{1, "join", body}, std::move(replied));
    });
}

void SimNode::admit(const node::JoinAdmission& admission) {
    CW_CHECK(node::store_admission(*files_, admission).has_value());
    id_ = admission.id;
    remembers_cluster_ = true;
}

// --- links -------------------------------------------------------------------------------------

bool SimNode::knows(NodeId peer) const {
    return model().nodes.empty() ? checker_.founders().has_voter(peer)
                                 : model().nodes.contains(peer);
}

node::PeerHandshake SimNode::greeting() const {
    return {id_, name_, uuid_, boot_, program_level_, name_ + ":7000"};
}

void SimNode::on_connected(const node::PeerHandshake& peer) {
    process_->gate->on_connected(peer.id, peer.uuid, peer.level);
    turn();
}

void SimNode::on_disconnected(NodeId peer) {
    process_->gate->on_disconnected(peer);
    turn();
}

void SimNode::on_peer_up(const node::PeerHandshake& peer) {
    process_->greetings[peer.id] = peer;
    if (process_->gate->why_refused(peer)) {
        ++totals.strangers_refused;
        network_.reset(peer.id, id_);
        return;
    }
    if (!is_stranger() && control_check_.truth().nodes.contains(peer.id) && !is_member(peer)) {
        world_.fail(absl::StrCat("INV-no-strangers: node ", id_.value(), " hears node ",
                                 peer.id.value(), ", whose disk was emptied"));
    }
    process_->gate->admit_peer(peer);
    turn();
}

bool SimNode::dials(NodeId peer) const {
    return knows(peer) || process_->gate->unknown_peer_addresses().contains(peer);
}

void SimNode::on_unknown(const node::PeerHandshake& peer) {
    process_->gate->on_unknown_peer(peer);
    turn();
}

void SimNode::on_peer_down(NodeId peer) {
    process_->gate->on_peer_down(peer);
    turn();
}

void SimNode::on_bytes(NodeId from, const Link& over, const std::string& bytes) {
    wire::FrameReader reader;
    const bool whole = reader.feed(bytes, [&](std::uint8_t type, const SharedBytes& body) {
        auto frame = wire::decode(type, body);
        if (frame) {
            on_frame(from, over, *frame);
        }
        return frame.has_value();
    });
    if (!whole) {
        world_.fail("a frame of node " + std::to_string(from.value()) + " is malformed");
    }
    turn();
}

void SimNode::on_frame(NodeId from, const Link& over, wire::Frame& frame) {
    if (std::holds_alternative<wire::RaftFrame>(frame)) {
        take_raft(from, frame);
    } else if (const auto* answer = std::get_if<wire::Reply>(&frame)) {
        process_->control->on_reply(from, *answer);
    } else if (const auto* call = std::get_if<wire::Call>(&frame)) {
        on_call(process_->greetings.at(from), *call, [this, over](const wire::Reply& reply) {
            std::string bytes;
            wire::append(reply, bytes);
            network_.reply(id_, over, std::move(bytes));
        });
    } else if (process_->gate->is_admitted(from)) {
        process_->core->on_frame(from, frame);
    }
}

void SimNode::take_on_lane(SimLane& lane, NodeId from, wire::Frame& frame) {
    if (const auto* raft = std::get_if<wire::RaftFrame>(&frame)) {
        const node::SetReplica* set = lane.lane->find_set(raft->group);
        if (set != nullptr && set->performs_alike(from)) {
            watch_receiving(*raft);
        }
    }
    const bool items = std::holds_alternative<wire::PeerItems>(frame);
    const std::uint64_t dropped = items ? lane.lane->counters().qos0_dropped_between_sets : 0;
    lane.lane->on_frame(from, frame);
    totals.slow_ways.count_if(items && lane.lane->counters().qos0_dropped_between_sets > dropped,
                              SlowWay::kUnloggedFromPeerDropped);
}

void SimNode::watch_receiving(const wire::RaftFrame& frame) {
    const replica::Replica* replica = replica_of(frame.group);
    if (replica != nullptr && !is_stranger()) {
        hear_of_commit(frame);
        checker_.receiving(replica->raft(), frame.group, frame.message);
    }
}

void SimNode::take_raft(NodeId from, wire::Frame& frame) {
    const auto& raft = std::get<wire::RaftFrame>(frame);
    if (is_stranger() && is_member(process_->greetings.at(from))) {
        world_.fail(absl::StrCat("INV-no-strangers: node ", from.value(), " counts on node ",
                                 id_.value(), ", whose disk was emptied"));
    }
    if (!process_->gate->is_admitted(from) || is_in_blind_vote(raft) ||
        network_.loses(from, id_, raft.group)) {
        return;
    }
    if (raft.group == control::kControlGroup) {
        watch_receiving(raft);
    }
    process_->core->on_frame(from, frame);
}

bool SimNode::is_member(const node::PeerHandshake& peer) const {
    const auto& members = control_check_.truth().nodes;
    const auto member = members.find(peer.id);
    return member != members.end() && member->second.uuid == node::uuid_text(peer.uuid);
}

void SimNode::on_call(const node::PeerHandshake& from, const wire::Call& call, Replied replied) {
    if (const auto why = process_->gate->why_program_too_old(from)) {
        replied(wire::Reply{call.id, false, *why});
        return;
    }
    if (call.method == campus::kCampusRpcMethod && process_->control->belongs(from.id, from.uuid)) {
        on_campus_call(call, std::move(replied));
        return;
    }
    process_->callers.emplace(++process_->calls, std::move(replied));
    process_->control->on_call(process_->calls, from.id, from.name, from.uuid, call);
}

}  // namespace causeway::sim
