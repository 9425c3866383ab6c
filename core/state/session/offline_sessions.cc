#include "core/state/session/offline_sessions.h"

#include <algorithm>

#include "core/base/hash.h"
#include "core/state/session/tenants.h"

namespace causeway::state {
namespace {

constexpr std::uint32_t kExpiryMaxBelowLevel22S = 7 * 86'400;

// These bound one slice of the sweep, and set the pauses after a slice that ended sessions and
// after a whole pass. A disk shows freed space only after a while.
constexpr std::size_t kSessionsScannedPerSliceMax = 2'048;
constexpr std::size_t kSessionsEndedPerSliceMax = 256;
constexpr SetMs kPauseAfterSliceMs = 1'000;
constexpr SetMs kPauseAfterPassMs = 10'000;
// A low disk ends no sessions if all inboxes together hold less than this.
constexpr std::uint64_t kSweepInboxBytesMin = 8U << 20;

SetMs end_time_for_expiry(const Session& session, std::uint32_t expiry_s,
                          const Calendar& calendar) {
    const SetMs left_at = session.expires_at - (SetMs{session.expiry_s} * 1000);
    return calendar.end_of(left_at, left_at + (SetMs{expiry_s} * 1000));
}

// Says how much of a budget each owner holds, also the empty owner, which the ledger lacks.
struct UsageByOwner {
    const UsageLedger& ledger;
    Budget budget;
    std::uint64_t total;

    [[nodiscard]] std::uint64_t usage_of_owner(std::string_view owner) const {
        return owner.empty() ? total - std::min(total, ledger.usage_of_owners(budget))
                             : ledger.find_account(owner)[budget].used;
    }
    [[nodiscard]] std::uint64_t owner_count() const {
        return std::max<std::uint64_t>(
            ledger.active_account_count(budget) + (usage_of_owner({}) == 0 ? 0 : 1), 1);
    }
};

}  // namespace

std::uint32_t effective_expiry_s(const Context& context, const Session& session) {
    const bool was_cut = session.expiry_s == kExpiryMaxBelowLevel22S && session.identity == 0 &&
                         !context.below_level_22();
    return was_cut ? std::max(session.expiry_s, context.meta.limits.session_expiry_max_s)
                   : session.expiry_s;
}

SetMs session_end_time(const Context& context, const Session& session) {
    const std::uint32_t expiry_s = effective_expiry_s(context, session);
    return session.expires_at == 0 || expiry_s == kNeverExpires
               ? 0
               : end_time_for_expiry(session, expiry_s, context.calendar());
}

SetMs expiry_timer_time(const Session& session, const Calendar& calendar) {
    return session.expires_at == 0 ? 0 : end_time_for_expiry(session, session.expiry_s, calendar);
}

bool has_session_expired(const Context& context, const Session& session) {
    const SetMs end = session_end_time(context, session);
    return end != 0 && end <= context.now();
}

void OfflineSessions::load() {
    for (const auto& [id, session] : session_table_.all()) {
        add_session(*session);
    }
    schedule_reclaim(context_.meta.sweep.at);
}

void OfflineSessions::on_limits_changed() {
    Meta& meta = context_.meta;
    const bool in_force = !context_.below_level_22();
    if (in_force == (meta.written_ages_since != 0)) {
        return;
    }
    // Below level 22 the meta row has no place for these fields, and memory must agree with it.
    schedule_reclaim(0);
    meta.sweep = {};
    meta.expiries = {};
    meta.written_ages_since = in_force ? std::max<SetMs>(context_.now(), 1) : 0;
    all_offline_sessions_.clear();
    offline_sessions_by_owner_.clear();
    offline_sessions_by_device_or_user_hash_.clear();
    load();
}

// A session that never expires and left below level 22 counts as offline since that level began.
OfflineSessions::DisconnectTimeAndId OfflineSessions::disconnect_time_and_id_of(
    const Session& session) const {
    return {session.expires_at == 0 ? context_.meta.written_ages_since
                                    : session.expires_at - (SetMs{session.expiry_s} * 1000),
            session.id};
}

void OfflineSessions::add_session(const Session& session) {
    if (session.connection.attached || context_.meta.written_ages_since == 0) {
        return;
    }
    const DisconnectTimeAndId place = disconnect_time_and_id_of(session);
    all_offline_sessions_.insert(place);
    offline_sessions_by_owner_[std::string(quota_owner_of(session))].insert(place);
    if (session.holder != nullptr && session.holder->is_device_or_user) {
        offline_sessions_by_device_or_user_hash_.emplace(hash64(session.holder->name), place);
    }
}

void OfflineSessions::remove_session(const Session& session) {
    const DisconnectTimeAndId place = disconnect_time_and_id_of(session);
    if (session.connection.attached || session.expiry_s == 0 ||
        all_offline_sessions_.erase(place) == 0) {
        return;
    }
    const auto owner = offline_sessions_by_owner_.find(quota_owner_of(session));
    owner->second.erase(place);
    if (owner->second.empty()) {
        offline_sessions_by_owner_.erase(owner);
    }
    if (session.holder != nullptr && session.holder->is_device_or_user) {
        offline_sessions_by_device_or_user_hash_.erase({hash64(session.holder->name), place});
    }
}

std::uint64_t OfflineSessions::offline_ms(SetMs left_at, SetMs now) const {
    return now - std::min(now, left_at + context_.downtime_since(left_at));
}

bool OfflineSessions::is_abandoned(SetMs left_at, SetMs now) const {
    return offline_ms(left_at, now) >= SetMs{context_.meta.limits.session_abandoned_after_s} * 1000;
}

// Orphaned sessions of a split are skipped. They lie evenly among the others.
Session* OfflineSessions::oldest_abandoned_session_in(
    const SessionsByDisconnectTime& departures) const {
    for (auto at = departures.begin();
         at != departures.end() && is_abandoned(at->first, context_.now()); ++at) {
        if (Session* session = session_table_.find(at->second)) {
            return session;
        }
    }
    return nullptr;
}

Session* OfflineSessions::oldest_abandoned_session_of(std::string_view device_or_user) const {
    if (member_in(device_or_user).empty()) {
        const auto owner = offline_sessions_by_owner_.find(device_or_user);
        return owner == offline_sessions_by_owner_.end()
                   ? nullptr
                   : oldest_abandoned_session_in(owner->second);
    }
    const std::uint64_t hash = hash64(device_or_user);
    for (auto at = offline_sessions_by_device_or_user_hash_.lower_bound({hash, {}});
         at != offline_sessions_by_device_or_user_hash_.end() && at->first == hash &&
         is_abandoned(at->second.first, context_.now());
         ++at) {
        Session* session = session_table_.find(at->second.second);
        if (session != nullptr && session->holder->name == device_or_user) {
            return session;
        }
    }
    return nullptr;
}

// One session takes the place of one other, so neither the total nor a used-up quota grows.
Session* OfflineSessions::choose_session_to_evict(const BudgetClaim& claim,
                                                  std::string_view device) const {
    const BudgetUsage& line = claim.account[Budget::kSessions];
    if (oldest_abandoned_session_in(all_offline_sessions_) == nullptr) {
        return nullptr;
    }
    if (claim.claimant_usage >= line.member_quota) {
        return member_in(device).empty() ? nullptr : oldest_abandoned_session_of(device);
    }
    const std::string_view own = owner_in(device);
    if (line.used >= line.owner_quota) {
        return oldest_abandoned_session_of(own);
    }
    const UsageByOwner holdings{context_.ledger, Budget::kSessions, claim.whole_set_usage};
    const std::uint64_t share =
        context_.meta.limits.sessions_max /
        (holdings.owner_count() + (holdings.usage_of_owner(own) == 0 ? 1 : 0));
    Session* longest = nullptr;
    for (const auto& [owner, absent] : offline_sessions_by_owner_) {
        Session* first = owner == own || holdings.usage_of_owner(owner) > share
                             ? oldest_abandoned_session_in(absent)
                             : nullptr;
        if (first != nullptr && (longest == nullptr || disconnect_time_and_id_of(*first) <
                                                           disconnect_time_and_id_of(*longest))) {
            longest = first;
        }
    }
    return longest;
}

// The last tenth of the inboxes' limit stays for the clients that are not abandoned.
std::uint64_t OfflineSessions::inbox_bytes_to_reclaim() const {
    const StateLimits& limits = context_.meta.limits;
    const std::uint64_t total = inbox_store_.totals().disk_bytes();
    const std::uint64_t mark = limits.all_inboxes_bytes_max - (limits.all_inboxes_bytes_max / 10);
    return std::max(total - std::min(total, mark),
                    limits.disk_low && total >= kSweepInboxBytesMin ? total / 16 : 0);
}

void OfflineSessions::schedule_reclaim(SetMs at) {
    SetMs& next = context_.meta.sweep.at;
    context_.timers.erase(Timer{next, Timer::Kind::kSession, kReclaimTimerId});
    next = at;
    if (at != 0) {
        context_.timers.insert(Timer{at, Timer::Kind::kSession, kReclaimTimerId});
    }
}

void OfflineSessions::end_entry() {
    if (context_.meta.sweep.at == 0 && inbox_bytes_to_reclaim() != 0 &&
        oldest_abandoned_session_in(all_offline_sessions_) != nullptr) {
        schedule_reclaim(context_.now());
    }
}

std::vector<Session*> OfflineSessions::choose_sessions_to_reclaim() {
    Meta::Sweep& sweep = context_.meta.sweep;
    const SetMs now = context_.now();
    std::uint64_t wanted = inbox_bytes_to_reclaim();
    if (wanted == 0 || oldest_abandoned_session_in(all_offline_sessions_) == nullptr) {
        sweep = {};
        return {};
    }
    const UsageByOwner holdings{context_.ledger, Budget::kInboxBytes,
                                inbox_store_.totals().disk_bytes()};
    std::vector<Session*> chosen;
    auto at = all_offline_sessions_.upper_bound({sweep.after_left_at, sweep.after_id});
    for (std::size_t seen = 0; wanted != 0 && seen < kSessionsScannedPerSliceMax &&
                               chosen.size() < kSessionsEndedPerSliceMax;
         ++at) {
        if (at == all_offline_sessions_.end() || !is_abandoned(at->first, now)) {
            sweep = {};
            schedule_reclaim(now + kPauseAfterPassMs);
            return chosen;
        }
        if (Session* session = session_table_.find(at->second)) {
            ++seen;
            sweep.after_left_at = at->first;
            sweep.after_id = at->second;
            if (session->inbox && session->inbox->bytes != 0 &&
                holdings.usage_of_owner(quota_owner_of(*session)) >=
                    holdings.total / holdings.owner_count()) {
                wanted -= std::min(wanted, session->inbox->bytes);
                chosen.push_back(session);
            }
        }
    }
    schedule_reclaim(now + (chosen.empty() ? 1 : kPauseAfterSliceMs));
    return chosen;
}

AbandonedSessionsSummary OfflineSessions::survey_abandoned_sessions(SetMs now) const {
    AbandonedSessionsSummary figures;
    for (auto at = all_offline_sessions_.begin();
         at != all_offline_sessions_.end() && is_abandoned(at->first, now) &&
         figures.sessions < AbandonedSessionsSummary::kCountMax;
         ++at) {
        ++figures.sessions;
        const bool named =
            figures.longest_offline_client_ids.size() < AbandonedSessionsSummary::kClientIdsMax;
        if (const Session* session = named ? session_table_.find(at->second) : nullptr) {
            figures.longest_offline_client_ids.push_back(session->client_id);
            figures.longest_offline_ms =
                std::max(figures.longest_offline_ms, offline_ms(at->first, now));
        }
    }
    return figures;
}

}  // namespace causeway::state
