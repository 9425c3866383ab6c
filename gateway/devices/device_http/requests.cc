#include "gateway/devices/device_http/requests.h"

#include <algorithm>
#include <utility>

#include <absl/strings/ascii.h>
#include <absl/strings/escaping.h>
#include <absl/strings/str_cat.h>
#include <nlohmann/json.hpp>

#include "core/base/digits.h"
#include "core/message/topic.h"
#include "core/shadow/file_url.h"
#include "core/streaming/compression.h"

namespace causeway::device_http {
namespace {

using Json = nlohmann::json;
using translation::is_text;
using translation::kBadTopic;

constexpr std::string_view kTopics = "/topics/";

tl::unexpected<Refusal> refuse(std::string_view why, int status = 400) {
    return tl::unexpected(Refusal{status, std::string(why)});
}

tl::expected<Messages, Refusal> one_message(io::HttpRequest& request) {
    Message message;
    message.topic = io::percent_decode(std::string_view{request.path}.substr(kTopics.size()))
                        .value_or(std::string());
    if (!is_text(message.topic) || !valid_topic_name(message.topic)) {
        return refuse(kBadTopic);
    }
    if (request.method == "GET") {
        auto reading = translation::reading_of(message.topic);
        if (!reading) {
            return refuse("publish with POST", 405);
        }
        return Messages{{std::move(*reading)}};
    }
    for (std::string_view rest = request.query; !rest.empty();) {
        const std::string_view option = rest.substr(0, rest.find('&'));
        rest.remove_prefix(std::min(rest.size(), option.size() + 1));
        if (!translation::read_option(option, message)) {
            return refuse("the query may have qos=0|1, retain=true|false and expiry_s=SECONDS");
        }
    }
    message.content_type = request.header("Content-Type").value_or("");
    if (!is_text(message.content_type)) {
        return refuse("Content-Type is not UTF-8");
    }
    if (message.content_type == "application/x-www-form-urlencoded") {
        message.content_type.clear();  // Tools say that of any body.
    }
    message.payload = std::move(request.body);
    Messages messages;
    messages.all.push_back(std::move(message));
    return messages;
}

// False: it is unknown, or its value is wrong.
bool read_member(const std::string& key, Json& value, Message& message) {
    if (key == "retain") {
        message.retain = value == true;
        return value.is_boolean();
    }
    if (key == "expiry_s") {
        const std::uint64_t seconds = value.is_number_unsigned() ? value.get<std::uint64_t>() : 0;
        message.expiry_s = static_cast<std::uint32_t>(seconds);
        return seconds != 0 && seconds == *message.expiry_s;
    }
    if (key == "encoding") {
        return value == "utf8" || value == "base64";
    }
    std::string* text = key == "topic"          ? &message.topic
                        : key == "payload"      ? &message.payload
                        : key == "content_type" ? &message.content_type
                                                : nullptr;
    if (text == nullptr || !value.is_string()) {
        return false;
    }
    *text = std::move(value.get_ref<std::string&>());
    return key == "payload" || is_text(*text);
}

tl::expected<Message, std::string> message_in(Json& json) {
    constexpr std::size_t kKeyShownMax = 40;
    if (!json.is_object() || !json.contains("topic") || !json.contains("payload")) {
        return tl::unexpected<std::string>("it must be an object with a topic and a payload");
    }
    Message message;
    for (const auto& [key, value] : json.items()) {
        if (!read_member(key, value, message)) {
            return tl::unexpected(absl::StrCat(
                absl::CHexEscape(key.substr(0, kKeyShownMax)),
                " is unknown or wrong: there are the strings topic, payload, content_type and "
                "encoding (utf8 or base64), the boolean retain, and the number expiry_s"));
        }
    }
    if (!valid_topic_name(message.topic)) {
        return tl::unexpected(std::string(kBadTopic));
    }
    if (json.value("encoding", "") == "base64" &&
        !decode_base64(std::exchange(message.payload, {}), message.payload)) {
        return tl::unexpected<std::string>("the payload is not base64");
    }
    return message;
}

// At least as many as a parser would make, each of which takes far more memory than its text.
std::size_t values_in(std::string_view json) {
    std::size_t values = 1;
    bool quoted = false;
    for (std::size_t at = 0; at < json.size(); ++at) {
        quoted = quoted != (json[at] == '"');
        values += !quoted && (json[at] == ',' || json[at] == '[' || json[at] == '{') ? 1 : 0;
        at += json[at] == '\\' ? 1 : 0;
    }
    return values;
}

tl::expected<Messages, Refusal> batch_of(const io::HttpRequest& request) {
    constexpr std::size_t kValuesMax = 8 * kBatchMax;
    Json json =
        values_in(request.body) > kValuesMax ? Json() : Json::parse(request.body, nullptr, false);
    if (!request.query.empty() || !json.is_array() || json.empty() || json.size() > kBatchMax) {
        return refuse("a batch is a JSON array of 1 to 1,000 messages, and has no query");
    }
    Messages messages{{}, true};
    for (Json& one : json) {
        auto message = message_in(one);
        if (!message) {
            return refuse(absl::StrCat("message ", messages.all.size() + 1, ": ", message.error()));
        }
        messages.all.push_back(std::move(*message));
    }
    return messages;
}

}  // namespace

tl::expected<Login, Refusal> login_of(std::string_view authorization) {
    if (authorization.empty()) {
        return Login{};
    }
    const std::string_view scheme = authorization.substr(0, authorization.find(' '));
    std::string value(authorization.substr(scheme.size()));
    absl::StripAsciiWhitespace(&value);
    if (io::equals_ignoring_case(scheme, "Bearer")) {
        return Login{std::nullopt, std::move(value)};
    }
    std::string pair;
    const bool basic = io::equals_ignoring_case(scheme, "Basic") && decode_base64(value, pair);
    const std::size_t colon = pair.find(':');
    const std::string user_name = pair.substr(0, colon);
    if (!basic || colon == std::string::npos || !is_text(user_name)) {
        return refuse("Authorization must be Basic with USER:PASSWORD in base64, or Bearer", 401);
    }
    return Login{user_name, pair.substr(colon + 1)};
}

bool is_gzip(std::string_view encoding) {
    return io::equals_ignoring_case(encoding, "gzip") ||
           io::equals_ignoring_case(encoding, "x-gzip");
}

tl::expected<void, Refusal> unpack(io::HttpRequest& request, std::size_t bytes_max) {
    if (request.body.empty() || !is_gzip(request.header("Content-Encoding").value_or(""))) {
        return {};
    }
    auto body = streaming::inflated(streaming::Compression::kGzip, request.body, bytes_max);
    if (!body) {
        return body.error() == streaming::BatchError::kTooLarge
                   ? refuse("the body is too large when it is unpacked", 413)
                   : refuse("Content-Encoding says gzip, but the body is not that");
    }
    request.body = std::move(*body);
    return {};
}

bool begins_file_request(std::string_view bytes) {
    for (const std::string_view method : {"GET ", "HEAD "}) {
        if (bytes.size() <= method.size()
                ? method.starts_with(bytes)
                : bytes.starts_with(method) && shadow::kFileUrlPath.starts_with(bytes.substr(
                                                   method.size(), shadow::kFileUrlPath.size()))) {
            return !bytes.empty();
        }
    }
    return false;
}

std::optional<translation::FileRequest> file_request_of(const io::HttpRequest& request) {
    const bool is_head = request.method == "HEAD";
    if (!request.path.starts_with(shadow::kFileUrlPath) || !(is_head || request.method == "GET")) {
        return std::nullopt;
    }
    const auto header = [&request](std::string_view name) {
        return std::string(request.header(name).value_or(""));
    };
    return translation::FileRequest{io::percent_decode(request.path).value_or(""),
                                    header("Range"),
                                    header("If-Range"),
                                    header("If-None-Match"),
                                    is_head,
                                    request.keep_alive && !request.http_1_0};
}

tl::expected<Messages, Refusal> messages_of(io::HttpRequest& request) {
    const bool batch = request.path == "/batch";
    if (!batch && !request.path.starts_with(kTopics)) {
        return refuse("this port is for devices, which POST to /topics/TOPIC or /batch", 404);
    }
    if (request.method != "POST" && (batch || request.method != "GET")) {
        return refuse("publish with POST", 405);
    }
    return batch ? batch_of(request) : one_message(request);
}

io::HttpResponse response_to(const Refusal& refusal) {
    io::HttpResponse response = io::http_error(refusal.status, refusal.why);
    if (refusal.status == 401) {
        response.headers.emplace_back("WWW-Authenticate", R"(Basic realm="devices")");
    } else if (refusal.status == 405) {
        response.headers.emplace_back("Allow", "POST");
    }
    return response;
}

io::HttpResponse response_to(const mqtt::Connack& connack, bool has_login) {
    io::HttpResponse response = response_to(translation::refusal_of(connack, has_login));
    if (const std::uint32_t seconds = translation::retry_after_of(connack); seconds != 0) {
        response.headers.emplace_back("Retry-After", std::to_string(seconds));
    }
    return response;
}

io::HttpResponse response_to(std::span<const translation::Fate> fates, bool batch,
                             bool only_reads) {
    io::HttpResponse response;
    if (!batch) {
        const translation::Fate& fate = fates.front();
        if (const auto refusal = translation::refusal_of(fate, only_reads)) {
            return response_to(*refusal);
        }
        response.status = fate.answer ? fate.answer->status : response.status;
        response.body = fate.answer                               ? fate.answer->json + "\n"
                        : fate.code == mqtt::ReasonCode::kSuccess ? "{\"subscribers\":true}\n"
                                                                  : "{\"subscribers\":false}\n";
        return response;
    }
    Json body;
    for (const translation::Fate& fate : fates) {
        const auto refusal = fate.answer && fate.answer->status >= 400
                                 ? Refusal{fate.answer->status, fate.answer->json}
                                 : translation::refusal_of(fate, false);
        Json& statuses = body["statuses"];
        statuses.push_back(refusal ? refusal->status : 200);
        if (refusal && response.status == 200) {
            response.status = refusal->status;
            body["error"] = absl::StrCat("message ", statuses.size(), ": ", refusal->why);
        }
    }
    response.body = body.dump() + "\n";
    return response;
}

}  // namespace causeway::device_http
