// Everything below /v1/topics (docs/topics.md). Inside this module; the API's loop.
#pragma once

#include <string_view>

#include "gateway/admin/api/queues_api.h"

namespace causeway::api {

[[nodiscard]] bool is_topics_path(std::string_view path);
// Effect: answers a request with such a path, which the Guard has not seen yet.
void answer_topics(const QueuesApi& api, io::HttpRequest http, io::HttpResponder responder,
                   std::string_view peer);

}  // namespace causeway::api
