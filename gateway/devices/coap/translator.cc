#include "gateway/devices/coap/translator.h"

#include <algorithm>
#include <variant>

#include "core/base/check.h"
#include "core/base/hash.h"
#include "core/message/retained_query.h"
#include "core/message/topic.h"
#include "core/queue/name.h"
#include "gateway/devices/mqtt/decode.h"
#include "gateway/devices/mqtt/encode.h"

namespace causeway::coap {
namespace {

// Deliveries at QoS 1 beyond these wait in the session, where they can expire.
constexpr std::uint16_t kDeliveriesMax = 4;

Message links() {
    Message response{.code = kContent, .payload = R"(</ps>;obs;title="topics")"};
    response.add(Option::kContentFormat, format_of("application/link-format").value_or(0));
    return response;
}

// `answer` is as core/message/retained_query.h describes it.
Message retained_response(const shadow::Answer& answer) {
    if (answer.status != 200) {
        return response_to({answer.status, answer.json});
    }
    const auto result = mqtt::decode(answer.json, {mqtt::Version::k5, mqtt::Sender::kServer});
    const auto* decoded = std::get_if<mqtt::Decoded>(&result);
    const auto* publish =
        decoded == nullptr ? nullptr : std::get_if<mqtt::Publish>(&decoded->packet);
    return publish == nullptr ? response_to({500, "the retained message cannot be read"})
                              : notification_of(*publish, false);
}

}  // namespace

void Translator::take(std::string_view datagram, MonoMs now, Output& out) {
    auto message = decode(datagram);
    if (!reads_ && !(message && message->type >= Type::kAck)) {
        return;
    }
    heard_at_ = message ? now : heard_at_;
    if (message && message->type >= Type::kAck) {
        const auto tag = confirmables_.on_reply(message->id, now, out.replies);
        if (tag == Observations::kTag) {
            observations_.on_reply(message->type == Type::kReset, now, out);
            go_on(now, out);
        }
        // Against «RFC 7252» §4.2, go-coap puts its request for the next block into its ACK.
        if (!tag || !reads_ || message->type != Type::kAck || message->code == kEmpty ||
            message->code > kPut) {
            return;
        }
    } else if (!message || !message->is_request()) {
        if (std::string reset = rejection_of(datagram); !reset.empty()) {
            out.replies.push_back(std::move(reset));
        }
        return;
    }
    if (const auto exchange =
            exchanges_.begin(*message, hash64(datagram, seed_), now, out.replies)) {
        auto response = perform(*message, *exchange, now, out);
        if (response && response->code == kContinue && !is_online_) {
            behind_login_.emplace_back(*exchange, std::move(*response));
        } else if (response) {
            exchanges_.respond(*exchange, std::move(*response), now, out.replies);
        }
        // Nothing else would end it soon, and its address may be forged.
        reads_ = reads_ && (login_ || is_secure_);
        go_on(now, out);
    }
}

void Translator::go_on(MonoMs now, Output& out) {
    observations_.go_on(now, out);
    while (auto next = observations_.next_reading()) {
        const std::uint16_t packet_id = take_packet_id();
        const auto reading = translation::reading_of(next->path);
        CW_CHECK(reading && mqtt::encode(translation::publish_of(*reading, packet_id),
                                         mqtt::Version::k5, out.packets),
                 "a path is short");
        waiting_.push_back({packet_id, 0, next->identifier, true});
    }
}

// In the clear anybody can send from the client's address, so each request shows its login.
bool Translator::log_in(const translation::Login& login, Output& out) {
    if (login_) {
        return login == *login_ || (is_secure_ && login == translation::Login());
    }
    mqtt::Connect connect = translation::connect_of(login_.emplace(login));
    connect.properties.receive_maximum = kDeliveriesMax;
    CW_CHECK(mqtt::encode(connect, mqtt::Version::k5, out.packets), "a datagram is short");
    return true;
}

std::optional<Message> Translator::perform(Message& message, Exchanges::Number exchange, MonoMs now,
                                           Output& out) {
    auto request = request_of(message);
    if (!request) {
        return response_to(request.error());
    }
    const std::string& path = request->message.topic;
    if (request->kind == Request::Kind::kRead && path == ".well-known/core") {
        return links();
    }
    if (!log_in(request->login, out)) {
        return response_to({401, "an address has one login: show the same in each request"});
    }
    if (request->kind == Request::Kind::kRead || request->wanted.number != 0) {
        if (auto block = observations_.block(*request, now)) {
            return block;
        }
    }
    if (request->wanted.number != 0) {
        return download_.is_for(path) ? download_.block(request->wanted)
                                      : response_to({408, "ask for block 0 first"});
    }
    if (request->kind == Request::Kind::kStopObserving) {
        observations_.stop(message.token, now, out);
        return Message{.code = kContent};
    }
    return request->kind == Request::Kind::kObserve ? observe(*request, exchange, now, out)
                                                    : publish(*request, exchange, now, out);
}

std::optional<Message> Translator::publish(Request& request, Exchanges::Number exchange, MonoMs now,
                                           Output& out) {
    const std::string& path = request.message.topic;
    const bool only_reads = request.kind == Request::Kind::kRead;
    auto reading = only_reads ? translation::reading_of(path) : std::nullopt;
    const bool reads_retained = only_reads && !reading;
    if (reads_retained) {
        reading = {
            .topic = std::string(kRetainedRequestTopic), .payload = path, .only_reads = true};
    } else if (path == kRetainedRequestTopic) {
        return response_to({400, "this topic is the hub's own"});
    }
    if (!valid_topic_name(path)) {
        return response_to({400, std::string(translation::kBadTopic)});
    }
    if (request.part) {
        if (auto response = uploads_.take(request, *request.part, packet_bytes_max_, now)) {
            return response;
        }
    }
    const std::uint16_t packet_id = take_packet_id();
    const std::size_t before = out.packets.size();
    if (!mqtt::encode(translation::publish_of(reading ? *reading : request.message, packet_id),
                      mqtt::Version::k5, out.packets) ||
        out.packets.size() - before > packet_bytes_max_) {
        out.packets.resize(before);
        return too_large(packet_bytes_max_);
    }
    waiting_.push_back({packet_id, exchange, 0, only_reads, std::move(request.message.topic),
                        request.part, request.wanted, reads_retained});
    return std::nullopt;
}

std::optional<Message> Translator::observe(const Request& request, Exchanges::Number exchange,
                                           MonoMs now, Output& out) {
    const std::string& filter = request.message.topic;
    if (!valid_topic_filter(filter) || is_shared_filter(filter) || is_queue_filter(filter)) {
        return response_to({400, "the path must be a topic filter, and neither $share nor $queue"});
    }
    const std::uint16_t packet_id = take_packet_id();
    const std::uint32_t observation = observations_.add(request, packet_id, now, out);
    if (observation == 0) {
        return response_to({429, "a client observes at most 16 filters"});
    }
    waiting_.push_back({packet_id, exchange, observation});
    return std::nullopt;
}

// Exchanges keeps those in use close together. UNSUBSCRIBEs have the 1.
std::uint16_t Translator::take_packet_id() {
    return last_packet_id_ = last_packet_id_ == 0xFFFF ? 2 : last_packet_id_ + 1;
}

void Translator::answer(std::string_view packets, MonoMs now, Output& out) {
    while (!packets.empty()) {
        const auto result = mqtt::decode(packets, {mqtt::Version::k5, mqtt::Sender::kServer});
        const auto* decoded = std::get_if<mqtt::Decoded>(&result);
        CW_CHECK(decoded != nullptr, "the session's packets are sound");
        packets.remove_prefix(decoded->consumed);
        take(decoded->packet, now, out);
    }
    go_on(now, out);
}

void Translator::take(const mqtt::Packet& packet, MonoMs now, Output& out) {
    if (const auto* puback = std::get_if<mqtt::Puback>(&packet)) {
        conclude(
            puback->packet_id,
            {puback->reason_code, {}, std::string(puback->properties.reason_string.value_or(""))},
            now, out);
    } else if (const auto* suback = std::get_if<mqtt::Suback>(&packet)) {
        conclude(suback->packet_id, {suback->reason_codes.front()}, now, out);
    } else if (const auto* publish = std::get_if<mqtt::Publish>(&packet)) {
        answer_ = translation::answer_in(*publish);
        observations_.deliver(*publish, now, out);
    } else if (const auto* connack = std::get_if<mqtt::Connack>(&packet)) {
        on_connack(*connack, now, out);
    } else if (std::holds_alternative<mqtt::Disconnect>(packet)) {
        end_with(response_to({504, std::string(translation::kUnknownOutcome)}), out);
    }
}

void Translator::on_connack(const mqtt::Connack& connack, MonoMs now, Output& out) {
    if (connack.reason_code != mqtt::ReasonCode::kSuccess) {
        const bool has_login = is_proven_ || login_ != translation::Login();
        Message response = response_to(translation::refusal_of(connack, has_login));
        if (const std::uint32_t seconds = translation::retry_after_of(connack); seconds != 0) {
            response.add(Option::kMaxAge, seconds);
        }
        end_with(response, out);
        return;
    }
    is_online_ = true;
    keep_alive_ms_ = MonoMs{connack.properties.server_keep_alive_s.value_or(0)} * 1000;
    pinged_at_ = now;
    for (auto& [exchange, response] : std::exchange(behind_login_, {})) {
        exchanges_.respond(exchange, std::move(response), now, out.replies);
    }
}

void Translator::conclude(std::uint16_t packet_id, translation::Fate fate, MonoMs now,
                          Output& out) {
    const auto found = std::ranges::find(waiting_, packet_id, &Waiting::packet_id);
    fate.answer = std::exchange(answer_, {});
    if (found == waiting_.end()) {
        return;
    }
    const Waiting request = std::move(*found);
    waiting_.erase(found);
    if (request.observation != 0 && !request.only_reads) {
        return observations_.confirm(request.observation, fate.code, request.exchange, now, out);
    }
    // A shadow can be observed before it exists.
    if (request.observation != 0 && fate.answer && fate.answer->status == 404) {
        fate.answer = {200, "{}"};
    }
    Message response{.code = request.only_reads ? kContent : kChanged};
    if (const auto refusal = translation::refusal_of(fate, request.only_reads)) {
        response = response_to(*refusal);
    } else if (fate.answer && request.reads_retained) {
        response = retained_response(*fate.answer);
    } else if (fate.answer) {
        response.code =
            fate.answer->status < 400 ? response.code : response_to({fate.answer->status, {}}).code;
        response.payload = std::move(fate.answer->json);
        response.add(Option::kContentFormat, kJsonFormat);
    }
    if (request.observation != 0) {
        return observations_.take_state(request.observation, std::move(response), now, out);
    }
    if (fate.answer) {
        response = download_.begin(request.path, std::move(response), request.wanted);
    }
    if (request.part) {
        response.add(Option::kBlock1, request.part->value());
    }
    exchanges_.respond(request.exchange, std::move(response), now, out.replies);
}

void Translator::refuse(translation::Refusal refusal, Output& out) {
    end_with(response_to(refusal), out);
}

void Translator::end_with(const Message& response, Output& out) {
    while (!exchanges_.unanswered().empty()) {
        exchanges_.respond(exchanges_.unanswered().front(), response, 0, out.replies, true);
    }
    observations_.end_all(false, 0, out);
    waiting_.clear();
    behind_login_.clear();
    reads_ = false;
}

void Translator::keep_for(std::uint32_t seconds) {
    if (seconds != 0) {
        idle_ms_ = MonoMs{seconds} * 1000;
        observations_.set_max_age(seconds);
    }
}

MonoMs Translator::idle_at() const {
    const bool waits = heard_at_ == 0 || !reads_ || confirmables_.size() != 0;
    const MonoMs idle_ms =
        observations_.empty() ? idle_ms_ : MonoMs{observations_.max_age_s()} * 1000;
    return waits ? 0 : heard_at_ + (!login_ && is_proven_ ? kLoginMs : idle_ms);
}

MonoMs Translator::deadline() const {
    const MonoMs ping_at = keep_alive_ms_ == 0 ? 0 : pinged_at_ + keep_alive_ms_ / 2;
    return sooner(sooner(sooner(exchanges_.deadline(), confirmables_.deadline()),
                         sooner(observations_.deadline(), idle_at())),
                  ping_at);
}

void Translator::on_timer(MonoMs now, Output& out) {
    exchanges_.on_timer(now, out.replies);
    go_on(now, out);
    if (!confirmables_.on_timer(now, out.replies)) {
        // A device that sleeps keeps its keys, and observes again when it wakes.
        reads_ = reads_ && is_secure_;
        observations_.end_all(true, now, out);
    }
    if (keep_alive_ms_ != 0 && now >= pinged_at_ + keep_alive_ms_ / 2) {
        pinged_at_ = now;
        CW_CHECK(mqtt::encode(mqtt::Pingreq{}, mqtt::Version::k5, out.packets));
    }
    if (idle_at() == 0 || now < idle_at()) {
        return;
    }
    if (!login_ && is_proven_) {
        log_in({}, out);
    } else if (observations_.empty()) {
        reads_ = false;
    } else {
        confirmables_.send({}, 0, now, out.replies);
    }
}

// Observers are the last to go.
MonoMs Translator::rank() const {
    return reads_ ? 1 + heard_at_ + (observations_.empty() ? 0 : MonoMs{1} << 60U) : 0;
}

}  // namespace causeway::coap
