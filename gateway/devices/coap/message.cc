#include "gateway/devices/coap/message.h"

#include <algorithm>
#include <limits>

#include "core/base/encoding.h"

namespace causeway::coap {
namespace {

constexpr unsigned kCoapVersion = 1;
constexpr std::size_t kTokenBytesMax = 8;
constexpr std::uint8_t kPayloadMarker = 0xFF;
// Numbers from these on take one more byte, and two.
constexpr std::size_t kOneByte = 13;
constexpr std::size_t kTwoBytes = 269;

std::size_t take_u16(ByteReader& in) {
    const std::size_t high = in.u8();
    return high << 8U | in.u8();
}

std::size_t take_extended(unsigned nibble, ByteReader& in) {
    if (nibble == 15) {
        in.fail();
    }
    return nibble < kOneByte ? nibble
           : nibble == 13    ? kOneByte + in.u8()
                             : kTwoBytes + take_u16(in);
}

unsigned nibble_of(std::size_t number) {
    return number < kOneByte ? static_cast<unsigned>(number) : number < kTwoBytes ? 13 : 14;
}

void append_extended(std::size_t number, std::string& out) {
    if (number >= kTwoBytes) {
        out += static_cast<char>((number - kTwoBytes) >> 8U);
        out += static_cast<char>(number - kTwoBytes);
    } else if (number >= kOneByte) {
        out += static_cast<char>(number - kOneByte);
    }
}

}  // namespace

const std::string* Message::find(Option option) const {
    const auto found = std::ranges::find(options, option, &Field::option);
    return found == options.end() ? nullptr : &found->value;
}

std::optional<std::uint32_t> Message::number(Option option) const {
    const std::string* bytes = find(option);
    if (bytes == nullptr || bytes->size() > sizeof(std::uint32_t)) {
        return std::nullopt;
    }
    std::uint32_t value = 0;
    for (const char byte : *bytes) {
        value = value << 8U | static_cast<std::uint8_t>(byte);
    }
    return value;
}

void Message::add(Option option, std::string_view value) {
    options.insert(std::ranges::upper_bound(options, option, {}, &Field::option),
                   {option, std::string(value)});
}

void Message::add(Option option, std::uint32_t number) {
    std::string bytes;
    for (; number != 0; number >>= 8U) {
        bytes.insert(bytes.begin(), static_cast<char>(number));
    }
    add(option, bytes);
}

std::optional<Message> decode(std::string_view datagram) {
    ByteReader in(datagram);
    const unsigned first = in.u8();
    Message message{static_cast<Type>(first >> 4U & 3U), in.u8()};
    message.id = static_cast<std::uint16_t>(take_u16(in));
    if (first >> 6U != kCoapVersion || (first & 15U) > kTokenBytesMax ||
        (message.code == kEmpty && (!in.at_end() || (first & 15U) != 0))) {
        return std::nullopt;
    }
    message.token = in.raw(first & 15U);
    message.options.reserve(in.at_end() ? 0 : 8);
    for (std::size_t number = 0; !in.at_end();) {
        const unsigned head = in.u8();
        if (head == kPayloadMarker) {
            message.payload = in.rest();
            return message.payload.empty() ? std::nullopt : std::optional(std::move(message));
        }
        number += take_extended(head >> 4U, in);
        const std::string_view value = in.raw(take_extended(head & 15U, in));
        if (number > std::numeric_limits<std::uint16_t>::max() ||
            message.options.size() == Message::kOptionsMax) {
            return std::nullopt;
        }
        message.options.push_back({static_cast<Option>(number), std::string(value)});
    }
    return in.failed() ? std::nullopt : std::optional(std::move(message));
}

std::string encode(const Message& message) {
    std::string out{
        static_cast<char>(kCoapVersion << 6U | static_cast<unsigned>(message.type) << 4U |
                          message.token.size()),
        static_cast<char>(message.code), static_cast<char>(message.id >> 8U),
        static_cast<char>(message.id)};
    out += message.token;
    std::size_t before = 0;
    for (const auto& [option, value] : message.options) {
        const std::size_t delta = static_cast<std::size_t>(option) - before;
        before += delta;
        out += static_cast<char>(nibble_of(delta) << 4U | nibble_of(value.size()));
        append_extended(delta, out);
        append_extended(value.size(), out);
        out += value;
    }
    if (!message.payload.empty()) {
        out.append(1, static_cast<char>(kPayloadMarker)).append(message.payload);
    }
    return out;
}

std::string rejection_of(std::string_view datagram) {
    ByteReader in(datagram);
    const bool is_confirmable = in.u8() >> 4U == kCoapVersion << 2U;
    in.u8();
    const auto id = static_cast<std::uint16_t>(take_u16(in));
    return is_confirmable && !in.failed() ? encode({Type::kReset, kEmpty, id}) : std::string();
}

}  // namespace causeway::coap
