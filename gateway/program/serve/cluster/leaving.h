// What SIGTERM and SIGINT do. With leave.within_s, a node of a cluster first turns unready, then
// waits until others lead its sets, and then sends its clients away at a rate
// (docs/operate/balancers.md). Without that key, alone, or at a second signal, it stops at once.
// Admin loop.
#pragma once

#include <atomic>
#include <cstdint>
#include <optional>
#include <string>

#include "cluster/node/node.h"
#include "core/io/signals.h"
#include "core/io/timer.h"
#include "gateway/devices/server/gateway.h"
#include "gateway/program/config/config.h"
#include "gateway/program/serve/cluster/shed_pace.h"

namespace causeway::root {

class Leaving {
public:
    Leaving(io::Loop& loop, const LeaveConfig& config)
        : loop_(loop), config_(config), timer_(loop, [this] { tick(); }) {}

    // Effect: takes the two signals, and stops the loop when the node may stop. Both arguments must
    // live as long as the loop runs.
    void watch_signals(node::Node& node, net::Gateway& gateway);
    // Effect: the next signal ends the process.
    void release_signals() { signals_.reset(); }

    // Any thread.
    [[nodiscard]] bool has_begun() const { return begun_; }
    // What the leaving node is doing now; empty: it has not begun to leave.
    [[nodiscard]] const std::string& progress() const { return progress_; }

private:
    void on_signal();
    void begin();
    void tick();
    void look_at_leaders();
    void shed(std::uint64_t clients);
    void tell(std::string progress);
    void stop();

    io::Loop& loop_;
    LeaveConfig config_;
    node::Node* node_ = nullptr;
    net::Gateway* gateway_ = nullptr;
    std::atomic<bool> begun_{false};
    bool signalled_ = false;
    bool asking_ = false;
    bool sheds_ = false;
    MonoMs noticed_at_ = 0;  // By then balancers have had time to notice.
    MonoMs led_until_ = 0;   // The end of the wait for other nodes to lead.
    MonoMs deadline_ = 0;
    MonoMs tell_at_ = 0;
    ShedPace pace_;
    std::string progress_;
    io::Timer timer_;
    std::optional<io::SignalWatcher> signals_;
};

}  // namespace causeway::root
