#include "gateway/clients/coap/observations.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/message/topic.h"
#include "gateway/clients/mqtt/encode.h"

namespace causeway::coap {
namespace {

// A longer topic would leave no room for a block in the datagram.
constexpr std::size_t kToldTopicBytesMax = 100;
constexpr std::uint32_t kIdentifiersMax = 268'435'455;

void tell_session(const mqtt::Packet& packet, translation::Output& out) {
    CW_CHECK(mqtt::encode(packet, mqtt::Version::k5, out.packets), "a filter is short");
}

}  // namespace

Observations::Observation* Observations::find(std::uint32_t identifier) {
    const auto found = std::ranges::find(all_, identifier, &Observation::identifier);
    return found == all_.end() ? nullptr : &*found;
}

void Observations::end(const Observation& observation, Output& out) {
    mqtt::Unsubscribe unsubscribe{.packet_id = 1};  // Nothing waits for its answer.
    unsubscribe.filters.emplace_back(observation.filter);
    tell_session(unsubscribe, out);
    all_.erase(all_.begin() + (&observation - all_.data()));
}

void Observations::stop(std::string_view token, Output& out) {
    if (const auto found = std::ranges::find(all_, token, &Observation::token);
        found != all_.end()) {
        end(*found, out);
    }
}

void Observations::end_all(Output& out) {
    for (Observation& observation : std::exchange(all_, {})) {
        if (observation.is_confirmed) {
            out.replies.push_back(encode({Type::kNonConfirmable, code_of(503),
                                          confirmables_.take_id(), std::move(observation.token)}));
        }
    }
}

std::uint32_t Observations::add(const Request& request, std::string_view token,
                                std::uint16_t packet_id, Output& out) {
    const std::string& filter = request.message.topic;
    auto same = std::ranges::find(all_, filter, &Observation::filter);
    // A client that only says it is still there keeps what waits for it.
    const bool renews = same != all_.end() && same->token == token;
    const std::uint32_t identifier =
        renews ? same->identifier : (last_identifier_ = last_identifier_ % kIdentifiersMax + 1);
    if (same != all_.end()) {
        all_.erase(same);
    }
    stop(token, out);
    if (all_.size() == kMax) {
        return 0;
    }
    all_.push_back({std::string(token), filter, identifier, request.wanted});
    mqtt::Subscribe subscribe{packet_id, {identifier}};
    subscribe.subscriptions.push_back(
        {filter, 1, false, false,
         renews ? mqtt::RetainHandling::kSendIfNew : mqtt::RetainHandling::kSend});
    tell_session(subscribe, out);
    return identifier;
}

void Observations::number(Message& message) {
    message.add(Option::kObserve, ++last_number_ & 0xFF'FFFFU);
}

Message Observations::confirm(std::uint32_t identifier, mqtt::ReasonCode code) {
    Message response{.code = kContent};
    if (mqtt::is_error(code)) {
        std::erase_if(all_, [identifier](const auto& one) { return one.identifier == identifier; });
        return code == mqtt::ReasonCode::kNotAuthorized
                   ? response_to({403, "no permission allows this subscription at QoS 1"})
               : code == mqtt::ReasonCode::kTopicFilterInvalid
                   ? response_to({400, "the filter is too long or has too many levels"})
                   : response_to({503, "the hub cannot take the subscription: try again later"});
    }
    if (Observation* observation = find(identifier)) {
        observation->is_confirmed = true;
        number(response);
    }
    return response;
}

void Observations::deliver(const mqtt::Publish& publish, MonoMs now, Output& out) {
    const auto& identifiers = publish.properties.subscription_identifiers;
    for (std::size_t i = 0; i < identifiers.size(); ++i) {
        Message message{.code = kContent, .payload = std::string(publish.payload)};
        const Observation* observation = find(identifiers[i]);
        if (observation != nullptr && has_wildcard(observation->filter) &&
            publish.topic.size() <= kToldTopicBytesMax) {
            for (std::size_t n = 1; const auto level = topic_level(publish.topic, n); ++n) {
                message.add(Option::kLocationPath, *level);
            }
        }
        if (const auto format = format_of(publish.properties.forward.content_type.value_or(""))) {
            message.add(Option::kContentFormat, *format);
        }
        const std::size_t bytes = sizeof(Notification) + message.payload.size() +
                                  message.options.size() * sizeof(Message::Field);
        queued_bytes_ += bytes;
        line_.push_back({identifiers[i],
                         i + 1 == identifiers.size() ? publish.packet_id : std::uint16_t{0},
                         std::move(message), bytes});
    }
    go_on(now, out);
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

void Observations::go_on(MonoMs now, Output& out) {
    if (is_acknowledged_ && (!download_.is_open() || now >= blocks_until_ ||
                             find(line_.front().identifier) == nullptr)) {
        finish_first(out);
    }
    while (!is_sent_ && !line_.empty()) {
        const Observation* observation = find(line_.front().identifier);
        if (observation == nullptr) {
            finish_first(out);
            continue;
        }
        if (!observation->is_confirmed) {
            return;
        }
        Message first = download_.begin(observation->filter, std::move(line_.front().message),
                                        observation->wanted);
        first.token = observation->token;
        number(first);
        confirmables_.send(std::move(first), kTag, now, out.replies);
        is_sent_ = true;
    }
}

void Observations::on_reply(bool is_reset, MonoMs now, Output& out) {
    if (const Observation* observation = is_reset ? find(line_.front().identifier) : nullptr) {
        end(*observation, out);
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

}  // namespace causeway::coap
