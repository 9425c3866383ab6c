#include "gateway/http/system.h"

#include <chrono>

namespace causeway::api {

std::uint64_t now_s() { return wall_now_ms() / 1000; }

std::uint64_t wall_now_ms() {
    return static_cast<std::uint64_t>(std::chrono::duration_cast<std::chrono::milliseconds>(
                                          std::chrono::system_clock::now().time_since_epoch())
                                          .count());
}

}  // namespace causeway::api
