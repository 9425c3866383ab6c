// What apps do all day: send, receive, and settle what they have received.
#include <utility>

#include "gateway/queues/api/queue_json.h"
#include "gateway/queues/api/queue_request.h"

namespace causeway::api::queue_operations {
namespace {

constexpr std::size_t kSentJsonBytes = 96;
constexpr std::size_t kJsonBytesAroundMessage = 384;
constexpr std::string_view kNoReceipt = "must be a receipt as a receive at this hub gave it";

// `outcomes` are those of the entries without a problem.
std::string batch_json(const QueueRequest& request, GroupId set,
                       const std::vector<std::string>& problems,
                       const std::vector<mq::Outcome>& outcomes) {
    std::string out = R"({"results":[)";
    out.reserve(problems.size() * kSentJsonBytes);
    std::size_t next = 0;
    for (const std::string& problem : problems) {
        put_comma(out);
        if (!problem.empty()) {
            Error::invalid(problem).put("{", out);
        } else if (const auto& outcome = outcomes.at(next++); outcome.fault != mq::Fault::kNone) {
            queue_error(outcome.fault, request.queue).put("{", out);
        } else {
            put_sent(set, outcome, out);
        }
    }
    out.append("]}");
    return out;
}

struct SpelledReceipt {
    std::string text;
    bool good = false;
};

struct ReadReceipts {
    std::vector<SpelledReceipt> all;
    std::vector<queues::SetReceipt> good;
    bool has_unknown_set = false;
};

// Each gets the action, seconds and note of `how`.
ReadReceipts read_receipts(const QueueRequest& request, JsonFields& body, mq::Receipt how) {
    const auto entries = body.list("receipts", 1, mq::kBatchMax);
    ReadReceipts read;
    read.all.reserve(entries.size());
    read.good.reserve(entries.size());
    for (const JsonView& entry : entries) {
        const auto one = queues::parse_receipt(entry.text);
        const bool good = one && request.client.sets.has(one->set);
        read.has_unknown_set = read.has_unknown_set || (one && !good);
        read.all.push_back({std::string(entry.text), good});
        if (good) {
            how.n = one->receipt.n;
            how.lease = one->receipt.lease;
            read.good.push_back({one->set, how});
        }
    }
    if (read.good.empty()) {
        body.refuse("receipts[0]", kNoReceipt);
    }
    return read;
}

void answer_settled(QueueRequest& request, std::string_view counted,
                    const std::vector<SpelledReceipt>& receipts, const mq::Answer& answer) {
    std::string failed = "[";
    std::string errors;
    std::size_t next = 0;
    std::size_t done = 0;
    for (std::size_t i = 0; i < receipts.size(); ++i) {
        const mq::Fault fault =
            receipts[i].good ? answer.outcomes.at(next++).fault : mq::Fault::kInvalid;
        if (fault == mq::Fault::kNone) {
            ++done;
            continue;
        }
        // What is listed as failed is not worth repeating, but this is.
        if (fault == mq::Fault::kUnknown || fault == mq::Fault::kUnavailable) {
            request.refuse_fault(mq::Fault::kUnknown);
            return;
        }
        put_comma(failed);
        put_text("", receipts[i].text, failed);
        put_number(errors.empty() ? R"(],"errors":[{"index":)" : R"(,{"index":)", i, errors);
        const Error told =
            receipts[i].good
                ? queue_error(fault, request.queue)
                : Error::invalid(sentence({item_place("receipts", i), " ", kNoReceipt}));
        told.put(",", errors);
    }
    request.answer(sentence(
        {"{\"", counted, "\":", std::to_string(done), R"(,"failed":)", failed, errors, "]}"}));
}

// `counted` is a literal.
void settle(const QueueRequestPtr& request, JsonFields& body, mq::Receipt::Action action,
            std::string_view counted, std::uint32_t seconds = 0) {
    ReadReceipts read = read_receipts(
        *request, body, {0, 0, action, seconds, body.text("note", mq::kNoteBytesMax)});
    if ((read.has_unknown_set && !request->knows_all_sets()) || request->refuse_problem()) {
        return;
    }
    request->client.calls.settle(
        request->queue, read.good,
        [request, counted, all = std::move(read.all)](const mq::Answer& answer) {
            if (!request->refuse_fault(answer.fault)) {
                answer_settled(*request, counted, all, answer);
            }
        });
}

void answer_atomic(QueueRequest& request, std::size_t receipts, const mq::Answer& answer) {
    for (std::size_t i = 0; i < answer.outcomes.size(); ++i) {
        if (const mq::Fault fault = answer.outcomes[i].fault; fault != mq::Fault::kNone) {
            Error told = queue_error(fault, i < receipts ? request.queue : answer.blamed);
            told.text = sentence(
                {"nothing was done because of ",
                 i < receipts ? item_place("receipts", i) : item_place("send", i - receipts), ": ",
                 told.text});
            request.refuse(told);
            return;
        }
    }
    if (!request.refuse_fault(answer.fault)) {
        std::string out;
        put_number(R"({"acknowledged":)", receipts, out);
        put_all_sent(answer.set, std::span(answer.outcomes).subspan(receipts),
                     out.append(R"(,"failed":[],"results":)"));
        request.answer(std::move(out) + "}");
    }
}

void acknowledge_and_send(const QueueRequestPtr& request, JsonFields& body,
                          std::span<const JsonView> entries) {
    const ReadReceipts read = read_receipts(*request, body, {});
    if (read.has_unknown_set && !request->knows_all_sets()) {
        return;
    }
    mq::Settle command;
    for (std::size_t i = 0; i < read.all.size() && !body.failed(); ++i) {
        if (!read.all[i].good) {
            body.refuse(item_place("receipts", i), kNoReceipt);
        } else if (read.good[i].set != read.good[0].set) {
            body.refuse(item_place("receipts", i),
                        "is of another set than the first: with send, acknowledge each set apart");
        } else {
            command.receipts.push_back(read.good[i].receipt);
        }
    }
    MessageReader reader("queue");
    std::vector<std::string_view> targets;
    for (const JsonView& entry : entries) {
        JsonFields fields(entry, item_place("send", targets.size()), request->problem);
        if (targets.emplace_back(fields.queue_name("queue")).empty()) {
            fields.refuse("queue", "is required");
        }
        command.sends.push_back({targets.back(), reader.read(fields)});
    }
    if (request->refuse_problem() || !request->knows(targets, acknowledge)) {
        return;
    }
    for (mq::Addressed& one : command.sends) {
        if (!request->may(one.queue, queues::kMaySend)) {
            request->refuse(request->lacks(one.queue, queues::kMaySend));
            return;
        }
        if (request->definition(one.queue).document.deduplicate_by_content) {
            reader.deduplicate_by_content(one.message);
        }
    }
    const GroupId set = read.good.front().set;
    request->call(set, std::move(command),
                  [request, count = read.good.size()](const mq::Answer& answer) {
                      answer_atomic(*request, count, answer);
                  });
}

std::string received_json(GroupId set, std::string_view messages) {
    const std::vector<mq::Held> all = mq::messages_of(messages);
    std::string out = R"({"messages":[)";
    out.reserve(messages.size() + all.size() * kJsonBytesAroundMessage);
    for (const mq::Held& held : all) {
        put_comma(out);
        put_message(set, held, out);
    }
    out.append("]}");
    return out;
}

}  // namespace

void send(const QueueRequestPtr& request) {
    if (!request->knows({request->queue}, send)) {
        return;
    }
    JsonFields body = request->body();
    MessageReader reader;
    MessageReader::Batch batch = reader.read_batch(body);
    if (request->refuse_problem()) {
        return;
    }
    if (batch.messages.empty()) {
        request->answer(batch_json(*request, {}, batch.problems, {}));
        return;
    }
    if (request->definition(request->queue).document.deduplicate_by_content) {
        for (mq::Message& message : batch.messages) {
            reader.deduplicate_by_content(message);
        }
    }
    auto done = [request, single = batch.single,
                 problems = std::move(batch.problems)](const mq::Answer& answer) {
        if (request->refuse_fault(answer.fault)) {
            return;
        }
        if (!single) {
            request->answer(batch_json(*request, answer.set, problems, answer.outcomes));
        } else if (!request->refuse_fault(answer.outcomes.at(0).fault)) {
            std::string out;
            put_sent(answer.set, answer.outcomes.front(), out);
            request->answer(std::move(out), 201);
        }
    };
    mq::Send command{std::move(batch.messages)};
    const bool is_new = request->definition(request->queue).fault == mq::Fault::kNotFound;
    const std::string holder = is_new ? request->holder() : "";
    command.holder = holder;
    const GroupId set = request->client.spreader.set_for(
        request->queue, request->definition(request->queue).settings, command);
    request->call(set, std::move(command), std::move(done));
}

void receive(const QueueRequestPtr& request) {
    JsonFields body = request->body();
    mq::Receive command;
    command.max = body.number("max", 1, mq::kReceiveMax).value_or(1);
    command.visibility_timeout_s = body.number("visibility_timeout_s", 1, kQueueVisibilityMaxS);
    command.tags = body.texts("tags", mq::kTagsMax, mq::kIdBytesMax);
    command.consumer = body.text("consumer", mq::kConsumerBytesMax);
    const auto wait_s = body.number("wait_s", 0, kQueueWaitMaxS);
    const std::string& queue = request->queue;
    const bool lacks_home = !request->client.sets.available(request->client.sets.home(queue));
    if (request->refuse_problem() ||
        ((!wait_s || lacks_home) && !request->knows({queue}, receive))) {
        return;
    }
    // What apps send is at the home. Without it the other sets would call the queue empty.
    if (lacks_home && !queues::delivers_without_home(request->definition(queue).settings)) {
        request->refuse_fault(mq::Fault::kUnavailable);
        return;
    }
    const MonoMs wait_ms =
        MonoMs{1000} * wait_s.value_or(request->definition(queue).document.wait_s);
    request->await(request->client.polls.receive(
        queue, command, wait_ms, [request](GroupId set, const mq::Answer& answer) {
            if (!request->refuse_fault(answer.fault)) {
                request->answer(received_json(set, answer.messages));
            }
        }));
}

void acknowledge(const QueueRequestPtr& request) {
    JsonFields body = request->body();
    const auto sends = body.list("send", 0, mq::kBatchMax);
    if (sends.empty()) {
        settle(request, body, mq::Receipt::Action::kAcknowledge, "acknowledged");
    } else {
        acknowledge_and_send(request, body, sends);
    }
}

void extend(const QueueRequestPtr& request) {
    JsonFields body = request->body();
    body.require("visibility_timeout_s");
    settle(request, body, mq::Receipt::Action::kExtend, "extended",
           body.number("visibility_timeout_s", 0, kQueueVisibilityMaxS).value_or(0));
}

void release(const QueueRequestPtr& request) {
    JsonFields body = request->body();
    settle(request, body, mq::Receipt::Action::kRelease, "released",
           body.number("delay_s", 0, kQueueDelayMaxS).value_or(0));
}

void retry(const QueueRequestPtr& request) {
    JsonFields body = request->body();
    settle(request, body, mq::Receipt::Action::kRetry, "retried");
}

void reject(const QueueRequestPtr& request) {
    JsonFields body = request->body();
    settle(request, body, mq::Receipt::Action::kReject, "rejected");
}

}  // namespace causeway::api::queue_operations
