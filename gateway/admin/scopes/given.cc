// The checks of routes for what the caller's lists name: products, queues, streams, consumer groups
// and topics, and the alarms about them.
#include <algorithm>
#include <utility>

#include "core/message/topic.h"
#include "gateway/admin/scopes/checks.h"
#include "gateway/admin/scopes/lists.h"

namespace causeway::scopes {
namespace {

void pass_if(const RequestPtr& request, bool is_given, std::string_view kind_of_thing) {
    is_given ? request->pass() : request->deny(kind_of_thing);
}

Claim claim_product(const access::Principal& who, Json& product) {
    return {who.scope.has_product(api::text_under(product, "name"))};
}

Claim claim_queue(const access::Principal& who, Json& queue) {
    return {access::names(who.queues, api::text_under(queue, "name"))};
}

// Its publisher may be somebody else's, and a topic that was cut cannot be matched.
Claim claim_retained(const access::Principal& who, Json& message) {
    message.erase("publisher");
    const std::string topic = api::text_under(message, "topic");
    const auto matches = [&topic](const std::string& filter) {
        return topic_matches(filter, topic);
    };
    return {!message.contains("topic_cut") && std::ranges::any_of(who.subscribe, matches)};
}

// Only these kinds speak of nothing but their subject.
Claim claim_alarm(const access::Principal& who, Json& alarm) {
    alarm.erase("silence");  // Its reason is a note among the platform's operators.
    const std::string kind = api::text_under(alarm, "kind");
    const std::string subject = api::text_under(alarm, "subject");
    if (kind == "queue_old" || kind == "queue_full" || kind == "dead_letters") {
        return {access::names(who.queues, subject)};
    }
    if (kind == "group_lag") {
        return {access::names(who.streams.groups, subject)};
    }
    if (kind == "job_stopped") {
        return {who.scope.owns_name(subject)};
    }
    if (kind == "device_certificates") {
        return {who.scope.tag.empty() && who.scope.has_product(subject)};
    }
    return {kind == "inbox_full", {subject}};
}

}  // namespace

void given_product(const RequestPtr& request) {
    pass_if(request, request->scope.has_product(request->call.names.front()), "product");
}

void given_products(const RequestPtr& request) { sift(request, {{"products"}, claim_product}); }

void given_queue(const RequestPtr& request) {
    // The handler would suggest a queue whose name differs only in case.
    request->call.responder.filter([](io::HttpResponse answer, io::HttpResponder responder) {
        responder.respond(answer.status == 404 ? api::error(404, "no such queue")
                                               : std::move(answer));
    });
    pass_if(request, access::names(request->call.who.queues, request->call.names.front()), "queue");
}

void given_queues(const RequestPtr& request) { sift(request, {{"queues"}, claim_queue}); }

void given_stream(const RequestPtr& request) {
    pass_if(request, access::may_read_stream(request->call.who, request->call.names.front()),
            "stream");
}

void given_group(const RequestPtr& request) {
    const access::Principal& who = request->call.who;
    if (who.role_in_scope == access::Role::kReadOnly && request->call.request.method != "GET") {
        request->refuse(403, "the role read-only may not do this");
    } else {
        pass_if(request, access::may_use_group(who, request->name(0)), "consumer group");
    }
}

void given_topic(const RequestPtr& request) {
    request->ask_handler([request](io::HttpResponse answer) {
        Json message = api::parse_json(answer.body);
        if (answer.status == 200 && claim_retained(request->call.who, message).own) {
            request->respond(api::ok(message));
        } else if (answer.status == 400 || answer.status >= 500) {
            request->respond(std::move(answer));
        } else {
            request->deny("retained message");
        }
    });
}

void given_topics(const RequestPtr& request) {
    sift(request, {{"retained"}, claim_retained, handle_as_cursor});
}

void own_alarms(const RequestPtr& request) { sift(request, {{"alarms", "cleared"}, claim_alarm}); }

}  // namespace causeway::scopes
