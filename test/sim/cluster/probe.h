// A plain MQTT 5.0 client for the rounds of rounds.h and for shadow_device.h. It writes several
// packets at once, waits for no answer, acknowledges what it gets, and never connects again by
// itself.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "test/sim/cluster/device.h"

namespace causeway::sim {

class Probe final : public SocketOwner {
public:
    struct Login {
        std::uint32_t expiry_s = 0;
        std::uint16_t receive_maximum = 100;
        TimeUs read_delay = 0;
        std::string will_topic{};  // empty: no will. Its payload is "will".
        std::string device{};      // that it logs in as; empty: none
        bool will_retain = false;
    };
    struct Got {
        std::string topic;
        std::string payload;
    };

    Probe(World& world, Fleet& fleet, std::string client_id)
        : world_(world), fleet_(fleet), client_id_(std::move(client_id)) {}
    ~Probe() override { let_go(); }
    Probe(const Probe&) = delete;
    Probe& operator=(const Probe&) = delete;

    // These add a packet to the next write(). A connection that stands is left to be taken over.
    Probe& connect(const Login& login);
    Probe& subscribe(const std::string& filter, std::uint8_t qos);
    Probe& unsubscribe(const std::string& filter);
    Probe& publish(const std::string& topic, const std::string& payload, std::uint8_t qos,
                   bool retain = false);
    void write(TimeUs delay = 0);
    // Effect: closes the socket without a DISCONNECT.
    void cut();

    [[nodiscard]] bool answered() const { return answers_due_ == 0; }
    // It was refused something, or closed.
    [[nodiscard]] bool broken() const { return broken_; }
    [[nodiscard]] std::size_t refusals() const { return refusals_; }
    [[nodiscard]] bool has(const std::string& payload) const;
    [[nodiscard]] bool connected() const { return socket_ != nullptr; }
    // Of the last packet that has one.
    [[nodiscard]] std::uint16_t packet_id() const { return packet_id_; }
    std::vector<Got> got;
    bool may_be_refused = false;                         // A refusal does not make it broken().
    std::function<void(const mqtt::Packet&)> on_packet;  // null: nobody else is told

    void on_bytes(std::uint64_t connection, std::string_view bytes) override;
    void on_closed(std::uint64_t connection) override;

private:
    void add(const mqtt::Packet& packet);
    void take(const mqtt::Packet& packet);
    void answer(mqtt::ReasonCode code);
    void let_go();

    World& world_;
    Fleet& fleet_;
    std::string client_id_;
    SocketPtr socket_;
    std::string unwritten_;
    std::string unread_;
    std::uint16_t packet_id_ = 0;
    std::uint32_t answers_due_ = 0;
    std::size_t refusals_ = 0;
    bool broken_ = false;
};

}  // namespace causeway::sim
