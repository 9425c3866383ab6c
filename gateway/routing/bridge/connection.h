// One MQTT connection to the other broker, from CONNECT to its end. It never connects again.
// Its loop's thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/io/loop.h"
#include "core/io/tcp_stream.h"
#include "gateway/routing/bridge/wire.h"
#include "rules/destination/destination.h"

namespace causeway::bridge {

struct Login {
    std::string client_id;
    bool persistent = false;
    std::uint32_t packet_bytes_max = 1U << 20U;  // of incoming packets
};

// The head of the PUBLISH that `bytes` begin with, without any check of its topic. Nothing: more
// bytes are needed. Precondition: they begin with a PUBLISH.
struct PassedOver {
    mqtt::Publish head;
    std::size_t size = 0;  // of the whole packet; 0: not even its head makes sense
};
[[nodiscard]] std::optional<PassedOver> head_of_publish(std::string_view bytes);

class Connection final : public Wire, private io::StreamOwner {
public:
    // A listener must not destroy the connection.
    class Listener {
    public:
        virtual ~Listener() = default;
        // Gets every packet but CONNACK, PINGRESP and DISCONNECT.
        virtual void on_packet(const mqtt::Packet& packet) = 0;
        // Gets a PUBLISH that is too large or malformed. The connection goes on after it.
        virtual void on_unfit(const mqtt::Publish& /*head*/, std::string_view /*why*/) {}
    };
    enum class Stage : std::uint8_t { kConnecting, kOpen, kAccepted };

    // `options` and `listener` must outlive the connection. The TLS files are read now.
    Connection(io::Loop& loop, const rules::DestinationOptions& options, const Login& login,
               Listener& listener);
    // Effect: DISCONNECT goes out with the loop's next turn.
    ~Connection() override;
    Connection(const Connection&) = delete;
    Connection& operator=(const Connection&) = delete;

    void send(const mqtt::Packet& packet) override;
    std::uint64_t ping() override;
    // Effect: keeps the connection alive, and ends it if the broker is silent. Call it often.
    void tick();
    // Effect: the broker's silence counts from now, since a PINGREQ may wait behind other bytes.
    void line_moves() { waits_since_ = loop_.now_ms(); }
    // Effect: while `held`, nothing is read, and the broker's silence does not count.
    void hold(bool held);

    [[nodiscard]] bool works() const { return stage_ == Stage::kAccepted && !end_; }
    // Why the connection has ended, as an outcome to retry.
    [[nodiscard]] const std::optional<rules::DeliveryOutcome>& end() const { return end_; }
    // Whether the broker has ended the connection in a way that a message may have caused.
    [[nodiscard]] bool may_blame_message() const { return may_blame_; }
    [[nodiscard]] const Offer& offer() const { return offer_; }
    [[nodiscard]] bool session_present() const { return session_present_; }
    [[nodiscard]] std::uint64_t pongs() const { return pongs_; }
    // The TLS version and cipher.
    [[nodiscard]] const std::string& tls() const { return tls_; }

private:
    void on_open(io::Stream& stream) override;
    void on_bytes(io::Stream& stream, std::string_view bytes) override;
    void on_writable(io::Stream& /*stream*/) override {}
    void on_end(io::Stream& stream, io::StreamEnd end, std::string_view why) override;

    // Handles the first packet of `bytes` and returns its size; 0: none was handled.
    std::size_t read(std::string_view bytes);
    void take(const mqtt::Packet& packet);
    void take_connack(const mqtt::Connack& connack);
    void fail(std::string reason, std::string remedy, bool may_blame = false);

    io::Loop& loop_;
    const rules::DestinationOptions& options_;
    Login login_;
    Listener& listener_;
    mqtt::Version version_;
    io::StreamPtr stream_;
    Stage stage_ = Stage::kConnecting;  // the furthest that the connection has reached
    std::optional<rules::DeliveryOutcome> end_;
    bool may_blame_ = false;
    bool held_ = false;
    bool session_present_ = false;
    Offer offer_;
    std::string tls_;
    std::string received_;
    std::size_t to_skip_ = 0;  // bytes left of a packet that is skipped
    MonoMs ping_after_ms_;
    MonoMs sent_at_ = 0;
    MonoMs waits_since_;  // time of the broker's last bytes, or of the first PINGREQ after them
    std::uint64_t pings_ = 0;
    std::uint64_t pongs_ = 0;
};

[[nodiscard]] mqtt::Version version_of(const rules::SinkSettings& settings);

}  // namespace causeway::bridge
