// What an endpoint is sent, and what its reply means (docs/apps/queues.md, "Push to an endpoint").
// Pure; any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/tagged.h"
#include "core/curl/client.h"
#include "core/queue/queue.h"
#include "gateway/queues/client/document.h"

namespace causeway::push {

// Functions that append a message or a transaction as JSON, in the form of the HTTP API.
struct JsonWriters {
    void (*message)(GroupId set, const mq::Held& held, std::string& out) = nullptr;
    void (*transaction)(const mq::Transaction& transaction, std::string& out) = nullptr;
};

struct Request {
    curl::Call call;
    std::string body;
};

struct Addressee {
    std::string_view queue;
    const queues::Endpoint& endpoint;
    JsonWriters json;
    std::uint64_t now_s = 0;  // for the signature
};

[[nodiscard]] Request delivery(const Addressee& to, GroupId set, mq::Held held);
[[nodiscard]] Request check_back(const Addressee& to, const mq::Transaction& transaction);

// The failure as text that fits a note; empty for a 2xx. Omits the body, which may repeat a secret.
[[nodiscard]] std::string failure_of(const curl::Reply& reply);
// Whether the endpoint failed in a way that would have failed any other request as well.
[[nodiscard]] bool is_outage(const curl::Reply& reply);
// The producer's answer to a check-back. kPrepared: it does not know yet. Nothing: no valid answer.
[[nodiscard]] std::optional<mq::Decision> decision_of(const curl::Reply& reply);

}  // namespace causeway::push
