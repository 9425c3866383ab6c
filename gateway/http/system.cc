#include "gateway/http/system.h"

#include "core/io/clock.h"

namespace causeway::api {

std::uint64_t now_s() { return wall_now_ms() / 1000; }

std::uint64_t wall_now_ms() { return io::SystemClock().wall_ms(); }

}  // namespace causeway::api
