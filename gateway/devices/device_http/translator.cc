#include "gateway/devices/device_http/translator.h"

#include <algorithm>
#include <utility>
#include <variant>
#include <vector>

#include "core/base/check.h"
#include "core/message/topic.h"
#include "gateway/devices/mqtt/decode.h"
#include "gateway/devices/mqtt/encode.h"

namespace causeway::device_http {
namespace {

constexpr std::uint64_t kPacketIds = 65'535;
constexpr std::size_t kUnpackedAtOnce = 2;  // packets of the largest size
// If more than this is sent behind a request for a file, the connection ends after that file.
constexpr std::size_t kBehindFileBytesMax = 16U << 10U;

void append_response(const io::HttpResponse& response, bool keep_alive, translation::Output& out) {
    out.replies.push_back(io::http_response_head(response, keep_alive).append(response.body));
}

// Its views are of both.
mqtt::Publish traced_publish_of(const Message& message, std::uint16_t packet_id,
                                const io::HttpRequest& request) {
    mqtt::Publish publish = translation::publish_of(message, packet_id);
    mqtt::ForwardProperties& forward = publish.properties.forward;
    // A batch would repeat it for each message, so a long one is left out.
    constexpr std::size_t kContextBytesMax = 512;
    for (const std::string_view name : {"traceparent", "tracestate", "content-encoding"}) {
        if (const auto value = request.header(name);
            value && !is_gzip(*value) && value->size() <= kContextBytesMax && valid_utf8(*value)) {
            forward.user_properties.push_back({name, *value});
        }
    }
    return publish;
}

}  // namespace

Translator::Translator(std::uint32_t packet_bytes_max, const io::WebOrigins* origins,
                       bool only_files)
    : packet_bytes_max_(packet_bytes_max), origins_(origins), only_files_(only_files) {}

void Translator::take(std::string_view bytes, MonoMs /*now*/, Output& out) {
    std::string& packets = out.packets;
    input_.append(reads_ ? bytes : std::string_view());
    held_bytes_ += bytes.size();
    while (reads_ && !awaits_file_ && !input_.empty()) {
        if (!parser_) {
            // Some clients end a body with a line end («RFC 9112» §2.2).
            if (input_.erase(0, input_.find_first_not_of("\r\n")).empty()) {
                break;
            }
            parser_.emplace(io::HttpLimits{.body_bytes_max = packet_bytes_max_});
        }
        const io::HttpParser::Status status = parser_->parse(input_);
        if (status == io::HttpParser::Status::kNeedMore) {
            if (parser_->take_expects_continue() && due_.empty()) {
                out.replies.emplace_back("HTTP/1.1 100 Continue\r\n\r\n");
            }
            return;
        }
        const std::size_t before = packets.size();
        if (status == io::HttpParser::Status::kError) {
            refuse({parser_->error_status(), parser_->error_text()}, out);
        } else if (auto translated = translate(parser_->take(), packets); !translated) {
            packets.resize(before);
            refuse(std::move(translated.error()), out);
        }
        parser_.reset();
        held_bytes_ = input_.size();
    }
    reads_ = reads_ && input_.size() <= kBehindFileBytesMax;
    input_.resize(reads_ ? input_.size() : 0);
    held_bytes_ = input_.size();
    if (file_) {
        respond(out);
    }
}

void Translator::on_file_sent(bool keeps_alive, MonoMs now, Output& out) {
    awaits_file_ = false;
    reads_ = reads_ && keeps_alive;
    take({}, now, out);
}

// A proxy may send the requests of several devices over one connection.
tl::expected<void, Refusal> Translator::log_in(const io::HttpRequest& request,
                                               std::string& packets) {
    const std::string_view authorization = request.header("Authorization").value_or("");
    if (authorization_) {
        if (authorization == *authorization_) {
            return {};
        }
        return tl::unexpected(
            Refusal{421, "a connection has one login: open another for other credentials"});
    }
    authorization_ = authorization;
    return login_of(authorization).map([&packets](const Login& login) {
        mqtt::Connect connect = translation::connect_of(login);
        connect.keep_alive_s = kKeepAliveS;
        CW_CHECK(mqtt::encode(connect, mqtt::Version::k5, packets), "a header is short");
    });
}

tl::expected<void, Refusal> Translator::translate(io::HttpRequest request, std::string& packets) {
    if (origins_ != nullptr && !io::is_from_allowed_page(request, *origins_)) {
        return tl::unexpected(Refusal{403, std::string(io::kOriginIsNotAllowed)});
    }
    if (auto file = file_request_of(request)) {
        file_ = std::move(file);
        awaits_file_ = true;
        return {};
    }
    if (only_files_) {
        return tl::unexpected(Refusal{404, "this port speaks MQTT, and HTTP only to send files"});
    }
    if (request.header("Content-Encoding") &&
        packets.size() > kUnpackedAtOnce * packet_bytes_max_) {
        return tl::unexpected(
            Refusal{429, "too many packed bodies came at once: wait for responses"});
    }
    if (auto unpacked = unpack(request, packet_bytes_max_); !unpacked) {
        return unpacked;
    }
    const auto messages = messages_of(request);
    if (!messages) {
        return tl::unexpected(messages.error());
    }
    if (auto logged_in = log_in(request, packets); !logged_in) {
        return logged_in;
    }
    if (fates_.size() + messages->all.size() > kUnderWayMax) {
        return tl::unexpected(Refusal{429, "too many messages are under way: wait for responses"});
    }
    std::uint64_t number = responded_ + fates_.size();
    for (const Message& message : messages->all) {
        const mqtt::Publish publish = traced_publish_of(
            message, static_cast<std::uint16_t>(1 + number++ % kPacketIds), request);
        const std::size_t before = packets.size();
        if (!mqtt::encode(publish, mqtt::Version::k5, packets) ||
            packets.size() - before > packet_bytes_max_) {
            return tl::unexpected(Refusal{413, "with its topic, the message is too large"});
        }
    }
    reads_ = request.keep_alive && !request.http_1_0;
    due_.push_back(
        {messages->all.size(), messages->batch, reads_, messages->all.front().only_reads});
    fates_.resize(fates_.size() + messages->all.size());
    return {};
}

void Translator::refuse(Refusal refusal, Output& out) {
    if (std::exchange(reads_, false) && !awaits_file_) {
        last_ = std::move(refusal);
        due_.emplace_back();
        respond(out);
    }
}

void Translator::answer(std::string_view packets, MonoMs /*now*/, Output& out) {
    const mqtt::DecodeOptions options{mqtt::Version::k5, mqtt::Sender::kServer};
    while (!packets.empty() && !is_over()) {
        const auto result = mqtt::decode(packets, options);
        const auto* decoded = std::get_if<mqtt::Decoded>(&result);
        CW_CHECK(decoded != nullptr, "the session's packets are sound");
        packets.remove_prefix(decoded->consumed);
        const auto* connack = std::get_if<mqtt::Connack>(&decoded->packet);
        if (const auto* puback = std::get_if<mqtt::Puback>(&decoded->packet)) {
            fates_.at((puback->packet_id - 1U + kPacketIds - responded_ % kPacketIds) %
                      kPacketIds) = {puback->reason_code, std::exchange(answer_, {}),
                                     std::string(puback->properties.reason_string.value_or(""))};
            respond(out);
        } else if (const auto* publish = std::get_if<mqtt::Publish>(&decoded->packet)) {
            answer_ = translation::answer_in(*publish);
        } else if (connack != nullptr && connack->reason_code != mqtt::ReasonCode::kSuccess) {
            end_with(response_to(*connack, authorization_ != ""), out);
        } else if (std::holds_alternative<mqtt::Disconnect>(decoded->packet)) {
            end_with(response_to(Refusal{504, std::string(translation::kUnknownOutcome)}), out);
        }
    }
}

void Translator::respond(Output& out) {
    for (std::vector<translation::Fate> fates; !due_.empty(); due_.pop_front()) {
        const Due& due = due_.front();
        const auto end = fates_.begin() + static_cast<std::ptrdiff_t>(due.messages);
        // From the back, where an answer is missing longest.
        if (std::any_of(std::make_reverse_iterator(end), fates_.rend(), std::logical_not())) {
            return;
        }
        fates.clear();
        std::for_each(fates_.begin(), end,
                      [&fates](auto& fate) { fates.push_back(std::move(*fate)); });
        fates_.erase(fates_.begin(), end);
        responded_ += due.messages;
        append_response(
            fates.empty() ? response_to(last_) : response_to(fates, due.batch, due.only_reads),
            due.keep_alive, out);
    }
    if (file_) {
        out.file = std::exchange(file_, std::nullopt);
    }
}

void Translator::end_with(const io::HttpResponse& response, Output& out) {
    if (!due_.empty()) {
        append_response(response, false, out);
    }
    due_.clear();
    file_.reset();
    awaits_file_ = false;
    reads_ = false;
}

}  // namespace causeway::device_http
