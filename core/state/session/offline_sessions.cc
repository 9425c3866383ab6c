#include "core/state/session/offline_sessions.h"

#include <algorithm>

#include "core/base/hash.h"
#include "core/state/session/tenants.h"

namespace causeway::state {
namespace {

constexpr std::uint32_t kFormerExpiryMaxS = 7 * 86'400;

// These bound one slice of the sweep, and set the pauses after a slice that ended sessions and
// after a whole pass. A disk shows freed space only after a while.
constexpr std::size_t kSweepVisitsMax = 2'048;
constexpr std::size_t kSweepEndsMax = 256;
constexpr SetMs kSweepPauseMs = 1'000;
constexpr SetMs kSweepRestMs = 10'000;
// A low disk ends no sessions if all inboxes together hold less than this.
constexpr std::uint64_t kSweepInboxBytesMin = 8U << 20;

std::string_view owner_name_of(const Session& session) {
    return session.holder == nullptr ? std::string_view() : session.holder->account->owner;
}

SetMs end_after(const Session& session, std::uint32_t expiry_s, const Calendar& calendar) {
    const SetMs left_at = session.expires_at - (SetMs{session.expiry_s} * 1000);
    return calendar.end_of(left_at, left_at + (SetMs{expiry_s} * 1000));
}

// Says how much of a budget each tenant holds, also the empty tenant, which the ledger lacks.
struct TenantUsage {
    const Ledger& ledger;
    Budget budget;
    std::uint64_t total;

    [[nodiscard]] std::uint64_t of(std::string_view owner) const {
        return owner.empty() ? total - std::min(total, ledger.owned(budget))
                             : ledger.find(owner)[budget].held;
    }
    [[nodiscard]] std::uint64_t owners() const {
        return std::max<std::uint64_t>(ledger.users(budget) + (of({}) == 0 ? 0 : 1), 1);
    }
};

}  // namespace

std::uint32_t expiry_of(const Context& context, const Session& session) {
    const bool was_cut =
        session.expiry_s == kFormerExpiryMaxS && session.identity == 0 && !context.below_level_22();
    return was_cut ? std::max(session.expiry_s, context.meta.limits.session_expiry_max_s)
                   : session.expiry_s;
}

SetMs session_end_of(const Context& context, const Session& session) {
    const std::uint32_t expiry_s = expiry_of(context, session);
    return session.expires_at == 0 || expiry_s == kNeverExpires
               ? 0
               : end_after(session, expiry_s, context.calendar());
}

SetMs expiry_timer_of(const Session& session, const Calendar& calendar) {
    return session.expires_at == 0 ? 0 : end_after(session, session.expiry_s, calendar);
}

bool has_ended(const Context& context, const Session& session) {
    const SetMs end = session_end_of(context, session);
    return end != 0 && end <= context.now();
}

void OfflineSessions::load() {
    for (const auto& [id, session] : table_.all()) {
        add(*session);
    }
    sweep_at(context_.meta.sweep.at);
}

void OfflineSessions::on_limits_changed() {
    Meta& meta = context_.meta;
    const bool in_force = !context_.below_level_22();
    if (in_force == (meta.written_ages_since != 0)) {
        return;
    }
    // Below level 22 the meta row has no place for these fields, and memory must agree with it.
    sweep_at(0);
    meta.sweep = {};
    meta.expiries = {};
    meta.written_ages_since = in_force ? std::max<SetMs>(context_.now(), 1) : 0;
    all_.clear();
    by_owner_.clear();
    by_member_.clear();
    load();
}

// A session that never expires and left below level 22 counts as offline since that level began.
OfflineSessions::Place OfflineSessions::place_of(const Session& session) const {
    return {session.expires_at == 0 ? context_.meta.written_ages_since
                                    : session.expires_at - (SetMs{session.expiry_s} * 1000),
            session.id};
}

void OfflineSessions::add(const Session& session) {
    if (session.connection.attached || context_.meta.written_ages_since == 0) {
        return;
    }
    const Place place = place_of(session);
    all_.insert(place);
    by_owner_[std::string(owner_name_of(session))].insert(place);
    if (session.holder != nullptr && session.holder->is_member) {
        by_member_.emplace(hash64(session.holder->name), place);
    }
}

void OfflineSessions::remove(const Session& session) {
    const Place place = place_of(session);
    if (session.connection.attached || session.expiry_s == 0 || all_.erase(place) == 0) {
        return;
    }
    const auto owner = by_owner_.find(owner_name_of(session));
    owner->second.erase(place);
    if (owner->second.empty()) {
        by_owner_.erase(owner);
    }
    if (session.holder != nullptr && session.holder->is_member) {
        by_member_.erase({hash64(session.holder->name), place});
    }
}

std::uint64_t OfflineSessions::absent_ms(SetMs left_at, SetMs now) const {
    return now - std::min(now, left_at + context_.downtime_since(left_at));
}

bool OfflineSessions::is_abandoned(SetMs left_at, SetMs now) const {
    return absent_ms(left_at, now) >= SetMs{context_.meta.limits.session_abandoned_after_s} * 1000;
}

// Orphaned sessions of a split are skipped. They lie evenly among the others.
Session* OfflineSessions::first_abandoned(const Line& line) const {
    for (auto at = line.begin(); at != line.end() && is_abandoned(at->first, context_.now());
         ++at) {
        if (Session* session = table_.find(at->second)) {
            return session;
        }
    }
    return nullptr;
}

Session* OfflineSessions::oldest_abandoned_of(std::string_view tenant_member) const {
    if (member_in(tenant_member).empty()) {
        const auto owner = by_owner_.find(tenant_member);
        return owner == by_owner_.end() ? nullptr : first_abandoned(owner->second);
    }
    const std::uint64_t hash = hash64(tenant_member);
    for (auto at = by_member_.lower_bound({hash, {}});
         at != by_member_.end() && at->first == hash &&
         is_abandoned(at->second.first, context_.now());
         ++at) {
        Session* session = table_.find(at->second.second);
        if (session != nullptr && session->holder->name == tenant_member) {
            return session;
        }
    }
    return nullptr;
}

// One session takes the place of one other, so neither the total nor a used-up quota grows.
Session* OfflineSessions::choose_session_to_evict(const Claim& claim,
                                                  std::string_view device) const {
    const LedgerLine& line = claim.account[Budget::kSessions];
    if (first_abandoned(all_) == nullptr) {
        return nullptr;
    }
    if (claim.member_held >= line.member_max) {
        return member_in(device).empty() ? nullptr : oldest_abandoned_of(device);
    }
    const std::string_view own = owner_in(device);
    if (line.held >= line.max) {
        return oldest_abandoned_of(own);
    }
    const TenantUsage holdings{context_.ledger, Budget::kSessions, claim.total};
    const std::uint64_t share =
        context_.meta.limits.sessions_max / (holdings.owners() + (holdings.of(own) == 0 ? 1 : 0));
    Session* longest = nullptr;
    for (const auto& [owner, absent] : by_owner_) {
        Session* first =
            owner == own || holdings.of(owner) > share ? first_abandoned(absent) : nullptr;
        if (first != nullptr && (longest == nullptr || place_of(*first) < place_of(*longest))) {
            longest = first;
        }
    }
    return longest;
}

// The last tenth of the inboxes' limit stays for the clients that are not abandoned.
std::uint64_t OfflineSessions::bytes_to_free() const {
    const StateLimits& limits = context_.meta.limits;
    const std::uint64_t total = store_.total_bytes();
    const std::uint64_t mark = limits.all_inboxes_bytes_max - (limits.all_inboxes_bytes_max / 10);
    return std::max(total - std::min(total, mark),
                    limits.disk_low && total >= kSweepInboxBytesMin ? total / 16 : 0);
}

void OfflineSessions::sweep_at(SetMs at) {
    SetMs& next = context_.meta.sweep.at;
    context_.timers.erase(Timer{next, Timer::Kind::kSession, kSweepTimer});
    next = at;
    if (at != 0) {
        context_.timers.insert(Timer{at, Timer::Kind::kSession, kSweepTimer});
    }
}

void OfflineSessions::end_entry() {
    if (context_.meta.sweep.at == 0 && bytes_to_free() != 0 && first_abandoned(all_) != nullptr) {
        sweep_at(context_.now());
    }
}

std::vector<Session*> OfflineSessions::sweep() {
    Meta::Sweep& sweep = context_.meta.sweep;
    const SetMs now = context_.now();
    std::uint64_t wanted = bytes_to_free();
    if (wanted == 0 || first_abandoned(all_) == nullptr) {
        sweep = {};
        return {};
    }
    const TenantUsage holdings{context_.ledger, Budget::kInboxBytes, store_.total_bytes()};
    std::vector<Session*> chosen;
    auto at = all_.upper_bound({sweep.after_left_at, sweep.after_id});
    for (std::size_t seen = 0;
         wanted != 0 && seen < kSweepVisitsMax && chosen.size() < kSweepEndsMax; ++at) {
        if (at == all_.end() || !is_abandoned(at->first, now)) {
            sweep = {};
            sweep_at(now + kSweepRestMs);
            return chosen;
        }
        if (Session* session = table_.find(at->second)) {
            ++seen;
            sweep.after_left_at = at->first;
            sweep.after_id = at->second;
            if (session->inbox && session->inbox->bytes != 0 &&
                holdings.of(owner_name_of(*session)) >= holdings.total / holdings.owners()) {
                wanted -= std::min(wanted, session->inbox->bytes);
                chosen.push_back(session);
            }
        }
    }
    sweep_at(now + (chosen.empty() ? 1 : kSweepPauseMs));
    return chosen;
}

AbandonedSessions OfflineSessions::survey(SetMs now) const {
    AbandonedSessions figures;
    for (auto at = all_.begin(); at != all_.end() && is_abandoned(at->first, now) &&
                                 figures.sessions < AbandonedSessions::kCountedMax;
         ++at) {
        ++figures.sessions;
        const bool named = figures.longest_absent.size() < AbandonedSessions::kNamedMax;
        if (const Session* session = named ? table_.find(at->second) : nullptr) {
            figures.longest_absent.push_back(session->client_id);
            figures.absent_ms = std::max(figures.absent_ms, absent_ms(at->first, now));
        }
    }
    return figures;
}

}  // namespace causeway::state
