#include "gateway/devices/server/responders.h"

#include <algorithm>
#include <utility>

#include "gateway/devices/mqtt/encode.h"
#include "gateway/devices/server/connections.h"
#include "gateway/devices/server/sub_device_door.h"

namespace causeway::net {
namespace {

CommandTag tag_of(const Responder::Request& request) {
    return {transport::slot_of(request.nonce), transport::generation_of(request.nonce),
            request.token};
}

}  // namespace

Responders::Responders(Connections& connections) : connections_(connections) {}
Responders::~Responders() = default;

void Responders::add(std::unique_ptr<SubDeviceDoor> door) {
    sub_devices_ = std::move(door);
    add(*sub_devices_);
}

Responder* Responders::find(std::uint64_t nonce, std::string_view topic) const {
    Connection* connection = connections_.find_open(nonce);
    if (connection == nullptr) {
        return nullptr;
    }
    const auto found = std::ranges::find_if(
        all_, [&](const Responder* one) { return one->serves(*connection, topic); });
    return found == all_.end() ? nullptr : *found;
}

bool Responders::serves(std::uint64_t nonce, std::string_view topic) const {
    return find(nonce, topic) != nullptr;
}

// The connection lives until its request is acknowledged, and the loop's connections with it.
void Responders::on_request(Responder::Request request) {
    connections_.shared().loop.post([this, request = std::move(request)]() mutable {
        if (Responder* responder = find(request.nonce, request.topic)) {
            Connection& connection = *connections_.find_open(request.nonce);
            responder->on_request(connection, std::move(request));
        } else {
            connections_.on_result(tag_of(request), ResultCode::kInvalid, {});
        }
    });
}

void Responders::remove(std::uint64_t nonce) {
    for (Responder* one : all_) {
        one->remove(nonce);
    }
}

bool send_to_one(Connections& connections, std::uint64_t nonce, std::string_view topic,
                 std::string_view payload) {
    Connection* connection = connections.find_open(nonce);
    if (connection == nullptr || !connection->session().online()) {
        return false;
    }
    bool is_sent = false;
    connections.step(*connection, [&](session::Session& session, session::Effects& out) {
        const auto& terms = session.terms();
        const std::size_t before = out.bytes.size();
        is_sent =
            mqtt::encode(mqtt::Publish{.topic = topic, .payload = payload}, terms.version,
                         out.bytes) &&
            (terms.packet_bytes_max == 0 || out.bytes.size() - before <= terms.packet_bytes_max);
        if (!is_sent) {
            out.bytes.resize(before);
        }
    });
    return is_sent;
}

void acknowledge(Connections& connections, const Responder::Request& request) {
    connections.on_result(tag_of(request), ResultCode::kOk, {});
}

}  // namespace causeway::net
