#include "cluster/node/node_queries.h"

#include <algorithm>
#include <map>
#include <optional>
#include <unordered_map>
#include <utility>

#include "core/base/gather.h"
#include "core/state/table/queue_survey.h"

namespace causeway::node {
namespace {

void add_statistics(state::Statistics& sum, state::Statistics one) {
    sum.sessions += one.sessions;
    sum.attached += one.attached;
    sum.subscriptions += one.subscriptions;
    sum.exchange.held_interests += one.exchange.held_interests;
    sum.inbox_messages += one.inbox_messages;
    sum.inbox_bytes += one.inbox_bytes;
    sum.retained_messages += one.retained_messages;
    sum.retained_bytes += one.retained_bytes;
    sum.bodies += one.bodies;
    sum.records += one.records;
    sum.records_bytes += one.records_bytes;
    sum.counters += one.counters;
    sum.losses.add(one.losses);
    sum.memory += one.memory;
    sum.streams += one.streams;
    sum.shadows += one.shadows;
    sum.peers.insert(sum.peers.end(), one.peers.begin(), one.peers.end());
    const auto add_queues = [](std::vector<QueueStatus>& into, std::vector<QueueStatus>& from) {
        into.reserve(into.size() + from.size());  // The map's views must stay valid.
        std::unordered_map<std::string_view, QueueStatus*> by_name;
        for (QueueStatus& queue : into) {
            by_name.emplace(queue.name, &queue);
        }
        for (QueueStatus& queue : from) {
            const auto found = by_name.find(queue.name);
            if (found == by_name.end()) {
                into.push_back(std::move(queue));
                continue;
            }
            QueueStatus* same = found->second;
            same->messages += queue.messages;
            same->leased += queue.leased;
            same->bytes += queue.bytes;
            same->sent += queue.sent;
            same->acknowledged += queue.acknowledged;
            same->expired += queue.expired;
            same->dead_lettered += queue.dead_lettered;
        }
    };
    add_queues(sum.queues, one.queues);
    add_queues(sum.outboxes, one.outboxes);
}

SetStatus set_status_of(const SetReplica& held) {
    const raft::Status raft = held.replica().status();
    SetStatus set;
    set.set = held.id();
    set.serving = held.serving();
    set.term = raft.term.value();
    set.commit_index = raft.commit.value();
    set.applied_index = raft.applied.value();
    set.compacted_index = raft.compacted.value();
    set.last_index = raft.last.value();
    set.lacks_time = held.replica().lacks_time();
    set.receives_snapshot = held.snapshots().is_receiving();
    set.stuck = !set.receives_snapshot && held.replica().stuck_ticks() * kTickMs >= kTroubleMs;
    return set;
}

}  // namespace

// `done` gets a map from each set to what `read` returned for it.
template <typename Read, typename Done>
void NodeQueries::read_set_states(const std::vector<GroupId>& sets, const Read& read, Done done) {
    using Value = std::invoke_result_t<const Read&, replica::SetState&>;
    const auto all = gather<std::map<GroupId, Value>>(
        std::max<std::size_t>(sets.size(), 1),
        [take = std::move(done)](std::map<GroupId, Value> values) mutable { take(values); });
    if (sets.empty()) {
        all->arrive();
    }
    const auto give = [this, all](GroupId set, std::optional<Value> value) {
        lanes_.to_core([all, set, value = std::move(value)](Core&) mutable {
            if (value) {
                all->whole.emplace(set, std::move(*value));
            }
            all->arrive();
        });
    };
    for (const GroupId set : sets) {
        control_host_.core().tell_lane(set, [this, set, read, give](Lane& lane) {
            if (lane.find_set(set) == nullptr) {
                give(set, std::nullopt);
                return;
            }
            lanes_.host_of(set).apply_thread().ask(
                set, [set, read, give](replica::SetState& state) { give(set, read(state)); });
        });
    }
}

// --- status ------------------------------------------------------------------------------------

struct NodeQueries::LaneStatus {
    std::vector<SetStatus> sets;
    SetCounters counters;
};

NodeStatus NodeQueries::status_of(const std::vector<LaneStatus>& lanes) const {
    const Core& core = control_host_.core();
    NodeStatus status;
    status.disk_low = core.disk_low();
    status.backlogs = disk_keeper_.backlog_capacity();
    status.founding = control_host_.control().awaits_rise()
                          ? std::string(kAwaitsRise)
                          : control_host_.control().founding().why_not_in_cluster();
    status.log = data_directory_.wal_writer().status();
    status.store = data_directory_.store().status();
    if (const link::Links* links = control_host_.peers().links()) {
        const link::AcceptedStatus accepted = links->status().accepted;
        status.links_refused = accepted.certificates_refused + accepted.handshakes_refused;
    }
    for (const GroupId set : lanes_.sets().slots()->sets()) {
        SetStatus& elsewhere = status.sets.emplace_back();
        elsewhere.set = set;
        elsewhere.term = core.leader_of(set).term.value();
    }
    SetCounters counters;
    for (const LaneStatus& lane : lanes) {
        add_counters(counters, lane.counters);
        for (const SetStatus& set : lane.sets) {
            // The child of a split may serve before the control state lists it.
            const auto at = std::ranges::lower_bound(status.sets, set.set, {}, &SetStatus::set);
            if (at != status.sets.end() && at->set == set.set) {
                *at = set;
            } else if (set.serving) {
                status.sets.insert(at, set);
            }
        }
    }
    status.serving = true;
    status.stands_by = !control::serves(control_host_.model()->campus);
    for (SetStatus& set : status.sets) {
        const ReplicaSizeAndLoad measured = lanes_.measurements().size_and_load_of(set.set);
        set.bytes = measured.bytes;
        set.lane_permille = measured.loop_load_permille;
        set.apply_permille = measured.apply_load_permille;
        const NodeId leader = core.leader_of(set.set).node;
        set.leader = core.hears(leader) ? leader : NodeId{};
        status.serving = status.serving && set.leader.value() != 0;
    }
    status.commands = counters.commands;
    status.publishes = counters.publishes;
    status.unlogged = counters.qos0_publishes;
    status.unlogged_dropped =
        counters.qos0_dropped_between_sets + gateway_loops_.dropped_qos0_count();
    status.refused_disk = counters.refused_for_low_disk;
    status.braked_ms = counters.braked_ms;
    status.gateways_down = counters.gateways_declared_dead;
    for (const auto& lane : lanes_.hosts()) {
        status.apply_latency.add(lane->apply_thread().latency());
        status.unlogged_dropped += lane->dropped_qos0_count();
    }
    return status;
}

void NodeQueries::collect_status(absl::AnyInvocable<void(NodeStatus)> take) {
    const auto of_lane = [](Lane& lane) {
        LaneStatus status{{}, lane.counters()};
        for (const auto& [id, held] : lane.sets()) {
            status.sets.push_back(set_status_of(*held));
        }
        return status;
    };
    const auto counted = [](replica::SetState& state) {
        return std::pair(state.machine().statistics(), state.ring_bytes());
    };
    control_host_.core().ask_lanes(of_lane, [this, counted, take = std::move(take)](
                                                const std::vector<LaneStatus>& lanes) mutable {
        NodeStatus status = status_of(lanes);
        // All replicas of a set have the same counters, so only the leader reports them. No apply
        // thread is asked while one is stalled, because that is when /healthz must answer.
        const bool apply_waits =
            data_directory_.store().commits_wait() ||
            std::any_of(status.sets.begin(), status.sets.end(), [](const SetStatus& set) {
                return set.stuck && set.applied_index < set.commit_index;
            });
        std::vector<GroupId> led;
        for (const SetStatus& set : status.sets) {
            if (set.serving && !apply_waits) {
                led.push_back(set.set);
            }
        }
        read_set_states(led, counted,
                        [status = std::move(status), take = std::move(take)](auto& sets) mutable {
                            for (auto& [set, counts] : sets) {
                                add_statistics(status.state, std::move(counts.first));
                                status.ring_bytes += counts.second;
                            }
                            take(std::move(status));
                        });
    });
}

void NodeQueries::collect_queues(absl::AnyInvocable<void(std::vector<SetQueues>)> take) {
    using Sets = std::vector<SetQueues>;
    const auto of_lane = [](Lane& lane) {
        Sets sets;
        for (const auto& [id, held] : lane.sets()) {
            if (held->is_mirror() || held->replica().installing()) {
                continue;
            }
            const raft::Status raft = held->replica().status();
            sets.push_back({id, held->serving(), raft.term.value(), raft.applied.value(), {}});
        }
        return sets;
    };
    const auto read = [](replica::SetState& state) { return state.machine().statistics().queues; };
    control_host_.core().ask_lanes(
        of_lane, [this, read, take = std::move(take)](const std::vector<Sets>& lanes) mutable {
            std::map<GroupId, SetQueues> held;
            std::vector<GroupId> ids;
            for (const Sets& sets : lanes) {
                for (const SetQueues& set : sets) {
                    held[set.set] = set;
                    ids.push_back(set.set);
                }
            }
            read_set_states(ids, read,
                            [held = std::move(held), take = std::move(take)](auto& all) mutable {
                                Sets sets;
                                for (auto& [set, queues] : all) {
                                    sets.push_back(held.at(set));
                                    sets.back().queues = std::move(queues);
                                }
                                take(std::move(sets));
                            });
        });
}

// --- alarms ------------------------------------------------------------------------------------

namespace {

// A standby set does not announce its leader. Only its replicas know it, so a node without a
// replica names itself, and raises no alarm.
void add_standby_leaders(const Core& core, Vitals& vitals) {
    for (auto& [id, group] : vitals.groups) {
        const auto held = std::ranges::find(vitals.replicas, id, &GroupReport::group);
        const NodeId leader = held == vitals.replicas.end() ? vitals.self : held->leader;
        if (id) {
            group.leader = core.hears(leader) ? leader : NodeId{};
        }
    }
}

std::vector<TimeWarnings> time_warnings_of(Lane& lane) {
    std::vector<TimeWarnings> times;
    for (const auto& [id, held] : lane.sets()) {
        if (held->serving()) {
            times.push_back(held->time().warnings(held->now(), lane.view().read_clocks()));
        }
    }
    return times;
}

void add_time_warnings(Core& core, Vitals vitals, absl::AnyInvocable<void(Vitals)> take) {
    core.ask_lanes([](Lane& lane) { return time_warnings_of(lane); },
                   [vitals = std::move(vitals), take = std::move(take)](const auto& lanes) mutable {
                       for (const std::vector<TimeWarnings>& times : lanes) {
                           vitals.clock_warnings.insert(vitals.clock_warnings.end(), times.begin(),
                                                        times.end());
                       }
                       take(std::move(vitals));
                   });
}

void add_link_status(const link::Status& links, Vitals& vitals) {
    for (const link::PeerStatus& peer : links.peers) {
        if (const auto member = vitals.members.find(peer.id); member != vitals.members.end()) {
            member->second.lacks_direct_link = !peer.open || !peer.relay.empty();
            member->second.relay_node_name = peer.relay;
        }
    }
}

}  // namespace

void NodeQueries::collect_vitals(absl::AnyInvocable<void(Vitals)> take) {
    control_host_.control().own_report([this, take = std::move(take)](NodeReport own) mutable {
        const Core& core = control_host_.core();
        const control::Model& model = control_host_.control().model();
        Vitals vitals;
        vitals.self = own.id;
        std::uint32_t cores = 0;
        for (const auto& [id, node] : model.nodes) {
            if (control_host_.control().links_to(id) || id == own.id) {
                vitals.members[id] = {node.name, core.hears(id), core.clock_ahead_ms(id)};
            }
            cores += static_cast<std::uint32_t>(node.roles.core && !node.draining);
        }
        if (const link::Links* links = control_host_.peers().links()) {
            add_link_status(links->status(), vitals);
        }
        vitals.voters_wanted_per_set = std::min(model.voters_per_set, cores);
        const auto if_reachable = [&core](NodeId id) { return core.hears(id) ? id : NodeId{}; };
        vitals.groups[control::kControlGroup].leader =
            if_reachable(control_host_.control().leader());
        for (const GroupId set : lanes_.sets().slots()->sets()) {
            vitals.groups[set].leader = if_reachable(core.leader_of(set).node);
            const MonoMs late_at = lanes_.measurements().size_and_load_of(set).last_late_message_at;
            if (late_at != 0) {
                vitals.groups[set].ms_since_last_late_message = core.clock().mono_ms() - late_at;
            }
        }
        for (const auto& [id, members] : model.groups) {
            if (!control::is_mirror(model, id)) {
                vitals.groups[id].voters = members.voters;
            }
        }
        vitals.replicas = std::move(own.groups);
        std::erase_if(vitals.replicas, [&vitals](const GroupReport& one) {
            return !vitals.groups.contains(one.group);
        });
        if (!control::serves(model.campus)) {
            add_standby_leaders(core, vitals);
        }
        vitals.disk_low = disk_keeper_.watch().is_disk_low();
        vitals.backlog_capacity = disk_keeper_.backlog_capacity();
        vitals.file_system_bytes = disk_keeper_.file_system_bytes();
        vitals.disk_free_bytes = disk_keeper_.watch().free_bytes();
        vitals.disk_reserve_bytes = data_directory_.options().disk_reserve_bytes;
        vitals.wal_status = data_directory_.wal_writer().status();
        add_time_warnings(control_host_.core(), std::move(vitals), std::move(take));
    });
}

// A survey of the queues that moves from thread to thread. Only one thread uses it at a time.
struct NodeQueries::QueueSurveyInProgress {
    state::AlarmSurvey survey;
    absl::AnyInvocable<void(state::AlarmSurvey, std::vector<GroupId>)> take;
    std::vector<GroupId> sets{};
    std::vector<GroupId> done{};
    std::size_t at = 0;  // the position in `sets`
};

void NodeQueries::survey_queues(
    const state::AlarmSurvey& survey,
    absl::AnyInvocable<void(state::AlarmSurvey, std::vector<GroupId>)> take) {
    continue_queue_survey(std::make_shared<QueueSurveyInProgress>(
        QueueSurveyInProgress{survey, std::move(take), lanes_.sets().slots()->sets()}));
}

// Any thread may call this. Each slice goes through the lane, which knows if the replica exists.
void NodeQueries::continue_queue_survey(const std::shared_ptr<QueueSurveyInProgress>& all) {
    const std::vector<GroupId>& sets = all->sets;
    if (all->at == sets.size()) {
        all->take(std::move(all->survey), std::move(all->done));
        return;
    }
    const GroupId id = sets[all->at];
    lanes_.host_of(id).post([this, all, id](Lane& lane) {
        SetReplica* set = lane.find_set(id);
        if (set == nullptr || !set->serving()) {
            all->survey.queue_cursor.clear();
            all->survey.inbox_cursor.clear();
            ++all->at;
            continue_queue_survey(all);
            return;
        }
        all->survey.current_set = id.value();
        all->survey.now = set->now();
        lanes_.host_of(id).apply_thread().ask(id, [this, all, id](replica::SetState& state) {
            state.machine().survey_queues(all->survey);
            if (all->survey.is_current_set_surveyed()) {
                // A stream limit of 1 byte means that the disk is low, which has its own alarm.
                if (const auto limit = state.machine().limits().streams_bytes_max; limit > 1) {
                    const auto used = state.machine().disk_use();
                    all->survey.streams_full_percent[id.value()] =
                        (used.streams - used.deletable_stream_bytes) * 100 / limit;
                }
                all->done.push_back(id);
                ++all->at;
            }
            continue_queue_survey(all);
        });
    });
}

}  // namespace causeway::node
