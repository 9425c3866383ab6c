#include "gateway/admin/alarms/judge.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "gateway/admin/alarms/conditions.h"

namespace causeway::alarms {
namespace {

bool is_one_of(Kind kind, std::initializer_list<Kind> kinds) {
    return std::ranges::count(kinds, kind) != 0;
}

bool is_out_of_sight(const Finding& alarm, const Round& round) {
    const bool of_leaders = is_one_of(
        alarm.kind,
        {Kind::kLag,         Kind::kQueueOld,   Kind::kQueueFull,       Kind::kDeadLetters,
         Kind::kSinkFailing, Kind::kGroupLag,   Kind::kStreamsFull,     Kind::kNeedsSets,
         Kind::kSetLimit,    Kind::kOutboxFull, Kind::kMessagesLost,    Kind::kInboxFull,
         Kind::kWaysFull,    Kind::kWayOld,     Kind::kMessagesExpired, Kind::kSessionsAbandoned,
         Kind::kRuleFailing, Kind::kParked,     Kind::kParkingFull,     Kind::kJobStopped,
         Kind::kZoneRisk,    Kind::kBusyPrefix, Kind::kBudgetFull,      Kind::kQuotaFull});
    return round.silent.contains(alarm.node) || (of_leaders && !round.all_sets) ||
           (alarm.kind == Kind::kDeviceCertificates && !round.devices_counted);
}

// These follow what has changed, at most once a minute. The other causes stay as they were.
bool cause_is_kept_fresh(Kind kind) {
    return is_one_of(kind, {Kind::kSetLeaderless, Kind::kSetStuck, Kind::kSetWeak,
                            Kind::kCertificate, Kind::kFileRefused, Kind::kLinkBroken,
                            Kind::kZoneRisk, Kind::kSessionsAbandoned, Kind::kClockJumped,
                            Kind::kBacklogRoom, Kind::kMessagesExpired, Kind::kDeviceCertificates});
}

// Critical means that writes are being refused.
bool worsens_at_once(Kind kind) { return kind == Kind::kBudgetFull || kind == Kind::kQuotaFull; }

// A loss or a stopped job is no passing state, and a burst may fill the other half of a share
// within seconds.
bool is_raised_at_once(Kind kind) {
    return kind == Kind::kMessagesLost || kind == Kind::kInboxFull || kind == Kind::kWaysFull ||
           kind == Kind::kJobStopped || kind == Kind::kBacklogRoom || kind == Kind::kClockJumped ||
           kind == Kind::kMessagesExpired || worsens_at_once(kind);
}

bool has_room(const Book& book, const Finding& finding) {
    const auto listed = std::count_if(book.raised.begin(), book.raised.end(), [&](const auto& one) {
        return one.second.kind == finding.kind && one.second.subject != kMore;
    });
    return finding.subject == kMore || static_cast<std::size_t>(listed) < kOfOneKindMax;
}

std::map<std::string, Finding> worst_by_id(const Book& book, const Round& round) {
    std::map<std::string, Finding> seen;
    const auto keep = [&seen](const Finding& finding) {
        Finding& kept = seen.try_emplace(finding.id(), finding).first->second;
        if (finding.severity > kept.severity) {
            kept = finding;
        }
    };
    for (const Finding& finding : round.findings) {
        keep(finding);
        if (!book.raised.contains(finding.id()) && !has_room(book, finding)) {
            keep({finding.kind, "", std::string(kMore), finding.severity,
                  std::string(kCauseOfMore)});
        }
    }
    return seen;
}

// By the clock, so that a restored book does not use the numbers again that followed its backup.
std::uint64_t next_number(Book& book, const Round& round) {
    book.number = std::max(book.number + 1, round.wall_ms);
    return book.number;
}

Severity severity_seen(const std::map<std::string, Finding>& seen, const std::string& id) {
    const auto found = seen.find(id);
    return found == seen.end() ? Severity::kNone
                               : std::max(found->second.severity, Severity::kWarning);
}

// The sum of the losses is right only while all sets are seen.
bool follows_its_cause(Kind kind, bool all_sets_seen) {
    return kind == Kind::kMessagesLost ? all_sets_seen : cause_is_kept_fresh(kind);
}

// Else the alarm would go on telling of what an operator has cleared, and hide what came since.
bool tells_of_cleared_losses(const Alarm& alarm, const Finding& seen) {
    return alarm.kind == Kind::kMessagesLost &&
           begin_of_losses(alarm.cause) != begin_of_losses(seen.cause);
}

// 0: the cause names none.
std::uint64_t disk_size_in(std::string_view cause) {
    const std::string_view words = kBeforeDiskSize;
    std::uint64_t size = 0;
    if (const std::size_t at = cause.rfind(words); at != std::string_view::npos) {
        std::from_chars(cause.data() + at + words.size(), cause.data() + cause.size(), size);
    }
    return size;
}

// An enlarged disk is no passing state, so its alarm takes the new figures and severity at once.
// The size of some file systems drifts, which is no enlargement.
void follow_enlarged_disks(Book& book, const std::map<std::string, Finding>& seen,
                           const Round& round) {
    for (auto& [id, alarm] : book.raised) {
        const auto found = seen.find(id);
        const std::uint64_t size = alarm.kind == Kind::kDisk ? disk_size_in(alarm.cause) : 0;
        if (size == 0 || found == seen.end() ||
            disk_size_in(found->second.cause) <= size + size / 16) {
            continue;
        }
        alarm.cause = found->second.cause;
        if (const Severity severity = severity_seen(seen, id); severity != alarm.severity) {
            alarm.severity = severity;
            alarm.raised_number = next_number(book, round);
        }
    }
}

bool changes_at_once(Kind kind, bool loss, bool worse) {
    return loss || (worse && worsens_at_once(kind));
}

}  // namespace

bool Judge::has_lasted(const std::string& id, Change change, const Finding& from, MonoMs now) {
    const auto known = before_.find(id);
    const bool goes_on =
        known != before_.end() && known->second.change == change && known->second.from == from;
    const MonoMs since = goes_on ? known->second.since : now;
    pending_[id] = {change, from, since};
    return now - since >=
           (change == Change::kWorse ? options_.raise_after_ms : options_.clear_after_ms);
}

void Judge::revise(Book& book, const std::map<std::string, Finding>& seen, const Round& round) {
    std::size_t cleared = 0;
    for (auto& [id, alarm] : book.raised) {
        const auto found = seen.find(id);
        const Severity severity = severity_seen(seen, id);
        const bool loss = alarm.kind == Kind::kMessagesLost;
        if (severity == alarm.severity) {
            if (follows_its_cause(alarm.kind, round.all_sets) &&
                found->second.cause != alarm.cause &&
                (tells_of_cleared_losses(alarm, found->second) ||
                 has_lasted(id, Change::kOtherCause, alarm, round.now))) {
                alarm.cause = found->second.cause;
                alarm.raised_number = loss ? next_number(book, round) : alarm.raised_number;
            }
            continue;
        }
        const bool worse = severity > alarm.severity;
        if (!worse && is_out_of_sight(alarm, round)) {
            continue;
        }
        if (severity == Severity::kNone) {
            clearing_.insert(id);
        }
        // Losses go only when an operator has cleared them, so there is nothing to wait for.
        const bool at_once = changes_at_once(alarm.kind, loss, worse);
        if (!at_once &&
            !has_lasted(id, worse ? Change::kWorse : Change::kBetter, alarm, round.now)) {
            continue;
        }
        if (severity != Severity::kNone) {
            alarm.severity = severity;
            alarm.cause = found->second.cause;
            alarm.raised_number = next_number(book, round);
        } else if (++cleared <= kClearedAtOnceMax) {
            alarm.cleared_ms = std::max(round.wall_ms, alarm.raised_ms);
            alarm.cleared_number = next_number(book, round);
            book.cleared.insert(book.cleared.begin(), alarm);
        }
    }
    std::erase_if(book.raised, [](const auto& one) { return one.second.cleared_number != 0; });
    book.cleared.resize(std::min(book.cleared.size(), kClearedMax));
}

Book Judge::next(Book book, const Round& round) {
    before_ = std::exchange(pending_, {});
    clearing_.clear();
    const std::map<std::string, Finding> seen = worst_by_id(book, round);
    follow_enlarged_disks(book, seen, round);
    revise(book, seen, round);
    for (const Severity severity : {Severity::kCritical, Severity::kWarning}) {
        for (const auto& [id, finding] : seen) {
            if (finding.severity == severity && !book.raised.contains(id) &&
                (is_raised_at_once(finding.kind) ||
                 has_lasted(id, Change::kWorse, {}, round.now)) &&
                has_room(book, finding)) {
                book.raised[id] = Alarm{finding, round.wall_ms, next_number(book, round)};
            }
        }
    }
    return book;
}

Book together(const Book& stored, const Book& own) {
    Book book = own;
    for (const auto& [id, alarm] : stored.raised) {
        book.raised.try_emplace(id, alarm).first->second.raised_ms = alarm.raised_ms;
    }
    if (stored.number != 0) {
        book.cleared = stored.cleared;
    }
    return book;
}

}  // namespace causeway::alarms
