#include "cluster/node/runtime.h"

#include <algorithm>
#include <future>
#include <optional>
#include <utility>

#include "core/io/beat.h"
#include "core/io/thread_name.h"

namespace causeway::node {

Node::Runtime::Runtime(std::unique_ptr<DataDirectory> opened, Clock& clock, const Routers& routers)
    : data_directory_(std::move(opened)),
      lanes(data, clock, loop, loops, outgoing, routers),
      host(data, clock, loop, loops, outgoing, lanes),
      backup_source({host.core(), host.control(), loop,
                     [this](GroupId set) -> replica::ApplyThread& {
                         return lanes.host_of(set).apply_thread();
                     },
                     data.store(), data.wal_writer().log(), data.metadata_files(),
                     data.options().name, data.options().log.bytes_max / 2}),
      scrub({host.core(), host.control(), host, data.wal_writer(), backup_source,
             std::bind_front(&Runtime::rewrite_store_files, this)}) {}

OpenResult Node::Runtime::start() {
    for (const auto& lane : lanes.hosts()) {
        if (auto opened = lane->recover_sets(); !opened) {
            return opened;
        }
    }
    if (auto opened = host.recover_and_open_links(); !opened) {
        return opened;
    }
    host.peers().add_call_handler(
        kBackupRpcMethod, [this](const std::string& body, PeerLinks::Reply reply) {
            CutRequest request;
            decode(body, request) ? backup_source.handle_request(request, std::move(reply))
                                  : reply(fail("a malformed request"));
        });
    if (auto opened = campus.open(); !opened) {
        return opened;
    }
    tick_timer_.start(0, kTickMs);
    // This hook runs after that of the links and before that of a lane, which both may give work.
    end_of_turn_hook_ = loop.at_turn_end([this] {
        host.core().end_turn();
        if (tick_state_.idle && !is_idle()) {
            tick_state_.idle = false;
            tick_timer_.start(kTickMs, kTickMs);
        }
    });
    host.control().begin();
    for (const auto& lane : lanes.hosts()) {
        lane->start();
    }
    core_thread_ = std::thread([this] {
        io::name_thread("core");
        loop.run();
        host.peers().close();
    });
    return {};
}

bool Node::Runtime::is_idle() {
    const Lane* lane =
        data.options().core ? nullptr : lanes.hosts().front()->lane_if_on_core_loop();
    return lane != nullptr && lane->sets().empty() && host.control().rests() &&
           !outgoing.is_congested() && !loops.any_loop_is_behind();
}

void Node::Runtime::on_tick() {
    constexpr MonoMs kMaintenanceMs = 200;
    const MonoMs now = host.core().clock().mono_ms();
    outgoing.update_congested_links();
    if (LaneHost& first = *lanes.hosts().front(); first.lane_if_on_core_loop() != nullptr) {
        first.on_tick();
    }
    host.core().on_tick();
    campus.campus().on_tick();
    std::uint64_t taken = 0;
    for (const auto& lane : lanes.hosts()) {
        taken += lane->commands_received();
    }
    thread_scheduling_.set_busy(core_loop_load_.is_busy(taken, now));
    if (now - tick_state_.last_maintenance_at >= kMaintenanceMs) {
        tick_state_.last_maintenance_at = now;
        run_periodic_maintenance();
    }
    if (is_idle()) {
        tick_state_.idle = true;
        tick_timer_.start(io::until_beat(now, lanes.options().ping_ms), kTickMs);
    }
}

void Node::Runtime::run_periodic_maintenance() {
    disk_keeper.on_tick();
    host.peers().check_connectivity();
    if (const auto line = host.control().founding().problem_line_due_for_log()) {
        data.log_line(*line);
    }
    if (loops.poll_backlogs_for_progress()) {
        lanes.wake_apply_threads();
    }
    backup_source.on_tick();
    host.update_level_file();
}

void Node::Runtime::rewrite_store_files(const std::function<void(const Result<>&)>& done) {
    lanes.run_after_applied_state_is_stored(false, [this, done] {
        data.run_on_eraser_thread([this, done] {
            loop.post([done, rewritten = data.store().rewrite_files()] { done(rewritten); });
        });
    });
}

// --- the end -----------------------------------------------------------------------------------

void Node::Runtime::poll_replicas_until(std::chrono::milliseconds limit,
                                        const std::function<bool()>& of_control,
                                        const std::function<bool(SetReplica&)>& of_set) {
    const auto of_lane = [&of_set](Lane& lane) {
        bool all = true;
        for (const auto& [id, held] : lane.sets()) {
            all = of_set(*held) && all;
        }
        return all;
    };
    const auto until = std::chrono::steady_clock::now() + limit;
    while (std::chrono::steady_clock::now() < until) {
        const auto answer = std::make_shared<std::promise<bool>>();
        std::future<bool> asked = answer->get_future();
        loop.post([&, answer] {
            host.core().ask_lanes(of_lane, [&of_control, answer](const std::vector<bool>& all) {
                answer->set_value(of_control() && std::count(all.begin(), all.end(), false) == 0);
            });
        });
        if (asked.get()) {
            return;
        }
        std::this_thread::sleep_for(std::chrono::milliseconds(2));
    }
}

void Node::Runtime::stop() {
    if (std::exchange(stopped_, true)) {
        return;
    }
    for (const auto& lane : lanes.hosts()) {
        lane->tables().stop_waiting_for_disk_space();
    }
    if (core_thread_.joinable()) {
        // Each replica transfers leadership once. Only its thread touches its element of `asked`.
        std::vector<std::optional<bool>> asked(control::kSetIdMax + 1);
        const auto hand_over = [&asked](replica::Replica& replica) {
            std::optional<bool>& sent = asked[replica.group().value()];
            sent = sent ? *sent : replica.hand_over();
            return !*sent || !replica.raft().leads();
        };
        ControlGroup& control = host.control().group();
        // Wait up to 1 s for other nodes to take over the leaderships, and then up to 3 s for the
        // sets that are still led here to apply what was submitted.
        poll_replicas_until(
            std::chrono::seconds(1),
            [&] { return control.replica() == nullptr || hand_over(*control.replica()); },
            [&](SetReplica& set) { return hand_over(set.replica()); });
        poll_replicas_until(
            std::chrono::seconds(3), [&] { return !control.saving(); },
            [](const SetReplica& set) { return set.idle(); });
        loop.stop();
        core_thread_.join();
        for (const auto& lane : lanes.hosts()) {
            lane->stop_loop();
        }
    }
    data.stop_writing();
    for (const auto& lane : lanes.hosts()) {
        lane->stop_apply();
    }
    campus.stop();
    data.close();
}

}  // namespace causeway::node
