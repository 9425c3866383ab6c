// A request of SQS's protocol, checked as far as that can be done without its queue. Pure; any
// thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "gateway/http/aws/problem.h"
#include "gateway/http/aws/text.h"
#include "gateway/queues/client/document.h"

namespace causeway::sqs {

inline constexpr std::uint32_t kEntriesMax = 10;
inline constexpr std::uint32_t kMessageBytesMax = 1U << 20;  // of a message, and of a whole batch
inline constexpr std::uint32_t kDelayMaxS = 900;
inline constexpr std::uint32_t kVisibilityMaxS = 43'200;
inline constexpr std::uint32_t kWaitMaxS = 20;
inline constexpr std::uint32_t kListedMax = 1'000;
inline constexpr const char* kTraceHeader = "AWSTraceHeader";

// The first three also come as batches. The last three name their queue by an ARN or a task.
enum class Action : std::uint8_t {
    kSend,
    kDelete,
    kChangeVisibility,
    kReceive,
    kCreateQueue,
    kDeleteQueue,
    kPurge,
    kGetUrl,
    kGetAttributes,
    kSetAttributes,
    kListQueues,
    kListSources,
    kTag,
    kUntag,
    kListTags,
    kAddPermission,
    kRemovePermission,
    kStartMove,
    kCancelMove,
    kListMoves,
};

struct Value {
    std::string type;
    std::string bytes;

    [[nodiscard]] bool binary() const { return type.starts_with("Binary"); }
};
using Values = std::map<std::string, Value>;

// One entry of a batch, or the only entry of a request that is no batch.
struct Entry {
    std::string id;
    std::optional<Problem> problem;        // if set, this entry fails and the others go on
    std::optional<std::uint32_t> seconds;  // the delay, or the visibility timeout
    std::string receipt;
    std::string body;
    std::string group;
    std::string deduplication_id;
    Values attributes;
    Values system_attributes;

    // What counts against MaximumMessageSize.
    [[nodiscard]] std::size_t bytes() const;
};

struct Request {
    std::string_view name;  // of the action
    Action action{};
    std::uint8_t right = 0;  // the right needed on the queue; 0: any
    std::string queue;       // for ListQueues: the prefix of the names
    std::vector<Entry> entries;
    std::string trace;  // of the HTTP request
    queues::Texts attributes;
    queues::Texts tags;
    std::vector<std::string>
        names;  // of attributes of the queue or the system, of tags, or of actions
    std::vector<std::string> message_attribute_names;
    std::vector<std::string> accounts;
    std::string label;
    std::optional<std::uint32_t> max;  // messages, results, or messages a second
    std::optional<std::uint32_t> visibility_timeout_s;
    std::optional<std::uint32_t> wait_s;
    std::string after;   // the last name of the page before
    std::string target;  // of a move
    std::uint64_t job = 0;

    [[nodiscard]] bool batch() const { return name.ends_with("Batch"); }
};

// Unknown parameters are ignored, because SDKs learn new ones.
[[nodiscard]] Or<Request> request_of(const Http& http);

// The TaskHandle by which CancelMessageMoveTask names a job.
[[nodiscard]] std::string task_handle(std::string_view queue, std::uint64_t job);

}  // namespace causeway::sqs
