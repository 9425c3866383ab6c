// /v1/traces/messages: the stories of traced messages, and this node's part in those that other
// nodes tell. Admin loop.
#pragma once

#include "gateway/admin/api/nodes/questions.h"
#include "gateway/admin/tracing/gather.h"
#include "gateway/admin/tracing/traces_api.h"

namespace causeway::tracing {

inline constexpr std::string_view kMessagesPath = "/v1/traces/messages";

class MessagesApi {
public:
    MessagesApi(api::Questions& questions, const Ring& ring, const TracesApi& traces);

    // For a caller with a scope, the names of the call are the ids of its own traces.
    void handle(api::Call& call);

private:
    AskAll ask_all_;
    const TracesApi& traces_;
    std::size_t under_way_ = 0;
};

}  // namespace causeway::tracing
