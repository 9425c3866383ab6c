// The errors of queues and topics (docs/reference/queue-api.md, "Errors"). Pure; any thread.
#pragma once

#include <string_view>

#include "core/queue/queue.h"
#include "gateway/http/error.h"

namespace causeway::api {

// `fault` is not kNone.
[[nodiscard]] Error queue_error(mq::Fault fault, std::string_view queue);

}  // namespace causeway::api
