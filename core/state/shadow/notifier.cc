#include "core/state/shadow/notifier.h"

#include <utility>

#include "core/state/table/steps.h"

namespace causeway::state {

void ShadowNotifier::publish(const std::string& topic, Text text, std::uint8_t qos) {
    if (mark_.empty() && !fanout_.is_wanted(topic)) {
        return;
    }
    std::string body = mark_;
    append_body({}, text(), body);
    steps::note(context_, body, steps::Kind::kRepublished, {{}, topic});
    publish({.topic = topic, .body = body, .client_id = {}, .qos = qos});
}

void ShadowNotifier::publish(const Outgoing& message) {
    Outgoing own = message;
    own.from_event = context_.from_event;
    if (fanout_.deliver(own) != 0) {
        count_output(own.body.size());
    }
}

void ShadowNotifier::emit(EventKind kind, std::string_view device, const std::string& topic,
                          Text text) {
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

void ShadowNotifier::post(const shadow::Request& request) {
    std::string bytes;
    encode(request, bytes);
    post(request.subject, bytes);
}

void ShadowNotifier::post(std::string_view subject, std::string_view request) {
    if (context_.layout.owns(subject)) {
        own_.emplace_back(request);
        return;
    }
    PeerItem item;
    item.kind = PeerItemKind::kShadow;
    item.body = request;
    item.from_event = context_.from_event;
    peers_.append(context_.layout.owner(subject), item);
}

std::optional<std::string> ShadowNotifier::next_posted() {
    if (own_.empty()) {
        return std::nullopt;
    }
    std::string request = std::move(own_.front());
    own_.pop_front();
    return request;
}

bool ShadowNotifier::is_channel_busy(std::string_view subject) const {
    return !context_.layout.owns(subject) && peers_.busy(context_.layout.owner(subject));
}

}  // namespace causeway::state
