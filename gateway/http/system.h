// The system's clock, for request handlers. Any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

namespace causeway::api {

[[nodiscard]] std::uint64_t now_s();
[[nodiscard]] std::uint64_t wall_now_ms();

}  // namespace causeway::api
