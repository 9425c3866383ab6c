// What a device's CoAP request asks for, and what it is answered (docs/devices/coap.md). Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <tl/expected.hpp>

#include "core/base/datagram_gate.h"
#include "gateway/devices/coap/message.h"
#include "gateway/devices/translation/forms.h"

namespace causeway::coap {

// The option Block1 or Block2.
struct Block {
    static constexpr std::uint8_t kLargest = 6;
    std::uint32_t number = 0;
    bool more = false;
    std::uint8_t exponent = kLargest;

    [[nodiscard]] std::size_t size() const { return std::size_t{16} << exponent; }
    [[nodiscard]] std::size_t offset() const { return number * size(); }
    [[nodiscard]] std::uint32_t value() const { return number << 4U | (more ? 8U : 0U) | exponent; }
};

struct Request {
    enum class Kind : std::uint8_t { kPublish, kRead, kObserve, kStopObserving };
    Kind kind{};
    translation::Login login{};
    translation::Message message{};  // Its topic is the path, which may be a filter.
    std::optional<Block> part{};     // of the payload
    Block wanted{};                  // of the response
    std::uint32_t announced_bytes = 0;
    std::string token{};
    std::string tags{};  // its Request-Tag options, each prefixed with its size
};
// Effect: the payload is moved out.
tl::expected<Request, translation::Refusal> request_of(Message& message);

// The response has the refusal's reason as its payload.
[[nodiscard]] Message response_to(const translation::Refusal& refusal);
// The Content-Format of a media type; nothing: it has none that is known here.
[[nodiscard]] std::optional<std::uint32_t> format_of(std::string_view content_type);
inline constexpr std::uint32_t kJsonFormat = 50;

// The functions of a DatagramGate. A cookie travels in the option Echo («RFC 9175» §2.4).
[[nodiscard]] DatagramClaim claim_of(std::string_view datagram);
[[nodiscard]] std::string turn_away(std::string_view datagram, std::string_view cookie);

}  // namespace causeway::coap
