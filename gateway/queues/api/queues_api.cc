#include "gateway/queues/api/queues_api.h"

#include <string>

#include "core/message/topic.h"
#include "core/queue/name.h"
#include "gateway/queues/api/descriptions.h"
#include "gateway/queues/api/queue_request.h"
#include "gateway/queues/client/settings.h"

namespace causeway::api {
namespace {

namespace op = queue_operations;

constexpr std::uint8_t kAnyQueueRight = queues::kMaySend | queues::kMayReceive;

// What shows no message is also for all who may read the hub's status.
bool may_take_route(const QueueRequest& request) {
    const bool status = request.route.method == "GET" && request.operation != op::browse;
    return request.may(request.queue, request.route.row.right.held) ||
           (status && request.who.role != access::Role::kApp);
}

// Rights come before the audit log, so that those without any cannot fill it.
void admit_to_queue(const QueueRequestPtr& request) {
    const std::uint8_t right = request->route.row.right.held;
    const std::string& queue = request->queue;
    if (request->who.role == access::Role::kApp && !may_take_route(*request) &&
        !request->knows({queue}, admit_to_queue)) {
        return;
    }
    if (!may_take_route(*request)) {
        const mq::Fault fault = request->definition(queue).fault;
        if (fault == mq::Fault::kNone || !request->may(queue, kAnyQueueRight)) {
            request->refuse(request->lacks(queue, right));
            return;
        }
        if (request->route.method != "PUT") {  // which may create what the token names
            request->refuse_fault(fault);
            return;
        }
    }
    if (right == queues::kMayManage) {
        request->change();
    } else {
        request->operation(request);
    }
}

Handler for_queue(const QueuesApi& api, QueueOperation operation) {
    return [&api, operation](Call& call) {
        const auto request = std::make_shared<QueueRequest>(api, call, operation);
        if (request->names.size() > 1) {
            const std::string& id = request->id =
                io::percent_decode(request->names[1]).value_or("");
            if (id.empty() || id.size() > mq::kIdBytesMax || !valid_utf8(id)) {
                request->problem =
                    "the id in the path must be 1 to 256 bytes of UTF-8, percent-encoded";
            }
        }
        if (!is_queue_name(request->queue)) {
            request->problem = "a queue name is 1 to 128 of A-Z a-z 0-9 - _ .";
        }
        if (!request->refuse_problem()) {
            admit_to_queue(request);
        }
    };
}

constexpr Right on_queue(std::uint8_t bits) {
    return {.need = access::Need::kQueue, .area = Area::kQueues, .held = bits};
}
constexpr Right kQueueUser = on_queue(kAnyQueueRight);
constexpr Right kQueueSender = on_queue(queues::kMaySend);
constexpr Right kQueueReceiver = on_queue(queues::kMayReceive);
constexpr Right kQueueOwner = on_queue(queues::kMayManage);

void add_queue_traffic(const QueuesApi& api, Routes& routes) {
    // clang-format off
    routes.define("Message", "{payload! encoding:utf8|base64 key delay_s:0..604800 tags:[text] "
                             "deduplication_id attributes:{...} ...}");
    routes.define("Held", "{id!:int set!:int uid payload! encoding receipt ...}");
    routes.describe(kQueueDescriptions);
    routes.add("reference/queue-api.md", {
        {"POST /v1/queues/{queue}/messages", kQueueSender, for_queue(api, op::send),
         "Send messages", "{id:int set:int uid duplicate:bool results:[{}]}",
         "{payload encoding:utf8|base64 key delay_s:0..604800 tags:[text] deduplication_id "
         "attributes:{...} messages:[Message] ...}"},
        {"POST /v1/queues/{queue}/receive", kQueueReceiver, for_queue(api, op::receive),
         "Receive messages", "{messages!:[Held]}",
         "{max:1..256 visibility_timeout_s:1..43200 wait_s:0..30 tags:[text] consumer}"},
        {"POST /v1/queues/{queue}/ack", kQueueReceiver, for_queue(api, op::acknowledge),
         "Acknowledge messages", "{acknowledged!:int failed!:[text] errors:[{}] results:[{}]}",
         "{receipts!:[text] send:[{queue! payload! ...}]}"},
        {"POST /v1/queues/{queue}/extend", kQueueReceiver, for_queue(api, op::extend),
         "Extend leases", "{extended!:int failed!:[text]}",
         "{receipts!:[text] visibility_timeout_s!:0..43200}"},
        {"POST /v1/queues/{queue}/release", kQueueReceiver, for_queue(api, op::release),
         "Give messages back", "{released!:int failed!:[text]}",
         "{receipts!:[text] delay_s:0..604800 note}"},
        {"POST /v1/queues/{queue}/retry", kQueueReceiver, for_queue(api, op::retry),
         "Retry messages later", "{retried!:int failed!:[text]}", "{receipts!:[text] note}"},
        {"POST /v1/queues/{queue}/reject", kQueueReceiver, for_queue(api, op::reject),
         "Reject messages", "{rejected!:int failed!:[text]}", "{receipts!:[text] note}"},
        {"GET /v1/queues/{queue}/transactions?max:1..256 after", kQueueSender,
         for_queue(api, op::list_transactions), "List transactions", "{transactions!:[{}] next}"},
        {"GET /v1/queues/{queue}/transactions/{id}", kQueueSender,
         for_queue(api, op::show_transaction), "Show a transaction", "{id!}"},
        {"PUT /v1/queues/{queue}/transactions/{id}", kQueueSender, for_queue(api, op::prepare),
         "Prepare a transaction", "{id! state!}", "{messages!:[Message]}"},
        {"POST /v1/queues/{queue}/transactions/{id}/commit", kQueueSender,
         for_queue(api, op::commit), "Commit a transaction", "{id! state! results!:[{}]}", "{}"},
        {"POST /v1/queues/{queue}/transactions/{id}/rollback", kQueueSender,
         for_queue(api, op::roll_back), "Roll a transaction back", "{id! state!}", "{}"},
        {"POST /v1/queues/{queue}/checks", kQueueSender, for_queue(api, op::take_checks),
         "Fetch open transactions", "{transactions!:[{}]}", "{max:1..256 wait_s:0..30}"},
    }, &ApiLatencies::queues);
    // clang-format on
}

}  // namespace

void add_queue_routes(const QueuesApi& api, Routes& routes) {
    add_queue_traffic(api, routes);
    // clang-format off
    queues::Definition defaults;
    routes.define("Queue", table_of(defaults), "name revision:int created_at_ms:int changed_at_ms:int "
        "declared:[text] topic oldest_sent_at_ms:int missing_sets:[int] counts:{messages:int ready:int "
        "leased:int delayed:int bytes:int sent:int acknowledged:int dead_lettered:int ...} ...");
    routes.define("QueueJob", "{id! kind! state! started_at_ms:int ended_at_ms:int total:int seen:int "
        "done:int skipped:int delivered:int filtered:int parked_again:int discard_filtered:bool "
        "to consumer since_ms:int ...}");
    routes.add("reference/queue-api.md", {
        {"GET /v1/queues/{queue}", kQueueUser, for_queue(api, op::describe), "Describe a queue",
         "Queue"},
        {"PUT /v1/queues/{queue}?revision:int allow_similar:bool confirm:bool", kQueueOwner,
         for_queue(api, op::define), "Create or replace a queue", "Queue", "Queue"},
        {"PATCH /v1/queues/{queue}?revision:int allow_similar:bool confirm:bool", kQueueOwner,
         for_queue(api, op::define), "Change a queue", "Queue", "Queue"},
        {"DELETE /v1/queues/{queue}?revision:int", kQueueOwner, for_queue(api, op::erase),
         "Delete a queue", "{deleted!}"},
        {"GET /v1/queues/{queue}/messages?max:1..256 after from before key tag reason source id "
         "kept:bool", kQueueReceiver, for_queue(api, op::browse), "Browse a queue",
         "{messages!:[Held] next}"},
        {"DELETE /v1/queues/{queue}/messages?id!", kQueueOwner, for_queue(api, op::drop),
         "Delete a message", "QueueJob"},
        {"POST /v1/queues/{queue}/purge", kQueueOwner, for_queue(api, op::purge), "Purge a queue",
         "{purged!:any}", "{confirm:bool}"},
        {"POST /v1/queues/{queue}/rewind", kQueueOwner, for_queue(api, op::rewind),
         "Rewind a queue", "QueueJob", "{to!:any consumer rate_per_s:int}"},
        {"POST /v1/queues/{queue}/redrive", kQueueOwner, for_queue(api, op::redrive),
         "Redrive dead letters", "QueueJob",
         "{to id:any filter:{from:any before:any key tag reason source} rate_per_s:int "
         "discard_filtered:bool}"},
        {"GET /v1/queues/{queue}/jobs?limit", kQueueUser, for_queue(api, op::show_jobs), "List jobs",
         "{jobs!:[QueueJob]}"},
        {"GET /v1/queues/{queue}/jobs/{id}", kQueueUser, for_queue(api, op::show_jobs),
         "Show a job", "QueueJob"},
        {"DELETE /v1/queues/{queue}/jobs/{id}", kQueueOwner, for_queue(api, op::cancel_job),
         "Cancel a job", "QueueJob"},
    }, &ApiLatencies::queues);
    // clang-format on
}

}  // namespace causeway::api
