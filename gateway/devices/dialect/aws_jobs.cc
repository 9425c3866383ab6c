#include "gateway/devices/dialect/aws_jobs.h"

#include <cstdint>
#include <utility>

#include <nlohmann/json.hpp>

#include "core/base/concat.h"
#include "core/base/digits.h"
#include "core/message/level.h"
#include "core/message/topic.h"
#include "core/shadow/executions.h"
#include "gateway/devices/dialect/bounded_json.h"

namespace causeway::dialect::aws_jobs {
namespace {

using Json = nlohmann::ordered_json;
using Verb = shadow::Execution::Verb;

constexpr std::string_view kThings = "$aws/things/";

bool is_answer(std::string_view topic) {
    return topic.ends_with("/accepted") || topic.ends_with("/rejected");
}

// Reads one request. After the first fault the execution is a refusal.
class RequestReader {
public:
    RequestReader(std::string_view topic, std::string_view payload) {
        execution_.topic = topic;
        parse(payload);
        read_topic(topic);
        if (execution_.verb == Verb::kUpdate) {
            read_status();
        }
        read_options();
    }

    // The views point into this object, and into its arguments.
    [[nodiscard]] shadow::Request request(std::string_view device) const {
        shadow::Execution execution = execution_;
        execution.details = details_;
        execution.verb = execution.error_code.empty() ? execution.verb : Verb::kRefuse;
        return {shadow::Sender::kWaitingDevice, device, job_, execution, token_};
    }

private:
    void refuse(std::string_view code, std::string_view why) {
        if (execution_.error_code.empty()) {
            execution_.error_code = code;
            execution_.why = why;
        }
    }

    // Returns null if the member is missing or null.
    [[nodiscard]] const Json* member(const char* key) const {
        const auto found = json_.find(key);
        return found == json_.end() || found->is_null() ? nullptr : &*found;
    }

    // AWS's libraries for C write numbers as strings.
    std::optional<std::uint64_t> number(const char* key, std::string_view why) {
        const Json* value = member(key);
        if (value == nullptr) {
            return std::nullopt;
        }
        const auto read = value->is_number_unsigned() ? value->get<std::uint64_t>()
                          : value->is_string() ? whole_number(value->get_ref<const std::string&>())
                                               : std::nullopt;
        if (!read) {
            refuse("InvalidRequest", why);
        }
        return read;
    }

    bool flag(const char* key, bool otherwise) {
        const Json* value = member(key);
        if (value != nullptr && !value->is_boolean()) {
            refuse("InvalidRequest",
                   "includeJobDocument and includeJobExecutionState must be true or false");
        }
        return value == nullptr ? otherwise : *value == true;
    }

    void parse(std::string_view payload) {
        constexpr std::size_t kRequestBytesMax = 4 * shadow::kPayloadBytesMax;
        constexpr std::size_t kTokenBytesMax = 256;
        if (payload.size() > kRequestBytesMax) {
            refuse("InvalidRequest", "a request has at most 64 KiB");
            return;
        }
        json_ = parse_bounded_json(payload);
        if (!json_.is_object()) {
            refuse("InvalidJson",
                   "the request must be a JSON object in UTF-8, of at most 8 levels and with at "
                   "most 128 members in each object");
        }
        const Json* token = member("clientToken");
        if (token != nullptr && token->is_string() &&
            token->get_ref<const std::string&>().size() <= kTokenBytesMax) {
            token_ = shadow::escaped(token->get_ref<const std::string&>());
        } else if (token != nullptr) {
            refuse("InvalidRequest", "clientToken must be a string of at most 256 bytes");
        }
    }

    void read_topic(std::string_view topic) {
        const std::size_t slash = topic.find('/');
        if (slash == std::string_view::npos) {
            execution_.verb = topic == "get" ? Verb::kList : Verb::kStartNext;
            return;
        }
        const std::string_view job = topic.substr(0, slash);
        const std::string_view word = topic.substr(slash + 1);
        execution_.verb = word == "update" ? Verb::kUpdate : Verb::kDescribe;
        if (word != "update" && word != "get") {
            refuse("InvalidTopic", "the topic of a job ends with get or update");
        } else if (shadow::is_name(job)) {
            job_ = job;
        } else if (job != "$next" || word != "get") {
            refuse("InvalidRequest", "a job's id has 1 to 64 of A-Z a-z 0-9 _ . : -");
        }
    }

    void read_status() {
        const Json status = json_.is_object() ? json_.value("status", Json()) : Json();
        execution_.rejects = status == "REJECTED";
        if (status == "SUCCEEDED") {
            execution_.state = shadow::State::kSucceeded;
        } else if (status == "FAILED" || execution_.rejects) {
            execution_.state = shadow::State::kFailed;
        } else if (status != "IN_PROGRESS") {
            refuse("InvalidRequest", "status must be IN_PROGRESS, SUCCEEDED, FAILED or REJECTED");
        }
        execution_.version = number("expectedVersion", "expectedVersion must be a whole number");
    }

    void read_options() {
        constexpr std::uint64_t kStepMinutesMax = 10'080;
        constexpr std::string_view kStepForm = "stepTimeoutInMinutes must be 1 to 10080, or -1";
        execution_.with_document = flag("includeJobDocument", execution_.verb != Verb::kUpdate);
        execution_.with_state = flag("includeJobExecutionState", false);
        if (number("executionNumber", "executionNumber must be a whole number").value_or(1) != 1) {
            refuse("ResourceNotFound", "each execution has the executionNumber 1");
        }
        if (const Json* step = member("stepTimeoutInMinutes"); step != nullptr && *step == -1) {
            execution_.step_timeout_s = shadow::Execution::kNoStepTimeout;
        } else if (const auto minutes = number("stepTimeoutInMinutes", kStepForm)) {
            execution_.step_timeout_s = static_cast<std::uint32_t>(*minutes * 60);
            if (*minutes == 0 || *minutes > kStepMinutesMax) {
                refuse("InvalidRequest", kStepForm);
            }
        }
        if (const Json* details = member("statusDetails")) {
            details_ = details->dump();
            if (!details->is_object() || details_.size() > shadow::kPayloadBytesMax) {
                details_.clear();
                refuse("InvalidRequest", "statusDetails must be an object of at most 16 KiB");
            }
        }
    }

    Json json_;
    shadow::Execution execution_;
    std::string_view job_;
    std::string token_;
    std::string details_;
};

}  // namespace

std::optional<std::string> own_topic(const Speaker& speaker, std::string_view topic) {
    if (!speaker.features.commands || !topic.starts_with(kThings) ||
        topic_level(topic, 4) != "jobs") {
        return std::nullopt;
    }
    const std::string_view thing = topic_level(topic, 3).value_or("");
    return concat(speaker.product, "/", thing, "/$commands/$",
                  topic.substr(kThings.size() + thing.size() + 1));
}

std::optional<Spoken> spoken(const shadow::Address& address, std::string_view payload) {
    const auto topic = execution_topic_in(address);
    if (!topic) {
        return std::nullopt;
    }
    if (!is_answer(*topic) && !is_execution_notification(address)) {
        return Spoken{};
    }
    return Spoken{
        concat(kThings, address.device.substr(address.product.size() + 1), "/jobs/", *topic),
        std::string(payload)};
}

bool is_request(const shadow::Address& address) {
    constexpr std::size_t kTopicBytesMax = 256;
    const std::string_view topic = execution_topic_in(address).value_or("");
    return topic == "get" || topic == "start-next" ||
           (topic_level_count(topic) == 2 && topic.size() <= kTopicBytesMax && !is_answer(topic));
}

std::string output_of(const Asked& asked) {
    const RequestReader reader(execution_topic_in(asked.address).value_or(""), asked.payload);
    std::string body(asked.mark);
    shadow::Request request = reader.request(asked.address.device);
    if (asked.waits || !asked.is_upgraded) {
        request.action = shadow::Malformed{{}, 404, "AWS's jobs need MQTT, and a finished upgrade"};
    }
    encode(request, body);
    std::string output;
    append_route_output({RouteKind::kShadow, asked.address.device, {}, body, 0, 0, false, {}},
                        output);
    return output;
}

std::optional<Spoken> rejection_during_upgrade(const Asked& asked) {
    if (asked.is_upgraded || asked.waits || !is_request(asked.address)) {
        return std::nullopt;
    }
    const RequestReader reader(execution_topic_in(asked.address).value_or(""), asked.payload);
    const std::string_view token = reader.request(asked.address.device).token;
    const std::string rest = concat(asked.address.rest, "/rejected");
    shadow::Address rejected = asked.address;
    rejected.rest = rest;
    return spoken(rejected,
                  concat(R"({"code":"InternalError","message":")", needs_level("a job of AWS"),
                         token.empty() ? "" : R"(","clientToken":")", token, R"("})"));
}

}  // namespace causeway::dialect::aws_jobs
