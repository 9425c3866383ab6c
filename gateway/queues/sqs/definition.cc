#include "gateway/queues/sqs/definition.h"

#include <algorithm>
#include <array>
#include <utility>

#include "core/base/digits.h"
#include "gateway/queues/sqs/permissions.h"

namespace causeway::sqs {
namespace {

using queues::Definition;

constexpr std::string_view kFifoSuffix = ".fifo";
constexpr std::uint32_t kRetentionOfAwsS = 345'600;

template <typename Number>
struct Ranged {
    const char* name;
    Number* value;
    std::uint32_t min;
    std::uint32_t max;
};

template <typename Number>
std::array<Ranged<Number>, 5> numbers_of(auto& queue) {
    return {{
        {"DelaySeconds", &queue.settings.delay_s, 0, kDelayMaxS},
        {"MaximumMessageSize", &queue.settings.message_bytes_max, 1'024, kMessageBytesMax},
        {"MessageRetentionPeriod", &queue.settings.retention_s, 60, 1'209'600},
        {"ReceiveMessageWaitTimeSeconds", &queue.document.wait_s, 0, kWaitMaxS},
        {"VisibilityTimeout", &queue.settings.visibility_timeout_s, 0, kVisibilityMaxS},
    }};
}

std::string kept(const Definition& queue, const char* name, const char* usual = "") {
    const auto found = queue.document.sqs.find(name);
    return found == queue.document.sqs.end() ? usual : found->second;
}

// A string or a number; empty: neither.
std::string member_of(const Json& object, const char* key) {
    const auto found = object.find(key);
    if (found == object.end() || found->is_structured()) {
        return {};
    }
    return found->is_string() ? found->get<std::string>() : found->dump();
}

// All that can be set. Those that the queue does not have are empty.
queues::Texts settable(std::string_view name, const Site& site, const Definition& queue) {
    const bool fifo = is_fifo(name, queue);
    const char* by_content = queue.document.deduplicate_by_content ? "true" : "false";
    queues::Texts all{
        {"FifoQueue", fifo ? "true" : ""},
        {"ContentBasedDeduplication", fifo ? by_content : ""},
        {"DeduplicationScope", fifo ? kept(queue, "DeduplicationScope", "queue") : ""},
        {"FifoThroughputLimit", fifo ? kept(queue, "FifoThroughputLimit", "perQueue") : ""},
        {"Policy", policy_of(queue.document, site.arn_of(name))},
        {"RedrivePolicy", ""},
        {"RedriveAllowPolicy", kept(queue, "RedriveAllowPolicy")},
        {"KmsMasterKeyId", ""},
        {"KmsDataKeyReusePeriodSeconds", ""},
        {"SqsManagedSseEnabled", "false"},
    };
    for (const auto& number : numbers_of<const std::uint32_t>(queue)) {
        all[number.name] = std::to_string(*number.value);
    }
    all["MaximumMessageSize"] = std::to_string(message_bytes_max(queue));
    if (!queue.settings.dead_letter.empty()) {
        all["RedrivePolicy"] =
            Json{{"deadLetterTargetArn", site.arn_of(queue.settings.dead_letter)},
                 {"maxReceiveCount", queue.settings.receive_count_max}}
                .dump();
    }
    return all;
}

Or<void> must_be(bool good, std::string_view name, std::string_view what) {
    return good ? Or<void>()
                : refuse(kInvalidAttributeValue, "the attribute ", name, " must be ", what);
}

Or<void> set_redrive(const Request& request, const std::string& value, mq::Settings& settings) {
    const std::string count = member_of(small_json(value), "maxReceiveCount");
    const std::uint64_t max = count.empty() ? 10 : whole_number(count).value_or(0);
    settings.dead_letter = dead_letter_of(request);
    settings.receive_count_max = value.empty() ? 0 : static_cast<std::uint32_t>(max);
    if (!value.empty() && (settings.dead_letter.empty() || settings.dead_letter == request.queue ||
                           max < 1 || max > 1'000)) {
        return refuse(kInvalidValue,
                      "RedrivePolicy must be JSON with the QueueArn of another queue as "
                      "deadLetterTargetArn, and a maxReceiveCount from 1 to 1000");
    }
    return {};
}

// Of a RedriveAllowPolicy. What is no ARN is empty.
std::vector<std::string> allowed_sources(const Json& policy) {
    std::vector<std::string> names;
    if (const auto arns = policy.find("sourceQueueArns"); arns != policy.end()) {
        for (const Json& arn : *arns) {
            names.emplace_back(queue_of_arn(arn.is_string() ? arn.get<std::string>() : ""));
        }
    }
    return names;
}

bool is_allow_policy(const Json& policy) {
    const std::string permission = member_of(policy, "redrivePermission");
    const std::vector<std::string> names = allowed_sources(policy);
    return names.empty() ? permission == "allowAll" || permission == "denyAll"
                         : permission == "byQueue" && names.size() <= 10 &&
                               std::count(names.begin(), names.end(), "") == 0;
}

Or<void> set_of_fifo(bool fifo, const std::string& name, const std::string& value,
                     queues::Document& document) {
    if (name == "FifoQueue") {
        return must_be(same_letters(value, fifo ? "true" : "false"), name,
                       "as it was when the queue was created");
    }
    if (name == "ContentBasedDeduplication" && fifo) {
        document.deduplicate_by_content = same_letters(value, "true");
        return must_be(document.deduplicate_by_content || same_letters(value, "false"), name,
                       "true or false");
    }
    if (name == "DeduplicationScope" && fifo) {
        document.sqs[name] = value;
        return must_be(value == "queue" || value == "messageGroup", name, "queue or messageGroup");
    }
    if (name == "FifoThroughputLimit" && fifo) {
        document.sqs[name] = value;
        return must_be(value == "perQueue" || value == "perMessageGroupId", name,
                       "perQueue or perMessageGroupId");
    }
    return refuse(kInvalidAttributeName, "a ", fifo ? "FIFO" : "standard",
                  " queue has no attribute ", cited(name), " to set");
}

Or<void> set_attribute(const Request& request, const std::string& name, const std::string& value,
                       Definition& queue) {
    for (const auto& number : numbers_of<std::uint32_t>(queue)) {
        if (name == number.name) {
            const auto read = whole_number(value);
            *number.value = static_cast<std::uint32_t>(read.value_or(0));
            return must_be(
                read && *read >= number.min && *read <= number.max, name,
                "from " + std::to_string(number.min) + " to " + std::to_string(number.max));
        }
    }
    if (name == "RedrivePolicy") {
        return set_redrive(request, value, queue.settings);
    }
    if (name == "RedriveAllowPolicy") {
        queue.document.sqs[name] = value;
        return must_be(value.empty() || is_allow_policy(small_json(value)), name,
                       "JSON with the redrivePermission allowAll, denyAll, or byQueue and 1 to 10 "
                       "sourceQueueArns");
    }
    // To take these and do nothing would promise a protection that is not there.
    if (name == "Policy") {
        remove_permissions(queue.document);
        return must_be(value.empty(), name,
                       "empty, because Causeway evaluates no IAM policies: use AddPermission");
    }
    if (name == "KmsMasterKeyId" || name == "SqsManagedSseEnabled") {
        return must_be(value.empty() || same_letters(value, "false"), name,
                       "left out, because Causeway does not encrypt at rest: encrypt the disk");
    }
    if (name == "KmsDataKeyReusePeriodSeconds") {
        return {};
    }
    return set_of_fifo(is_fifo(request.queue, queue), name, value, queue.document);
}

// What was read can be written back, even if SQS could not have set it.
Or<void> set_attributes(const Request& request, const Site& site, Definition& queue) {
    const queues::Texts before = settable(request.queue, site, queue);
    for (const auto& [name, value] : request.attributes) {
        if (before.contains(name) && before.at(name) == value) {
            continue;
        }
        if (auto done = set_attribute(request, name, value, queue); !done) {
            return done;
        }
    }
    return {};
}

Or<void> add_tags(const queues::Texts& tags, queues::Texts& labels) {
    for (const auto& [key, value] : tags) {
        labels[key] = value;
        if (key.empty() || key.size() > 128 || value.size() > 256 || labels.size() > 50) {
            return refuse(kInvalidValue, "the tag ", cited(key),
                          " does not fit: a queue has up to 50, with keys of 1 to 128 bytes and "
                          "values of up to 256");
        }
    }
    return {};
}

Or<void> create(const Request& request, const Site& site, Definition& queue) {
    const auto said = request.attributes.find("FifoQueue");
    const bool fifo = said != request.attributes.end() && same_letters(said->second, "true");
    const std::string_view name = request.queue;
    const std::size_t suffix = fifo ? kFifoSuffix.size() : 0;
    if (fifo != name.ends_with(kFifoSuffix) ||
        !is_word(name.substr(0, name.size() - suffix), 80 - suffix)) {
        return refuse(kInvalidValue,
                      "QueueName must be up to 80 of A-Z a-z 0-9 - _, and end in .fifo exactly if "
                      "FifoQueue is true");
    }
    queue.settings.ordered = fifo;
    queue.settings.message_bytes_max = kMessageBytesMax;
    const Or<void> tagged = add_tags(request.tags, queue.document.labels);
    return tagged ? set_attributes(request, site, queue) : tagged;
}

}  // namespace

bool is_fifo(std::string_view name, const Definition& queue) {
    return queue.settings.ordered && name.ends_with(kFifoSuffix);
}

bool deduplicates_by_group(const Definition& queue) {
    return kept(queue, "DeduplicationScope") == "messageGroup";
}

std::uint32_t message_bytes_max(const Definition& queue) {
    const std::uint32_t max = queue.settings.message_bytes_max;
    return max == 0 ? kMessageBytesMax : std::min(max, kMessageBytesMax);
}

Or<void> edit(const Request& request, const Site& site, Definition& queue) {
    switch (request.action) {
        case Action::kCreateQueue:
            return create(request, site, queue);
        case Action::kTag:
            return add_tags(request.tags, queue.document.labels);
        case Action::kUntag:
            for (const std::string& key : request.names) {
                queue.document.labels.erase(key);
            }
            return {};
        case Action::kAddPermission:
            return add_permission(request, queue.document);
        case Action::kRemovePermission:
            return remove_permission(request.label, queue.document);
        default:
            return set_attributes(request, site, queue);
    }
}

Or<void> check_same(const Request& request, const Site& site, const Definition& queue) {
    Definition wanted = queue;
    if (auto done = set_attributes(request, site, wanted); !done) {
        return done;
    }
    // Programs name the default of AWS at each start, and expect the queue that has the default.
    if (queue.settings.retention_s == 0 && wanted.settings.retention_s == kRetentionOfAwsS) {
        wanted.settings.retention_s = 0;
    }
    const queues::Texts there = settable(request.queue, site, queue);
    for (const auto& [name, value] : settable(request.queue, site, wanted)) {
        if (there.at(name) != value) {
            return refuse(kQueueExists, "the queue ", request.queue, " exists with another ", name,
                          ": use SetQueueAttributes");
        }
    }
    return {};
}

Or<void> check_deletion(const Request& request, const queues::Deletion& deletion) {
    if (!deletion.any()) {
        return {};
    }
    return refuse(kInvalidAttributeValue, "this MessageRetentionPeriod would delete ",
                  deletion.text(request.queue), " at once, which SQS has no way to confirm: use ",
                  "`causeway queue update ", request.queue, " --retention DURATION`");
}

std::string dead_letter_of(const Request& request) {
    const auto policy = request.attributes.find("RedrivePolicy");
    if (policy == request.attributes.end()) {
        return {};
    }
    return std::string(queue_of_arn(member_of(small_json(policy->second), "deadLetterTargetArn")));
}

Or<void> check_dead_letter(const Request& request, const Definition& target) {
    const std::string name = dead_letter_of(request);
    const std::string whose = "RedrivePolicy: the dead-letter queue " + name;
    if (target.fault == mq::Fault::kNotFound) {
        return refuse(kInvalidValue, whose, " does not exist: create it first");
    }
    if (name.ends_with(kFifoSuffix) != request.queue.ends_with(kFifoSuffix)) {
        return refuse(kInvalidValue, whose, " must be a FIFO queue exactly if its source is one");
    }
    const Json policy = small_json(kept(target, "RedriveAllowPolicy"));
    const std::vector<std::string> allowed = allowed_sources(policy);
    if (policy.is_object() && member_of(policy, "redrivePermission") != "allowAll" &&
        std::count(allowed.begin(), allowed.end(), request.queue) == 0) {
        return refuse(kInvalidValue, whose, " has a RedriveAllowPolicy that does not allow ",
                      request.queue);
    }
    return {};
}

Or<Json> attributes_result(const Request& request, const Site& site,
                           const queues::Description& queue) {
    queues::Texts all = settable(request.queue, site, queue);
    all["QueueArn"] = site.arn_of(request.queue);
    all["CreatedTimestamp"] = std::to_string(queue.revision.created_at / 1000);
    all["LastModifiedTimestamp"] =
        std::to_string(std::max(queue.revision.created_at, queue.revision.changed_at) / 1000);
    all["ApproximateNumberOfMessages"] = std::to_string(queue.counts.ready() + queue.counts.behind);
    all["ApproximateNumberOfMessagesNotVisible"] = std::to_string(queue.counts.leased);
    all["ApproximateNumberOfMessagesDelayed"] = std::to_string(queue.counts.delayed);
    Json result = Json::object();
    for (const std::string& asked : request.names) {
        if (asked != "All" && !all.contains(asked)) {
            return refuse(kInvalidAttributeName, "a queue has no attribute ", cited(asked));
        }
        for (const auto& [name, value] : all) {
            if (!value.empty() && (asked == "All" || asked == name)) {
                result["Attributes"][name] = value;
            }
        }
    }
    return result;
}

Json moves_result(const Request& request, const Site& site, const queues::Description& queue) {
    Json tasks = Json::array();
    for (auto job = queue.jobs.rbegin();
         job != queue.jobs.rend() && tasks.size() < request.max.value_or(1); ++job) {
        if (job->order.kind != mq::JobOrder::Kind::kRedrive) {
            continue;
        }
        Json task{{"Status", job->state == mq::Job::State::kDone ? "COMPLETED" : "CANCELLED"},
                  {"SourceArn", site.arn_of(request.queue)},
                  {"ApproximateNumberOfMessagesMoved", job->done},
                  {"ApproximateNumberOfMessagesToMove", job->total},
                  {"StartedTimestamp", job->started_at}};
        if (job->active()) {
            task["Status"] = "RUNNING";
            task["TaskHandle"] = task_handle(request.queue, job->order.id);
        }
        if (!job->order.target.empty()) {
            task["DestinationArn"] = site.arn_of(job->order.target);
        }
        if (job->order.rate_per_s != 0) {
            task["MaxNumberOfMessagesPerSecond"] = job->order.rate_per_s;
        }
        tasks.push_back(std::move(task));
    }
    return {{"Results", std::move(tasks)}};
}

}  // namespace causeway::sqs
