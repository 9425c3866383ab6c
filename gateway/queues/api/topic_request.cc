#include "gateway/queues/api/topic_request.h"

#include <utility>

#include "gateway/queues/api/queue_settings.h"

namespace causeway::api {
namespace {

constexpr MonoMs kTopicReadAgainMs = 1'000;

}  // namespace

void TopicRequest::load(QueueOperation then, int repeats) {
    client.calls.read(
        client.sets.home(queue), query_of(mq::Query::Kind::kTopic),
        [this, self = shared_from_this(), then, repeats](mq::View view) {
            // A command waits for the next leader, but a read is lost with the last.
            if (view.fault == mq::Fault::kUnavailable && repeats != 0 && !responder.gone()) {
                client.sets.after(kTopicReadAgainMs,
                                  [self, then, repeats] { of(self)->load(then, repeats - 1); });
                return;
            }
            if (view.fault != mq::Fault::kNotFound && refuse_topic_fault(view.fault)) {
                return;
            }
            topic = view.topics.empty() ? mq::TopicView{} : std::move(view.topics.front());
            document = queues::document_of(topic.settings.document);
            then(self);
        });
}

bool TopicRequest::refuse_without(std::uint8_t right) {
    // Whose token names a topic that does not exist may create it.
    if (has(exists() ? right : queues::kMaySend)) {
        return false;
    }
    refuse(forbidden(sentence({who.id, " lacks the right ", right_name(right), " on the topic ",
                               queue, "; its owner or an operator can grant it"})));
    return true;
}

bool TopicRequest::refuse_topic_fault(mq::Fault fault) {
    if (fault == mq::Fault::kNone) {
        return false;
    }
    Error why = queue_error(fault, queue);
    if (fault == mq::Fault::kNotFound) {
        why.text =
            sentence({"there is no topic ", queue, "; PUT /v1/topics/", queue, " creates it"});
    } else if (fault == mq::Fault::kConflict) {
        why.text = sentence({"the topic ", queue, " has another revision; read it, and try again"});
    } else if (fault == mq::Fault::kTooMany) {
        why.text = "either the set holds " + std::to_string(mq::kTopicsMax) +
                   " topics, or the caller is at its share or quota; delete some";
        why.text += kSeeUsage;
    }
    refuse(why);
    return true;
}

Json topic_json(const mq::TopicView& topic) {
    Json json = ownership_json(queues::document_of(topic.settings.document));
    json.update(Json{{"name", topic.name},
                     {"revision", topic.revision.number},
                     {"created_at_ms", topic.revision.created_at},
                     {"changed_at_ms", topic.revision.changed_at},
                     {"published", topic.published},
                     {"unmatched", topic.unmatched},
                     {"copies", topic.copies},
                     {"subscriptions", Json::array()}});
    for (const mq::Subscription& one : topic.settings.subscriptions) {
        json["subscriptions"].push_back(Json{{"name", one.name},
                                             {"queue", one.queue},
                                             {"tags", one.tags},
                                             {"binding_keys", one.binding_keys}});
    }
    return json;
}

}  // namespace causeway::api
