#include "gateway/routing/bridge/flight.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "core/base/digits.h"
#include "core/message/topic.h"
#include "core/trace/context.h"
#include "gateway/devices/mqtt/encode.h"

namespace causeway::bridge {
namespace {

// On a slow line, an answer after this many bytes at QoS 0 shows that the batch moves.
constexpr std::size_t kUnpingedBytesMax = 32U << 10U;
constexpr std::size_t kShownTopicBytes = 80;
constexpr std::string_view kExpired = "it has expired while it waited";

// A delivery as a message. The packet has views into the record and into the other members.
struct Message {
    mqtt::Publish packet;
    std::string correlation;
    trace::Context context;
};

void read_property(std::string_view name, std::string_view value, Message& out) {
    mqtt::ForwardProperties& forward = out.packet.properties.forward;
    if (!name.starts_with(':') || name.starts_with("::")) {
        forward.user_properties.push_back({name.substr(name.starts_with(':') ? 1 : 0), value});
    } else if (name == rules::kBridgedTopic) {
        out.packet.topic = value;
    } else if (name == rules::kBridgedQos) {
        out.packet.qos = value == "0" ? 0 : value == "2" ? 2 : 1;
    } else if (name == rules::kBridgedRetain) {
        out.packet.retain = value == "true";
    } else if (name == rules::kBridgedIsUtf8) {
        forward.payload_is_utf8 = value == "true";
    } else if (name == rules::kBridgedContentType) {
        forward.content_type = value;
    } else if (name == rules::kBridgedResponseTopic) {
        forward.response_topic = value;
    } else if (name == rules::kBridgedExpiry) {
        std::from_chars(value.data(), value.data() + value.size(),
                        out.packet.properties.message_expiry_interval_s.emplace());
    } else if (std::string part; name == rules::kBridgedCorrelation && decode_base64(value, part)) {
        forward.correlation_data = out.correlation += part;
    }
}

void read_message(const rules::Record& record, const Terms& terms, Message& out) {
    out.packet.payload = record.body;
    for (const auto& [name, value] : record.properties) {
        read_property(name, value, out);
    }
    mqtt::UserProperties& user = out.packet.properties.forward.user_properties;
    if (std::ranges::count(user, trace::kParentName, &mqtt::UserProperty::name) == 0) {
        out.context = trace::onward_context(record.bytes);
        if (!out.context.parent.empty()) {
            user.push_back({trace::kParentName, out.context.parent});
        }
    }
    user.push_back({rules::kPassedBridge, terms.name});
    user.push_back({kDeliveryIdProperty, record.id});
}

// Effect: fits it to the broker and to its age. Returns why it can never go, or nothing.
std::string fit(mqtt::Publish& packet, const Terms& terms, const Offer& offer,
                std::uint64_t age_s) {
    packet.qos = std::min(packet.qos, offer.qos_max);
    packet.retain = packet.retain && offer.retain_available;
    auto& expiry_s = packet.properties.message_expiry_interval_s;
    if (!valid_topic_name(packet.topic)) {
        return "it has no topic";
    }
    if (expiry_s && age_s >= *expiry_s) {
        return std::string(kExpired);
    }
    if (expiry_s) {
        *expiry_s -= static_cast<std::uint32_t>(age_s);  // [MQTT-3.3.2-6]
    }
    if (terms.version != mqtt::Version::k5 && rules::map_topic(terms.ways_in, packet.topic)) {
        return "it would come back by 'in', and MQTT 3.1.1 cannot mark it as ours";
    }
    const std::size_t size = mqtt::publish_size(
        {.topic = packet.topic,
         .qos = packet.qos,
         .message_expiry_interval_s = expiry_s,
         .body_properties_bytes = mqtt::forward_properties_size(packet.properties.forward),
         .payload_bytes = packet.payload.size()},
        terms.version);
    if (size > offer.packet_bytes_max) {
        return "it has " + std::to_string(size) + " bytes, and the broker takes " +
               std::to_string(offer.packet_bytes_max);
    }
    return {};
}

std::string naming(std::string_view topic) {
    return "its topic there is " + std::string(topic.substr(0, kShownTopicBytes));
}

}  // namespace

Flight::Flight(std::span<const rules::Record> records, const Terms& terms)
    : records_(records), terms_(terms), settled_(records.size()) {}

std::string_view Flight::topic_of(std::size_t index) const {
    return records_[index].property(rules::kBridgedTopic);
}

// mosquitto passes a message at QoS 2 on when it is released, so a later one would overtake it.
bool Flight::must_wait(const mqtt::Publish& publish, const Offer& offer) const {
    return (alone_ && in_flight() != 0) ||
           (publish.qos != 0 && flying_.size() >= offer.receive_maximum) ||
           (publish.qos == 2 ? exactly_once_ >= offer.unreleased_max
                             : unreleased_.contains(publish.topic));
}

void Flight::send(Wire& wire, const Offer& offer, std::uint64_t wall_ms) {
    for (; !halt_ && next_ < records_.size(); ++next_) {
        if (settled_[next_]) {
            continue;
        }
        const rules::Record& record = records_[next_];
        Message message;
        read_message(record, terms_, message);
        const std::uint64_t age_s = (wall_ms - std::min(wall_ms, record.made_at_ms)) / 1000;
        if (const std::string why = fit(message.packet, terms_, offer, age_s); !why.empty()) {
            auto& outcome = settled_[next_].emplace(
                rules::refused("message: " + why, naming(message.packet.topic)));
            outcome.certain = why == kExpired;
        } else if (must_wait(message.packet, offer)) {
            break;
        } else {
            launch(message.packet, wire);
        }
    }
    ping_behind(wire);
}

void Flight::launch(mqtt::Publish& publish, Wire& wire) {
    alone_ = careful();
    if (publish.qos == 0) {
        unconfirmed_.push_back({next_});
        unpinged_bytes_ += publish.topic.size() + publish.payload.size();
    } else {
        do {
            ++packet_id_;
        } while (packet_id_ == 0 || flying_.contains(packet_id_));
        publish.packet_id = packet_id_;
        flying_[packet_id_] = {next_, publish.qos, false};
    }
    if (publish.qos == 2) {
        ++exactly_once_;
        unreleased_.insert(publish.topic);
    }
    wire.send(publish);
    if (unpinged_bytes_ >= kUnpingedBytesMax) {
        ping_behind(wire);
    }
}

void Flight::ping_behind(Wire& wire) {
    if (std::exchange(unpinged_bytes_, 0) == 0) {
        return;
    }
    const std::uint64_t number = wire.ping();
    for (auto at = unconfirmed_.rbegin(); at != unconfirmed_.rend() && at->ping > number; ++at) {
        at->ping = number;
    }
}

void Flight::take_pongs(std::uint64_t count) {
    for (; !unconfirmed_.empty() && unconfirmed_.front().ping <= count; ++progress_) {
        settled_[unconfirmed_.front().index] = rules::delivered();
        unconfirmed_.pop_front();
    }
}

template <mqtt::PacketType kType>
void Flight::answered(const mqtt::Ack<kType>& ack, Wire& wire) {
    const auto found = flying_.find(ack.packet_id);
    if (found == flying_.end()) {
        return;
    }
    ++progress_;
    Flying& one = found->second;
    const std::string_view topic = topic_of(one.index);
    if (one.qos == 2 && !std::exchange(one.received, true)) {
        unreleased_.erase(unreleased_.find(topic));
    }
    refused_ = mqtt::is_error(ack.reason_code) && blames_message(ack.reason_code);
    if (mqtt::is_error(ack.reason_code)) {
        const std::string said = reason_text(ack.reason_code, kType, ack.properties.reason_string);
        if (refused_) {
            settled_[one.index] = rules::refused("message: " + said, naming(topic));
        } else if (!halt_) {
            halt_ = rules::to_retry("broker: " + said, "look at its log; " + naming(topic));
            halt_->over_quota = ack.reason_code == mqtt::ReasonCode::kQuotaExceeded;
        }
    } else if (kType == mqtt::PacketType::kPubrec) {
        return wire.send(mqtt::Pubrel{.packet_id = ack.packet_id});
    } else {
        settled_[one.index] = rules::delivered();
    }
    exactly_once_ -= one.qos == 2 ? 1 : 0;
    flying_.erase(found);
}

void Flight::take(const mqtt::Packet& packet, Wire& wire) {
    if (const auto* puback = std::get_if<mqtt::Puback>(&packet)) {
        answered(*puback, wire);
    } else if (const auto* pubrec = std::get_if<mqtt::Pubrec>(&packet)) {
        answered(*pubrec, wire);
    } else if (const auto* pubcomp = std::get_if<mqtt::Pubcomp>(&packet)) {
        answered(*pubcomp, wire);
    }
}

void Flight::closed(const std::string& reason) {
    const bool was_quiet = !std::exchange(hurried_, refused_);
    if (!std::exchange(refused_, false) && was_quiet && alone_ && in_flight() != 0) {
        const std::size_t index =
            flying_.empty() ? unconfirmed_.front().index : flying_.begin()->second.index;
        strikes_ = std::exchange(suspect_, index) == index ? strikes_ + 1 : 1;
        if (strikes_ >= kStrikesMax) {
            settled_[index] =
                rules::refused("message: the broker closes the connection whenever it is sent",
                               naming(topic_of(index)) + "; " + reason);
            careful_until_ = 0;
        }
    } else {
        careful_until_ = std::max(careful_until_, next_);
    }
    forget_in_flight();
    reopen_overtakers();
    next_ = static_cast<std::size_t>(
        std::ranges::find_if(settled_, [](const auto& one) { return !one; }) - settled_.begin());
}

void Flight::discarded() {
    halt_ = rules::to_retry("broker: it answers pings, but not what was published",
                            "look at its log for a quota or a refusal");
    halt_->over_quota = true;
    forget_in_flight();
}

void Flight::forget_in_flight() {
    flying_.clear();
    unreleased_.clear();
    unconfirmed_.clear();
    exactly_once_ = 0;
}

// What has passed an earlier message of its topic goes again behind that, so the newest comes last.
void Flight::reopen_overtakers() {
    std::set<std::string_view> open;
    for (std::size_t index = 0; index < settled_.size(); ++index) {
        auto& outcome = settled_[index];
        if (!outcome) {
            open.insert(topic_of(index));
        } else if (outcome->kind == rules::OutcomeKind::kDelivered && !open.empty() &&
                   open.contains(topic_of(index))) {
            outcome.reset();
        }
    }
}

bool Flight::over() const { return in_flight() == 0 && (halt_ || next_ == records_.size()); }

std::vector<rules::DeliveryOutcome> Flight::outcomes(const rules::DeliveryOutcome& rest) {
    reopen_overtakers();
    std::vector<rules::DeliveryOutcome> all;
    all.reserve(settled_.size());
    for (const auto& outcome : settled_) {
        all.push_back(outcome ? *outcome : halt_.value_or(rest));
    }
    return all;
}

}  // namespace causeway::bridge
