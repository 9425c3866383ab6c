#include "gateway/devices/server/seen_reports.h"

#include <algorithm>

namespace causeway::net {
namespace {

SeenCertificate as_reported(const SeenReports::Certificate& shown, MonoMs now) {
    return {{reinterpret_cast<const char*>(shown.fingerprint.data()), shown.fingerprint.size()},
            shown.ends_s,
            shown.shown_at ? now - *shown.shown_at : SeenCertificate::kLongAgo};
}

}  // namespace

void SeenReports::add(std::string_view key, Sighting seen, MonoMs now) {
    ForSet& reports = sets_[submitter_->home(key)];
    if (reports.waiting.empty()) {
        reports.due_at = now + kPauseMs;
    }
    const auto place = reports.waiting.lower_bound(key);
    if (place != reports.waiting.end() && place->first == key) {
        Sighting& known = place->second;
        known.at = std::max(known.at, seen.at);
        if (seen.certificate &&
            (!known.certificate || seen.certificate->shown_at >= known.certificate->shown_at)) {
            known.certificate = std::move(seen.certificate);
        }
    } else if (waiting_ < kWaitingMax) {
        reports.waiting.emplace_hint(place, std::string(key), std::move(seen));
        ++waiting_;
    } else {
        ++dropped_;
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
            dropped_ += reports.waiting.size();
            waiting_ -= reports.waiting.size();
            reports.waiting.clear();
        } else {
            reports.due_at = now + kPauseMs;
        }
    }
}

void SeenReports::send_to(GroupId set, ForSet& reports, MonoMs now) {
    auto next = reports.waiting.upper_bound(reports.cursor);
    for (std::size_t left = std::min(reports.waiting.size(), DevicesSeen::kDevicesMax); left != 0;
         --left) {
        next = next == reports.waiting.end() ? reports.waiting.begin() : next;
        reports.cursor = next->first;
        Sighting seen = std::move(next->second);
        next = reports.waiting.erase(next);
        --waiting_;
        if (submitter_->home(reports.cursor) == set) {
            reports.in_flight.emplace_back(reports.cursor, std::move(seen));
        } else {  // A split has moved the device since it was noted.
            add(reports.cursor, std::move(seen), now);
        }
    }
    if (reports.in_flight.empty()) {
        return;
    }
    DevicesSeen command;
    command.devices.reserve(reports.in_flight.size());
    for (const auto& [key, seen] : reports.in_flight) {
        if (seen.certificate) {
            command.certificates.resize(reports.in_flight.size());
            command.certificates[command.devices.size()] = as_reported(*seen.certificate, now);
        }
        command.devices.push_back({key, now - seen.at});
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
    const bool is_behind = done && reports.waiting.size() >= DevicesSeen::kDevicesMax;
    const MonoMs short_pause =
        std::clamp<MonoMs>(kPauseInAnswers * (now - reports.sent_at), kPauseMinMs, kPauseMs);
    reports.due_at = now + (is_behind ? short_pause : kPauseMs);
}

// After a split the note may still be with the former set.
bool SeenReports::holds(std::string_view key) const {
    return std::ranges::any_of(sets_, [key](const auto& set) {
        return set.second.waiting.contains(key) ||
               std::ranges::any_of(set.second.in_flight,
                                   [key](const auto& sent) { return sent.first == key; });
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
