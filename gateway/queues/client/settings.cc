#include "gateway/queues/client/settings.h"

namespace causeway::queues {
namespace {

constexpr std::uint64_t kYearS = 31'536'000;
constexpr std::string_view kHubsLimit = "the hub's limit";

// clang-format off
std::vector<Setting> delivery_and_storage(mq::Settings& s, Document& d) {
    return {
        {"visibility_timeout_s", &s.visibility_timeout_s, "Lease",
         "How long a receive leases a message.", {0, kQueueVisibilityMaxS}, "0 s", "Delivery"},
        {"retention_s", &s.retention_s, "Retention", "The age at which a message is dropped.",
         {60, kYearS}, "until acknowledged", "Storage"},
        {"delay_s", &s.delay_s, "Delay", "The delay of a send that names none.",
         {0, kQueueDelayMaxS}, "none", "Delivery"},
        {"wait_s", &d.wait_s, "Long poll", "The wait of a receive that names none.",
         {0, kQueueWaitMaxS}, "none", "Delivery"},
        {"rewind_s", &s.rewind_s, "Keep for a rewind",
         "How long acknowledged messages are kept. They count against `max_bytes`.", {0, kYearS},
         "nothing", "Storage"},
        {"retry_s", &s.retry_s, "Retry schedule",
         "Up to 32 delays, after the first attempt, the second and so on. The last repeats.",
         {0, kQueueDelayMaxS}, "1, 2, 4 … 512 s", "Retries"},
        {"max_receive_count", &s.receive_count_max, "Attempts at most",
         "After so many receives a message is given up. It needs `dead_letter`.", {0, 1'000'000},
         "no limit", "Retries", "max-receives"},
        {"dead_letter", &s.dead_letter, "Dead letters go to",
         "The queue for messages that are given up.", {}, "nowhere", "Retries"},
        {"max_messages", &s.messages_max, "Messages in each set",
         "How many messages each set's part holds.", {0, 1'000'000'000}, kHubsLimit, "Storage"},
        {"max_bytes", &s.bytes_max, "Size in each set", "How many bytes each set's part holds.",
         {1'024, std::uint64_t{1} << 40U}, kHubsLimit, "Storage"},
        {"max_message_bytes", &s.message_bytes_max, "Largest payload",
         "The largest payload that an app may send.", {0, 1U << 28U}, "any", "Storage"},
        {"ordered", &s.ordered, "In order by key", "One message of a key is in flight at a time.",
         {}, {}, "Delivery"},
        {"spread", &s.spread, "Spread over the sets",
         "Sends without order or deduplication [go to any set](../apps/queues.md) that "
         "has a leader.", {}, {}, "Delivery"},
        {"standby", &s.standby, "Standby set",
         "[Another set takes the sends](../operate/standby.md) while the home has lost its "
         "majority.", {}, {}, "Delivery"},
        {"allow_qos0", &s.chosen.allow_qos0, "Allow MQTT at QoS 0",
         "MQTT clients may [consume at QoS 0](../apps/queues.md#consume-over-mqtt), which loses "
         "what they do not read.", {}, {}, "Delivery"},
        {"deduplicate_by_content", &d.deduplicate_by_content, "Deduplicate by content",
         "A message without a `deduplication_id` gets the SHA-256 of its payload as one, whatever "
         "its key.", {}, {}, "Delivery"},
    };
}

std::vector<Setting> transactions_and_ownership(mq::Settings& s, Document& d) {
    using Custom = Setting::Custom;
    return {
        {"check_after_s", &s.check_after_s, "Check back after",
         "The time before each check-back of a transaction.", {1, 86'400}, {}, "Transactions"},
        {"max_checks", &s.checks_max, "Check-backs at most", "How many check-backs are made.",
         {0, 1'000'000}, "no limit", "Transactions"},
        {"transaction_timeout_s", &s.transaction_timeout_s, "Roll back after",
         "The age at which an undecided transaction is rolled back.", {0, kYearS}, "never",
         "Transactions"},
        {"push", Custom{"{url! secret headers:{...} format:raw|json timeout_s:1..300 "
                        "max_in_flight:1..64}?"}, "Push to",
         "The endpoint to which the hub [delivers the messages](../apps/queues.md).", {},
         "nowhere", "Endpoints", "push-url"},
        {"check", Custom{"{url! secret headers:{...} timeout_s:1..300}?"}, "Check back at",
         "The endpoint that the hub asks about open transactions.", {}, "nowhere", "Endpoints",
         "check-url"},
        {"description", &d.description, "Description", "A text for your own use.", {}, "none",
         "Ownership"},
        {"owner", Custom{"text"}, "Owner",
         "Who has [all rights](queue-api.md#rights). An app owns the queues that it creates.", {},
         "nobody", "Ownership"},
        {"rights", Custom{"{...}"}, "Rights of apps",
         "The [rights](queue-api.md#rights) of other apps.", {}, "none", "Ownership"},
        {"labels", Custom{"{...}"}, "Labels", "An object of strings for your own use.", {}, "none",
         "Ownership"},
    };
}
// clang-format on

}  // namespace

std::vector<Setting> table_of(Definition& definition) {
    std::vector<Setting> rows = delivery_and_storage(definition.settings, definition.document);
    const auto more = transactions_and_ownership(definition.settings, definition.document);
    rows.insert(rows.end(), more.begin(), more.end());
    return rows;
}

}  // namespace causeway::queues
