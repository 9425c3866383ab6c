// The codec of CoAP over UDP. Pure; any thread. Source: «RFC 7252» §3.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace causeway::coap {

enum class Type : std::uint8_t { kConfirmable, kNonConfirmable, kAck, kReset };

// The code for a status such as 205, which is 2.05. HTTP statuses that CoAP has mean the same.
[[nodiscard]] constexpr std::uint8_t code_of(int status) {
    return static_cast<std::uint8_t>(status / 100 * 32 + status % 100);
}
inline constexpr std::uint8_t kEmpty = 0;
inline constexpr std::uint8_t kGet = 1;
inline constexpr std::uint8_t kPost = 2;
inline constexpr std::uint8_t kPut = 3;
inline constexpr std::uint8_t kChanged = code_of(204);
inline constexpr std::uint8_t kContent = code_of(205);
inline constexpr std::uint8_t kContinue = code_of(231);

// Options with an odd number are critical: a request with an unknown critical one is refused.
enum class Option : std::uint16_t {
    kUriHost = 3,
    kEtag = 4,
    kObserve = 6,  // «RFC 7641»
    kUriPort = 7,
    kLocationPath = 8,
    kUriPath = 11,
    kContentFormat = 12,
    kMaxAge = 14,
    kUriQuery = 15,
    kAccept = 17,
    kBlock2 = 23,  // «RFC 7959», as the next two and kSize1
    kBlock1 = 27,
    kSize2 = 28,
    kProxyUri = 35,
    kProxyScheme = 39,
    kSize1 = 60,
    kEcho = 252,        // «RFC 9175»
    kNoResponse = 258,  // «RFC 7967»
    kRequestTag = 292,  // «RFC 9175»
};

struct Message {
    static constexpr std::size_t kOptionsMax = 256;
    struct Field {
        Option option{};
        std::string value;
        friend bool operator==(const Field&, const Field&) = default;
    };

    Type type{};
    std::uint8_t code = kEmpty;
    std::uint16_t id = 0;
    std::string token{};           // at most 8 bytes
    std::vector<Field> options{};  // in the order of their numbers
    std::string payload{};

    [[nodiscard]] bool is_request() const {
        return code != kEmpty && code < code_of(100) && type <= Type::kNonConfirmable;
    }
    // The value of the first option with this number. Null: there is none.
    [[nodiscard]] const std::string* find(Option option) const;
    // The option's value as an integer. nullopt: it is absent, or has more than four bytes.
    [[nodiscard]] std::optional<std::uint32_t> number(Option option) const;
    // Adds the option after those with the same number.
    void add(Option option, std::string_view value);
    void add(Option option, std::uint32_t number);

    friend bool operator==(const Message&, const Message&) = default;
};

// Nothing: the datagram is malformed.
[[nodiscard]] std::optional<Message> decode(std::string_view datagram);
[[nodiscard]] std::string encode(const Message& message);
// The reply to an unusable datagram: a Reset if it is confirmable, else none («RFC 7252» §4.2).
[[nodiscard]] std::string rejection_of(std::string_view datagram);

}  // namespace causeway::coap
