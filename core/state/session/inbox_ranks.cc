#include "core/state/session/inbox_ranks.h"

#include <algorithm>
#include <bit>
#include <limits>
#include <tuple>

#include "core/state/session/tenants.h"

namespace causeway::state {
namespace {

// A rank keeps so many leading binary digits of a size.
constexpr unsigned kRankBits = 7;

unsigned truncated_bits(std::uint64_t units) {
    return std::max<unsigned>(std::bit_width(units), kRankBits) - kRankBits;
}

std::uint16_t rank_of(std::uint64_t bytes) {
    const std::uint64_t units = bytes / InboxSizeRanks::kRankedInboxBytesMin;
    const std::uint64_t shift = truncated_bits(units);
    return static_cast<std::uint16_t>(shift << kRankBits | units >> shift);
}

}  // namespace

bool InboxSizeRanks::RankedInbox::operator<(const RankedInbox& other) const {
    const auto key = [](const RankedInbox& one) {
        return std::tuple(one.owner, -int{one.rank}, one.session == nullptr ? 0 : one.session->id);
    };
    return key(*this) < key(other);
}

std::uint64_t InboxSizeRanks::smallest_size_of_same_rank(std::uint64_t bytes) {
    const std::uint64_t units = bytes / kRankedInboxBytesMin;
    const unsigned shift = truncated_bits(units);
    return (units >> shift << shift) * kRankedInboxBytesMin;
}

void InboxSizeRanks::update_rank(Session& session) {
    const std::uint16_t rank = rank_of(session.inbox->bytes);
    if (rank == session.inbox->rank) {
        return;
    }
    remove_inbox(session);
    if (rank != 0) {
        session.inbox->rank = rank;
        ranked_inboxes_.insert({quota_owner_of(session), rank, &session});
    }
}

void InboxSizeRanks::remove_inbox(Session& session) {
    if (session.inbox && session.inbox->rank != 0) {
        ranked_inboxes_.erase({quota_owner_of(session), session.inbox->rank, &session});
        session.inbox->rank = 0;
    }
}

void InboxSizeRanks::visit_largest_first(std::string_view owner,
                                         absl::FunctionRef<bool(Session&)> visitor) const {
    auto at =
        ranked_inboxes_.lower_bound({owner, std::numeric_limits<std::uint16_t>::max(), nullptr});
    while (at != ranked_inboxes_.end() && at->owner == owner && visitor(*at->session)) {
        ++at;
    }
}

}  // namespace causeway::state
