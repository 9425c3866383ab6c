// A request for one queue on its way to the answer, and the operations that serve it. Inside this
// module; its loop.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "gateway/http/request.h"
#include "gateway/queues/api/queue_errors.h"
#include "gateway/queues/api/queues_api.h"

namespace causeway::api {

// Decides by role, token and document together. `right`: any of these bits, as in queues::kMaySend.
[[nodiscard]] bool has_queue_right(const access::Principal& who, std::string_view queue,
                                   const queues::Document& document, std::uint8_t right);

// The messages that the command sends, and the bytes of their bodies.
[[nodiscard]] auth::Traffic traffic_of(const mq::Command& command);

class QueueRequest;
using QueueRequestPtr = std::shared_ptr<QueueRequest>;
using QueueOperation = void (*)(const QueueRequestPtr& request);

class QueueRequest : public Request, public std::enable_shared_from_this<QueueRequest> {
public:
    QueueRequest(const QueuesApi& of, Call& from, QueueOperation asked);

    // True: definition() has these queues. False: they are looked up, and then `again` is called,
    // or the request is answered.
    bool knows(const std::vector<std::string_view>& queues, QueueOperation again);
    // Call when a request names a set that this loop does not know. True: no such set exists.
    // False: the sets are asked, and then `operation` is called again or the request is answered.
    bool knows_all_sets();
    // Has the defaults if the queue was not looked up or does not exist.
    [[nodiscard]] const queues::Definition& definition(std::string_view name) const;
    [[nodiscard]] bool may(std::string_view name, std::uint8_t right) const;

    // Like Request::forbidden(), for a missing right on a queue.
    Error lacks(std::string_view name, std::uint8_t right);

    void answer(std::string json, int status = 200);
    // Effect: answers and returns true, unless `fault` is kNone. kNotFound hints at a similar name.
    bool refuse_fault(mq::Fault fault);
    // `take` gets a queue whose name differs only in case; empty: none is known.
    void find_similar(absl::AnyInvocable<void(const std::string&)> take);
    [[nodiscard]] mq::Query query_of(mq::Query::Kind kind) const;

    // Effect: the set applies the action, unless the caller leaves during backpressure, or is
    // answered that it is above its rates. call() and
    // await() release the HTTP request, because thousands may wait.
    void call(GroupId set, mq::Action action, queues::Calls::Done done);
    // Effect: calls `operation` when the audit log has the request.
    void change();
    // Effect: the poll ends when the caller leaves.
    void await(std::uint64_t poll);

    const QueuesApi& api;
    queues::Client& client;
    QueueOperation operation;
    std::string queue;
    std::string id;  // of a job or transaction in the path

private:
    void look_up(const std::string& name, QueueOperation again, MonoMs until);
    void let_go();

    std::map<std::string, std::shared_ptr<const queues::Definition>, std::less<>> definitions_;
    std::size_t lookups_ = 0;  // that have not succeeded
    bool knows_all_sets_ = false;
};

// Each operation below is called for a caller who has the right of its route in queues_api.cc.
namespace queue_operations {

// queue_traffic.cc
void send(const QueueRequestPtr& request);
void receive(const QueueRequestPtr& request);
void acknowledge(const QueueRequestPtr& request);
void extend(const QueueRequestPtr& request);
void release(const QueueRequestPtr& request);
void retry(const QueueRequestPtr& request);
void reject(const QueueRequestPtr& request);
// queue_definitions.cc
void describe(const QueueRequestPtr& request);
void define(const QueueRequestPtr& request);
void erase(const QueueRequestPtr& request);
// queue_backlog.cc
void browse(const QueueRequestPtr& request);
void purge(const QueueRequestPtr& request);
void drop(const QueueRequestPtr& request);
void rewind(const QueueRequestPtr& request);
void redrive(const QueueRequestPtr& request);
void show_jobs(const QueueRequestPtr& request);
void cancel_job(const QueueRequestPtr& request);
// queue_transactions.cc
void prepare(const QueueRequestPtr& request);
void commit(const QueueRequestPtr& request);
void roll_back(const QueueRequestPtr& request);
void show_transaction(const QueueRequestPtr& request);
void list_transactions(const QueueRequestPtr& request);
void take_checks(const QueueRequestPtr& request);

// Effect: the order gets an id and one set's share of its rate. `views` are those of the queue in
// all sets. Returns the fault that prevents the job, or kNone.
[[nodiscard]] mq::Fault plan_job(const std::vector<mq::View>& views, mq::JobOrder& order);

}  // namespace queue_operations
}  // namespace causeway::api
