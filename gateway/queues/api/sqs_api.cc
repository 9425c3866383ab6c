#include "gateway/queues/api/sqs_api.h"

#include <utility>

#include "core/base/encoding.h"
#include "core/crypto/crypto.h"
#include "gateway/queues/api/queue_request.h"
#include "gateway/queues/api/queue_settings.h"
#include "gateway/queues/sqs/messages.h"

namespace causeway::api {
namespace {

// SDKs give up sooner than a set has its next leader.
constexpr MonoMs kSqsLookUpMs = 3'000;
constexpr MonoMs kSqsLookUpPauseMs = 100;

void admit_sqs(const SqsCallPtr& call, const queues::Definition& queue) {
    const sqs::Request& request = call->request;
    const bool there = queue.fault != mq::Fault::kNotFound;
    if (there && call->failed(queue.fault)) {
        return;
    }
    // Apps create their queue at each start, and that changes nothing once it is there.
    const bool creates = request.action == sqs::Action::kCreateQueue;
    std::uint8_t right = there && !creates ? request.right : 0;
    if (creates && !there) {
        right = queues::kMaySend;
    }
    if (call->lacks(right, request.queue, queue.document)) {
        return;
    }
    if (!there && !creates) {
        sqs::Problem problem = sqs::problem_of(queue.fault, request.queue);
        problem.code = request.action >= sqs::Action::kStartMove ? sqs::kNoResource : problem.code;
        call->answer(tl::unexpected(problem));
    } else if (there && right != queues::kMayManage) {
        perform_sqs(call, queue);
    } else {
        call->api.authorizer.change(
            {call->api.loop, call->summary(), std::move(call->responder), call->peer, call->who},
            [call, queue](Call& recorded) {
                call->responder = std::move(recorded.responder);
                perform_sqs(call, queue);
            });
    }
}

void look_up_for_sqs(const SqsCallPtr& call, MonoMs until) {
    call->api.client.catalog.find(call->request.queue, [call,
                                                        until](const queues::Definition& queue) {
        queues::Calls& calls = call->api.client.calls;
        if (queue.fault == mq::Fault::kUnavailable && calls.sets.now() < until &&
            !call->responder.gone()) {
            calls.sets.after(kSqsLookUpPauseMs, [call, until] { look_up_for_sqs(call, until); });
        } else {
            admit_sqs(call, queue);
        }
    });
}

void answer_sqs(const QueuesApi& api, Call& from) {
    io::HttpRequest& http = from.request;
    http.target =
        http.path;  // for the audit log: the query may hold a message and a valid signature
    const sqs::Http view{http.method, http.path, http.query, http.headers, http.body};
    const auto call = std::make_shared<SqsCall>(
        SqsCall{api, std::move(from.responder), from.peer, sqs::form_of(view)});
    const auto signature = sqs::signature_of(view);
    auto who = api.authorizer.recognize_signed(http, signature, from.peer);
    auto request = who ? sqs::request_of(view) : tl::unexpected(who.error());
    if (!request) {
        call->answer(tl::unexpected(request.error()));
        return;
    }
    call->who = std::move(*who);
    call->context = trace_context_of(http);
    call->request = std::move(*request);
    if (const auto full = api.authorizer.take_place(api.loop, call->responder, call->who)) {
        call->turn_away(*full, 1, true);
        return;
    }
    call->site.endpoint = api.authorizer.tls() || view.header("X-Forwarded-Proto") == "https"
                              ? "https://"
                              : "http://";
    call->site.endpoint += view.header("Host").substr(0, 260);  // a name of DNS and a port
    call->site.endpoint += sqs::is_own_path(http.path) ? sqs::kPath : std::string_view();
    if (signature->has_value()) {
        call->site.region = (*signature)->region;
    }
    if (call->request.action == sqs::Action::kListQueues) {
        perform_sqs(call, {});
    } else {
        look_up_for_sqs(call, api.client.sets.now() + kSqsLookUpMs);
    }
}

}  // namespace

void SqsCall::answer(const sqs::Or<sqs::Json>& result) {
    const std::string id = sqs::uuid_of(ByteReader(crypto::random_bytes(8)).u64());
    sqs::Reply reply = sqs::reply_of(form, request.name, result, id);
    io::HttpResponse response{reply.status,
                              std::move(reply.content_type),
                              std::move(reply.body),
                              std::move(reply.headers),
                              false,
                              {}};
    if (result && !changed.empty()) {
        response.notes.emplace_back("changed", changed);
    }
    responder.respond(std::move(response));
}

bool SqsCall::failed(const sqs::Or<void>& step) {
    if (!step) {
        answer(tl::unexpected(step.error()));
    }
    return !step;
}

bool SqsCall::failed(mq::Fault fault) {
    return fault != mq::Fault::kNone &&
           failed(tl::unexpected(sqs::problem_of(fault, request.queue)));
}

bool SqsCall::may(std::uint8_t right, std::string_view name,
                  const queues::Document& document) const {
    if (right != 0) {
        return has_queue_right(who, name, document, right);
    }
    return who.role != access::Role::kApp ||
           has_queue_right(who, name, document, queues::kMaySend | queues::kMayReceive);
}

bool SqsCall::lacks(std::uint8_t right, std::string_view name, const queues::Document& document) {
    if (may(right, name, document)) {
        return false;
    }
    // `right` depends on whether the queue exists, which a caller with a scope must not learn.
    const bool has_none = right == 0 || (!who.scope.empty() && !access::names(who.queues, name));
    forbid(who.id +
           (has_none ? " has no right" : " lacks the right to " + std::string(right_name(right))) +
           " at the queue " + std::string(name) + ": ask its owner or an operator");
    return true;
}

void SqsCall::forbid(const std::string& why) {
    api.authorizer.note_forbidden(summary(), who, peer, why);
    answer(sqs::refuse(sqs::kAccessDenied, why));
}

void SqsCall::turn_away(const Error& why, std::uint64_t retry_after_s, bool closes) {
    responder.filter([retry_after_s, closes](io::HttpResponse response, io::HttpResponder to) {
        response.headers.emplace_back("Retry-After", std::to_string(retry_after_s));
        response.close = closes;
        to.respond(std::move(response));
    });
    answer(sqs::refuse(why.status == 429 ? sqs::kThrottled : sqs::kUnavailable, why.text));
}

io::HttpRequest SqsCall::summary() const {
    io::HttpRequest http;
    http.method = "POST";
    http.target.append(sqs::kPath)
        .append("/")
        .append(request.queue)
        .append("?Action=")
        .append(request.name);
    return http;
}

// Amazon describes this protocol, so the OpenAPI file leaves it out.
void add_sqs_routes(const QueuesApi& api, Routes& routes) {
    const Handler handler = [&api](Call& from) { answer_sqs(api, from); };
    routes.add("apps/sqs.md", {{"GET /sqs", kAnybody, handler}, {"POST /sqs", kAnybody, handler}},
               &ApiLatencies::queues);
}

}  // namespace causeway::api
