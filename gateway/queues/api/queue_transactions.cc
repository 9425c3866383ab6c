// Sending in two phases, and the check-backs that a producer fetches.
#include <utility>

#include "gateway/queues/api/queue_json.h"
#include "gateway/queues/api/queue_request.h"

namespace causeway::api::queue_operations {
namespace {

// Both leave their object open.
std::string begin_transactions(const std::vector<mq::Transaction>& transactions) {
    std::string out = R"({"transactions":[)";
    for (const mq::Transaction& transaction : transactions) {
        put_comma(out);
        put_transaction(transaction, out);
    }
    return out + "]";
}

std::string begin_state(const QueueRequest& request, std::string_view state) {
    std::string out;
    put_text(R"({"id":)", request.id, out);
    put_utf8(R"(,"state":)", state, out);
    return out;
}

void decide(const QueueRequestPtr& request, bool commits) {
    request->body();
    if (request->refuse_problem()) {
        return;
    }
    const GroupId set = request->client.sets.home(request->queue);
    const std::string holder = request->holder();
    request->call(set, mq::Decide{request->id, commits, holder},
                  [request, commits](const mq::Answer& answer) {
                      if (request->refuse_fault(answer.fault)) {
                          return;
                      }
                      std::string out =
                          begin_state(*request, commits ? "committed" : "rolled_back");
                      if (commits) {
                          put_all_sent(answer.set, answer.outcomes, out.append(R"(,"results":)"));
                      }
                      request->answer(out + "}");
                  });
}

}  // namespace

void prepare(const QueueRequestPtr& request) {
    if (!request->knows({request->queue}, prepare)) {
        return;
    }
    JsonFields body = request->body();
    MessageReader reader;
    const std::string holder = request->holder();
    mq::Prepare command{request->id, {}, holder};
    for (const JsonView& entry : body.list("messages", 1, mq::kBatchMax)) {
        JsonFields fields(entry, item_place("messages", command.messages.size()), request->problem);
        command.messages.push_back(reader.read(fields));
        if (request->definition(request->queue).document.deduplicate_by_content) {
            reader.deduplicate_by_content(command.messages.back());
        }
    }
    if (request->refuse_problem()) {
        return;
    }
    const auto done = [request](const mq::Answer& answer) {
        if (answer.fault == mq::Fault::kConflict) {
            request->refuse({409, "conflict",
                             "the transaction is prepared with other messages: take a new id"});
        } else if (!request->refuse_fault(answer.fault)) {
            request->answer(begin_state(*request, "prepared") + "}");
        }
    };
    request->call(request->client.sets.home(request->queue), std::move(command), done);
}

void commit(const QueueRequestPtr& request) { decide(request, true); }

void roll_back(const QueueRequestPtr& request) { decide(request, false); }

void show_transaction(const QueueRequestPtr& request) {
    mq::Query query = request->query_of(mq::Query::Kind::kTransaction);
    query.after = request->id;
    queues::Calls& calls = request->client.calls;
    calls.read(calls.sets.home(request->queue), query, [request](const mq::View& view) {
        const bool none = view.fault == mq::Fault::kNone && view.transactions.empty();
        if (!request->refuse_fault(none ? mq::Fault::kNoTransaction : view.fault)) {
            std::string out;
            put_transaction(view.transactions.front(), out);
            request->answer(std::move(out));
        }
    });
}

void list_transactions(const QueueRequestPtr& request) {
    JsonFields fields = request->query();
    mq::Query query = request->query_of(mq::Query::Kind::kTransactions);
    query.max = fields.number("max", 1, mq::kReceiveMax).value_or(query.max);
    if (const auto after = dotted_numbers(fields.text("after"), 2); !after.empty()) {
        query.cursor = {after[0], after[1]};
    } else if (!fields.text("after").empty()) {
        fields.refuse("after", "must be the next of an earlier page");
    }
    if (request->refuse_problem()) {
        return;
    }
    queues::Calls& calls = request->client.calls;
    calls.read(calls.sets.home(request->queue), query, [request](const mq::View& view) {
        if (request->refuse_fault(view.fault)) {
            return;
        }
        std::string out = begin_transactions(view.transactions);
        if (view.more) {
            put_number(R"(,"next":")", view.cursor.at, out);
            put_number(".", view.cursor.n, out);
            out.push_back('"');
        }
        request->answer(out + "}");
    });
}

void take_checks(const QueueRequestPtr& request) {
    JsonFields body = request->body();
    const std::uint32_t max = body.number("max", 1, mq::kReceiveMax).value_or(1);
    const MonoMs wait_ms = MonoMs{1000} * body.number("wait_s", 0, kQueueWaitMaxS).value_or(0);
    if (request->refuse_problem()) {
        return;
    }
    request->await(request->client.polls.take_checks(
        request->queue, max, wait_ms, [request](GroupId, const mq::Answer& answer) {
            if (!request->refuse_fault(answer.fault)) {
                request->answer(begin_transactions(answer.transactions) + "}");
            }
        }));
}

}  // namespace causeway::api::queue_operations
