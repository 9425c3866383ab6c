#include "gateway/program/cli/setup/source_broker.h"

#include <algorithm>
#include <array>

#include "gateway/devices/mqtt/decode.h"
#include "gateway/devices/mqtt/encode.h"

namespace causeway::root {
namespace {

constexpr std::uint16_t kSourceKeepAliveS = 60;
constexpr MonoMs kSourceSilenceMsMax = 30'000;
constexpr std::uint64_t kSourceTickMs = 50;
constexpr std::uint32_t kSourceSubscribeBytesMax = 32U << 10U;

}  // namespace

SourceBroker::SourceBroker() : tick_(loop_, [] {}) { tick_.start(kSourceTickMs, kSourceTickMs); }

bool SourceBroker::try_version(const SourceLogin& login, mqtt::Version version) {
    version_ = version;
    fault_.clear();
    received_.clear();
    connack_.reset();
    is_open_ = false;
    stream_ = io::TcpStream::connect(loop_, login.address, *this);
    mqtt::Connect packet;
    packet.version = version;
    packet.clean_start = true;
    packet.keep_alive_s = kSourceKeepAliveS;
    packet.client_id = login.client_id;
    packet.user_name = login.user_name;
    packet.password = login.password;
    send(packet);
    return wait_until([this] { return connack_.has_value(); });
}

Result<> SourceBroker::connect(const SourceLogin& login) {
    if (try_version(login, mqtt::Version::k5)) {
        return {};
    }
    // An older broker says so in a form of its own, or just closes the connection.
    const bool may_be_older =
        is_open_ && (!connack_ || connack_ == mqtt::ReasonCode::kUnsupportedProtocolVersion);
    if (may_be_older && try_version(login, mqtt::Version::k311)) {
        return {};
    }
    if (is_open_ && !connack_) {
        fault_ += login.address.tls ? ". If it wants a client certificate, give --cert and --key"
                                    : ". If it has TLS on this port, write mqtts://";
    }
    return fail(fault_);
}

Result<SourceBroker::Answer> SourceBroker::ask(const Question& question) {
    question_ = &question;
    answer_ = {};
    has_all_ = false;
    unanswered_pings_ = 0;
    mqtt::Subscribe subscribe;
    subscribe.packet_id = 1;
    for (const std::string& filter : question.filters) {
        subscribe.subscriptions.push_back(
            {.filter = filter, .qos = std::min(question.qos, qos_max_)});
    }
    awaits_ack_ = true;
    send(subscribe);
    // The broker answers this when its queue for us is at its fullest.
    ping();
    wait_until([this] { return !awaits_ack_; });
    retained_at_ms_ = loop_.now_ms();
    const auto is_quiet = [&] {
        return has_all_ || loop_.now_ms() - retained_at_ms_ >= question.quiet_ms;
    };
    while (wait_until(is_quiet) && !has_all_) {
        // A broker that has only stalled sends the rest before it answers this.
        const std::uint64_t before = retained_count_;
        unsubscribe(std::array{std::string("causeway/never/subscribed")});
        if (retained_count_ == before) {
            answer_.dropped = unanswered_pings_ != 0;
            break;
        }
    }
    unsubscribe(question.filters);
    question_ = nullptr;
    return fault_.empty() ? Result<Answer>(answer_) : fail(fault_);
}

void SourceBroker::disconnect() {
    send(mqtt::Disconnect{});
    loop_.turn();
    stream_.reset();
}

void SourceBroker::unsubscribe(std::span<const std::string> filters) {
    mqtt::Unsubscribe packet;
    packet.packet_id = 2;
    packet.filters.assign(filters.begin(), filters.end());
    awaits_ack_ = true;
    send(packet);
    wait_until([this] { return !awaits_ack_; });
}

void SourceBroker::ping() {
    ++unanswered_pings_;
    send(mqtt::Pingreq{});
}

void SourceBroker::send(const mqtt::Packet& packet) {
    std::string bytes;
    if (!mqtt::encode(packet, version_, bytes)) {
        fault_ = "a name or a filter is longer than MQTT allows";
    } else if (fault_.empty()) {
        stream_->write(bytes);
        sent_at_ms_ = loop_.now_ms();
        loop_.again();
    }
}

bool SourceBroker::wait_until(const std::function<bool()>& done) {
    heard_at_ms_ = loop_.now_ms();
    while (fault_.empty() && !done()) {
        loop_.turn();
        const MonoMs now_ms = loop_.now_ms();
        const bool expects_answer = awaits_ack_ || !connack_;
        if (expects_answer && now_ms - heard_at_ms_ > kSourceSilenceMsMax) {
            fault_ = "it has not answered for 30 s";
        } else if (connack_ && now_ms - sent_at_ms_ > ping_after_ms_) {
            ping();
        }
    }
    return fault_.empty();
}

void SourceBroker::on_open(io::Stream& /*stream*/) { is_open_ = true; }

void SourceBroker::on_bytes(io::Stream& /*stream*/, std::string_view bytes) {
    heard_at_ms_ = loop_.now_ms();
    received_.append(bytes);
    std::string_view rest = received_;
    while (fault_.empty()) {
        const mqtt::DecodeResult result =
            mqtt::decode(rest, {.version = version_, .sender = mqtt::Sender::kServer});
        if (const auto* error = std::get_if<mqtt::DecodeError>(&result)) {
            fault_ = "what it sends is not MQTT (" + std::string(error->statement) + ")";
        }
        const auto* decoded = std::get_if<mqtt::Decoded>(&result);
        if (decoded == nullptr) {
            break;
        }
        take_packet(decoded->packet);
        rest.remove_prefix(decoded->consumed);
    }
    received_.erase(0, received_.size() - rest.size());
}

void SourceBroker::on_end(io::Stream& /*stream*/, io::StreamEnd end, std::string_view why) {
    if (!fault_.empty()) {
        return;
    }
    if (end == io::StreamEnd::kConnectFailed) {
        fault_ = std::string(why) + ". Check the address, and that the broker runs";
    } else if (end == io::StreamEnd::kTlsFailed) {
        fault_ = "TLS failed: " + std::string(why) +
                 ". Name its CA with --ca, and use a host name that its certificate has";
    } else {
        fault_ = "it has closed the connection";
    }
}

void SourceBroker::take_connack(const mqtt::Connack& connack) {
    connack_ = connack.reason_code;
    if (mqtt::is_error(connack.reason_code)) {
        fault_ = "it refuses the login (" +
                 std::string(mqtt::name(connack.reason_code, mqtt::PacketType::kConnack)) +
                 "). Check --user, --password-file and --client-id";
    }
    const mqtt::ConnackProperties& said = connack.properties;
    qos_max_ = said.maximum_qos;
    filter_bytes_max_ =
        std::min(said.maximum_packet_size.value_or(UINT32_MAX), kSourceSubscribeBytesMax) / 2;
    const std::uint16_t keep_alive_s = said.server_keep_alive_s.value_or(0);
    ping_after_ms_ = MonoMs{keep_alive_s == 0 ? kSourceKeepAliveS : keep_alive_s} * 500;
}

void SourceBroker::take_publish(const mqtt::Publish& publish) {
    if (publish.qos == 1) {
        send(mqtt::Puback{.packet_id = publish.packet_id});
    } else if (publish.qos == 2) {
        send(mqtt::Pubrec{.packet_id = publish.packet_id});
    }
    if (publish.retain && question_ != nullptr) {
        ++retained_count_;
        retained_at_ms_ = heard_at_ms_;
        has_all_ = question_->take(publish) || has_all_;
    }
}

void SourceBroker::take_packet(const mqtt::Packet& packet) {
    if (const auto* publish = std::get_if<mqtt::Publish>(&packet)) {
        take_publish(*publish);
    } else if (const auto* pubrel = std::get_if<mqtt::Pubrel>(&packet)) {
        send(mqtt::Pubcomp{.packet_id = pubrel->packet_id});
    } else if (const auto* connack = std::get_if<mqtt::Connack>(&packet)) {
        take_connack(*connack);
    } else if (const auto* suback = std::get_if<mqtt::Suback>(&packet)) {
        awaits_ack_ = false;
        answer_.refused = std::any_of(suback->reason_codes.begin(), suback->reason_codes.end(),
                                      [](mqtt::ReasonCode code) { return mqtt::is_error(code); });
    } else if (std::holds_alternative<mqtt::Unsuback>(packet)) {
        awaits_ack_ = false;
    } else if (std::holds_alternative<mqtt::Pingresp>(packet)) {
        unanswered_pings_ -= unanswered_pings_ != 0 ? 1 : 0;
    } else if (const auto* end = std::get_if<mqtt::Disconnect>(&packet)) {
        fault_ = "it has ended the connection (" +
                 std::string(mqtt::name(end->reason_code, mqtt::PacketType::kDisconnect)) + ")";
    }
}

}  // namespace causeway::root
