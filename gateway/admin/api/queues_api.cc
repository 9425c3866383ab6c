#include "gateway/admin/api/queues_api.h"

#include <algorithm>
#include <array>
#include <utility>

#include "core/message/queue_name.h"
#include "core/message/topic.h"
#include "gateway/admin/api/json_body.h"
#include "gateway/admin/api/queue_request.h"

namespace causeway::api {

struct QueueRoute {
    std::string_view method;
    std::string_view path;  // behind the queue's name, with * for an id
    QueueOperation operation = nullptr;
    std::uint8_t right = 0;
    bool status = false;  // it shows no message, so all who may read the hub's status may ask
};

namespace {

namespace op = queue_operations;

constexpr std::uint8_t kAnyQueueRight = queues::kMaySend | queues::kMayReceive;

// GET comes first for each path, as not_allowed() wants it.
constexpr auto kQueueRoutes = std::to_array<QueueRoute>({
    {"GET", "/messages", op::browse, queues::kMayReceive},
    {"POST", "/messages", op::send, queues::kMaySend},
    {"POST", "/receive", op::receive, queues::kMayReceive},
    {"POST", "/ack", op::acknowledge, queues::kMayReceive},
    {"POST", "/extend", op::extend, queues::kMayReceive},
    {"POST", "/release", op::release, queues::kMayReceive},
    {"POST", "/retry", op::retry, queues::kMayReceive},
    {"POST", "/reject", op::reject, queues::kMayReceive},
    {"GET", "", op::describe, kAnyQueueRight, true},
    {"PUT", "", op::define, queues::kMayManage},
    {"PATCH", "", op::define, queues::kMayManage},
    {"DELETE", "", op::erase, queues::kMayManage},
    {"POST", "/purge", op::purge, queues::kMayManage},
    {"POST", "/rewind", op::rewind, queues::kMayManage},
    {"POST", "/redrive", op::redrive, queues::kMayManage},
    {"GET", "/jobs", op::show_jobs, kAnyQueueRight, true},
    {"GET", "/jobs/*", op::show_jobs, kAnyQueueRight, true},
    {"DELETE", "/jobs/*", op::cancel_job, queues::kMayManage},
    {"GET", "/transactions", op::list_transactions, queues::kMaySend, true},
    {"GET", "/transactions/*", op::show_transaction, queues::kMaySend, true},
    {"PUT", "/transactions/*", op::prepare, queues::kMaySend},
    {"POST", "/transactions/*/commit", op::commit, queues::kMaySend},
    {"POST", "/transactions/*/rollback", op::roll_back, queues::kMaySend},
    {"POST", "/checks", op::take_checks, queues::kMaySend},
});

// Effect: notes the queue and the id. Returns the path as the routes have it.
std::string read_queue_path(QueueRequest& request) {
    const auto below = std::string_view{request.http.path}.substr(QueuesApi::kRoot.size());
    request.queue = below.substr(0, below.find('/'));
    std::string path(below.substr(request.queue.size()));
    if (const std::size_t slash = path.find('/', 1); slash != std::string::npos) {
        const std::size_t size = std::min(path.find('/', slash + 1), path.size()) - slash - 1;
        request.id = io::percent_decode(path.substr(slash + 1, size)).value_or("");
        path.replace(slash + 1, size, "*");
        if (request.id.empty() || request.id.size() > mq::kIdBytesMax || !valid_utf8(request.id)) {
            request.problem = "the id in the path must be 1 to 256 bytes of UTF-8, percent-encoded";
        }
    }
    if (!is_queue_name(request.queue)) {
        request.problem = "a queue name is 1 to 128 of A-Z a-z 0-9 - _ .";
    }
    return path;
}

io::HttpResponse no_queue_route(const io::HttpRequest& http, std::string_view path) {
    std::string allow;
    for (const QueueRoute& route : kQueueRoutes) {
        if (route.path == path) {
            allow.append(allow.empty() ? "" : ", ").append(route.method);
        }
    }
    if (!allow.empty()) {
        return not_allowed(http, allow);
    }
    return error(404,
                 "use messages, receive, ack, extend, release, retry, reject, purge, rewind, "
                 "redrive, jobs, transactions or checks behind the queue's name");
}

bool may_take_route(const QueueRequest& request) {
    return request.may(request.queue, request.route->right) ||
           (request.route->status && request.who.role != access::Role::kApp);
}

// Rights come before the audit log, so that those without any cannot fill it.
void admit_to_queue(const QueueRequestPtr& request) {
    const QueueRoute& route = *request->route;
    const std::string& queue = request->queue;
    if (request->who.role == access::Role::kApp && !may_take_route(*request) &&
        !request->knows({queue}, admit_to_queue)) {
        return;
    }
    if (!may_take_route(*request)) {
        const mq::Fault fault = request->definition(queue).fault;
        if (fault == mq::Fault::kNone || !request->may(queue, kAnyQueueRight)) {
            request->refuse(request->lacks(queue, route.right));
            return;
        }
        if (route.method != "PUT") {  // which may create what the token names
            request->refuse_fault(fault);
            return;
        }
    }
    if (route.right != queues::kMayManage) {
        route.operation(request);
        return;
    }
    request->api.guard.change(
        std::move(request->http), std::move(request->responder), request->who, request->peer,
        [request](io::HttpRequest http, io::HttpResponder responder, const access::Principal&) {
            request->http = std::move(http);
            request->responder = std::move(responder);
            request->route->operation(request);
        });
}

}  // namespace

void QueuesApi::handle(io::HttpRequest http, io::HttpResponder responder,
                       std::string_view peer) const {
    auto who = guard.recognize(http, responder, peer);
    if (!who) {
        return;
    }
    const auto request =
        std::make_shared<QueueRequest>(*this, std::move(http), std::move(responder));
    request->who = std::move(*who);
    request->peer = peer;
    const std::string path = read_queue_path(*request);
    if (request->refuse_problem()) {
        return;
    }
    for (const QueueRoute& route : kQueueRoutes) {
        if (route.path == path && route.method == request->http.method) {
            request->route = &route;
            admit_to_queue(request);
            return;
        }
    }
    guard.admit(std::move(request->http), std::move(request->responder), peer,
                [path](const io::HttpRequest& admitted, io::HttpResponder to,
                       const access::Principal&) { to.respond(no_queue_route(admitted, path)); });
}

}  // namespace causeway::api
