#include "gateway/queues/sqs/request.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <set>
#include <utility>

#include "core/base/digits.h"
#include "core/queue/name.h"
#include "gateway/http/aws/forms.h"

namespace causeway::sqs {
namespace {

struct KnownAction {
    std::string_view name;
    Action action;
    std::uint8_t right = 0;
};
constexpr std::array<KnownAction, 23> kActions{{
    {"SendMessage", Action::kSend, queues::kMaySend},
    {"SendMessageBatch", Action::kSend, queues::kMaySend},
    {"ReceiveMessage", Action::kReceive, queues::kMayReceive},
    {"DeleteMessage", Action::kDelete, queues::kMayReceive},
    {"DeleteMessageBatch", Action::kDelete, queues::kMayReceive},
    {"ChangeMessageVisibility", Action::kChangeVisibility, queues::kMayReceive},
    {"ChangeMessageVisibilityBatch", Action::kChangeVisibility, queues::kMayReceive},
    {"CreateQueue", Action::kCreateQueue, queues::kMayManage},
    {"DeleteQueue", Action::kDeleteQueue, queues::kMayManage},
    {"PurgeQueue", Action::kPurge, queues::kMayManage},
    {"SetQueueAttributes", Action::kSetAttributes, queues::kMayManage},
    {"TagQueue", Action::kTag, queues::kMayManage},
    {"UntagQueue", Action::kUntag, queues::kMayManage},
    {"AddPermission", Action::kAddPermission, queues::kMayManage},
    {"RemovePermission", Action::kRemovePermission, queues::kMayManage},
    {"StartMessageMoveTask", Action::kStartMove, queues::kMayManage},
    {"CancelMessageMoveTask", Action::kCancelMove, queues::kMayManage},
    {"GetQueueUrl", Action::kGetUrl},
    {"GetQueueAttributes", Action::kGetAttributes},
    {"ListQueues", Action::kListQueues},
    {"ListDeadLetterSourceQueues", Action::kListSources},
    {"ListQueueTags", Action::kListTags},
    {"ListMessageMoveTasks", Action::kListMoves},
}};

// Takes values out of an object. It notes the first thing that is wrong, and goes on with nothing.
class Parameters {
public:
    Parameters(Json& object, std::optional<Problem>& problem)
        : object_(object), problem_(problem) {}

    template <typename... Parts>
    void require(bool good, const Code& code, const Parts&... parts) {
        if (!good && !problem_) {
            problem_ = refuse(code, parts...).value();
        }
    }
    void need(bool there, const char* name) {
        require(there, kMissingParameter, "the request must contain the parameter ", name);
    }

    std::string text(const char* name) { return text_of(take(name), name); }
    std::string needed(const char* name) {
        std::string value = text(name);
        need(!value.empty(), name);
        return value;
    }
    std::optional<std::uint32_t> number(const char* name, std::uint32_t min, std::uint32_t max) {
        const Json value = take(name);
        if (value.is_null()) {
            return std::nullopt;
        }
        const auto read = whole_number(value.is_number() ? value.dump() : text_of(value, name));
        require(read && *read >= min && *read <= max, kInvalidValue, name,
                " must be a whole number from ", std::to_string(min), " to ", std::to_string(max));
        return static_cast<std::uint32_t>(read.value_or(0));
    }
    Json::array_t list(const char* name) {
        Json value = take(name);
        require(value.is_null() || value.is_array(), kInvalidValue, name, " must be a list");
        return value.is_array() ? std::move(value.get_ref<Json::array_t&>()) : Json::array_t();
    }
    Json::object_t map(const char* name) {
        Json value = take(name);
        require(value.is_null() || value.is_object(), kInvalidValue, name,
                " must be a map that has each name once");
        return value.is_object() ? std::move(value.get_ref<Json::object_t&>()) : Json::object_t();
    }
    void add(const char* name, std::vector<std::string>& out) {
        for (Json& item : list(name)) {
            out.push_back(text_of(std::move(item), name));
        }
    }
    void add(const char* name, queues::Texts& out) {
        for (auto& [key, value] : map(name)) {
            out[key] = value.is_number() || value.is_boolean() ? value.dump()
                                                               : text_of(std::move(value), name);
            require(is_text(key) && is_text(out[key]), kInvalidValue, name, ": ", cited(key),
                    " has characters that are not allowed");
        }
    }
    Parameters inside(Json& object) { return {object, problem_}; }

private:
    Json take(const char* name) {
        const auto found = object_.find(name);
        return found == object_.end() ? Json() : std::move(*found);
    }
    std::string text_of(Json value, const char* name) {
        require(value.is_null() || value.is_string(), kInvalidValue, name,
                " has a value of the wrong type");
        return value.is_string() ? std::move(value.get_ref<std::string&>()) : std::string();
    }

    Json& object_;
    std::optional<Problem>& problem_;
};

bool is_attribute_name(std::string_view name) {
    return is_word(name, 256, "-_.") && !name.starts_with('.') && !name.ends_with('.') &&
           name.find("..") == std::string_view::npos && !same_letters(name.substr(0, 4), "AWS.") &&
           !same_letters(name.substr(0, 7), "Amazon.");
}

bool is_decimal(std::string_view text) {
    text.remove_prefix(text.starts_with('+') ? 1 : 0);
    double number = 0;
    const char* end = text.data() + text.size();
    const auto read = std::from_chars(text.data(), end, number);
    return read.ec == std::errc() && read.ptr == end && std::isfinite(number);
}

Values read_values(Parameters& outer, const char* parameter) {
    Values values;
    for (auto& [name, json] : outer.map(parameter)) {
        Parameters in = outer.inside(json);
        const std::string whose = "the message attribute " + cited(name);
        in.require(is_attribute_name(name), kInvalidValue, whose,
                   " needs a name of up to 256 of A-Z a-z 0-9 - _ and single inner dots, without "
                   "AWS. or Amazon. in front");
        Value& value = values[name];
        value.type = in.text("DataType");
        const std::string kind = value.type.substr(0, value.type.find('.'));
        in.require(
            (kind == "String" || kind == "Number" || kind == "Binary") &&
                value.type.size() <= 256 && is_text(value.type),
            kInvalidValue, whose,
            " needs the DataType String, Number or Binary, which a dot and a word may follow");
        value.bytes = value.binary() ? from_base64(in.text("BinaryValue")).value_or("")
                                     : in.text("StringValue");
        in.require(!value.bytes.empty(), kInvalidValue, whose, " needs a ",
                   value.binary() ? "BinaryValue in base64" : "StringValue", " that is not empty");
        in.require(value.binary() || is_text(value.bytes), kInvalidValue, whose,
                   " has characters that are not allowed: make it Binary");
        in.require(kind != "Number" || is_decimal(value.bytes), kInvalidValue, whose,
                   " is no number");
    }
    outer.require(values.size() <= 10, kInvalidValue, "a message has at most 10 attributes");
    return values;
}

std::string read_id(Parameters& in, const char* name) {
    std::string id = in.text(name);
    in.require(id.empty() || is_word(id, 128, R"(!"#$%&'()*+,-./:;<=>?@[\]^_`{|}~)"), kInvalidValue,
               name, " must be up to 128 letters, digits and punctuation marks of ASCII");
    return id;
}

void read_entry(Action action, Parameters in, Entry& entry) {
    if (action != Action::kSend) {
        entry.receipt = in.needed("ReceiptHandle");
        entry.seconds = in.number("VisibilityTimeout", 0, kVisibilityMaxS);
        in.need(action == Action::kDelete || entry.seconds, "VisibilityTimeout");
        return;
    }
    entry.body = in.needed("MessageBody");
    in.require(
        is_text(entry.body), kInvalidContents,
        "MessageBody may have only the characters that XML allows: send other bytes in base64");
    entry.seconds = in.number("DelaySeconds", 0, kDelayMaxS);
    entry.group = read_id(in, "MessageGroupId");
    entry.deduplication_id = read_id(in, "MessageDeduplicationId");
    entry.attributes = read_values(in, "MessageAttributes");
    entry.system_attributes = read_values(in, "MessageSystemAttributes");
    for (const auto& [name, value] : entry.system_attributes) {
        in.require(
            name == kTraceHeader && value.type == "String" && value.bytes.size() <= 16'384,
            kInvalidValue,
            "MessageSystemAttributes may have only AWSTraceHeader, a String of up to 16 KiB");
    }
}

void read_entries(Parameters& in, Request& request) {
    if (!request.batch()) {
        read_entry(request.action, in, request.entries.emplace_back());
        return;
    }
    Json::array_t all = in.list("Entries");
    in.require(!all.empty(), kEmptyBatch, "a batch needs at least one entry");
    in.require(all.size() <= kEntriesMax, kTooManyEntries,
               "a batch has at most 10 entries, and this has ", std::to_string(all.size()));
    std::set<std::string> ids;
    std::size_t bytes = 0;
    for (Json& json : all) {
        Entry& entry = request.entries.emplace_back();
        entry.id = in.inside(json).text("Id");
        in.require(is_word(entry.id, 80), kInvalidBatchId, "the Id ", cited(entry.id),
                   " must be 1 to 80 of A-Z a-z 0-9 - _");
        in.require(ids.insert(entry.id).second, kBatchIdsNotDistinct, "two entries have the Id ",
                   entry.id);
        read_entry(request.action, {json, entry.problem}, entry);
        bytes += entry.bytes();
    }
    in.require(bytes <= kMessageBytesMax, kBatchTooLong,
               "a batch has at most 1048576 bytes, and this has ", std::to_string(bytes));
}

std::string queue_in_arn(Parameters& in, const std::string& arn) {
    in.require(arn.empty() || !queue_of_arn(arn).empty(), kInvalidValue, cited(arn),
               " is not the QueueArn of a queue");
    return std::string(queue_of_arn(arn));
}

void read_queue(Parameters& in, Request& request) {
    const Action action = request.action;
    if (action == Action::kListQueues) {
        request.queue = in.text("QueueNamePrefix").substr(0, kQueueNameMax + 1);
    } else if (action == Action::kCreateQueue || action == Action::kGetUrl) {
        request.queue = in.needed("QueueName");
        in.require(is_queue_name(request.queue),
                   action == Action::kGetUrl ? kNoQueue : kInvalidValue, cited(request.queue),
                   " is no name for a queue: use up to 80 of A-Z a-z 0-9 - _");
    } else if (action == Action::kStartMove || action == Action::kListMoves) {
        request.queue = queue_in_arn(in, in.needed("SourceArn"));
    } else if (action == Action::kCancelMove) {
        const std::string handle = in.needed("TaskHandle");
        std::string_view rest = handle;
        request.job = whole_number(cut(rest, ':')).value_or(0);
        request.queue = rest;
        in.require(request.job != 0 && is_queue_name(rest), kInvalidValue,
                   "TaskHandle must be what StartMessageMoveTask answered");
    } else {
        const std::string url = in.needed("QueueUrl");
        request.queue = queue_of_url(url);
        if (request.queue.empty()) {
            in.require(false, kNoQueue, "the QueueUrl ", cited(url),
                       " does not end in a queue's name");
        }
    }
}

void read_rest(Parameters& in, Request& request) {
    switch (request.action) {
        case Action::kSend:
        case Action::kDelete:
        case Action::kChangeVisibility:
            read_entries(in, request);
            break;
        case Action::kReceive:
            request.max = in.number("MaxNumberOfMessages", 1, kEntriesMax);
            request.visibility_timeout_s = in.number("VisibilityTimeout", 0, kVisibilityMaxS);
            request.wait_s = in.number("WaitTimeSeconds", 0, kWaitMaxS);
            in.add("MessageAttributeNames", request.message_attribute_names);
            in.add("MessageSystemAttributeNames", request.names);
            [[fallthrough]];
        case Action::kGetAttributes:
            in.add("AttributeNames", request.names);
            break;
        case Action::kCreateQueue:
            in.add("tags", request.tags);
            in.add("Tags", request.tags);
            [[fallthrough]];
        case Action::kSetAttributes:
            in.add("Attributes", request.attributes);
            break;
        case Action::kTag:
            in.add("Tags", request.tags);
            in.need(!request.tags.empty(), "Tags");
            break;
        case Action::kUntag:
            in.add("TagKeys", request.names);
            in.need(!request.names.empty(), "TagKeys");
            break;
        case Action::kListQueues:
        case Action::kListSources:
            request.max = in.number("MaxResults", 1, kListedMax);
            request.after = in.text("NextToken");
            in.require(request.after.empty() || is_queue_name(request.after), kInvalidValue,
                       "NextToken must be that of the page before");
            break;
        case Action::kAddPermission:
            in.add("AWSAccountIds", request.accounts);
            in.add("Actions", request.names);
            in.need(!request.accounts.empty(), "AWSAccountIds");
            in.need(!request.names.empty(), "Actions");
            [[fallthrough]];
        case Action::kRemovePermission:
            request.label = in.needed("Label");
            in.require(is_word(request.label, 80), kInvalidValue,
                       "Label must be 1 to 80 of A-Z a-z 0-9 - _");
            break;
        case Action::kStartMove:
            request.target = queue_in_arn(in, in.text("DestinationArn"));
            in.require(request.target != request.queue, kInvalidValue,
                       "DestinationArn must differ from SourceArn");
            request.max = in.number("MaxNumberOfMessagesPerSecond", 1, 500);
            break;
        case Action::kListMoves:
            request.max = in.number("MaxResults", 1, 10);
            break;
        default:
            break;
    }
}

}  // namespace

std::size_t Entry::bytes() const {
    std::size_t sum = body.size();
    for (const auto& [name, value] : attributes) {
        sum += name.size() + value.type.size() + value.bytes.size();
    }
    return sum;
}

Or<Request> request_of(const Http& http) {
    Or<Json> all = parameters_of(http);
    if (!all) {
        return tl::unexpected(all.error());
    }
    std::optional<Problem> problem;
    Parameters in(*all, problem);
    const std::string name = in.text("Action");
    if (name.empty()) {
        return refuse(kMissingAction,
                      "this address speaks SQS's protocol: name an Action or an X-Amz-Target");
    }
    const auto* known = std::ranges::find(kActions, name, &KnownAction::name);
    if (known == kActions.end()) {
        return refuse(kInvalidAction, "SQS has no action ", cited(name));
    }
    Request request;
    request.name = known->name;
    request.action = known->action;
    request.right = known->right;
    request.trace = printable(http.header("X-Amzn-Trace-Id"));
    read_queue(in, request);
    read_rest(in, request);
    if (problem) {
        return tl::unexpected(std::move(*problem));
    }
    return request;
}

std::string task_handle(std::string_view queue, std::uint64_t job) {
    return std::to_string(job).append(":").append(queue);
}

}  // namespace causeway::sqs
