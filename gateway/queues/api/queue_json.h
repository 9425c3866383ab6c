// Messages of queues and topics from JSON and to JSON (docs/reference/queue-api.md). Inside this
// module. Pure; any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <forward_list>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/tagged.h"
#include "core/queue/command.h"
#include "gateway/http/fast_json.h"
#include "gateway/json/json_fields.h"
#include "gateway/queues/client/settings.h"

namespace causeway::api {

// The messages that it reads point into the reader, and into the strings of the JsonView.
class MessageReader {
public:
    // A message may also have `further_key`. Only "routing_key" is read here, as Message::topic.
    explicit MessageReader(std::string_view further_key = {}) : further_key_(further_key) {}

    struct Batch {
        bool single = false;                // the body was one message
        std::vector<mq::Message> messages;  // the good entries
        std::vector<std::string> problems;  // one for every entry; empty: it is good
    };
    // One message, or {"messages": […]}. What is wrong with the whole is noted in `body`.
    Batch read_batch(JsonFields& body);
    mq::Message read(JsonFields& fields);
    // Effect: a message without a deduplication id gets the SHA-256 of its payload as one.
    void deduplicate_by_content(mq::Message& message);

private:
    std::string_view keep(std::string bytes);

    std::string_view further_key_;
    std::forward_list<std::string> kept_;
};

// Each appends one JSON value. A message has a receipt if it has a lease, and else its state.
void put_message(GroupId set, const mq::Held& held, std::string& out);
void put_sent(GroupId set, const mq::Outcome& outcome, std::string& out);
void put_all_sent(GroupId set, std::span<const mq::Outcome> outcomes, std::string& out);
void put_transaction(const mq::Transaction& transaction, std::string& out);

// Parses `count` numbers with dots between them; empty: the text is something else.
[[nodiscard]] std::vector<std::uint64_t> dotted_numbers(std::string_view text, std::size_t count);

// Reads "from", "before", "key", "tag", "reason" and "source".
[[nodiscard]] mq::Filter read_filter(JsonFields& fields, std::uint64_t now_ms);
// Reads "id", which is "SET.ID", into `filter`, and returns the set.
GroupId read_message_id(JsonFields& fields, const std::vector<GroupId>& sets, mq::Filter& filter);

}  // namespace causeway::api
