// A subscription's own queue is made before the topic names it, and deleted after the topic has let
// go of it. So a change that broke off loses no copy, and its repetition completes it.
#include <algorithm>
#include <utility>

#include "core/queue/name.h"
#include "core/queue/parking.h"
#include "gateway/queues/api/queue_settings.h"
#include "gateway/queues/api/topic_request.h"

namespace causeway::api {
namespace {

using TopicRequestPtr = std::shared_ptr<TopicRequest>;

constexpr int kTopicChangeTries = 16;

// No two subscriptions share it, because their names have no dots.
std::string own_queue(const TopicRequest& request) {
    return std::string(kEndpointPrefix) + request.queue + "." + request.id;
}

bool has_own_queue(const TopicRequest& request) {
    return request.definition(own_queue(request)).document.topic == request.queue;
}

mq::Subscription* subscription_of(TopicRequest& request) {
    auto& all = request.topic.settings.subscriptions;
    const auto found = std::ranges::find(all, request.id, &mq::Subscription::name);
    return found == all.end() ? nullptr : &*found;
}

void repeat_topic_change(const QueueRequestPtr& asked) {
    const auto request = TopicRequest::of(asked);
    if (!request->refuse_without(request->route.row.right.held)) {
        request->operation(asked);
    }
}

// Effect: stores the request's topic. If somebody came between, the operation begins again.
void store_topic(const TopicRequestPtr& request, QueueOperation then) {
    const std::string holder = request->topic.revision.number == 0 ? request->holder() : "";
    request->client.calls.call(
        {request->queue,
         mq::DefineTopic{request->topic.revision.number, request->topic.settings, holder}},
        [request, then](const mq::Answer& answer) {
            if (answer.fault == mq::Fault::kConflict && ++request->tries < kTopicChangeTries) {
                request->load(repeat_topic_change);
            } else if (!request->refuse_topic_fault(answer.fault)) {
                then(request);
            }
        });
}

void show_stored_topic(const QueueRequestPtr& asked) {
    TopicRequest::of(asked)->load(topic_operations::describe);
}

void show_deletion(const QueueRequestPtr& asked) {
    asked->answer(Json{{"deleted", asked->id.empty() ? asked->queue : asked->id}}.dump());
}

void erase_queue_then(const QueueRequestPtr& asked, const std::string& queue, QueueOperation then) {
    asked->client.catalog.erase(queue, [asked, name = queue, then](mq::Fault fault) {
        if (fault == mq::Fault::kNone || fault == mq::Fault::kNotFound) {
            then(asked);
        } else {
            asked->refuse(queue_error(fault, name));
        }
    });
}

template <QueueOperation Then>
void erase_own_queue(const QueueRequestPtr& asked) {
    const auto request = TopicRequest::of(asked);
    if (has_own_queue(*request) && request->has(queues::kMayManage)) {
        erase_queue_then(asked, own_queue(*request), Then);
    } else {
        Then(asked);
    }
}

void erase_emptied_topic(const QueueRequestPtr& asked) {
    const auto request = TopicRequest::of(asked);
    mq::Query query;
    query.kind = mq::Query::Kind::kQueues;
    query.name = own_queue(*request);  // without a subscription's name: how they all begin
    query.after = request->swept;
    request->client.catalog.list(query, [request](const mq::View& page) {
        if (request->refuse_topic_fault(page.fault)) {
            return;
        }
        for (const mq::QueueView& queue : page.queues) {
            request->swept = queue.name;
            if (queues::document_of(queue.settings.document).topic == request->queue) {
                erase_queue_then(request, queue.name, erase_emptied_topic);
                return;
            }
        }
        if (page.more) {
            erase_emptied_topic(request);
            return;
        }
        request->client.calls.call({request->queue, mq::DeleteTopic{}},
                                   [request](const mq::Answer& answer) {
                                       if (!request->refuse_topic_fault(answer.fault)) {
                                           show_deletion(request);
                                       }
                                   });
    });
}

bool refuse_other_topic_revision(TopicRequest& request, std::optional<std::uint64_t> in_body) {
    const auto in_query = request.query().wide("revision", 0, kAnyRevision);
    const std::uint64_t held = request.topic.revision.number;
    const std::uint64_t expected = in_query.value_or(in_body.value_or(held));
    if (request.refuse_problem()) {
        return true;
    }
    if (expected == 0 && held != 0) {
        request.refuse(Error::exists("the topic " + request.queue));
        return true;
    }
    return expected != held && request.refuse_topic_fault(mq::Fault::kConflict);
}

// True: the subscription's queues are known, and the caller may end it if it exists. False: the
// request is answered, or its operation will be called again.
bool may_replace_subscription(TopicRequest& request) {
    const mq::Subscription* held = subscription_of(request);
    const std::string own = own_queue(request);
    if (request.refuse_absence() || !request.knows({own}, request.operation)) {
        return false;
    }
    if (held == nullptr || request.has(queues::kMayManage)) {
        return true;
    }
    if (!request.knows({held->queue}, request.operation)) {
        return false;
    }
    return (held->queue != own && request.may(held->queue, queues::kMaySend)) ||
           !request.refuse_without(queues::kMayManage);
}

void put_subscription(TopicRequest& request, mq::Subscription wanted) {
    mq::Subscription* held = subscription_of(request);
    request.status = held == nullptr ? 201 : 200;
    (held == nullptr ? request.topic.settings.subscriptions.emplace_back() : *held) =
        std::move(wanted);
}

// What waits for an endpoint goes with its queue.
template <QueueOperation Then>
void store_without_endpoint(const TopicRequestPtr& request) {
    if (!has_own_queue(*request) || request->query().switched_on("confirm")) {
        store_topic(request, erase_own_queue<Then>);
        return;
    }
    const std::string own = own_queue(*request);
    request->client.catalog.describe(own, [request, own](const queues::Description& found) {
        const queues::Deletion waiting{.messages = found.counts.messages,
                                       .bytes = found.counts.bytes,
                                       .unknown = !found.missing.empty()};
        if (waiting.any()) {
            request->refuse(Error::would_delete(waiting.text(own)));
        } else if (waiting.unknown || found.fault == mq::Fault::kUnavailable) {
            request->refuse(queue_error(mq::Fault::kUnavailable, own));
        } else {
            store_topic(request, erase_own_queue<Then>);
        }
    });
}

void subscribe_queue(const TopicRequestPtr& request, mq::Subscription wanted) {
    if (!request->knows({wanted.queue}, request->operation)) {
        return;
    }
    if (!request->may(wanted.queue, queues::kMaySend)) {
        request->refuse(request->lacks(wanted.queue, queues::kMaySend));
    } else if (wanted.queue == own_queue(*request) ||
               !request->definition(wanted.queue).document.topic.empty()) {
        request->refuse(
            Error::invalid("the queue " + wanted.queue +
                           " is for an HTTP subscription; name another, or give a url"));
    } else {
        put_subscription(*request, std::move(wanted));
        store_without_endpoint<show_stored_topic>(request);
    }
}

void subscribe_endpoint(const TopicRequestPtr& request, mq::Subscription wanted,
                        queues::Endpoint endpoint) {
    const std::string own = wanted.queue = own_queue(*request);
    if (request->who.role < access::Role::kOperator ||
        !has_queue_right(request->who, own, {}, queues::kMayManage)) {
        request->refuse(request->forbidden("only operators and admins may subscribe a url"));
        return;
    }
    if (!is_queue_name(own)) {
        request->refuse(
            Error::invalid("the subscription's queue " + own +
                           " would have more than 128 characters; choose shorter names"));
        return;
    }
    // If somebody deleted the queue, the topic's next message has made a plain one.
    const mq::Subscription* held = subscription_of(*request);
    const bool named = held != nullptr && held->queue == own;
    put_subscription(*request, std::move(wanted));
    request->client.catalog.change(
        own,
        [request, named, push = std::move(endpoint)](queues::Definition& queue) {
            const bool ours = queue.document.topic == request->queue;
            const bool vacant =
                queue.fault == mq::Fault::kNotFound || (named && queue.revision.number == 0);
            if (!ours) {
                queue.document.topic = request->queue;
                queue.settings.retention_s = kEndpointRetentionS;
            }
            queue.document.push = push;
            return ours || vacant;
        },
        [request](const queues::Definition& made) {
            if (made.fault == mq::Fault::kNone) {
                store_topic(request, show_stored_topic);
            } else if (made.fault == mq::Fault::kInvalid) {
                request->refuse({409, "conflict",
                                 "there is a queue " + own_queue(*request) +
                                     " already; delete it, or give the subscription another name"});
            } else if (made.fault == mq::Fault::kTooLarge) {
                request->refuse(Error::invalid("url, secret and headers must fit in 32 KiB"));
            } else {
                request->refuse(queue_error(made.fault, own_queue(*request)));
            }
        },
        request->holder(), queues::Deleting::kConfirmed);  // That age parks, and deletes nothing.
}

}  // namespace

void topic_operations::describe(const QueueRequestPtr& asked) {
    const auto request = TopicRequest::of(asked);
    if (!request->refuse_absence()) {
        request->answer(ok(topic_json(request->topic)).body, request->status);
    }
}

void topic_operations::define(const QueueRequestPtr& asked) {
    const auto request = TopicRequest::of(asked);
    queues::Document wanted;
    const bool by_app = !request->exists() && request->who.role == access::Role::kApp;
    wanted.owner = by_app ? request->who.id : request->document.owner;
    JsonFields body = request->body();
    read_ownership(body, wanted);
    if (body.names("subscriptions") && !body.names("revision")) {
        body.refuse("subscriptions", "are changed one by one, at /v1/topics/T/subscriptions/S");
    }
    request->topic.settings.document = queues::to_text(wanted);
    if (request->topic.settings.document.size() > mq::kDocumentBytesMax) {
        body.refuse("labels", "must fit in 32 KiB together with rights and description");
    }
    if (!refuse_other_topic_revision(*request, body.wide("revision", 0, kAnyRevision))) {
        request->status = request->exists() ? 200 : 201;
        store_topic(request, show_stored_topic);
    }
}

void topic_operations::erase(const QueueRequestPtr& asked) {
    const auto request = TopicRequest::of(asked);
    if (!request->refuse_absence() && !refuse_other_topic_revision(*request, {})) {
        request->topic.settings.subscriptions.clear();
        store_topic(request, erase_emptied_topic);
    }
}

void topic_operations::subscribe(const QueueRequestPtr& asked) {
    const auto request = TopicRequest::of(asked);
    if (!may_replace_subscription(*request)) {
        return;
    }
    JsonFields body = request->body();
    mq::Subscription wanted = read_subscription(body, request->id);
    queues::Endpoint endpoint;
    if (wanted.queue.empty()) {
        endpoint = read_endpoint(body, request->definition(own_queue(*request)).document.push);
    }
    if (refuse_other_topic_revision(*request, {})) {
        return;
    }
    if (subscription_of(*request) == nullptr &&
        request->topic.settings.subscriptions.size() >= mq::kSubscriptionsMax) {
        request->refuse({507, "too_many",
                         "the topic has " + std::to_string(mq::kSubscriptionsMax) +
                             " subscriptions; end one first"});
    } else if (wanted.queue.empty()) {
        subscribe_endpoint(request, std::move(wanted), std::move(endpoint));
    } else {
        subscribe_queue(request, std::move(wanted));
    }
}

void topic_operations::unsubscribe(const QueueRequestPtr& asked) {
    const auto request = TopicRequest::of(asked);
    if (!may_replace_subscription(*request) || refuse_other_topic_revision(*request, {})) {
        return;
    }
    if (subscription_of(*request) == nullptr && !has_own_queue(*request)) {
        request->refuse(
            {404, "not_found",
             sentence({"the topic ", request->queue, " has no subscription ", request->id})});
        return;
    }
    std::erase_if(request->topic.settings.subscriptions,
                  [&](const auto& one) { return one.name == request->id; });
    store_without_endpoint<show_deletion>(request);
}

}  // namespace causeway::api
