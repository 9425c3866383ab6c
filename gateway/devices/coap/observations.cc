#include "gateway/devices/coap/observations.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/message/topic.h"
#include "gateway/devices/mqtt/encode.h"

namespace causeway::coap {
namespace {

// A longer topic would leave no room for a block in the datagram.
constexpr std::size_t kToldTopicBytesMax = 100;
constexpr std::uint32_t kIdentifiersMax = 268'435'455;

void tell_session(const mqtt::Packet& packet, translation::Output& out) {
    CW_CHECK(mqtt::encode(packet, mqtt::Version::k5, out.packets), "a filter is short");
}

// What tells of the changes at a path.
std::string filter_for(const std::string& path) {
    if (has_wildcard(path) || !translation::reading_of(path)) {
        return path;
    }
    return path + (path.ends_with("/$commands") ? "/+/request" : "/+/accepted");
}

Message refusal_of_subscription(mqtt::ReasonCode code) {
    return code == mqtt::ReasonCode::kNotAuthorized
               ? response_to({403, "no permission allows this subscription at QoS 1"})
           : code == mqtt::ReasonCode::kTopicFilterInvalid
               ? response_to({400, "the filter is too long or has too many levels"})
               : response_to({503, "the hub cannot take the subscription: try again later"});
}

}  // namespace

Message notification_of(const mqtt::Publish& publish, bool tells_topic) {
    Message message{.code = kContent, .payload = std::string(publish.payload)};
    if (tells_topic && publish.topic.size() <= kToldTopicBytesMax) {
        for (std::size_t n = 1; const auto level = topic_level(publish.topic, n); ++n) {
            message.add(Option::kLocationPath, *level);
        }
    }
    if (const auto format = format_of(publish.properties.forward.content_type.value_or(""))) {
        message.add(Option::kContentFormat, *format);
    }
    return message;
}

Observations::Observation* Observations::find(std::uint32_t identifier) {
    const auto found = std::ranges::find(all_, identifier, &Observation::identifier);
    return found == all_.end() ? nullptr : &*found;
}

void Observations::respond(Observation& observation, Message response, MonoMs now, Output& out) {
    observation.respond_at = 0;
    if (const auto request = std::exchange(observation.request, std::nullopt)) {
        exchanges_.respond(*request, std::move(response), now, out.replies);
    }
}

void Observations::end(Observation& observation, MonoMs now, Output& out) {
    respond(observation, {.code = kContent}, now, out);
    mqtt::Unsubscribe unsubscribe{.packet_id = 1};  // Nothing waits for its answer.
    unsubscribe.filters.emplace_back(observation.filter);
    tell_session(unsubscribe, out);
    all_.erase(all_.begin() + (&observation - all_.data()));
}

void Observations::stop(std::string_view token, MonoMs now, Output& out) {
    if (const auto found = std::ranges::find(all_, token, &Observation::token);
        found != all_.end()) {
        end(*found, now, out);
    }
}

void Observations::tell_end(const Observation& observation, Output& out) {
    out.replies.push_back(
        encode({Type::kNonConfirmable, code_of(503), confirmables_.take_id(), observation.token}));
}

void Observations::end_all(bool has_session, MonoMs now, Output& out) {
    for (const Observation& observation : all_) {
        if (observation.is_confirmed && !observation.request) {
            tell_end(observation, out);
        }
    }
    while (has_session && !all_.empty()) {
        end(all_.back(), now, out);
    }
    while (has_session && !line_.empty()) {
        finish_first(out);
    }
    all_.clear();
}

std::uint32_t Observations::add(const Request& request, std::uint16_t packet_id, MonoMs now,
                                Output& out) {
    const std::string& token = request.token;
    Observation made{token, request.message.topic, filter_for(request.message.topic), 0,
                     request.wanted};
    const auto same = std::ranges::find(all_, made.filter, &Observation::filter);
    // A client that only says it is still there keeps what waits for it.
    const bool renews = same != all_.end() && same->token == token && same->path == made.path;
    made.identifier =
        renews ? same->identifier : (last_identifier_ = last_identifier_ % kIdentifiersMax + 1);
    if (same != all_.end()) {
        made.is_renewed = renews && (same->is_renewed || (same->is_confirmed && !same->request));
        if (same->path != made.path && same->token != token && !same->request) {
            tell_end(*same, out);
        }
        made.is_being_read = renews && same->is_being_read;
        respond(*same, renews ? numbered({.code = kContent}) : Message{.code = kContent}, now, out);
        all_.erase(same);
    }
    stop(token, now, out);
    if (all_.size() == kMax) {
        return 0;
    }
    const Observation& added = all_.emplace_back(std::move(made));
    mqtt::Subscribe subscribe{packet_id, {added.identifier}};
    subscribe.subscriptions.push_back({added.filter, 1, false, false,
                                       added.filter != added.path ? mqtt::RetainHandling::kDoNotSend
                                       : renews && has_wildcard(added.filter)
                                           ? mqtt::RetainHandling::kSendIfNew
                                           : mqtt::RetainHandling::kSend});
    tell_session(subscribe, out);
    return added.identifier;
}

Message Observations::numbered(Message message) {
    message.add(Option::kObserve, ++last_number_ & 0xFF'FFFFU);
    message.add(Option::kMaxAge, max_age_s_);
    return message;
}

void Observations::confirm(std::uint32_t identifier, mqtt::ReasonCode code,
                           Exchanges::Number exchange, MonoMs now, Output& out) {
    Observation* observation = find(identifier);
    const bool refused = mqtt::is_error(code);
    if (observation == nullptr || refused) {
        exchanges_.respond(exchange,
                           refused ? refusal_of_subscription(code) : Message{.code = kContent}, now,
                           out.replies);
        if (observation != nullptr) {
            respond(*observation, refusal_of_subscription(code), now, out);
            all_.erase(all_.begin() + (observation - all_.data()));
        }
        return;
    }
    if (observation->request) {  // It was renewed twice.
        respond(*observation, numbered({.code = kContent}), now, out);
    }
    observation->is_confirmed = true;
    observation->request = exchange;
    observation->is_stale = observation->filter != observation->path;
    if (!observation->is_stale) {
        observation->respond_at = has_wildcard(observation->filter) ? now : now + kRetainedMs;
    }
}

void Observations::line_up(Notification notification) {
    notification.bytes = sizeof(Notification) + notification.message.payload.size() +
                         notification.message.options.size() * sizeof(Message::Field);
    queued_bytes_ += notification.bytes;
    line_.push_back(std::move(notification));
}

void Observations::deliver(const mqtt::Publish& publish, MonoMs now, Output& out) {
    const auto& identifiers = publish.properties.subscription_identifiers;
    for (std::size_t i = 0; i < identifiers.size(); ++i) {
        const std::uint16_t packet_id = i + 1 == identifiers.size() ? publish.packet_id : 0;
        Observation* observation = find(identifiers[i]);
        if (observation == nullptr || observation->filter != observation->path) {
            if (observation != nullptr && !publish.topic.ends_with("/get/accepted")) {
                observation->is_stale = true;
            }
            line_up({0, packet_id, {}});  // Acknowledgements keep their order.
            continue;
        }
        const bool is_exact = !has_wildcard(observation->filter);
        const bool is_state = is_exact && publish.retain;
        observation->respond_at = is_state ? 0 : observation->respond_at;
        line_up({identifiers[i], packet_id, notification_of(publish, !is_exact), is_state});
    }
    go_on(now, out);
}

std::optional<Observations::Reading> Observations::next_reading() {
    for (Observation& one : all_) {
        if (one.is_confirmed && !one.is_being_read && std::exchange(one.is_stale, false)) {
            one.is_being_read = true;
            return Reading{one.identifier, one.path};
        }
    }
    return std::nullopt;
}

void Observations::take_state(std::uint32_t identifier, Message state, MonoMs now, Output& out) {
    Observation* observation = find(identifier);
    if (observation == nullptr || state.code == kContent) {
        return line_up({identifier, 0, std::move(state), true});
    }
    if (observation->request) {
        respond(*observation, std::move(state), now, out);
    } else {
        state.token = observation->token;
        confirmables_.send(std::move(state), 0, now, out.replies);
    }
    end(*observation, now, out);
}

void Observations::finish_first(Output& out) {
    if (line_.front().packet_id != 0) {
        tell_session(mqtt::Puback{line_.front().packet_id}, out);
    }
    queued_bytes_ -= line_.front().bytes;
    line_.pop_front();
    download_.end();
    is_sent_ = is_acknowledged_ = false;
}

void Observations::send_first(Observation& observation, MonoMs now, Output& out) {
    const bool is_state = line_.front().is_state;
    if (observation.request && !is_state && !observation.is_renewed) {
        respond(observation, numbered({.code = kContent}), now, out);
    }
    Message first = numbered(
        download_.begin(observation.path, std::move(line_.front().message), observation.wanted));
    observation.is_being_read = false;
    is_sent_ = true;
    if (observation.request && is_state) {
        respond(observation, std::move(first), now, out);
        is_acknowledged_ = true;  // The client asks again if the response is lost.
        blocks_until_ = now + kBlocksMs;
    } else {
        first.token = observation.token;
        confirmables_.send(std::move(first), kTag, now, out.replies);
    }
}

void Observations::go_on(MonoMs now, Output& out) {
    for (Observation& one : all_) {
        if (one.respond_at != 0 && now >= one.respond_at) {
            respond(one, numbered({.code = kContent}), now, out);
        }
    }
    while (!line_.empty()) {
        Observation* observation = find(line_.front().identifier);
        const bool is_done = is_acknowledged_ && (!download_.is_open() || now >= blocks_until_);
        if (is_done || (observation == nullptr && is_sent_ == is_acknowledged_)) {
            finish_first(out);
        } else if (is_sent_ || !observation->is_confirmed) {
            return;
        } else {
            send_first(*observation, now, out);
        }
    }
}

void Observations::on_reply(bool is_reset, MonoMs now, Output& out) {
    if (Observation* observation = is_reset ? find(line_.front().identifier) : nullptr) {
        end(*observation, now, out);
    }
    is_acknowledged_ = true;
    blocks_until_ = now + kBlocksMs;
    go_on(now, out);
}

std::optional<Message> Observations::block(const Request& request, MonoMs now) {
    if (!download_.is_for(request.message.topic)) {
        return std::nullopt;
    }
    blocks_until_ = now + kBlocksMs;
    return download_.block(request.wanted);
}

MonoMs Observations::deadline() const {
    MonoMs at = is_acknowledged_ ? blocks_until_ : 0;
    for (const Observation& one : all_) {
        at = sooner(at, one.respond_at);
    }
    return at;
}

}  // namespace causeway::coap
