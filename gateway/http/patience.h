// For handlers that ask other threads, one of which may hang.
#pragma once

#include <cstdint>

#include "gateway/http/routes.h"

namespace causeway::api {

inline constexpr std::uint64_t kProbePatienceMs = 5'000;

// Wraps `handler`: a call that it has not answered after `wait_ms` gets the response `late`. The
// result is called on `loop`, and must be destroyed before `loop` is.
Handler with_patience(io::Loop& loop, std::uint64_t wait_ms, io::HttpResponse late,
                      Handler handler);

}  // namespace causeway::api
