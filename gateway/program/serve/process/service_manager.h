// What the hub and the service manager that started it say to each other («sd_notify(3)»). Any
// thread.
#pragma once

#include <cstdint>
#include <string_view>

namespace causeway::root {

// Effect: sends `state`, such as "READY=1", if a service manager asked for it. Never waits; a
// failure is a warning in the log.
void notify_service_manager(std::string_view state);

// After so long without "WATCHDOG=1" the service manager ends this process; 0: it does not.
[[nodiscard]] std::uint64_t watchdog_limit_ms();

}  // namespace causeway::root
