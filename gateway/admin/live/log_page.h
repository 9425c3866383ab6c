// A page of the logs of all nodes. Its cursor holds a place in the ring of each, so that no line is
// missed or repeated when clocks are apart or a node starts again. Pure.
#pragma once

#include <string>

#include "core/base/result.h"
#include "gateway/admin/live/answers.h"
#include "gateway/admin/live/log_ring.h"

namespace causeway::live {

// What to ask the nodes for a GET /v1/log. The error names the parameter that is wrong.
[[nodiscard]] Result<Json> log_question(const io::HttpRequest& request);
// What a node answers. `run` names its process.
[[nodiscard]] Json log_part(const Json& question, const LogRing& ring, const std::string& node,
                            const std::string& run);
[[nodiscard]] io::HttpResponse log_page(const Json& question, Answers answers);

}  // namespace causeway::live
