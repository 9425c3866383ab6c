#include "core/state/session/overflow.h"

#include <algorithm>
#include <cstddef>

#include "core/state/session/tenants.h"

namespace causeway::state {
namespace {

constexpr SetMs kReaderSilenceMaxMs = 60'000;
constexpr std::size_t kBeyondShareMax = 64;
// An entry drops at most so many messages, and two for each that it has appended.
constexpr std::uint64_t kDroppedInAnyEntry = 256;

}  // namespace

bool Overflow::exceeds_limit(std::uint64_t parts) const {
    const std::uint64_t limit = context_.meta.limits.all_inboxes_bytes_max;
    const std::uint64_t stored = store_.total_bytes();
    return stored > limit && !context_.below_level_22() &&
           (parts == 0 || stored - limit > limit / parts);
}

SetMs Overflow::active_reader_until(const Session& session) const {
    const SetMs at = SetMs{session.inbox->read_at_s} * 1000;
    return at == 0 ? 0 : at + kReaderSilenceMaxMs + context_.downtime_since(at);
}

// An inbox keeps whole bodies on the disk, also when the others that shared them have read them. So
// the largest inbox of each owner counts with all of them.
Session* Overflow::largest_inbox() const {
    Session* found = nullptr;
    std::uint64_t most = 0;
    const auto weigh = [&](std::string_view owner, std::uint64_t held) {
        Session* first = nullptr;
        table_.ranks().visit(owner, [&first](Session& session) {
            first = &session;
            return false;
        });
        held += first == nullptr ? 0 : first->inbox->bytes - first->inbox->charged_bytes;
        if (held > most) {
            most = held;
            found = first;
        }
    };
    weigh({}, store_.charged_bytes() - context_.ledger.owned(Budget::kInboxBytes));
    for (const auto& [owner, account] : context_.ledger.all()) {
        if (!owner.empty() && account[Budget::kInboxBytes].held != 0) {
            weigh(owner, account[Budget::kInboxBytes].held);
        }
    }
    return found;
}

std::vector<Session*> Overflow::beyond_share() const {
    std::vector<Session*> found;
    if (const Session* first = largest_inbox()) {
        table_.ranks().visit(owner_of(*first), [&](Session& session) {
            const bool alike = session.inbox->bytes >= first->inbox->bytes / 2;
            if (alike) {
                found.push_back(&session);
            }
            return alike && found.size() < kBeyondShareMax;
        });
    }
    return found;
}

// While the largest reader drains, smaller ones can grow faster. They wait before they are refused.
std::vector<Session*> Overflow::slow_readers() const {
    std::vector<Session*> found = exceeds_limit() ? beyond_share() : std::vector<Session*>();
    const auto add_largest_of = [&](std::string_view owner) {
        std::size_t seen = 0;
        table_.ranks().visit(owner, [&](Session& session) {
            if (session.inbox->cursor < session.inbox->tail) {
                found.push_back(&session);
            }
            return ++seen < kBeyondShareMax;
        });
    };
    if (exceeds_limit(32)) {
        add_largest_of({});
        for (const auto& [owner, account] : context_.ledger.all()) {
            if (!owner.empty() && account[Budget::kInboxBytes].held != 0) {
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
Session* Overflow::next_to_drop() const {
    if (!exceeds_limit() || !context_.meta.limits.inboxes_yield || context_.half.other) {
        return nullptr;
    }
    Session* session = largest_inbox();
    const bool drops = session != nullptr && !session->connection.refuses_when_full &&
                       !is_active_reader(*session) &&
                       session->inbox->messages > session->inbox->in_flight.size();
    return drops ? session : nullptr;
}

void Overflow::end_entry() {
    auto [appended, for_events] = inboxes_.take_appended();
    std::uint64_t budget = kDroppedInAnyEntry + 2 * appended;
    for (Session* session = next_to_drop(); session != nullptr && budget != 0;
         session = next_to_drop()) {
        const std::uint64_t before = session->inbox->bytes;
        // The inbox shrinks only to the next rank, where another inbox may be the largest.
        std::uint64_t bytes =
            std::min(store_.total_bytes() - context_.meta.limits.all_inboxes_bytes_max,
                     before - InboxRanks::floor_of(before) + 1);
        bytes = for_events == 0 ? bytes : std::min(bytes, for_events);
        const std::size_t dropped = inboxes_.drop_oldest(*session, bytes, for_events != 0);
        budget -= dropped == 0 ? budget : std::min<std::uint64_t>(budget, dropped);
        for_events -= std::min(for_events, before - std::min(before, session->inbox->bytes));
    }
}

SetMs Overflow::next_timer() const {
    SetMs first = 0;
    for (const Session* session : slow_readers()) {
        first = earlier(first, active_reader_until(*session));
    }
    return first;
}

}  // namespace causeway::state
