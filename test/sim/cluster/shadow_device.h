// A device with shadows and commands, over MQTT. Its persistent session is in its own set and
// subscribes to all its topics, so it hears every answer, whoever has asked. A second connection
// has a client id of any set, as those of AWS's SDK have, and gets the retained requests each time.
// The device replies to a command at once, late, twice or never, and forges what the hub says.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>

#include "test/sim/cluster/probe.h"
#include "test/sim/cluster/shadow_notes.h"

namespace causeway::sim {

class ShadowDevice {
public:
    // It also publishes to the topics of its `neighbour`.
    ShadowDevice(ShadowNotes& notes, std::string key, std::string neighbour);

    void start() { act(); }
    [[nodiscard]] const std::string& key() const { return key_; }
    // Nobody may ask about it before.
    [[nodiscard]] bool has_subscribed() const { return own_.has_subscribed; }

private:
    using Acknowledged = std::function<void(bool accepted)>;
    struct Line {
        Line(ShadowNotes& notes, std::string client_id)
            : probe(notes.world, notes.fleet, std::move(client_id)) {}
        Probe probe;
        bool is_online = false;
        bool has_subscribed = false;
        TimeUs connected_at = 0;
        TimeUs answered_at = 0;  // when it last had nothing to wait for
        std::map<std::uint16_t, Acknowledged> waiting;
    };

    void act();
    void keep_connected(Line& line);
    void publish(Line& line, const std::string& topic, const std::string& payload, std::uint8_t qos,
                 Acknowledged acknowledged);
    void ask(Line& line);
    void forge(Line& line);
    void plan_replies(const std::string& id);
    void reply(const std::string& id, const std::string& state);
    void take(Line& line, const mqtt::Packet& packet);
    void hear(Line& line, const mqtt::Publish& message);

    ShadowNotes& notes_;
    World& world_;
    std::string key_;
    std::string neighbour_;
    Line own_;
    Line second_;
};

}  // namespace causeway::sim
