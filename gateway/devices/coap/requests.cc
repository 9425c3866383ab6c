#include "gateway/devices/coap/requests.h"

#include <array>
#include <utility>

#include "core/base/concat.h"
#include "core/base/hash.h"

namespace causeway::coap {
namespace {

using translation::Refusal;

constexpr std::array<std::pair<std::uint32_t, std::string_view>, 8> kFormats = {{
    {0, "text/plain"},
    {40, "application/link-format"},
    {41, "application/xml"},
    {42, "application/octet-stream"},
    {kJsonFormat, "application/json"},
    {60, "application/cbor"},
    {110, "application/senml+json"},
    {112, "application/senml+cbor"},
}};

// False: it is unknown, or its value is wrong.
bool read_query(std::string_view option, Request& request) {
    if (option.starts_with("u=")) {
        request.login.user_name = option.substr(2);
        return translation::is_text(option);
    }
    if (option.starts_with("p=")) {
        request.login.password = option.substr(2);
        return true;
    }
    return translation::read_option(option, request.message);
}

// False: it is there, and no block's.
bool read_block(const Message& message, Option option, std::optional<Block>& block) {
    constexpr std::uint32_t kValueMax = 0xFFFFFF;
    const auto value = message.number(option);
    if (value) {
        block = {*value >> 4U, (*value & 8U) != 0, static_cast<std::uint8_t>(*value & 7U)};
    }
    return value && block ? *value <= kValueMax && block->exponent <= Block::kLargest
                          : message.find(option) == nullptr;
}

// Effect: reads the path and the query.
std::optional<Refusal> read_options(const Message& message, Request& request) {
    const char* slash = "";
    bool is_first = true;
    for (const auto& [option, value] : message.options) {
        switch (option) {
            case Option::kUriPath:
                if (!std::exchange(is_first, false) || value != "ps") {
                    append_all(request.message.topic, std::exchange(slash, "/"), value);
                }
                break;
            case Option::kUriQuery:
                if (!read_query(value, request)) {
                    return Refusal{400,
                                   "the query may have u=USER, p=PASSWORD, qos=0|1, "
                                   "retain=true|false and expiry_s=SECONDS"};
                }
                break;
            case Option::kRequestTag:
                append_all(request.tags, value.size(), ":", value);
                break;
            case Option::kProxyUri:
            case Option::kProxyScheme:
                return Refusal{505, "this is no proxy"};
            case Option::kUriHost:
            case Option::kUriPort:
            case Option::kAccept:
            case Option::kBlock1:
            case Option::kBlock2:
                break;
            default:
                if (const auto number = static_cast<unsigned>(option); number % 2 != 0) {
                    return Refusal{402, concat("the critical option ", number, " is unknown")};
                }
        }
    }
    return std::nullopt;
}

}  // namespace

tl::expected<Request, Refusal> request_of(Message& message) {
    Request request{.token = message.token};
    if (auto refusal = read_options(message, request)) {
        return tl::unexpected(std::move(*refusal));
    }
    std::optional<Block> wanted;
    if (!read_block(message, Option::kBlock1, request.part) ||
        !read_block(message, Option::kBlock2, wanted)) {
        return tl::unexpected(Refusal{400, "a block has 16 to 1,024 bytes"});
    }
    request.wanted = wanted.value_or(Block());
    request.announced_bytes = message.number(Option::kSize1).value_or(0);
    if (message.code == kGet) {
        const auto observe = message.number(Option::kObserve);
        request.kind = observe == 0U   ? Request::Kind::kObserve
                       : observe == 1U ? Request::Kind::kStopObserving
                                       : Request::Kind::kRead;
    } else if (message.code != kPost && message.code != kPut) {
        return tl::unexpected(Refusal{405, "publish with POST or PUT, and observe with GET"});
    }
    const auto format = message.number(Option::kContentFormat);
    for (const auto& [number, type] : kFormats) {
        if (number == format) {
            request.message.content_type = type;
        }
    }
    request.message.payload = std::move(message.payload);
    return request;
}

Message response_to(const Refusal& refusal) {
    // CoAP has no 507.
    return {.code = code_of(refusal.status == 507 ? 503 : refusal.status), .payload = refusal.why};
}

std::optional<std::uint32_t> format_of(std::string_view content_type) {
    for (const auto& [number, type] : kFormats) {
        if (type == content_type.substr(0, content_type.find(';'))) {
            return number;
        }
    }
    return std::nullopt;
}

DatagramClaim claim_of(std::string_view datagram) {
    const auto message = decode(datagram);
    if (!message || !message->is_request()) {
        return {};
    }
    DatagramClaim claim{.is_request = true, .wants_much = message->code == kGet};
    for (const auto& [option, value] : message->options) {
        if (option == Option::kUriPath) {  // A shadow answers with its state.
            claim.wants_much =
                claim.wants_much || value.starts_with('$') || value.find("/$") != std::string::npos;
        } else if (option == Option::kEcho) {
            claim.cookie = value;
        } else if (option == Option::kUriQuery &&
                   (value.starts_with("u=") || value.starts_with("p="))) {
            claim.login = (claim.login + hash64(value)) | 1U;
            claim.name = value.starts_with('u') ? value.substr(2) : claim.name;
        }
    }
    return claim;
}

std::string turn_away(std::string_view datagram, std::string_view cookie) {
    const auto request = decode(datagram);
    if (!request || !request->is_request()) {
        return rejection_of(datagram);
    }
    Message challenge{request->type == Type::kConfirmable ? Type::kAck : Type::kNonConfirmable,
                      code_of(401), request->id, request->token};
    challenge.add(Option::kEcho, cookie);
    // Without these words it is small enough for any request.
    if (constexpr std::string_view kWords = "needs Echo, DTLS or prove_addresses=false";
        2 * datagram.size() > kWords.size() + cookie.size() + 4) {
        challenge.payload = kWords;
    }
    return encode(challenge);
}

}  // namespace causeway::coap
