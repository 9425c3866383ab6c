#include "gateway/routing/bridge/connection.h"

#include <algorithm>
#include <utility>

#include <openssl/ssl.h>

#include "certs/context.h"
#include "gateway/devices/mqtt/decode.h"
#include "gateway/devices/mqtt/encode.h"

namespace causeway::bridge {
namespace {

constexpr std::uint16_t kOurReceiveMaximum = 1'024;
// A broker of 3.1.1 does not say what it takes. These are the limits of AWS IoT and of mosquitto,
// which acknowledges and drops what is beyond its own.
constexpr Offer kUnspokenOffer{.receive_maximum = 100, .unreleased_max = 20};

Result<io::ConnectOptions> address_of(const rules::DestinationOptions& options) {
    const rules::SinkSettings& settings = options.settings;
    io::ConnectOptions address{settings.text("host"),
                               static_cast<std::uint16_t>(settings.number("port")), nullptr,
                               settings.text("server_name")};
    if (!options.tls.on) {
        return address;
    }
    auto context = certs::make_client_context({.ca = options.tls.ca_file,
                                               .certificate = options.tls.cert_file,
                                               .private_key = options.tls.key_file,
                                               .insecure = !options.tls.verify});
    if (!context) {
        return tl::unexpected(context.error());
    }
    address.tls = std::move(*context);
    if (const std::string& alpn = settings.text("alpn"); !alpn.empty()) {
        std::vector<unsigned char> list{static_cast<unsigned char>(alpn.size())};
        list.insert(list.end(), alpn.begin(), alpn.end());
        if (SSL_CTX_set_alpn_protos(address.tls.get(), list.data(),
                                    static_cast<unsigned>(list.size())) != 0) {
            return fail("cannot offer the 'alpn'");
        }
    }
    return address;
}

// No Maximum Packet Size is named, because the broker would then drop larger messages unnoticed.
mqtt::Connect connect_of(const rules::SinkSettings& settings, const Login& login) {
    mqtt::Connect packet;
    packet.version = version_of(settings);
    packet.clean_start = !login.persistent;
    packet.keep_alive_s = static_cast<std::uint16_t>(settings.number("keep_alive_s"));
    packet.client_id = login.client_id;
    if (!settings.text("user").empty()) {
        packet.user_name = settings.text("user");
    }
    if (!settings.text("password").empty()) {
        packet.password = settings.text("password");
    }
    if (login.persistent) {
        packet.properties.session_expiry_interval_s = settings.number("session_expiry_s");
        packet.properties.receive_maximum = kOurReceiveMaximum;
        packet.bridge = packet.version != mqtt::Version::k5 && settings.flag("bridge_flag");
    }
    return packet;
}

std::string remedy_for_login(const rules::DestinationOptions& options, const Login& login) {
    const mqtt::Connect sent = connect_of(options.settings, login);
    return std::string("check 'user', 'password', 'protocol' and ") +
           (options.tls.on ? "the client certificate" : "whether the port has TLS") +
           ", and that the client id " + login.client_id + " is allowed" +
           (sent.bridge ? R"(; some brokers need "bridge_flag": false)" : "");
}

}  // namespace

mqtt::Version version_of(const rules::SinkSettings& settings) {
    return settings.text("protocol") == "5.0" ? mqtt::Version::k5 : mqtt::Version::k311;
}

std::optional<PassedOver> head_of_publish(std::string_view bytes) {
    const auto byte = [bytes](std::size_t at) -> std::size_t {
        return at < bytes.size() ? static_cast<unsigned char>(bytes[at]) : 0;
    };
    std::size_t at = 1;
    std::size_t remaining = 0;
    for (bool more = true; more; ++at) {
        if (at > 4) {
            return PassedOver{};
        }
        remaining |= (byte(at) & 0x7FU) << (7 * (at - 1));
        more = byte(at) >= 0x80;
    }
    PassedOver over{{}, at + remaining};
    over.head.qos = static_cast<std::uint8_t>(byte(0) >> 1U & 3U);
    const std::size_t topic_end = at + 2 + (byte(at) << 8U | byte(at + 1));
    const std::size_t head_end = topic_end + (over.head.qos == 0 ? 0 : 2);
    if (bytes.size() < std::min(head_end, over.size)) {
        return std::nullopt;
    }
    if (head_end > over.size || over.head.qos == 3) {
        return PassedOver{};
    }
    over.head.topic = bytes.substr(at + 2, topic_end - at - 2);
    if (over.head.qos != 0) {
        over.head.packet_id =
            static_cast<std::uint16_t>(byte(topic_end) << 8U | byte(topic_end + 1));
    }
    return over;
}

Connection::Connection(io::Loop& loop, const rules::DestinationOptions& options, const Login& login,
                       Listener& listener)
    : loop_(loop),
      options_(options),
      login_(login),
      listener_(listener),
      version_(version_of(options.settings)),
      ping_after_ms_(MonoMs{options.settings.number("keep_alive_s")} * 500),
      waits_since_(loop.now_ms()) {
    const auto address = address_of(options);
    if (!address) {
        fail("tls: " + address.error().message, "fix the files that 'tls' names");
        return;
    }
    stream_ = io::TcpStream::connect(loop_, *address, *this);
    send(connect_of(options.settings, login_));
}

Connection::~Connection() {
    if (works()) {
        send(mqtt::Disconnect{});
        io::TcpStream::close_after_flush(std::move(stream_));
    }
}

void Connection::send(const mqtt::Packet& packet) {
    std::string bytes;
    if (!mqtt::encode(packet, version_, bytes)) {
        fail("login: the password is longer than MQTT allows", "check the file that has it");
    } else if (!end_) {
        stream_->write(bytes);
        sent_at_ = loop_.now_ms();
        loop_.again();
    }
}

std::uint64_t Connection::ping() {
    waits_since_ = pings_ == pongs_ ? loop_.now_ms() : waits_since_;
    send(mqtt::Pingreq{});
    return ++pings_;
}

void Connection::tick() {
    const MonoMs now = loop_.now_ms();
    waits_since_ = held_ ? now : waits_since_;
    const bool waits = stage_ != Stage::kAccepted || pings_ != pongs_;
    if (waits && now - waits_since_ >= options_.timeout_ms) {
        fail("timeout: the broker has not answered for " + std::to_string(options_.timeout_ms) +
                 " ms",
             "check the broker and the way to it");
    } else if (works() && (now - sent_at_ >= ping_after_ms_ ||
                           (!waits && now - waits_since_ >= ping_after_ms_))) {
        ping();
    }
}

void Connection::hold(bool held) {
    if (works() && std::exchange(held_, held) != held) {
        held ? stream_->pause_reading() : stream_->resume_reading();
    }
}

void Connection::fail(std::string reason, std::string remedy, bool may_blame) {
    if (!end_) {
        end_ = rules::to_retry(std::move(reason), std::move(remedy));
        may_blame_ = may_blame && stage_ == Stage::kAccepted;
        stream_.reset();
    }
}

void Connection::on_open(io::Stream& stream) {
    stage_ = Stage::kOpen;
    if (const io::TlsSession* session = stream.tls()) {
        tls_.append(session->version()).append(", ").append(session->cipher());
    }
}

void Connection::on_end(io::Stream& /*stream*/, io::StreamEnd end, std::string_view why) {
    const std::string words(why);
    if (end == io::StreamEnd::kConnectFailed) {
        fail("connect: " + words, "check 'host' and 'port', and that the broker runs");
    } else if (stage_ == Stage::kAccepted) {
        fail("connection: the broker has closed it",
             "look at its log; another client may have the id " + login_.client_id, true);
    } else if (end == io::StreamEnd::kTlsFailed || stage_ == Stage::kConnecting) {
        fail("tls: " + words,
             "check that the port has TLS, that 'ca_file' has the broker's CA and its certificate "
             "the 'host', and whether it wants a client certificate");
    } else {
        fail("login: the broker has closed the connection without an answer",
             remedy_for_login(options_, login_));
    }
}

void Connection::on_bytes(io::Stream& /*stream*/, std::string_view bytes) {
    waits_since_ = loop_.now_ms();
    received_.append(bytes);
    std::string_view rest = received_;
    while (!end_ && !rest.empty() && (to_skip_ != 0 || (to_skip_ = read(rest)) != 0)) {
        const std::size_t here = std::min(to_skip_, rest.size());
        rest.remove_prefix(here);
        to_skip_ -= here;
    }
    received_.erase(0, received_.size() - rest.size());
}

std::size_t Connection::read(std::string_view bytes) {
    const mqtt::DecodeResult result =
        mqtt::decode(bytes, {version_, mqtt::Sender::kServer, login_.packet_bytes_max});
    if (const auto* decoded = std::get_if<mqtt::Decoded>(&result)) {
        take(decoded->packet);
        return decoded->consumed;
    }
    const auto* error = std::get_if<mqtt::DecodeError>(&result);
    if (error == nullptr) {
        return 0;
    }
    // The broker would send it again on every new connection.
    const bool passes = stage_ == Stage::kAccepted && error->type == mqtt::PacketType::kPublish;
    const auto over = passes ? head_of_publish(bytes) : PassedOver{};
    if (over && over->size != 0) {
        listener_.on_unfit(over->head, error->reason_code == mqtt::ReasonCode::kPacketTooLarge
                                           ? "it is larger than limits.packet_bytes_max"
                                           : "it is malformed, or has too many properties");
    } else if (over) {
        fail("protocol: the answer is not MQTT " + options_.settings.text("protocol") + " (" +
                 std::string(error->statement) + ")",
             "check 'port', 'tls' and 'protocol'", true);
    }
    return over ? over->size : 0;
}

void Connection::take(const mqtt::Packet& packet) {
    if (const auto* connack = std::get_if<mqtt::Connack>(&packet)) {
        take_connack(*connack);
    } else if (const auto* last = std::get_if<mqtt::Disconnect>(&packet)) {
        const bool taken = last->reason_code == mqtt::ReasonCode::kSessionTakenOver;
        fail("connection: the broker has ended it: " + reason_text(last->reason_code,
                                                                   mqtt::PacketType::kDisconnect,
                                                                   last->properties.reason_string),
             taken ? "another client has the id " + login_.client_id : "look at its log",
             blames_message(last->reason_code));
    } else if (std::holds_alternative<mqtt::Pingresp>(packet)) {
        pongs_ = std::min(pongs_ + 1, pings_);
    } else if (stage_ == Stage::kAccepted) {
        listener_.on_packet(packet);
    }
}

void Connection::take_connack(const mqtt::Connack& connack) {
    const mqtt::ConnackProperties& said = connack.properties;
    if (mqtt::is_error(connack.reason_code)) {
        return fail("login: " + reason_text(connack.reason_code, mqtt::PacketType::kConnack,
                                            said.reason_string),
                    remedy_for_login(options_, login_));
    }
    stage_ = Stage::kAccepted;
    session_present_ = connack.session_present;
    offer_ = version_ != mqtt::Version::k5
                 ? kUnspokenOffer
                 : Offer{said.receive_maximum,
                         said.receive_maximum,
                         said.maximum_qos,
                         said.retain_available,
                         said.maximum_packet_size.value_or(mqtt::kPacketBytesMax),
                         said.subscription_identifier_available};
    if (const std::uint16_t seconds = said.server_keep_alive_s.value_or(0); seconds != 0) {
        ping_after_ms_ = MonoMs{seconds} * 500;
    }
}

}  // namespace causeway::bridge
