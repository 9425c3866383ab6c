#include "core/state/session/inbox_ranks.h"

#include <algorithm>
#include <bit>
#include <limits>
#include <tuple>

#include "core/state/session/tenants.h"

namespace causeway::state {
namespace {

// A rank keeps so many leading binary digits of a size.
constexpr unsigned kRankDigits = 7;

unsigned digits_left_out(std::uint64_t units) {
    return std::max<unsigned>(std::bit_width(units), kRankDigits) - kRankDigits;
}

std::uint16_t rank_of(std::uint64_t bytes) {
    const std::uint64_t units = bytes / InboxRanks::kRankedBytesMin;
    const std::uint64_t shift = digits_left_out(units);
    return static_cast<std::uint16_t>(shift << kRankDigits | units >> shift);
}

}  // namespace

bool InboxRanks::Entry::operator<(const Entry& other) const {
    const auto key = [](const Entry& one) {
        return std::tuple(one.owner, -int{one.rank}, one.session == nullptr ? 0 : one.session->id);
    };
    return key(*this) < key(other);
}

std::uint64_t InboxRanks::floor_of(std::uint64_t bytes) {
    const std::uint64_t units = bytes / kRankedBytesMin;
    const unsigned shift = digits_left_out(units);
    return (units >> shift << shift) * kRankedBytesMin;
}

void InboxRanks::update_rank(Session& session) {
    const std::uint16_t rank = rank_of(session.inbox->bytes);
    if (rank == session.inbox->rank) {
        return;
    }
    remove(session);
    if (rank != 0) {
        session.inbox->rank = rank;
        entries_.insert({owner_of(session), rank, &session});
    }
}

void InboxRanks::remove(Session& session) {
    if (session.inbox && session.inbox->rank != 0) {
        entries_.erase({owner_of(session), session.inbox->rank, &session});
        session.inbox->rank = 0;
    }
}

void InboxRanks::visit(std::string_view owner, absl::FunctionRef<bool(Session&)> visitor) const {
    auto at = entries_.lower_bound({owner, std::numeric_limits<std::uint16_t>::max(), nullptr});
    while (at != entries_.end() && at->owner == owner && visitor(*at->session)) {
        ++at;
    }
}

}  // namespace causeway::state
