// SQS's protocol on the API's port (docs/apps/sqs.md). sqs_api.cc admits requests, with the same
// rights and audit log as queues_api.h, and sqs_actions.cc does the work. Inside this module; its
// loop.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "gateway/http/aws/forms.h"
#include "gateway/queues/api/queues_api.h"
#include "gateway/queues/sqs/request.h"

namespace causeway::api {

// A request on its way to the answer.
struct SqsCall {
    // Only the first answer is sent.
    void answer(const sqs::Or<sqs::Json>& result);
    // Effect: failed() and lacks() answer with an error and return true if something is wrong.
    bool failed(const sqs::Or<void>& step);
    bool failed(mq::Fault fault);
    bool lacks(std::uint8_t right, std::string_view name, const queues::Document& document);
    // Effect: answers, and records the refusal.
    void forbid(const std::string& why);
    // Effect: answers an error of the authorizer, a 429 or 503, in the form that SDKs retry.
    void turn_away(const Error& why, std::uint64_t retry_after_s, bool closes);

    // A `right` of 0 is the right to look at the queue.
    [[nodiscard]] bool may(std::uint8_t right, std::string_view name,
                           const queues::Document& document) const;
    // What the audit log is told.
    [[nodiscard]] io::HttpRequest summary() const;

    const QueuesApi& api;
    io::HttpResponder responder;
    std::string peer;
    sqs::Form form{};
    access::Principal who{};
    sqs::Site site{};
    sqs::Request request{};
    std::string changed{};  // for the audit log
    trace::Context context{};
};
using SqsCallPtr = std::shared_ptr<SqsCall>;

// For a caller who has the right that the request names. `queue` is that of the request.
void perform_sqs(const SqsCallPtr& call, const queues::Definition& queue);

}  // namespace causeway::api
