// The parts of a node, wired together, and the core loop's thread. It starts and stops them.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <thread>

#include "cluster/backup/backup_taker.h"
#include "cluster/backup/scrub.h"
#include "cluster/node/campus_host.h"
#include "cluster/node/node_queries.h"
#include "core/io/scheduling.h"

namespace causeway::node {

// Each member may use the members that are declared above it.
class Node::Runtime {
    std::unique_ptr<DataDirectory> data_directory_;

public:
    Runtime(std::unique_ptr<DataDirectory> opened, Clock& clock, const Routers& routers);
    ~Runtime() { stop(); }
    Runtime(const Runtime&) = delete;
    Runtime& operator=(const Runtime&) = delete;

    // Recovers the replicas, opens the links and starts the threads.
    OpenResult start();
    void stop();
    // Registers a watcher of the control state. Any thread may call this.
    void watch_model(absl::AnyInvocable<void(const SharedModel&)> watcher) {
        loop.post([this, watcher = std::move(watcher)]() mutable {
            host.watch_model(std::move(watcher));
        });
    }

    DataDirectory& data = *data_directory_;
    io::Loop loop;
    GatewayLoops loops{data};
    OutgoingFrames outgoing{loop};
    Lanes lanes;
    ControlHost host;
    BackupSource backup_source;
    BackupTaker backup_taker{host.core(), host.control(), backup_source};
    OverwrittenValueScrub scrub;
    CampusHost campus{data, loop, host, lanes};
    DiskSpaceKeeper disk_keeper{data, host, lanes, backup_source};
    NodeQueries queries{data, host, lanes, loops, disk_keeper};

private:
    void on_tick();
    void run_periodic_maintenance();
    // A node without replicas has nothing to do at a tick while nothing waits.
    [[nodiscard]] bool is_idle();
    void rewrite_store_files(const std::function<void(const Result<>&)>& done);
    // Polls `of_control` on the core loop and `of_set` on each lane until true or timeout.
    void poll_replicas_until(std::chrono::milliseconds limit,
                             const std::function<bool()>& of_control,
                             const std::function<bool(SetReplica&)>& of_set);

    io::Timer tick_timer_{loop, [this] { on_tick(); }};
    struct {
        MonoMs last_maintenance_at = 0;
        bool idle = false;  // The node ticks only as often as it pings.
    } tick_state_{};
    io::TurnHook end_of_turn_hook_;
    io::LoadGauge core_loop_load_;
    io::Scheduling thread_scheduling_;
    bool stopped_ = false;
    std::thread core_thread_;
};

}  // namespace causeway::node
