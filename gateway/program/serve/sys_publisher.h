// Publishes the node's figures under $SYS, every sys.interval_s. Admin loop.
#pragma once

#include "core/io/timer.h"
#include "gateway/devices/server/gateway.h"
#include "gateway/program/config/config.h"

namespace causeway::root {

class SysPublisher {
public:
    // `loop` and `config` must outlive this object.
    SysPublisher(io::Loop& loop, const Config& config)
        : loop_(loop), config_(config), timer_(loop, [this] { publish(); }) {}

    // The gateway must live as long as the loop runs.
    void start(net::Gateway& gateway) {
        gateway_ = &gateway;
        started_at_ = loop_.now_ms();
        if (const MonoMs interval_ms = MonoMs{config_.sys_interval_s} * 1000; interval_ms != 0) {
            timer_.start(interval_ms, interval_ms);
        }
    }

private:
    void publish() {
        gateway_->status(loop_, [this](const net::ShardStatus& status) {
            const std::uint64_t uptime_s = (loop_.now_ms() - started_at_) / 1000;
            gateway_->publish(net::sys_messages(config_.node.name, status, uptime_s));
        });
    }

    io::Loop& loop_;
    const Config& config_;
    net::Gateway* gateway_ = nullptr;
    MonoMs started_at_ = 0;
    io::Timer timer_;
};

}  // namespace causeway::root
