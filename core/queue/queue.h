// Queues and their topics: settings, messages, and why something is refused.
// core/queue/command.h has what changes them, core/queue/query.h what reads them, and
// docs/formats/queues.md the bytes. Views live as long as the bytes they were decoded from. Pure;
// any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/time.h"
#include "core/message/body.h"

namespace causeway::mq {

// A command that exceeds one of these limits is invalid.
inline constexpr std::size_t kBatchMax = 1'000;  // messages or receipts
inline constexpr std::size_t kTagsMax = 32;      // of a receive or subscription; also binding keys
inline constexpr std::size_t kIdBytesMax = 256;  // deduplication, transaction, routing, binding
inline constexpr std::size_t kConsumerBytesMax = 64;
inline constexpr std::size_t kNoteBytesMax = 256;
inline constexpr std::size_t kRetriesMax = 32;
inline constexpr std::size_t kSubscriptionsMax = 100;
inline constexpr std::size_t kDocumentBytesMax = 32U << 10;

inline constexpr std::uint32_t kReceiveMax = 256;  // also of a page of messages or transactions
inline constexpr std::size_t kAttemptsMax = 16;    // the newest are kept
inline constexpr std::size_t kJobsMax = 10;        // the newest are kept
inline constexpr std::size_t kQueuesMax = 100'000;
inline constexpr std::size_t kTopicsMax = 10'000;
inline constexpr SetMs kDeduplicationMs = 300'000;
inline constexpr SetMs kDecisionMs = 86'400'000;  // how long a transaction's end is remembered
// Prefixes a sink's name in the source of a message that it gave up. No queue's name has a colon.
inline constexpr std::string_view kSinkSource = "sink:";
// Prefixes a rule's name in the source of a message that the rule failed on.
inline constexpr std::string_view kRuleSource = "rule:";

// Why a request failed. With any fault but kUnknown, nothing was done.
enum class Fault : std::uint8_t {
    kNone = 0,
    kInvalid,     // the command contradicts itself
    kNotFound,    // no such queue or topic in this set
    kConflict,    // another revision, or another transaction with this id
    kTooMany,     // queues or topics
    kFull,        // the queue, or the peer channel to its home
    kTooLarge,    // for Settings::message_bytes_max
    kBadReceipt,  // not of the latest lease of a message that is in this queue
    kLeaseOver,   // the receipt is of the latest lease, which has ended
    kNoTransaction,
    kCommitted,
    kRolledBack,
    kBusy,  // a job runs already
    kNoJob,
    kNoRewind,  // the queue keeps nothing that was acknowledged
    // kDiskFull to kUnknown come from gateways, and are never the answer of a command.
    kDiskFull,
    kUpgrading,    // the set still moves the queue into blocks
    kUnavailable,  // the set has no leader
    kUnknown,      // the request may or may not have taken effect
    kMoved,        // the command is for the home, which this set is not, or no longer
};

struct Settings {
    std::uint64_t messages_max = 0;       // of one set's part; 0: the set's default
    std::uint64_t bytes_max = 0;          // as messages_max; what is kept for a rewind counts too
    std::uint32_t message_bytes_max = 0;  // of a payload that an app sends; 0: any
    std::uint32_t visibility_timeout_s = 30;
    std::uint32_t retention_s = 0;            // 0: until acknowledged
    std::uint32_t receive_count_max = 0;      // 0: no dead letter by count
    std::uint32_t delay_s = 0;                // of a message that names none
    std::uint32_t rewind_s = 0;               // how long acknowledged messages are kept
    std::uint32_t check_after_s = 30;         // before each check-back of a transaction
    std::uint32_t checks_max = 0;             // 0: until there is an answer
    std::uint32_t transaction_timeout_s = 0;  // time until an automatic rollback; 0: never
    bool ordered = false;                     // one message of a key is in flight at a time
    bool called = false;  // gateways push the queue to an endpoint, and find it by this flag
    std::string dead_letter;
    // The delay after the first, second, … attempt; the last repeats. None: 1, 2, 4 … 512.
    std::vector<std::uint32_t> retry_s;
    std::string document;  // what only gateways understand, such as owner and rights
    // Any set takes the sends that need neither order nor deduplication.
    bool spread = false;
    // A partner takes the sends while the home has no leader.
    bool standby = false;
    // The owner (core/message/usage.h) that has made it. It never changes.
    std::string holder{};
    // From kLevelOfWrittenAges on: how somebody has chosen to let messages end unread.
    struct Chosen {
        bool retention_is_declared = false;  // by a rule file; only sets change this
        bool allow_qos0 = false;             // MQTT clients may consume at QoS 0

        friend bool operator==(const Chosen&, const Chosen&) = default;
    } chosen{};

    friend bool operator==(const Settings&, const Settings&) = default;
};

// The revision of a definition, counted by its home. 0: the queue was made by its first message.
struct Revision {
    std::uint64_t number = 0;
    SetMs created_at = 0;
    SetMs changed_at = 0;
};

// A copy goes to `queue` if the message has one of `tags` and its routing key matches one of
// `binding_keys`. An empty list matches every message.
struct Subscription {
    std::string name;
    std::string queue;
    std::vector<std::string> tags;
    std::vector<std::string> binding_keys;

    friend bool operator==(const Subscription&, const Subscription&) = default;
};

struct TopicSettings {
    std::vector<Subscription> subscriptions;
    std::string document;

    friend bool operator==(const TopicSettings&, const TopicSettings&) = default;
};

struct Message {
    std::string_view body;  // body.h
    std::string_view key;
    std::string_view tags;        // { string }
    std::string_view attributes;  // as the gateway encoded them
    std::string_view deduplication_id;
    std::string_view topic;  // the MQTT topic that a rule took it from, or its routing key
    std::string_view client_id;
    std::optional<std::uint32_t> delay_s;  // none: the queue's
    // The hub fills the members below. `uid` and `first_sent_at` survive a move to another queue.
    std::uint64_t uid = 0;
    SetMs first_sent_at = 0;
    std::string_view reason;      // why it is a dead letter
    std::string_view source;      // where a dead letter came from
    std::string_view attempts;    // the failed attempts, oldest first: attempts_of()
    bool from_event = false;      // made by a rule of an event: makes no event itself
    std::string_view original{};  // parking.h; a redrive runs its rule again

    // The bytes that the message counts against Settings::bytes_max.
    [[nodiscard]] std::uint64_t bytes() const {
        return topic.size() + unmarked(body).size() + key.size() + tags.size() + attributes.size() +
               original.size() + 32;
    }
};

enum class Standing : std::uint8_t {
    kReady,
    kLeased,
    kDelayed,
    kBehind,  // another message of its key comes first
    kKept,    // acknowledged, and kept for a rewind
    kGone,
};

// A message in its queue. Browsing does not reveal the lease.
struct Held {
    std::uint64_t n = 0;
    std::uint64_t lease = 0;
    Standing standing{};
    SetMs sent_at = 0;
    SetMs first_received_at = 0;
    SetMs visible_at = 0;
    std::uint32_t receive_count = 0;
    Message message;
};

struct Attempt {
    enum class End : std::uint8_t { kTimedOut, kReleased, kRetried, kRejected };
    SetMs received_at = 0;
    SetMs ended_at = 0;
    End end{};
    std::string_view consumer;
    std::string_view note;
};

// What a message must have; a member at its default matches every message.
struct Filter {
    std::uint64_t n = 0;
    SetMs sent_from = 0;
    SetMs sent_before = 0;
    std::string key;
    std::string tag;
    std::string reason;  // a part of the message's reason
    std::string source;
};

enum class Decision : std::uint8_t { kPrepared, kCommitted, kRolledBack };

// Once a transaction is decided, only its `id` and `decision` are known.
struct Transaction {
    std::string id;
    Decision decision{};
    SetMs prepared_at = 0;
    SetMs check_at = 0;  // 0: the producer is not asked any more
    std::uint32_t checks = 0;
    std::uint64_t messages = 0;
    std::uint64_t bytes = 0;
    std::string key;  // of its first message
};

// Long work on the messages that a set's part of a queue has when it begins.
struct JobOrder {
    enum class Kind : std::uint8_t { kRedrive, kDrop, kRewind };
    std::uint64_t id = 0;  // the gateway's choice, and the same in every set
    Kind kind{};
    Filter filter;
    std::uint32_t rate_per_s = 0;  // 0: no limit
    std::string target;            // redrive: a queue; empty: the source of each message
    SetMs since = 0;               // rewind: messages acknowledged from this time on
    std::uint64_t ago_ms = 0;      // rewind: unless 0, `since` is this long before the set's time
    std::string consumer;          // rewind: only receives by this name get it; empty: all
    // Redrive, from level 22 on: what a rule filters out is dropped instead of parked again.
    bool discards_filtered = false;
};

// What became of the messages that a redrive gave to their rules, from level 22 on.
struct Reruns {
    std::uint64_t waiting = 0;
    std::uint64_t delivered = 0;  // the rule's actions, error actions or state have taken it
    std::uint64_t filtered = 0;
    std::uint64_t parked_again = 0;

    [[nodiscard]] bool any() const { return waiting + delivered + filtered + parked_again != 0; }
};

struct Job {
    enum class State : std::uint8_t { kRunning, kTargetFull, kDone, kCancelled };
    JobOrder order;
    State state{};
    SetMs started_at = 0;
    SetMs ended_at = 0;
    std::uint64_t total = 0;  // messages to look at
    std::uint64_t seen = 0;
    std::uint64_t done = 0;     // moved, dropped or brought back
    std::uint64_t skipped = 0;  // leased, without a source, or older than the retention
    Reruns reruns{};

    [[nodiscard]] bool active() const { return state <= State::kTargetFull; }
};

// The counts of one set's part of a queue.
// sent + rewound = messages + acknowledged + expired + dead_lettered + redriven + purged.
struct Counts {
    std::uint64_t messages = 0;  // ready, leased, delayed and `behind` together
    std::uint64_t leased = 0;
    std::uint64_t delayed = 0;
    std::uint64_t behind = 0;
    std::uint64_t bytes = 0;
    std::uint64_t kept = 0;
    std::uint64_t kept_bytes = 0;
    std::uint64_t transactions = 0;  // transactions that wait for a decision
    std::uint64_t prepared = 0;      // the messages of undecided transactions
    std::uint64_t prepared_bytes = 0;
    std::uint64_t sent = 0;
    std::uint64_t duplicates = 0;
    std::uint64_t acknowledged = 0;
    std::uint64_t expired = 0;
    std::uint64_t dead_lettered = 0;
    std::uint64_t redriven = 0;
    std::uint64_t rewound = 0;
    std::uint64_t purged = 0;

    [[nodiscard]] std::uint64_t ready() const { return messages - leased - delayed - behind; }
    Counts& operator+=(const Counts& other);
};

void append(const Attempt& attempt, std::string& attempts);
[[nodiscard]] std::vector<Attempt> attempts_of(std::string_view attempts);
void append(const Held& held, std::string& messages);
[[nodiscard]] std::vector<Held> messages_of(std::string_view messages);

[[nodiscard]] bool has_tag(std::string_view tags, std::string_view tag);
// Whether a binding key matches a routing key. Both are words with dots between them. In a binding
// key `*` stands for one word, and `#` for any number of them, even none.
[[nodiscard]] bool binds(std::string_view binding_key, std::string_view routing_key);
[[nodiscard]] bool wants(const Subscription& subscription, const Message& message);
// Whether an age of `wanted_s` ends something sooner than one of `held_s`. An age of 0 ends
// nothing.
[[nodiscard]] constexpr bool is_shorter(std::uint32_t wanted_s, std::uint32_t held_s) {
    return wanted_s != 0 && (held_s == 0 || wanted_s < held_s);
}
// How long a message waits after its attempt number `receive_count` asked for a retry.
[[nodiscard]] std::uint32_t retry_delay_s(const Settings& settings, std::uint32_t receive_count);

}  // namespace causeway::mq
