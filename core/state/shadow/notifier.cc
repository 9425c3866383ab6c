#include "core/state/shadow/notifier.h"

#include <utility>

#include "core/state/table/steps.h"

namespace causeway::state {

void ShadowNotifier::publish(const std::string& topic, PayloadMaker text, std::uint8_t qos) {
    if (trace_id_body_prefix_.empty() && !fanout_.has_subscribers(topic)) {
        return;
    }
    std::string body = trace_id_body_prefix_;
    append_body({}, text(), body);
    steps::trace_step(context_, body, steps::Kind::kRepublished, {{}, topic});
    publish({.topic = topic, .body = body, .client_id = {}, .qos = qos});
}

void ShadowNotifier::publish(const Outgoing& message) {
    Outgoing own = message;
    own.from_event = context_.from_event;
    if (fanout_.deliver(own) != 0) {
        count_output_bytes(own.body.size());
    }
}

void ShadowNotifier::emit_event(EventKind kind, std::string_view device, const std::string& topic,
                                PayloadMaker text) {
    if (!context_.wants(kind)) {
        return;
    }
    const std::string body = make_body({}, text());
    Event event;
    event.kind = kind;
    event.client_id = device;
    event.topic = topic;
    event.body = body;
    event.qos = 1;
    queues_.emit(event);
}

void ShadowNotifier::send_request(const shadow::Request& request) {
    std::string bytes;
    encode(request, bytes);
    send_request(request.subject, bytes);
}

void ShadowNotifier::send_request(std::string_view subject, std::string_view encoded) {
    if (context_.layout.owns(subject)) {
        requests_for_this_set_.emplace_back(encoded);
        return;
    }
    PeerItem item;
    item.kind = PeerItemKind::kShadow;
    item.body = encoded;
    item.from_event = context_.from_event;
    peers_.append(context_.layout.owner(subject), item);
}

std::optional<std::string> ShadowNotifier::take_request_for_this_set() {
    if (requests_for_this_set_.empty()) {
        return std::nullopt;
    }
    std::string request = std::move(requests_for_this_set_.front());
    requests_for_this_set_.pop_front();
    return request;
}

bool ShadowNotifier::is_peer_channel_nearly_full(std::string_view subject) const {
    return !context_.layout.owns(subject) && peers_.busy(context_.layout.owner(subject));
}

}  // namespace causeway::state
