// A request for one topic on its way to the answer, and the operations that change topics. Inside
// this module; its loop.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "gateway/http/json_body.h"
#include "gateway/queues/api/queue_request.h"

namespace causeway::api {

// `queue` is the name of the topic, and `id` that of a subscription.
struct TopicRequest : QueueRequest {
    using QueueRequest::QueueRequest;

    // Precondition: `request` is a TopicRequest.
    static std::shared_ptr<TopicRequest> of(const QueueRequestPtr& request) {
        return std::static_pointer_cast<TopicRequest>(request);
    }

    // Effect: reads `topic` and `document` and calls `then`, or answers that it cannot.
    void load(QueueOperation then, int repeats = 2);
    [[nodiscard]] bool exists() const { return topic.revision.number != 0; }
    [[nodiscard]] bool has(std::uint8_t right) const {
        return has_queue_right(who, queue, document, right);
    }
    // Effect: each refuse_ function answers with an error and returns true if its cause holds.
    bool refuse_without(std::uint8_t right);
    bool refuse_topic_fault(mq::Fault fault);
    bool refuse_absence() { return !exists() && refuse_topic_fault(mq::Fault::kNotFound); }

    mq::TopicView topic;
    queues::Document document;
    int status = 200;  // of a description
    int tries = 0;
    std::string swept;  // up to which name a deletion has looked for the queues of subscriptions
};

[[nodiscard]] Json topic_json(const mq::TopicView& topic);

// Each operation below is called with the topic loaded, for a caller who has the right of its route
// in topics_api.cc.
namespace topic_operations {

void describe(const QueueRequestPtr& asked);
void define(const QueueRequestPtr& asked);
void erase(const QueueRequestPtr& asked);
void subscribe(const QueueRequestPtr& asked);
void unsubscribe(const QueueRequestPtr& asked);

}  // namespace topic_operations
}  // namespace causeway::api
