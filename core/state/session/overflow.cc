#include "core/state/session/overflow.h"

#include <algorithm>
#include <cstddef>

#include "core/state/session/tenants.h"

namespace causeway::state {
namespace {

constexpr SetMs kReaderSilenceMaxMs = 60'000;
constexpr std::size_t kSessionsOverShareMax = 64;
// An entry drops at most so many messages, and two for each that it has appended.
constexpr std::uint64_t kDropsPerEntryMin = 256;

}  // namespace

bool InboxOverflow::exceeds_total_limit(std::uint64_t margin_divisor) const {
    const std::uint64_t limit = context_.meta.limits.all_inboxes_bytes_max;
    const std::uint64_t stored = inbox_store_.totals().disk_bytes();
    return stored > limit && !context_.below_level_22() &&
           (margin_divisor == 0 || stored - limit > limit / margin_divisor);
}

SetMs InboxOverflow::active_reader_until(const Session& session) const {
    const SetMs at = SetMs{session.inbox->read_at_s} * 1000;
    return at == 0 ? 0 : at + kReaderSilenceMaxMs + context_.downtime_since(at);
}

// An inbox keeps whole bodies on the disk, also when the others that shared them have read them. So
// the largest inbox of each owner counts with all of them.
Session* InboxOverflow::session_with_largest_inbox() const {
    Session* found = nullptr;
    std::uint64_t most = 0;
    const auto weigh = [&](std::string_view owner, std::uint64_t held) {
        Session* first = nullptr;
        session_table_.inbox_ranks().visit_largest_first(owner, [&first](Session& session) {
            first = &session;
            return false;
        });
        held += first == nullptr ? 0 : first->inbox->bytes - first->inbox->charged_bytes;
        if (held > most) {
            most = held;
            found = first;
        }
    };
    weigh({}, inbox_store_.totals().charged_bytes() -
                  context_.ledger.usage_of_owners(Budget::kInboxBytes));
    for (const auto& [owner, account] : context_.ledger.accounts()) {
        if (!owner.empty() && account[Budget::kInboxBytes].used != 0) {
            weigh(owner, account[Budget::kInboxBytes].used);
        }
    }
    return found;
}

std::vector<Session*> InboxOverflow::sessions_over_fair_inbox_share() const {
    std::vector<Session*> found;
    if (const Session* first = session_with_largest_inbox()) {
        session_table_.inbox_ranks().visit_largest_first(
            quota_owner_of(*first), [&](Session& session) {
                const bool alike = session.inbox->bytes >= first->inbox->bytes / 2;
                if (alike) {
                    found.push_back(&session);
                }
                return alike && found.size() < kSessionsOverShareMax;
            });
    }
    return found;
}

// While the largest inbox drains, smaller ones can grow faster. Publishes to them are slowed before
// any are refused.
std::vector<Session*> InboxOverflow::slow_readers() const {
    std::vector<Session*> found =
        exceeds_total_limit() ? sessions_over_fair_inbox_share() : std::vector<Session*>();
    const auto add_largest_of = [&](std::string_view owner) {
        std::size_t seen = 0;
        session_table_.inbox_ranks().visit_largest_first(owner, [&](Session& session) {
            if (session.inbox->cursor < session.inbox->tail) {
                found.push_back(&session);
            }
            return ++seen < kSessionsOverShareMax;
        });
    };
    if (exceeds_total_limit(32)) {
        add_largest_of({});
        for (const auto& [owner, account] : context_.ledger.accounts()) {
            if (!owner.empty() && account[Budget::kInboxBytes].used != 0) {
                add_largest_of(owner);
            }
        }
    }
    std::erase_if(found, [this](const Session* session) { return !is_active_reader(*session); });
    std::ranges::sort(found, {}, &Session::id);
    found.erase(std::unique(found.begin(), found.end()), found.end());
    return found;
}

// A half of a split drops nothing, because it still counts the rows of the other half.
Session* InboxOverflow::next_session_to_drop_from() const {
    if (!exceeds_total_limit() || !context_.meta.limits.inboxes_yield || context_.half.other ||
        inbox_store_.totals().is_space_coming_back()) {
        return nullptr;
    }
    Session* session = session_with_largest_inbox();
    const bool drops = session != nullptr && !session->connection.refuses_when_full &&
                       !is_active_reader(*session) &&
                       session->inbox->messages > session->inbox->in_flight.size();
    return drops ? session : nullptr;
}

void InboxOverflow::end_entry() {
    auto [appended, for_events] = inboxes_.take_appended_totals();
    std::uint64_t budget = kDropsPerEntryMin + 2 * appended;
    for (Session* session = next_session_to_drop_from(); session != nullptr && budget != 0;
         session = next_session_to_drop_from()) {
        const std::uint64_t before = session->inbox->bytes;
        // The inbox shrinks only to the next rank, where another inbox may be the largest.
        std::uint64_t bytes = std::min(
            inbox_store_.totals().disk_bytes() - context_.meta.limits.all_inboxes_bytes_max,
            before - InboxSizeRanks::smallest_size_of_same_rank(before) + 1);
        bytes = for_events == 0 ? bytes : std::min(bytes, for_events);
        const std::size_t dropped = inboxes_.drop_oldest(*session, bytes, for_events != 0);
        budget -= dropped == 0 ? budget : std::min<std::uint64_t>(budget, dropped);
        for_events -= std::min(for_events, before - std::min(before, session->inbox->bytes));
    }
}

SetMs InboxOverflow::next_reader_timeout_at() const {
    SetMs first = 0;
    for (const Session* session : slow_readers()) {
        first = earlier(first, active_reader_until(*session));
    }
    return first;
}

}  // namespace causeway::state
