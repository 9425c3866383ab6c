// What is read of queues and topics without the log. A query travels through the Records port as a
// key that no record has, and its view comes back as the value of one record.
// Pure; any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/tagged.h"
#include "core/queue/queue.h"

namespace causeway::mq {

// Where a page of messages or transactions ended.
struct Cursor {
    SetMs at = 0;
    std::uint64_t n = 0;
};

struct Query {
    enum class Kind : std::uint8_t {
        kQueue,         // the queue `name`, with its jobs
        kQueues,        // the queues that begin with `name`, in order after `after`
        kCalledQueues,  // as kQueues, but only queues with Settings::called
        kSourceQueues,  // the queues whose dead letters go to `name`, after `after`
        kAlikeQueues,   // the queues that differ from `name` only in case
        kMessages,      // the messages of `name` that pass `filter`, in order after `cursor`
        kKeptMessages,  // as kMessages, but the messages that are kept for a rewind
        kTransaction,   // the transaction of `name` with the id `after`
        kTransactions,  // the undecided transactions of `name`, oldest first after `cursor`
        kTopic,
        kTopics,
        // One QueueView, whose `messages` and `bytes` count a page of the messages of `name` after
        // `cursor` that were sent before Filter::sent_before.
        kOlderMessages,
    };
    Kind kind{};
    std::string name;
    std::string after;
    Cursor cursor;
    std::uint32_t max = 100;  // lowered to kBatchMax names, or kReceiveMax of anything else
    Filter filter;
};

struct QueueView {
    std::string name;
    Revision revision;
    Settings settings;
    Counts counts;
    SetMs oldest_sent_at = 0;  // only for kQueue; 0: there is no message
    std::vector<Job> jobs;     // only for kQueue; oldest first
};

struct TopicView {
    std::string name;
    Revision revision;
    TopicSettings settings;
    std::uint64_t published = 0;
    std::uint64_t unmatched = 0;  // published messages that no subscription wanted
    std::uint64_t copies = 0;
};

struct View {
    Fault fault{};
    SetMs now = 0;      // the date of the set's last entry
    bool more = false;  // more may follow; after a long scan a page ends early, even empty
    Cursor cursor;
    std::vector<QueueView> queues;
    std::vector<TopicView> topics;
    std::vector<Transaction> transactions;
    std::string messages;  // messages_of()
    GroupId rank{};        // browsing orders the messages as if of this set; 0: of their own
    GroupId set{};         // the set that answered; the gateway fills it in
    // When each of `messages` was sent, in the set time by which cursors go. Empty: at its date.
    std::vector<SetMs> set_times{};
};

// Records::watch() reports a changed or deleted definition as one of these prefixes and its name.
inline constexpr std::string_view kQueueChanged{"\0Q", 2};
inline constexpr std::string_view kTopicChanged{"\0T", 2};
// Node::watch_queues() reports a new transaction as this prefix and the name of its queue.
inline constexpr std::string_view kChecksOf = "checks:";

[[nodiscard]] std::string record_key_of(const Query& query);
[[nodiscard]] std::optional<Query> query_of(std::string_view record_key);
void encode(const View& view, std::string& out);
bool decode(std::string_view in, View& out);

}  // namespace causeway::mq
