#include "gateway/program/serve/process/watchdog.h"

#include <algorithm>
#include <utility>

#include <spdlog/spdlog.h>

#include "gateway/program/serve/process/service_manager.h"

namespace causeway::root {

Watchdog::Watchdog(io::Loop& admin) : admin_(admin), timer_(admin, [this] { tick(); }) {}

void Watchdog::watch(std::string name, Ping ping) {
    watched_.push_back({std::move(name), std::move(ping), nullptr});
}

void Watchdog::watch_pulse(std::string name, Pulse pulse) {
    watched_.push_back({std::move(name), nullptr, std::move(pulse)});
}

void Watchdog::start(std::uint64_t limit_ms) {
    // Enough of them that the log names a silent loop before the limit ends the process.
    constexpr std::uint64_t kRoundsPerLimit = 5;
    if (limit_ms != 0) {
        timer_.start(0, std::max<std::uint64_t>(1, limit_ms / kRoundsPerLimit));
    }
}

bool Watchdog::waits() const { return std::ranges::any_of(watched_, &Watched::silent); }

void Watchdog::tick() {
    for (Watched& one : watched_) {
        if (one.pulse) {
            const std::uint64_t pulse = one.pulse();
            one.silent = std::exchange(one.last_pulse, pulse) == pulse;
        }
    }
    if (waits()) {
        for (const Watched& one : watched_) {
            if (one.silent) {
                spdlog::error("{} has not turned for {} ms: the watchdog is not fed", one.name,
                              admin_.now_ms() - asked_at_);
            }
        }
        return;
    }
    asked_at_ = admin_.now_ms();
    for (Watched& one : watched_) {
        if (!one.ping) {
            continue;
        }
        one.silent = true;
        one.ping([this, &one] {
            admin_.post([this, &one] {
                one.silent = false;
                if (!waits()) {
                    notify_service_manager("WATCHDOG=1");
                }
            });
        });
    }
}

}  // namespace causeway::root
