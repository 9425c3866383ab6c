// An MQTT connection to the broker from which `causeway migrate retained` reads. It waits for each
// answer, on a loop of its own, and acknowledges what it gets at once. One thread.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>

#include "core/base/result.h"
#include "core/io/loop.h"
#include "core/io/tcp_stream.h"
#include "core/io/timer.h"
#include "gateway/devices/mqtt/packet.h"

namespace causeway::root {

struct SourceLogin {
    io::ConnectOptions address{};
    std::string client_id;
    std::optional<std::string> user_name;
    std::optional<std::string> password;
};

// Every error is one line that says what happened to the connection, which is then over.
class SourceBroker final : private io::StreamOwner {
public:
    struct Question {
        std::span<const std::string> filters;
        std::uint8_t qos = 0;
        // MQTT does not mark the last retained message. All count as received when the broker has
        // sent none for this long, and then answers a request without sending one first.
        std::uint32_t quiet_ms = 0;
        // Called with each message that has RETAIN. Returns whether it was the last one expected.
        std::function<bool(const mqtt::Publish&)> take;
    };
    struct Answer {
        bool refused = false;  // The broker has refused a filter.
        bool dropped =
            false;  // The broker has lost an answer, as mosquitto does with a full queue.
    };

    SourceBroker();

    // Effect: connects with MQTT 5.0, or with 3.1.1 if the broker does not know that.
    Result<> connect(const SourceLogin& login);
    // Effect: subscribes, hands over the retained messages, and unsubscribes.
    Result<Answer> ask(const Question& question);
    void disconnect();

    [[nodiscard]] bool speaks_version_5() const { return version_ == mqtt::Version::k5; }
    // How many bytes the filters of one Question may have together.
    [[nodiscard]] std::size_t filter_bytes_max() const { return filter_bytes_max_; }

private:
    void on_open(io::Stream& stream) override;
    void on_bytes(io::Stream& stream, std::string_view bytes) override;
    void on_writable(io::Stream& /*stream*/) override {}
    void on_end(io::Stream& stream, io::StreamEnd end, std::string_view why) override;

    bool try_version(const SourceLogin& login, mqtt::Version version);
    void take_connack(const mqtt::Connack& connack);
    void take_publish(const mqtt::Publish& publish);
    void take_packet(const mqtt::Packet& packet);
    void send(const mqtt::Packet& packet);
    void ping();
    void unsubscribe(std::span<const std::string> filters);
    // False: the connection is over, or has been silent for too long.
    bool wait_until(const std::function<bool()>& done);

    io::Loop loop_;
    io::Timer tick_;  // It ends each turn soon, so that waiting can look at the clock.
    io::StreamPtr stream_;
    mqtt::Version version_ = mqtt::Version::k5;
    std::string received_;
    std::string fault_;
    bool is_open_ = false;
    std::optional<mqtt::ReasonCode> connack_;
    std::uint8_t qos_max_ = 2;
    std::size_t filter_bytes_max_ = 0;
    MonoMs ping_after_ms_ = 0;
    MonoMs sent_at_ms_ = 0;
    MonoMs heard_at_ms_ = 0;
    std::uint32_t unanswered_pings_ = 0;
    bool awaits_ack_ = false;

    const Question* question_ = nullptr;
    Answer answer_;
    bool has_all_ = false;
    std::uint64_t retained_count_ = 0;
    MonoMs retained_at_ms_ = 0;
};

}  // namespace causeway::root
