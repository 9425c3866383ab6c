// What the apps of a run asked of queues and topics, and what they heard: the input of
// queue_check.h. A request with several messages, receipts or subscriptions is one operation for
// each, in their order. README.md says which members each kind has, and what a workload must heed.
#pragma once

#include <array>
#include <cstdint>
#include <limits>
#include <string>
#include <string_view>
#include <vector>

namespace causeway::sim {

struct QueueOperation {
    static constexpr std::uint64_t kNever = std::numeric_limits<std::uint64_t>::max();
    enum class Kind : std::uint8_t {
        kSend,
        kForward,  // a send that goes with the acknowledgements of its request
        kPublish,
        kPrepare,
        kCommit,
        kRollBack,
        kCheckBack,
        kReceive,
        kAcknowledge,
        kAcknowledgeLate,
        kExtend,
        kRelease,
        kRetry,
        kReject,
        kRedrive,
        kDrop,
        kRewind,
        kCancel,
        kPurge,
        kDefine,
        kDelete,
        kDefineTopic,
        kDeleteTopic,
    };
    enum class Outcome : std::uint8_t {
        kUnknown,  // it may be done at any time after its call, or never
        kDone,
        kRefused,  // not done, for a reason that is not judged, such as a full queue
        kDenied,   // not done, because the receipt or transaction is said to be no good
    };

    Kind kind{};
    Outcome outcome{};
    std::uint64_t request = 0;
    std::uint64_t call_us = 0;
    std::uint64_t return_us = kNever;
    std::string queue{};  // or topic
    std::uint64_t id = 0;
    std::uint64_t set = 0;  // 0: all, or not told
    std::uint64_t n = 0;
    std::uint64_t lease = 0;
    std::uint64_t first_set = 0;                // `set` as it was before follow_moves(), or 0
    std::vector<std::uint64_t> earlier_sets{};  // from which its part has moved to `set`
    std::uint64_t uid = 0;
    std::uint64_t count = 0;     // of receives; in a definition their most
    std::uint64_t attempts = 0;  // that the message has on record
    std::uint64_t seconds = 0;   // a delay or the length of a lease; in a definition the retention
    std::uint64_t at_ms = 0;     // by the set's clock: a lease begins; a rewind goes back so far
    std::uint64_t sent_ms = 0;   // by the same
    std::uint64_t revision = 0;
    std::uint64_t expected = kNever;
    bool duplicate = false;
    bool ordered = false;
    bool runs = false;
    std::string key{};
    std::string route{};  // a routing key or binding key
    std::string consumer{};
    std::string transaction{};
    std::string source{};
    std::string target{};             // of dead letters, or of a subscription
    std::vector<std::string> tags{};  // that a message has, or of which it must have one

    [[nodiscard]] bool done() const { return outcome == Outcome::kDone; }
    [[nodiscard]] bool possible() const { return outcome <= Outcome::kDone; }
    // It was over when the other began.
    [[nodiscard]] bool before(const QueueOperation& other) const {
        return outcome != Outcome::kUnknown && return_us < other.call_us;
    }
};

// A split has taken a queue's name, and with it the parent's part of the queue, to the child.
struct QueueMove {
    std::string queue{};
    std::uint64_t parent = 0;
    std::uint64_t child = 0;
    std::uint64_t lease = QueueOperation::kNever;  // the first that the parent gave afterwards
    std::uint64_t call_us = 0;                     // the split happened between these two
    std::uint64_t return_us = QueueOperation::kNever;
};

inline constexpr std::array<std::string_view, 23> kQueueKindNames{
    "send",   "forward",  "publish", "prepare", "commit", "roll_back",    "check_back",  "receive",
    "ack",    "ack_late", "extend",  "release", "retry",  "reject",       "redrive",     "drop",
    "rewind", "cancel",   "purge",   "define",  "delete", "define_topic", "delete_topic"};
inline constexpr std::array<std::string_view, 4> kQueueOutcomeNames{"unknown", "done", "refused",
                                                                    "denied"};

}  // namespace causeway::sim
