#include "gateway/devices/server/seen_reports.h"

#include <algorithm>
#include <iterator>

namespace causeway::net {
namespace {

SeenCertificate as_reported(const SeenReports::Certificate& shown, MonoMs now) {
    return {{reinterpret_cast<const char*>(shown.fingerprint.data()), shown.fingerprint.size()},
            shown.ends_s,
            shown.shown_at ? now - *shown.shown_at : SeenCertificate::kLongAgo};
}

// Events that were sent before come first, whichever of the two has them.
std::string merged_events(std::string_view held, std::string_view added) {
    DeviceEvents all;
    decode_events(held, all);
    decode_events(added, all);
    DeviceEvents merged;
    merged.reserve(all.size());
    std::ranges::copy_if(all, std::back_inserter(merged),
                         [](const DeviceEvent& event) { return event.report != 0; });
    for (const DeviceEvent& event : all) {
        if (event.report == 0) {
            add_event(merged, event);
        }
    }
    for (const DeviceEvent& event : all) {
        trim_ring(merged, event.ring(), SeenReports::kEventsOfRingMax);
    }
    return encode_events(merged);
}

// An event that is sent again keeps its number, by which the set knows it.
std::string numbered_events(std::string_view bytes, std::uint64_t report) {
    DeviceEvents events;
    decode_events(bytes, events);
    for (DeviceEvent& event : events) {
        event.report = event.report == 0 ? report : event.report;
    }
    return encode_events(events);
}

}  // namespace

void SeenReports::note(std::string_view key, const DeviceEvent& event) {
    const bool is_connected = event.kind != DeviceEvent::Kind::kRefused;
    add(key,
        {is_connected ? std::optional(event.last_ms) : std::nullopt, nullptr,
         encode_events({&event, 1}), !event.is_proven},
        event.last_ms);
}

void SeenReports::add(std::string_view key, Sighting seen, MonoMs now) {
    ForSet& reports = sets_[submitter_->home(key)];
    if (!reports.waits()) {
        reports.due_at = now + kPauseMs;
    }
    // Strangers get only half of the room.
    if (!seen.events.empty() && event_bytes_ >= kEventBytesMax / (seen.is_unproven ? 2 : 1)) {
        dropped_ += seen.is_unproven ? 0 : 1;
        seen.events.clear();
    }
    auto& waiting = (seen.is_unproven ? reports.unproven : reports.proven).waiting;
    const auto place = waiting.lower_bound(key);
    if (place != waiting.end() && place->first == key) {
        Sighting& known = place->second;
        known.at = std::max(known.at, seen.at);
        if (seen.certificate &&
            (!known.certificate || seen.certificate->shown_at >= known.certificate->shown_at)) {
            known.certificate = std::move(seen.certificate);
        }
        if (!seen.events.empty()) {
            event_bytes_ -= known.events.size();
            known.events = known.events.empty() ? std::move(seen.events)
                                                : merged_events(known.events, seen.events);
            event_bytes_ += known.events.size();
        }
    } else if (seen.is_unproven ? unproven_waiting_ < kUnprovenWaitingMax
                                : waiting_ < kWaitingMax) {
        ++(seen.is_unproven ? unproven_waiting_ : waiting_);
        event_bytes_ += seen.events.size();
        waiting.emplace_hint(place, std::string(key), std::move(seen));
    } else {
        dropped_ += seen.is_unproven ? 0 : 1;
    }
}

void SeenReports::send(MonoMs now) {
    for (auto& [set, reports] : sets_) {
        if (!reports.wants_to_send() || (reports.due_at > now && !hurries_)) {
            continue;
        }
        if (submitter_->available(set) && (hurries_ || submitter_->has_room(set))) {
            send_to(set, reports, now);
        } else if (hurries_) {
            dropped_ += reports.proven.waiting.size();
            while (reports.waits()) {
                take_next(reports.proven.waiting.empty() ? reports.unproven : reports.proven);
            }
        } else {
            reports.due_at = now + kPauseMs;
        }
    }
}

std::pair<std::string, SeenReports::Sighting> SeenReports::take_next(Line& line) {
    const auto after = line.waiting.upper_bound(line.cursor);
    const auto next = after == line.waiting.end() ? line.waiting.begin() : after;
    line.cursor = next->first;
    Sighting seen = std::move(next->second);
    line.waiting.erase(next);
    --(seen.is_unproven ? unproven_waiting_ : waiting_);
    event_bytes_ -= seen.events.size();
    return {line.cursor, std::move(seen)};
}

void SeenReports::fill(GroupId set, Line& line, std::size_t count, MonoMs now) {
    constexpr std::size_t kBytesOfLineMax = 256U << 10;
    std::size_t bytes = 0;
    for (count = std::min(count, line.waiting.size()); count != 0 && bytes < kBytesOfLineMax;
         --count) {
        auto [key, seen] = take_next(line);
        bytes += seen.events.size();
        if (submitter_->home(key) == set) {
            sets_.at(set).in_flight.emplace_back(std::move(key), std::move(seen));
        } else {  // A split has moved the device since it was noted.
            add(key, std::move(seen), now);
        }
    }
}

void SeenReports::send_to(GroupId set, ForSet& reports, MonoMs now) {
    constexpr std::size_t kUnprovenPlacesMin = 16;
    const std::size_t reserved = std::min(reports.unproven.waiting.size(), kUnprovenPlacesMin);
    fill(set, reports.proven, DevicesSeen::kDevicesMax - reserved, now);
    fill(set, reports.unproven, DevicesSeen::kDevicesMax - reports.in_flight.size(), now);
    if (reports.in_flight.empty()) {
        return;
    }
    DevicesSeen command;
    command.devices.reserve(reports.in_flight.size());
    command.clock_ms = now;
    ++last_report_;
    for (auto& [key, seen] : reports.in_flight) {
        if (seen.certificate) {
            command.certificates.resize(reports.in_flight.size());
            command.certificates[command.devices.size()] = as_reported(*seen.certificate, now);
        }
        if (!seen.events.empty()) {
            seen.events = numbered_events(seen.events, last_report_);
            command.events.resize(reports.in_flight.size());
            command.events[command.devices.size()] = seen.events;
        }
        command.devices.push_back({key, seen.at ? now - *seen.at : SeenDevice::kNotConnected});
    }
    std::string bytes;
    encode(CommandHeader{}, command, bytes);
    reports.sent_at = now;
    ++commands_in_flight_;
    submitter_->submit_to(set, bytes, CommandTag{kSlot, 1, set.value()});
}

void SeenReports::on_result(const CommandTag& tag, std::optional<ResultCode> code, MonoMs now) {
    constexpr MonoMs kPauseInAnswers = 10;
    ForSet& reports = sets_.at(GroupId(static_cast<std::uint32_t>(tag.token)));
    auto sent = std::exchange(reports.in_flight, {});
    --commands_in_flight_;
    const bool done = code == ResultCode::kOk;
    if (!done && hurries_ && code != ResultCode::kMoved) {
        dropped_ += sent.size();
    } else if (!done) {
        for (auto& [key, seen] : sent) {
            add(key, std::move(seen), now);
        }
    }
    const bool is_behind = done && reports.proven.waiting.size() >= DevicesSeen::kDevicesMax;
    const MonoMs short_pause =
        std::clamp<MonoMs>(kPauseInAnswers * (now - reports.sent_at), kPauseMinMs, kPauseMs);
    reports.due_at = now + (is_behind ? short_pause : kPauseMs);
}

// After a split the note may still be with the former set.
bool SeenReports::holds(std::string_view key) const {
    return std::ranges::any_of(sets_, [key](const auto& set) {
        const auto& waiting = set.second.proven.waiting;
        const auto is_its = [key](const auto& one) { return one.first == key && one.second.at; };
        const auto found = waiting.find(key);
        return (found != waiting.end() && is_its(*found)) ||
               std::ranges::any_of(set.second.in_flight, is_its);
    });
}

MonoMs SeenReports::deadline() const {
    MonoMs first = 0;
    for (const auto& [set, reports] : sets_) {
        if (reports.wants_to_send() && (first == 0 || reports.due_at < first)) {
            first = reports.due_at;
        }
    }
    return hurries_ ? std::min<MonoMs>(first, 1) : first;
}

}  // namespace causeway::net
