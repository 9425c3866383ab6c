// What gateways keep in the `document` of a queue or topic, and who may do what with it. Pure; any
// thread.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace causeway::queues {

// The bits of rights. kMayManage implies the other two.
inline constexpr std::uint8_t kMaySend = 1;
inline constexpr std::uint8_t kMayReceive = 2;
inline constexpr std::uint8_t kMayManage = 4;

using Texts = std::map<std::string, std::string>;

struct Endpoint {
    std::string url;
    std::string secret;          // signs the requests; never shown
    Texts headers;               // their values are never shown
    std::string format = "raw";  // or "json"
    std::uint32_t timeout_s = 10;
    std::uint32_t max_in_flight = 8;  // of each node

    friend bool operator==(const Endpoint&, const Endpoint&) = default;
};

struct Document {
    std::string owner;  // a principal, as the audit log names it
    std::map<std::string, std::uint8_t, std::less<>> rights;  // by principal; "*": any
    std::string description;
    Texts labels;
    std::uint32_t wait_s = 0;  // of a receive that names none
    bool deduplicate_by_content = false;
    std::optional<Endpoint> push;
    std::optional<Endpoint> check;
    std::string topic;  // the fan-out topic whose HTTP subscription this queue is
    Texts sqs;          // what only SQS's protocol has

    [[nodiscard]] bool allows(std::string_view principal, std::uint8_t right) const;
    friend bool operator==(const Document&, const Document&) = default;
};

// JSON; empty for a document that says nothing.
[[nodiscard]] std::string to_text(const Document& document);
// What cannot be read keeps its default, and so grants nothing.
[[nodiscard]] Document document_of(std::string_view text);

}  // namespace causeway::queues
