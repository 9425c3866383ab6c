// A gateway of one loop over a core in memory, for the tests of this folder.
#pragma once

#include <atomic>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include <gtest/gtest.h>

#include "gateway/devices/server/gateway.h"
#include "test/gateway/devices/server/local_core.h"

namespace causeway::net {

class RunningGateway : public ::testing::Test {
protected:
    GatewayOptions options;
    std::atomic<bool> core_held = false;  // it answers nothing
    std::unique_ptr<Gateway> gateway;
    io::Loop own_loop;  // for status()

    void start() {
        auto opened = Gateway::open(options, [this](io::Loop& on, SubmitterEvents& events) {
            return std::make_unique<LocalCore>(on, events, core_held);
        });
        ASSERT_TRUE(opened.has_value()) << opened.error().message;
        gateway = std::move(*opened);
        gateway->start();
    }
    [[nodiscard]] std::uint16_t port(std::size_t listener = 0) const {
        return gateway->ports()[listener];
    }
    ShardStatus status() {
        ShardStatus got;
        bool have = false;
        gateway->status(own_loop, [&](const ShardStatus& sum) {
            got = sum;
            have = true;
        });
        while (!have) {
            own_loop.turn();
        }
        return got;
    }
    // Waits until the counter says so.
    void until(std::uint64_t ShardStatus::*counter, std::uint64_t value) {
        while (status().*counter != value) {
            std::this_thread::yield();
        }
    }
    // Effect: what the log says of refusals is kept for refusals().
    void keep_refusals() {
        options.shard.auth.refusals = std::make_shared<RefusalLog>([this](std::string_view line) {
            const std::lock_guard lock(refusals_mutex_);
            refusals_.emplace_back(line);
        });
    }
    std::vector<std::string> refusals() {
        const std::lock_guard lock(refusals_mutex_);
        return refusals_;
    }
    void TearDown() override {
        if (gateway) {
            gateway->shut_down(100);
            gateway->stop();
        }
    }

private:
    std::mutex refusals_mutex_;
    std::vector<std::string> refusals_;
};

}  // namespace causeway::net
