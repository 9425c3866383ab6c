// Converts between the events of this module and those that a set keeps of a registered device
// (core/message/device_history.h). Pure; any thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/message/device_history.h"
#include "gateway/access/history/history.h"

namespace causeway::history {

// What DeviceEvent::details holds.
struct EventDetails {
    std::string_view node{};
    std::string_view listener{};
    std::uint8_t code = 0;
    Client client{};
    bool client_id_cut = false;
    bool detail_cut = false;
    std::string_view detail{};
    auth::Objection objection{};
    std::string_view matched{};
};

void fields(auto& a, flat::Is<EventDetails> auto& v) {
    a.string("node", v.node);
    a.string("listener", v.listener);
    a.fixed("reason code", v.code);
    a.packed(flat::bits<0x07>("protocol (unknown, 3.1, 3.1.1, 5.0, HTTP, CoAP)", v.client.protocol),
             flat::bits<0x08>("WebSocket", v.client.websocket),
             flat::bits<0x30>("login (none, device, user)", v.client.login),
             flat::bits<0x40>("the client id is cut", v.client_id_cut),
             flat::bits<0x80>("the detail is cut", v.detail_cut));
    a.check("one of these",
            v.client.protocol <= Client::Protocol::kCoap && v.client.login <= Client::Login::kUser);
    a.string("detail, or the topic that was denied", v.detail);
    a.trailing("a permission has objected", v.objection.kind != auth::Objection::Kind::kNone, [&] {
        a.packed(flat::bits<0x07>("kind (as in objection.h)", v.objection.kind),
                 flat::bits<0x18>("source (listener, product, device, login)", v.objection.source),
                 flat::bits<0x60>("QoS", v.objection.qos),
                 flat::bits<0x80>("retain", v.objection.retain));
        a.fixed("number of the permission", v.objection.permission);
        a.string("its filter", v.matched);
    });
}

// The note as a set keeps it, without a time. The result has views into the note and into
// `details`, which is overwritten.
[[nodiscard]] DeviceEvent lasting_event_of(const Note& note, std::string_view node,
                                           std::string& details);
// The reverse, for an event of the device with this key.
[[nodiscard]] Event event_of(const DeviceEvent& stored, std::string_view device);

}  // namespace causeway::history
