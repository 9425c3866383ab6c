#include "gateway/devices/downloads/block_request.h"

#include <algorithm>
#include <utility>

#include <nlohmann/json.hpp>

#include "core/base/concat.h"
#include "core/base/digits.h"
#include "core/base/encoding.h"
#include "core/message/topic.h"

namespace causeway::downloads {
namespace {

using Json = nlohmann::json;
using Format = BlockRequest::Format;
using Fault = std::optional<Refusal>;

constexpr std::string_view kAwsThings = "$aws/things/";
constexpr std::size_t kRequestBytesMax = 32U << 10U;
constexpr std::uint64_t kOwnCountMax = 1'024;
constexpr std::uint64_t kOwnAnswerBytesMax = 1U << 20U;
constexpr std::uint64_t kAwsBlockBytesMin = 256;
constexpr std::size_t kAwsTokenBytesMax = 64;
constexpr std::size_t kAwsBitmapBytesMax = 12'288;
// AWS's C library sends this in the place of a bitmap, and means consecutive blocks.
constexpr std::string_view kAwsDummyBitmap = "MQ==";

// The types of CBOR's items («RFC 8949» §3.1).
enum class CborType : std::uint8_t { kNumber = 0, kBytes = 2, kText = 3, kMap = 5 };

// Reads the number that follows the type of an item.
std::uint64_t read_cbor_argument(std::uint8_t first_byte, ByteReader& in) {
    const unsigned low_bits = first_byte & 0x1FU;
    if (low_bits < 24) {
        return low_bits;
    }
    if (low_bits > 27) {
        in.fail();
        return 0;
    }
    std::uint64_t value = 0;
    for (unsigned i = 0; i < 1U << (low_bits - 24); ++i) {
        value = value << 8U | in.u8();
    }
    return value;
}

Json read_cbor_scalar(ByteReader& in) {
    const std::uint8_t first_byte = in.u8();
    const std::uint64_t argument = read_cbor_argument(first_byte, in);
    const auto type = static_cast<CborType>(first_byte >> 5U);
    if (type == CborType::kNumber) {
        return argument;
    }
    if (type != CborType::kBytes && type != CborType::kText) {
        in.fail();
        return {};
    }
    return std::string(in.raw(argument));
}

// Returns null unless the payload is a map of numbers and strings. The library's reader would
// recurse as deep as a payload tells it to.
Json read_flat_cbor(std::string_view payload) {
    constexpr std::uint8_t kMapOfUnknownSize = 0xBF;
    ByteReader in(payload);
    const std::uint8_t first_byte = in.u8();
    if (static_cast<CborType>(first_byte >> 5U) != CborType::kMap) {
        return {};
    }
    const bool is_open = first_byte == kMapOfUnknownSize;
    std::uint64_t left = is_open ? 0 : read_cbor_argument(first_byte, in);
    Json map = Json::object();
    while (!in.failed() && (is_open ? !in.rest().starts_with('\xFF') : left-- != 0)) {
        const Json key = read_cbor_scalar(in);
        map[key.is_string() ? key.get<std::string>() : ""] = read_cbor_scalar(in);
    }
    return in.failed() ? Json() : map;
}

// Returns `usual` if the member is missing, and nullopt if it is no whole number.
std::optional<std::uint64_t> number_in(const Json& object, const char* key,
                                       std::optional<std::uint64_t> usual) {
    const auto found = object.find(key);
    if (found == object.end()) {
        return usual;
    }
    return found->is_number_unsigned() ? std::optional(found->get<std::uint64_t>()) : std::nullopt;
}

Fault read_own_request(const Json& body, BlockRequest& request) {
    const auto offset = number_in(body, "offset", 0);
    const auto size = number_in(body, "size", request.block_bytes);
    const auto count = number_in(body, "count", request.count);
    if (!body.is_object() || !offset || !size || !count ||
        body.size() != body.count("offset") + body.count("size") + body.count("count")) {
        return Refusal{400, "a request is a JSON object with the numbers offset, size and count"};
    }
    request.offset = *offset;
    if (*size == 0 || *size > kMqttBlockBytesMax || *count == 0 || *count > kOwnCountMax ||
        *size * *count > kOwnAnswerBytesMax) {
        return Refusal{400, "ask for 1 to 1,024 blocks of 1 byte to 128 KiB, and 1 MiB in all"};
    }
    request.block_bytes = static_cast<std::uint32_t>(*size);
    request.count = static_cast<std::uint32_t>(*count);
    return std::nullopt;
}

Fault read_aws_bitmap(const Json& given, BlockRequest& request) {
    std::string_view text =
        given.is_string() ? given.get_ref<const std::string&>() : std::string_view();
    if (request.format == Format::kAwsCbor) {
        request.bitmap = text == kAwsDummyBitmap ? "" : text;
    } else if (!decode_hex(text.substr(text.starts_with("0x") ? 2 : 0), request.bitmap)) {
        return Refusal{400, "the bitmap b must be hexadecimal"};
    }
    if (!given.is_string() || request.bitmap.size() > kAwsBitmapBytesMax) {
        return Refusal{400, "the bitmap b is a string of at most 12,288 bytes",
                       "BlockBitmapLimitExceeded"};
    }
    return std::nullopt;
}

Fault read_aws_request(const Json& body, BlockRequest& request) {
    if (!body.is_object()) {
        return Refusal{400, "the payload is no object in the format that the topic names",
                       request.format == Format::kAwsCbor ? "InvalidCbor" : "InvalidJson"};
    }
    if (const auto token = body.find("c"); token != body.end()) {
        if (!token->is_string() ||
            token->get_ref<const std::string&>().size() > kAwsTokenBytesMax) {
            return Refusal{400, "the client token c is a string of at most 64 bytes"};
        }
        request.token = token->get<std::string>();
    }
    if (request.wants_description) {
        return std::nullopt;
    }
    const auto version = number_in(body, "s", 1);
    const auto file = number_in(body, "f", 0);
    const auto size = number_in(body, "l", std::nullopt);
    const auto first = number_in(body, "o", 0);
    const auto count = number_in(body, "n", 0);
    if (!version || !file || !size || !first || !count) {
        return Refusal{400, "a request needs l, and s, f, l, o and n are whole numbers"};
    }
    if (*version != 1) {
        return Refusal{400, "a stream has only the version 1", "VersionMismatch"};
    }
    if (*file != 0) {
        return Refusal{404, "a stream has only the file 0"};
    }
    if (*size < kAwsBlockBytesMin || *size > kMqttBlockBytesMax) {
        return Refusal{400, "a block has 256 to 131,072 bytes", "BlockSizeOutOfBounds"};
    }
    const std::uint64_t fitting = kMqttBlockBytesMax / *size;
    request.block_bytes = static_cast<std::uint32_t>(*size);
    request.offset = std::min(*first, files::kFileBytesMax) * *size;
    request.count = static_cast<std::uint32_t>(*count == 0 ? fitting : std::min(*count, fitting));
    const auto bitmap = body.find("b");
    return bitmap == body.end() ? std::nullopt : read_aws_bitmap(*bitmap, request);
}

std::string_view aws_code_of(const Refusal& refusal) {
    if (!refusal.aws_code.empty()) {
        return refusal.aws_code;
    }
    switch (refusal.status) {
        case 400:
            return "InvalidRequest";
        case 403:
            return "Unauthorized";
        case 404:
        case 410:
            return "ResourceNotFound";
        case 416:
            return "OffsetOutOfBounds";
        default:
            return "InternalError";
    }
}

std::string text_of(const Json& json) {
    return json.dump(-1, ' ', false, Json::error_handler_t::replace);
}

dialect::Spoken aws_answer(const BlockRequest& request, std::string_view kind, Json body) {
    if (request.token) {
        body["c"] = *request.token;
    }
    if (request.format == Format::kAwsJson) {
        return {concat(request.topics, kind, "/json"), text_of(body)};
    }
    std::string payload;
    Json::to_cbor(body, payload);
    return {concat(request.topics, kind, "/cbor"), std::move(payload)};
}

}  // namespace

bool is_block_topic(std::string_view product, std::string_view topic,
                    const shadow::FeaturesOf& features_of) {
    if (!topic.starts_with(kAwsThings)) {
        return topic_level(topic, 3) == "$files" &&
               features_of(topic_level(topic, 1).value_or("")).commands;
    }
    if (topic_level(topic, 4) != "streams") {
        return false;
    }
    const shadow::Features features = features_of(product);
    return features.commands && features.dialect == shadow::Dialect::kAws;
}

BlockRequest read_block_request(std::string_view product, std::string_view topic,
                                std::string_view payload) {
    const auto level = [topic](std::size_t n) { return topic_level(topic, n).value_or(""); };
    const bool is_aws = topic.starts_with(kAwsThings);
    const std::size_t levels = topic_level_count(topic);
    BlockRequest request;
    request.format = !is_aws              ? Format::kOwn
                     : level(7) == "cbor" ? Format::kAwsCbor
                                          : Format::kAwsJson;
    request.device = is_aws ? concat(product, "/", level(3)) : std::string(device_key(topic));
    request.command = level(is_aws ? 5 : 4);
    request.topics = is_aws ? concat(kAwsThings, level(3), "/streams/", request.command, "/")
                            : concat(request.device, "/$files/", request.command, "/");
    request.wants_description = is_aws && level(6) == "describe";
    const bool is_request = is_aws ? levels == 7 && (level(6) == "get" || level(6) == "describe") &&
                                         (level(7) == "json" || level(7) == "cbor")
                                   : levels == 5 && level(5) == "get";
    if (!is_request || !shadow::is_name(request.command)) {
        request.refusal = {400,
                           is_aws ? "a request goes to streams/JOB/get/json, or describe, or cbor"
                                  : "a request goes to $files/COMMAND/get",
                           "InvalidTopic"};
    } else if (payload.size() > kRequestBytesMax) {
        request.refusal = {400, "a request has at most 32 KiB"};
    } else {
        const Json body = payload.empty() ? Json::object()
                          : request.format == Format::kAwsCbor
                              ? read_flat_cbor(payload)
                              : Json::parse(payload, nullptr, false);
        request.refusal =
            is_aws ? read_aws_request(body, request) : read_own_request(body, request);
    }
    return request;
}

tl::expected<std::vector<std::uint64_t>, Refusal> offsets_of(const BlockRequest& request,
                                                             std::uint64_t file_size) {
    const std::string& bitmap = request.bitmap;
    const std::size_t candidates = bitmap.empty() ? request.count : 8 * bitmap.size();
    std::vector<std::uint64_t> offsets;
    std::uint64_t offset = request.offset;
    for (std::size_t i = 0; i < candidates && offset < file_size && offsets.size() < request.count;
         ++i, offset += request.block_bytes) {
        if (bitmap.empty() || (static_cast<std::uint8_t>(bitmap[i / 8]) >> (i % 8) & 1U) != 0) {
            offsets.push_back(offset);
        }
    }
    if (offsets.empty()) {
        return tl::unexpected(Refusal{
            416, concat("no such block is within the file, which has ", file_size, " bytes")});
    }
    std::ranges::reverse(offsets);
    return offsets;
}

dialect::Spoken block_answer(const BlockRequest& request, std::uint64_t offset, std::string bytes) {
    if (request.format == Format::kOwn) {
        return {concat(request.topics, "data/", offset), std::move(bytes)};
    }
    Json body{{"f", 0}, {"i", offset / request.block_bytes}, {"l", bytes.size()}};
    if (request.format == Format::kAwsCbor) {
        body["p"] = Json::binary(std::vector<std::uint8_t>(bytes.begin(), bytes.end()));
        return aws_answer(request, "data", std::move(body));
    }
    // The library would look at each character of the block, although none needs an escape.
    dialect::Spoken answer = aws_answer(request, "data", std::move(body));
    answer.payload.pop_back();
    answer.payload += R"(,"p":")";
    append_base64(bytes, answer.payload);
    answer.payload += "\"}";
    return answer;
}

dialect::Spoken description_answer(const BlockRequest& request, const files::File& file) {
    const Json only_file{{"f", 0}, {"z", file.size}};
    return aws_answer(request, "description",
                      {{"s", 1}, {"d", file.name}, {"r", Json::array({only_file})}});
}

dialect::Spoken refusal_answer(const BlockRequest& request, const Refusal& refusal) {
    if (request.format != Format::kOwn) {
        return aws_answer(request, "rejected", {{"o", aws_code_of(refusal)}, {"m", refusal.why}});
    }
    return {
        concat(request.topics, "rejected"),
        text_of({{"code", refusal.status}, {"message", refusal.why}, {"offset", request.offset}})};
}

}  // namespace causeway::downloads
