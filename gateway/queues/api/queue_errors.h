// The errors of queues and topics as the API tells them (docs/queue-api.md, "Errors"). Inside this
// module. Pure; any thread.
#pragma once

#include <string>
#include <string_view>

#include "core/io/http_message.h"
#include "core/queue/queue.h"

namespace causeway::api {

struct QueueError {
    int status = 0;
    std::string_view code;  // a literal
    std::string text;

    [[nodiscard]] static QueueError invalid(std::string why);
    // `fault` is not kNone.
    [[nodiscard]] static QueueError of(mq::Fault fault, std::string_view queue);

    [[nodiscard]] io::HttpResponse response() const;
    // Appends `before`, the members "error" and "code", and the brace that ends their object.
    void put(std::string_view before, std::string& out) const;
};

// Of a body that is JSON already.
[[nodiscard]] io::HttpResponse json_answer(std::string body, int status = 200);

}  // namespace causeway::api
