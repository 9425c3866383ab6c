#include "gateway/queues/sqs/messages.h"

#include <algorithm>
#include <utility>

#include "core/base/digits.h"
#include "core/base/hash.h"
#include "core/crypto/crypto.h"
#include "core/message/body.h"
#include "core/queue/name.h"
#include "core/trace/context.h"
#include "gateway/queues/sqs/definition.h"

namespace causeway::sqs {
namespace {

// No client of SQS can send an attribute of this name.
constexpr std::string_view kStoredTrace = "AWS.TraceHeader";

std::string md5_of(std::string_view bytes) {
    return to_hex(crypto::hash(crypto::Digest::kMd5, bytes));
}

// SDKs compute the same, and refuse an answer that differs.
void add_md5(const char* key, const Values& values, Json& out) {
    std::string all;
    const auto add = [&all](std::string_view bytes) {
        for (const unsigned shift : {24U, 16U, 8U, 0U}) {
            all.push_back(static_cast<char>(bytes.size() >> shift));
        }
        all.append(bytes);
    };
    for (const auto& [name, value] : values) {
        add(name);
        add(value.type);
        all.push_back(value.binary() ? '\2' : '\1');
        add(value.bytes);
    }
    if (!values.empty()) {
        out[key] = md5_of(all);
    }
}

// Before a deduplication id that holds only within its group. Both at full length would not fit.
std::string group_prefix(std::string_view group) {
    return to_base64url(crypto::sha256(group)) + " ";
}

// At the end of a receipt handle. That of a deleted message succeeds, but one of another queue
// must fail.
std::string handle_suffix(std::string_view queue) { return "-" + hex_of(hash64(queue)); }

// All have the same length, so they also sort as text.
std::string sequence_number(std::uint64_t n) {
    return std::to_string(10'000'000'000'000'000'000ULL + n);
}

Or<void> check_entry(const Entry& entry, const queues::Definition& queue, bool fifo) {
    if (const std::uint32_t max = message_bytes_max(queue); entry.bytes() > max) {
        return refuse(kInvalidValue, "the message has ", std::to_string(entry.bytes()),
                      " bytes with its attributes, and the queue's MaximumMessageSize is ",
                      std::to_string(max));
    }
    if (!fifo && !entry.deduplication_id.empty()) {
        return refuse(kInvalidValue, "MessageDeduplicationId is only for FIFO queues");
    }
    if (fifo && entry.group.empty()) {
        return refuse(kMissingParameter, "a message to a FIFO queue needs a MessageGroupId");
    }
    if (fifo && entry.deduplication_id.empty() && !queue.document.deduplicate_by_content) {
        return refuse(
            kInvalidValue,
            "give a MessageDeduplicationId, or set the queue's ContentBasedDeduplication");
    }
    if (fifo && entry.seconds.value_or(0) != 0) {
        return refuse(kInvalidValue,
                      "a FIFO queue delays all messages alike: set DelaySeconds on the queue");
    }
    return {};
}

std::string stored_id(const Entry& entry, const queues::Definition& queue) {
    std::string id = entry.deduplication_id;
    if (id.empty() && queue.document.deduplicate_by_content) {
        id = to_hex(crypto::sha256(entry.body));
    }
    return !id.empty() && deduplicates_by_group(queue) ? group_prefix(entry.group) + id : id;
}

std::string stored_attributes(const Entry& entry, std::string_view trace) {
    std::string all;
    for (const auto& [name, value] : entry.attributes) {
        mq::append(mq::Attribute{name, value.type, value.bytes}, all);
    }
    if (!entry.system_attributes.empty()) {
        trace = entry.system_attributes.begin()->second.bytes;
    }
    if (!trace.empty()) {
        mq::append(mq::Attribute{kStoredTrace, "String", trace}, all);
    }
    return all;
}

Or<Json> entry_result(const Request& request, const Entry& entry, bool fifo,
                      const mq::Outcome& outcome) {
    // A message can be deleted twice. In a standard queue, an error for a lease that is over would
    // end workers.
    const bool harmless =
        (outcome.fault == mq::Fault::kBadReceipt && request.action == Action::kDelete) ||
        (outcome.fault == mq::Fault::kLeaseOver && !fifo);
    if (outcome.fault != mq::Fault::kNone && !harmless) {
        Problem problem = problem_of(outcome.fault, request.queue);
        if (outcome.fault == mq::Fault::kLeaseOver && request.batch()) {
            problem.code = kInvalidReceipt;  // SQS has another code for an entry
        }
        return tl::unexpected(std::move(problem));
    }
    Json result;
    if (request.action == Action::kSend) {
        result["MessageId"] = uuid_of(outcome.uid);
        result["MD5OfMessageBody"] = md5_of(entry.body);
        add_md5("MD5OfMessageAttributes", entry.attributes, result);
        add_md5("MD5OfMessageSystemAttributes", entry.system_attributes, result);
        if (fifo) {
            result["SequenceNumber"] = sequence_number(outcome.n);
        }
    }
    return result;
}

bool asks_for_all(const std::vector<std::string>& wishes) {
    return std::ranges::any_of(
        wishes, [](std::string_view wish) { return wish == "All" || wish == "*" || wish == ".*"; });
}

bool asks_by_name(const std::vector<std::string>& wishes, std::string_view name) {
    return std::ranges::any_of(wishes, [name](std::string_view wish) {
        return wish == name || (wish.size() > 2 && wish.ends_with(".*") &&
                                name.starts_with(wish.substr(0, wish.size() - 2)));
    });
}

Values asked_attributes(const std::vector<std::string>& wishes, const mq::Message& message) {
    Values values;
    const auto offer = [&](const mq::Attribute& one, bool with_all) {
        if ((with_all || asks_by_name(wishes, one.name)) && !one.value.empty() &&
            is_text(one.name)) {
            const bool fits =
                is_text(one.type) && (one.type.starts_with("Binary") || is_text(one.value));
            values[std::string(one.name)] = {std::string(fits ? one.type : "Binary"),
                                             std::string(one.value)};
        }
    };
    const bool all = asks_for_all(wishes);
    mq::Attribute one;
    for (ByteReader in(message.attributes); mq::next_attribute(in, one);) {
        offer(one, all && one.name != kStoredTrace);
    }
    // Not with "All": an app that passes all attributes on must not get more than it may send.
    offer({"Causeway.Topic", "String", message.topic}, false);
    offer({"Causeway.Reason", "String", message.reason}, false);
    if (mq::attribute_of(message.attributes, trace::kParentName).empty()) {
        const trace::Context context = trace::onward_context(message.body);
        offer({trace::kParentName, "String", context.parent}, false);
        offer({trace::kStateName, "String", context.state}, false);
    }
    return values;
}

void add_system_attributes(const Request& request, const Site& site, bool fifo,
                           const mq::Held& held, Json& out) {
    const bool all = asks_for_all(request.names);
    const auto offer = [&](const char* name, std::string_view value) {
        if (!value.empty() && (all || asks_by_name(request.names, name))) {
            out["Attributes"][name] = value;
        }
    };
    const mq::Message& message = held.message;
    offer("SenderId", message.client_id.empty() ? kAccount : message.client_id);
    offer("SentTimestamp",
          std::to_string(fifo || message.source.empty() ? held.sent_at : message.first_sent_at));
    offer("ApproximateReceiveCount", std::to_string(held.receive_count));
    offer("ApproximateFirstReceiveTimestamp", std::to_string(held.first_received_at));
    offer("MessageGroupId", message.key);
    if (fifo) {
        const std::string prefix = group_prefix(message.key);
        const std::string_view id = message.deduplication_id;
        offer("MessageDeduplicationId", id.substr(id.starts_with(prefix) ? prefix.size() : 0));
        offer("SequenceNumber", sequence_number(held.n));
    }
    if (is_queue_name(message.source)) {
        offer("DeadLetterQueueSourceArn", site.arn_of(message.source));
    }
    mq::Attribute one;
    for (ByteReader in(message.attributes); mq::next_attribute(in, one);) {
        offer(kTraceHeader, one.name == kStoredTrace ? one.value : "");
    }
}

}  // namespace

mq::Send send_of(Request& request, const queues::Definition& queue, std::string_view sender,
                 std::deque<std::string>& storage) {
    const bool fifo = is_fifo(request.queue, queue);
    mq::Send send;
    send.creates = queue.revision.number == 0;  // rules may have made it in other sets only
    for (Entry& entry : request.entries) {
        if (const auto suits = check_entry(entry, queue, fifo); !suits && !entry.problem) {
            entry.problem = suits.error();
        }
        if (entry.problem) {
            continue;
        }
        mq::Message& message = send.messages.emplace_back();
        message.body = storage.emplace_back(make_body({}, entry.body));
        message.key = entry.group;
        message.attributes = storage.emplace_back(stored_attributes(entry, request.trace));
        message.deduplication_id = storage.emplace_back(stored_id(entry, queue));
        message.client_id = sender;
        message.delay_s = fifo ? std::nullopt : entry.seconds;
    }
    return send;
}

std::vector<queues::SetReceipt> receipts_of(Request& request, bool fifo) {
    using Does = mq::Receipt::Action;
    const std::string suffix = handle_suffix(request.queue);
    std::vector<queues::SetReceipt> receipts;
    for (Entry& entry : request.entries) {
        if (entry.problem) {
            continue;
        }
        const std::string_view handle = entry.receipt;
        auto one = queues::parse_receipt(handle.substr(0, handle.size() - suffix.size()));
        if (!one || !handle.ends_with(suffix)) {
            entry.problem =
                Problem{kInvalidReceipt,
                        cited(handle) + " is no receipt handle of the queue " + request.queue};
            continue;
        }
        if (request.action == Action::kDelete) {
            one->receipt.action = fifo ? Does::kAcknowledge : Does::kDelete;
        } else {
            one->receipt.seconds = entry.seconds.value_or(0);
            const Does strict = one->receipt.seconds == 0 ? Does::kRelease : Does::kExtend;
            one->receipt.action = fifo ? strict : Does::kHide;
        }
        receipts.push_back(*one);
    }
    return receipts;
}

Or<Json> entries_result(const Request& request, bool fifo,
                        const std::vector<mq::Outcome>& outcomes) {
    Json all{{"Successful", Json::array()}, {"Failed", Json::array()}};
    std::size_t next = 0;
    for (const Entry& entry : request.entries) {
        Or<Json> one;
        if (entry.problem) {
            one = tl::unexpected(*entry.problem);
        } else {
            one = entry_result(
                request, entry, fifo,
                next < outcomes.size() ? outcomes[next++] : mq::Outcome{mq::Fault::kUnknown});
        }
        if (!request.batch()) {
            return one;
        }
        if (one) {
            (*one)["Id"] = entry.id;
            all["Successful"].push_back(std::move(*one));
        } else {
            const Problem& problem = one.error();
            all["Failed"].push_back({{"Id", entry.id},
                                     {"SenderFault", problem.code.of_sender()},
                                     {"Code", problem.code.in_query()},
                                     {"Message", problem.text}});
        }
    }
    // Programs ask whether the key is there, because SQS leaves out what is empty.
    for (const char* key : {"Successful", "Failed"}) {
        if (all[key].empty()) {
            all.erase(key);
        }
    }
    return all;
}

Json receive_result(const Request& request, const Site& site, bool fifo, GroupId set,
                    std::string_view messages) {
    Json result = Json::object();
    for (const mq::Held& held : mq::messages_of(messages)) {
        Values attributes = asked_attributes(request.message_attribute_names, held.message);
        std::string body(parse_body(held.message.body).payload);
        if (!is_text(body)) {
            body = to_base64(body);
            attributes["Causeway.Encoding"] = {"String", "base64"};
        }
        Json& out = result["Messages"].emplace_back();
        out["MessageId"] = uuid_of(held.message.uid);
        out["ReceiptHandle"] = queues::receipt_text(set, held) + handle_suffix(request.queue);
        out["MD5OfBody"] = md5_of(body);
        out["Body"] = std::move(body);
        add_md5("MD5OfMessageAttributes", attributes, out);
        for (const auto& [name, value] : attributes) {
            out["MessageAttributes"][name] = {
                {"DataType", value.type},
                {value.binary() ? "BinaryValue" : "StringValue",
                 value.binary() ? to_base64(value.bytes) : value.bytes}};
        }
        add_system_attributes(request, site, fifo, held, out);
    }
    return result;
}

Problem problem_of(mq::Fault fault, std::string_view queue) {
    const std::string named = std::string("the queue ").append(queue);
    switch (fault) {
        case mq::Fault::kNotFound:
            return {kNoQueue, named + " does not exist"};
        case mq::Fault::kConflict:
            return {kUnavailable, named + " is being changed by others: try again"};
        case mq::Fault::kTooMany:
            return {kOverLimit,
                    "there are 100000 queues: delete some; or the caller has reached its share or "
                    "quota: see causeway usage"};
        case mq::Fault::kFull:
            return {kUnavailable,
                    named +
                        " is full: consume it, or raise its max_messages or max_bytes; or its "
                        "owner has reached its share or quota: see causeway usage"};
        case mq::Fault::kTooLarge:
            return {kInvalidValue, named +
                                       " takes no message above its MaximumMessageSize, and at "
                                       "most 32 KiB of tags and permissions"};
        // Clients tell these two from other invalid values by SQS's first words.
        case mq::Fault::kBadReceipt:
            return {kInvalidValue,
                    "Message does not exist or is not available for visibility timeout change. It "
                    "has left " +
                        named + ", so this ReceiptHandle needs no more care"};
        case mq::Fault::kLeaseOver:
            return {kInvalidValue, "The receipt handle has expired. Its message is still in " +
                                       named + ": be sooner, or raise VisibilityTimeout"};
        case mq::Fault::kBusy:
            return {kInvalidValue,
                    named + " already has a task running: wait for it, or cancel it"};
        case mq::Fault::kNoJob:
            return {kNoResource, named + " has no such task running"};
        case mq::Fault::kDiskFull:
            return {kUnavailable, "the hub's disk is full, and nothing was done"};
        case mq::Fault::kUpgrading:
            return {kUnavailable, "nothing was done: finish the upgrade of the cluster"};
        case mq::Fault::kUnavailable:
            return {kUnavailable, "a set has no leader, and nothing was done: try again"};
        case mq::Fault::kUnknown:
            return {kInternalError, "a leader was lost, and the request may have been done or not"};
        default:
            return {kInvalidValue, named + " cannot do this"};
    }
}

}  // namespace causeway::sqs
