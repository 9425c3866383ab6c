#include "test/sim/cluster/probe.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "gateway/devices/mqtt/decode.h"

namespace causeway::sim {

Probe& Probe::connect(const Login& login) {
    let_go();
    unread_.clear();
    const Fleet::Gateway to = fleet_.pick_gateway();
    if (to.gateway == nullptr) {
        broken_ = true;
        return *this;
    }
    socket_ = open_socket_to(world_, to, *this, 0);
    socket_->read_delay = login.read_delay;
    mqtt::Connect packet;
    packet.version = mqtt::Version::k5;
    packet.client_id = client_id_;
    packet.clean_start = login.expiry_s == 0;
    packet.keep_alive_s = 0;
    packet.properties.session_expiry_interval_s = login.expiry_s;
    packet.properties.receive_maximum = login.receive_maximum;
    if (!login.will_topic.empty()) {
        packet.will = mqtt::Will{};
        packet.will->topic = login.will_topic;
        packet.will->payload = "will";
        packet.will->qos = 1;
        packet.will->retain = login.will_retain;
    }
    if (!login.device.empty()) {
        packet.user_name = login.device;
    }
    answers_due_ = 1;
    add(packet);
    return *this;
}

Probe& Probe::subscribe(const std::string& filter, std::uint8_t qos) {
    mqtt::Subscribe packet;
    packet.packet_id = ++packet_id_;
    packet.subscriptions.emplace_back().filter = filter;
    packet.subscriptions.back().qos = qos;
    ++answers_due_;
    add(packet);
    return *this;
}

Probe& Probe::unsubscribe(const std::string& filter) {
    mqtt::Unsubscribe packet;
    packet.packet_id = ++packet_id_;
    packet.filters.push_back(filter);
    ++answers_due_;
    add(packet);
    return *this;
}

Probe& Probe::publish(const std::string& topic, const std::string& payload, std::uint8_t qos,
                      bool retain) {
    mqtt::Publish packet;
    packet.topic = topic;
    packet.payload = payload;
    packet.qos = qos;
    packet.retain = retain;
    if (qos != 0) {
        packet.packet_id = ++packet_id_;
        ++answers_due_;
    }
    add(packet);
    return *this;
}

void Probe::add(const mqtt::Packet& packet) {
    CW_CHECK(mqtt::encode(packet, mqtt::Version::k5, unwritten_));
}

void Probe::write(TimeUs delay) {
    std::string bytes = std::exchange(unwritten_, {});
    if (socket_ && !bytes.empty()) {
        write_to(world_, socket_, std::move(bytes), delay);
    }
}

void Probe::cut() {
    if (socket_) {
        end_socket(world_, socket_);
    }
    let_go();
}

void Probe::let_go() {
    if (socket_) {
        socket_->owner = nullptr;
        socket_ = nullptr;
    }
}

bool Probe::has(const std::string& payload) const {
    return std::ranges::any_of(got, [&](const Got& one) { return one.payload == payload; });
}

void Probe::on_bytes(std::uint64_t, std::string_view bytes) {
    unread_.append(bytes);
    std::size_t taken = 0;
    while (true) {
        const auto result =
            mqtt::decode(std::string_view{unread_}.substr(taken),
                         {.version = mqtt::Version::k5, .sender = mqtt::Sender::kServer});
        const auto* decoded = std::get_if<mqtt::Decoded>(&result);
        if (decoded == nullptr) {
            break;
        }
        taken += decoded->consumed;
        take(decoded->packet);
        if (on_packet) {
            on_packet(decoded->packet);
        }
    }
    unread_.erase(0, taken);
    write();
}

void Probe::on_closed(std::uint64_t) {
    broken_ = true;
    let_go();
}

void Probe::answer(mqtt::ReasonCode code) {
    --answers_due_;
    refusals_ += mqtt::is_error(code) ? 1 : 0;
    broken_ = broken_ || (refusals_ != 0 && !may_be_refused);
}

void Probe::take(const mqtt::Packet& packet) {
    constexpr auto kSuccess = mqtt::ReasonCode::kSuccess;
    if (const auto* publish = std::get_if<mqtt::Publish>(&packet)) {
        got.push_back({std::string(publish->topic), std::string(publish->payload)});
        if (world_.traced()) {
            world_.note(client_id_ + " gets " + got.back().payload.substr(0, 20));
        }
        if (publish->qos == 1) {
            add(mqtt::Puback{publish->packet_id, kSuccess, {}});
        } else if (publish->qos == 2) {
            add(mqtt::Pubrec{publish->packet_id, kSuccess, {}});
        }
    } else if (const auto* pubrel = std::get_if<mqtt::Pubrel>(&packet)) {
        add(mqtt::Pubcomp{pubrel->packet_id, kSuccess, {}});
    } else if (const auto* pubrec = std::get_if<mqtt::Pubrec>(&packet)) {
        answer(pubrec->reason_code);
        if (!mqtt::is_error(pubrec->reason_code)) {
            add(mqtt::Pubrel{pubrec->packet_id, kSuccess, {}});
        }
    } else if (const auto* puback = std::get_if<mqtt::Puback>(&packet)) {
        answer(puback->reason_code);
    } else if (const auto* connack = std::get_if<mqtt::Connack>(&packet)) {
        answer(connack->reason_code);
    } else if (const auto* suback = std::get_if<mqtt::Suback>(&packet)) {
        answer(suback->reason_codes.front());
    } else if (std::holds_alternative<mqtt::Unsuback>(packet)) {
        answer(kSuccess);
    }
}

}  // namespace causeway::sim
