#include "gateway/routing/router/qos0_refusals.h"

#include "core/message/command.h"

namespace causeway::router {

void Qos0Refusals::start(std::size_t events_max, std::uint64_t seed) {
    const std::lock_guard lock(mutex_);
    events_.emplace(events_max, seed);
}

void Qos0Refusals::add(std::string_view client_id, std::string_view outputs, MonoMs now) {
    history::Note note{.kind = history::Kind::kDenied,
                       .cause = history::Cause::kNotStored,
                       .client_id = client_id,
                       .time_ms = now};
    ByteReader in(outputs);
    if (RouteOutput first; is_rejected(outputs) && next_route_output(in, first)) {
        note.cause = history::Cause::kRejected;
        note.detail = first.key;
    }
    add(note);
}

void Qos0Refusals::add_unserved(std::string_view client_id, std::string_view topic, MonoMs now) {
    history::Note note{.kind = history::Kind::kDenied,
                       .cause = history::Cause::kUnservedTopic,
                       .client_id = client_id,
                       .time_ms = now};
    note.detail = topic;
    add(note);
}

void Qos0Refusals::add(const history::Note& note) {
    const std::lock_guard lock(mutex_);
    if (events_ && !note.client_id.empty()) {
        events_->add(note);
    }
}

std::vector<history::Event> Qos0Refusals::of(std::string_view client_id) const {
    const std::lock_guard lock(mutex_);
    return events_ ? events_->of(client_id) : std::vector<history::Event>{};
}

std::vector<history::Event> Qos0Refusals::denials(std::string_view prefix,
                                                  std::size_t limit) const {
    const std::lock_guard lock(mutex_);
    return events_ ? events_->denials(prefix, limit) : std::vector<history::Event>{};
}

}  // namespace causeway::router
