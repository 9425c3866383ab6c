// The applied side of a simulated node: its state machines, their outputs and their snapshots, as
// core/replica/apply_thread.h and cluster/node have them on threads.
#include <algorithm>

#include "cluster/wire/codec.h"
#include "core/base/check.h"
#include "core/replica/snapshot_install.h"
#include "test/sim/cluster/node.h"
#include "test/sim/kv/memory_snapshot.h"

namespace causeway::sim {

// --- the applied side --------------------------------------------------------------------------

void SimNode::apply(GroupId group, replica::Work work) {
    if (const auto* entries = std::get_if<replica::ApplyEntries>(&work)) {
        for (const raft::Entry& entry : entries->entries) {
            checker_.applying(id_, group, entry);
            split_check_.applying(group, entry);
        }
        if (campus_ != nullptr) {
            for (const node::SetReplica* held : sets()) {
                campus_->committed(held->id(), held->replica().raft().log().commit());
            }
            campus_->applying(group, entries->entries,
                              std::as_const(*lane_of(group).lane).sets().at(group)->serving());
        }
    }
    SimLane& lane = lane_of(group);
    lane.to_apply.push_back(Task{group, std::move(work)});
    run_apply(lane);
}

void SimNode::ask(GroupId group, Action action) {
    SimLane& lane = lane_of(group);
    lane.to_apply.push_back(Task{group, std::move(action)});
    run_apply(lane);
}

void SimNode::tell_lane(GroupId group, Action action) {
    SimLane& lane = lane_of(group);
    lane.told.push_back(std::move(action));
    later(lane.applied.next(world_.now(), world_.random.below(200)),
          [this, &lane, number = lane.heard + lane.told.size()] { hear_applied(lane, number); });
}

void SimNode::tell_exchange(GroupId group, absl::AnyInvocable<void(node::SnapshotTransfers&)> tell) {
    tell_lane(group, [this, group, tell = std::move(tell)]() mutable {
        if (node::SetReplica* held = lane_of(group).lane->find_set(group)) {
            tell(held->snapshots());
        }
    });
}

void SimNode::hear_applied(SimLane& lane, std::uint64_t upto) {
    while (lane.heard < upto && !lane.told.empty()) {
        ++lane.heard;
        Action action = std::move(lane.told.front());
        lane.told.pop_front();
        action();
    }
    turn();
}

void SimNode::list_streams(GroupId group) {
    ask(group, [this, group] {
        tell_lane(group,
                  [this, group, streams = process_->states.at(group)->machine().live_streams()] {
                      lane_of(group).lane->on_command_channels_listed(group, streams);
                  });
    });
}

void SimNode::run_apply(SimLane& lane) {
    if (lane.applying || lane.to_apply.empty()) {
        return;
    }
    lane.applying = true;
    // Now and then the store makes everybody wait.
    const bool stalls = world_.random.chance(1, settings_.apply_turns_per_stall);
    later(world_.delay(10, stalls ? settings_.apply_stall_max : settings_.apply_max),
          [this, &lane] {
              lane.applying = false;
              std::size_t count = 1 + world_.random.below(lane.to_apply.size());
              std::vector<GroupId> touched;
              for (; count > 0; --count) {
                  Task task = std::move(lane.to_apply.front());
                  lane.to_apply.pop_front();
                  touched.push_back(task.group);
                  if (auto* action = std::get_if<Action>(&task.work)) {
                      (*action)();
                      continue;
                  }
                  process_->states.at(task.group)->take(std::get<replica::Work>(task.work));
              }
              std::sort(touched.begin(), touched.end());
              touched.erase(std::unique(touched.begin(), touched.end()), touched.end());
              for (const GroupId group : touched) {
                  const auto state = process_->states.find(group);
                  if (state != process_->states.end() && state->second->finish()) {
                      lane.to_apply.push_back(Task{group, Action([] {})});  // QoS 0 waits
                  }
              }
              run_apply(lane);
          });
}

void SimNode::on_applied(replica::Applied& applied) {
    if (applied.limits.level > program_level_) {
        world_.fail("level: node " + std::to_string(id_.value()) +
                    " performs entries of a level that its program does not know");
    }
    if (applied.limits.level > control_check_.truth().level) {
        world_.fail("level: node " + std::to_string(id_.value()) +
                    " performs entries of a level that is not in force in the cluster");
    }
    const GroupId group = applied.group;
    tell_lane(group, [this, group, applied = std::move(applied)]() mutable {
        lane_of(group).lane->on_applied(applied);
    });
}

// --- snapshots, as SetTables -------------------------------------------------------------------

void SimNode::note_table(GroupId group) {
    const MemoryKv& kv = kvs_.at(group);
    const std::uint64_t hash = hash_of_rows(kv.committed());
    if (settings_.sleepers) {
        totals.sleepers.count_rows(kv.committed());
    }
    split_check_.table(id_, group, kv, hash);
    checker_.table(id_, group, kv.applied(), hash);
}

void SimNode::step(SnapshotStep step) {
    if (snapshot_step_) {
        snapshot_step_(*this, step);
    }
}

void SimNode::read_table(GroupId of, GroupId reader) {
    const MemoryKv& kv = kvs_.at(of);
    note_table(of);
    note_size(of);
    process_->held[reader].logged_before = process_->log->status().bytes_written;
    process_->held[reader].snapshot = std::make_unique<MemorySnapshotReader>(kv);
    tell_exchange(reader,
                  [applied = kv.applied()](auto& exchange) { exchange.on_snapshot_reader_opened(applied); });
    step(SnapshotStep::kOpened);
}

void SimNode::open_snapshot(GroupId group) {
    ask(group, [this, group] {
        process_->states.at(group)->store();
        read_table(group, group);
    });
}

void SimNode::open_parent_snapshot(GroupId child, GroupId parent) {
    ask(child, [this, child, parent] { read_table(parent, child); });
}

void SimNode::close_snapshot(GroupId group) {
    ask(group, [this, group] { process_->held[group].snapshot.reset(); });
}

void SimNode::read_snapshot(GroupId group, NodeId to, replica::TransferId transfer,
                            const replica::SnapshotRead& read) {
    ask(group, [this, group, to, transfer, read] {
        const Held& held = process_->held[group];
        if (!held.snapshot) {
            return;
        }
        auto pieces = replica::read_pieces(*held.snapshot, read);
        totals.slow_ways.count_if(!pieces.back().last, SlowWay::kSnapshotWindowFull);
        tell_exchange(group, [to, transfer, pieces = std::move(pieces)](auto& exchange) {
            exchange.on_snapshot_chunks_read(to, transfer, pieces);
        });
        step(SnapshotStep::kRead);
    });
}

void SimNode::take_snapshot(GroupId group, bool begin) {
    ask(group, [this, group, begin] {
        Held& held = process_->held[group];
        if (held.installer) {
            held.installer->abandon();
            held.installer.reset();
        }
        if (begin) {
            held.installer = std::make_unique<MemorySnapshotInstaller>(kvs_.at(group));
            step(SnapshotStep::kBegun);
        }
    });
}

void SimNode::add_snapshot(GroupId group, replica::TransferId transfer, std::uint64_t number,
                           const SharedBytes& bytes) {
    ask(group, [this, group, transfer, number, bytes] {
        Held& held = process_->held[group];
        const bool added = held.installer && has_room_for(group, bytes.size()) &&
                           held.installer->add(bytes.view()).has_value();
        tell_exchange(group, [transfer, number, added](auto& exchange) {
            exchange.on_received_chunk_stored(transfer, number, added);
        });
        step(SnapshotStep::kAdded);
    });
}

void SimNode::install_snapshot(GroupId group, const raft::SnapshotMeta& meta) {
    ask(group, [this, group, meta] { install(group, meta); });
}

void SimNode::install(GroupId group, const raft::SnapshotMeta& meta) {
    Held& held = process_->held[group];
    replica::SetState& state = *process_->states.at(group);
    state.finish();
    state.store();
    CW_CHECK(held.installer->finish(meta.index, replica::encode(meta)));
    held.installer.reset();
    held.snapshot.reset();
    state.drop();
    MemoryKv& kv = kvs_.at(group);
    // No other node could send a snapshot of the first term in which this one votes alone.
    if (group.value() > settings_.sets && meta.term == Term(1) &&
        meta.configuration.has_voter(id_)) {
        checker_.founded(id_, group, meta.index);
        split_check_.founded(group, kv);
        if (campus_ != nullptr) {
            campus_->founded(group, kv);
        }
    } else {
        checker_.snapshot_installed(id_, group, kv.applied(), hash_of_rows(kv.committed()));
    }
    auto machine = std::make_unique<state::Machine>(kv);
    if (const auto loaded = machine->load(); !loaded) {
        world_.fail("an installed table is damaged: " + loaded.error().message);
        return;
    }
    state.replace(std::move(machine));
    tell_exchange(group, [](auto& exchange) { exchange.on_installed(); });
    step(SnapshotStep::kInstalled);
}

// --- SetSink -----------------------------------------------------------------------------------

template <typename Message>
void SimNode::answer(const replica::Route& to, const Message& message) {
    if (to.address.node == id_) {
        tell_loop(to.address.loop, message);
        return;
    }
    std::string bytes;
    wire::append(message, bytes);
    later(process_->outgoing.next(world_.now(), world_.random.below(100)),
          [this, node = to.address.node, bytes = std::move(bytes)]() mutable {
              ++totals.frames;
              network_.send(id_, node, std::move(bytes));
          });
}

void SimNode::on_opened(GroupId group, const replica::Route& to,
                        const replica::OpenedStream& opened) {
    answer(to, wire::StreamOpened{group, to.address.loop, to.attachment, opened.stream,
                                  opened.index, opened.applied, opened.layout, opened.spread});
}

void SimNode::on_welcome(GroupId group, const replica::Route& to, std::uint64_t applied_seq) {
    answer(to, wire::Welcome{group, to.address.loop, to.attachment, applied_seq});
}

void SimNode::on_refused(GroupId group, const replica::Route& to, replica::AttachRefusal why) {
    using Reason = wire::StreamRefused::Reason;
    totals.slow_ways.count_if(why == replica::AttachRefusal::kGap, SlowWay::kRingGap);
    answer(to, wire::StreamRefused{
                   group, to.address.loop, to.attachment,
                   why == replica::AttachRefusal::kGap ? Reason::kGap : Reason::kDead, NodeId{}});
}

void SimNode::on_news(GroupId group, const replica::Route& to, Index upto,
                      std::shared_ptr<const StreamOutputs> outputs) {
    if (to.address.node == id_) {
        tell_loop(to.address.loop, node::LocalNotifications{group, to.attachment, upto, std::move(outputs)});
        return;
    }
    wire::StreamNews news{group, to.address.loop, to.attachment, upto, {}, 0};
    if (outputs) {
        news.outputs = *outputs;
    }
    answer(to, news);
}

void SimNode::on_records(GroupId group, const replica::Route& to, std::uint64_t question,
                         RecordsFound found) {
    answer(to,
           wire::RecordsRead{group, to.address.loop, to.attachment, question, std::move(found)});
}

}  // namespace causeway::sim
