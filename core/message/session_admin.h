// What operators read and change of the sessions and retained messages of a set.
// A query travels through the Records port like those of core/queue/query.h.
// Pure; any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/message/command.h"
#include "core/message/losses.h"

namespace causeway::session_admin {

inline constexpr std::uint32_t kPageMax = 1'000;
// The most bytes of a payload that a view shows, except for Query::Kind::kRetainedOne.
inline constexpr std::size_t kPreviewBytes = 256;

struct Query {
    enum class Kind : std::uint8_t {
        kSessions,     // the sessions whose client id begins with `text`
        kNamed,        // the sessions of the clients in `names`
        kSession,      // the session of `text`, with subscriptions, will and first `max` messages
        kSubscribers,  // the sessions that get the topic `text`, with the matching subscriptions
        kRetained,     // the retained messages that match the filter `text`; empty: all
        kRetainedOne,  // the retained message of the topic `text`
        kLosses,       // the losses that no operator has cleared
    };
    Kind kind{};
    std::string text{};
    std::string after{};  // a list, sorted by client id or topic, begins after this key
    std::uint32_t max = 100;
    bool backlog = false;  // for kSessions: only sessions with waiting messages
    bool dropped = false;  // for kSessions: only sessions whose full inbox lost messages
    std::vector<std::string> names{};
};

struct MessageView {
    std::string topic{};
    std::string publisher{};
    std::string payload{};  // only the first bytes
    std::uint64_t payload_bytes = 0;
    SetMs expires_at = 0;
    std::uint64_t n = 0;  // the message's number in an inbox
    std::uint8_t qos = 0;
    bool retain = false;
    bool in_flight = false;
    bool received = false;  // QoS 2: only its number is left
};

struct SubscriptionView {
    std::string filter{};
    std::uint32_t identifier = 0;
    std::uint8_t qos = 0;
    bool no_local = false;
    bool retain_as_published = false;
};

struct SessionView {
    std::string client_id{};
    std::uint64_t id = 0;
    bool connected = false;
    std::uint32_t expiry_s = 0;
    SetMs expires_at = 0;
    std::uint16_t receive_maximum = 0;
    std::uint64_t subscription_count = 0;
    std::uint64_t incoming = 0;  // QoS 2 publishes that are not released
    std::uint64_t inbox_messages = 0;
    std::uint64_t inbox_bytes = 0;
    std::uint64_t inbox_tail = 0;
    std::uint64_t in_flight = 0;
    std::uint64_t dropped = 0;
    std::uint32_t will_delay_s = 0;
    SetMs will_at = 0;
    std::optional<MessageView> will{};
    std::vector<SubscriptionView> subscriptions{};
    std::vector<MessageView> inbox{};
    // The key of the device or user that an offline session belongs to, from level 22 on.
    std::string device{};
};

struct View {
    // The list is complete up to and including this key; empty: to its end. A query that has
    // scanned too much stops early, and its list may be empty.
    std::string stopped_at{};
    std::vector<SessionView> sessions{};
    std::vector<MessageView> retained{};
    // `user` and `filtered` are for kSession, and for kNamed with one name.
    std::string user{};     // the key of the user that the session belongs to; empty: of nobody
    bool filtered = false;  // the set withholds the messages that the session may not read
    Losses losses{};        // of kLosses
};

// A CommandKind::kSteer. Its result is kNotFound if there is no such session or subscription.
struct Command {
    enum class Action : std::uint8_t {
        kEndSession,
        kClearInbox,      // a slice of the numbers in (after, upto]
        kUnsubscribe,     // from the filters in `names`
        kForgetRetained,  // of the topics in `names`
        kClearLosses,     // kStale unless the count of losses is `upto`
    };
    Action action{};
    std::uint64_t session = 0;  // the session's id, so that no later session of the client is hit
    std::uint64_t after = 0;
    std::uint64_t upto = 0;
    std::vector<std::string> names{};
};

struct Answer {
    std::uint64_t removed = 0;  // messages or subscriptions
    std::uint64_t left = 0;     // of kClearInbox: messages in the inbox
    std::uint64_t after = 0;    // of kClearInbox: for the next slice; 0: it is done
};

[[nodiscard]] std::string record_key_of(const Query& query);
[[nodiscard]] std::optional<Query> query_of(std::string_view record_key);
void encode(const View& view, std::string& out);
bool decode(std::string_view in, View& out);
void encode(const CommandHeader& header, const Command& command, std::string& out);
bool decode(ByteReader& in, Command& out);
void encode(const Answer& answer, std::string& out);
bool decode(std::string_view in, Answer& out);

}  // namespace causeway::session_admin
