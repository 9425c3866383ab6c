#include "core/state/table/peer_channel_reserves.h"

#include <algorithm>
#include <string>
#include <utility>

#include "core/base/hash.h"
#include "core/state/table/row_codec.h"
#include "core/state/table/tables.h"

namespace causeway::state {

template struct RowCodec<ReserveLoansRow>;

namespace {

constexpr std::uint64_t kPeerItemOverheadBytesMax = 128;

using Borrower = ReserveLoansRow::Borrower;

std::uint64_t lent_to(const ReserveLoansRow& row, std::uint64_t hash) {
    const auto found = std::ranges::find(row.borrowers, hash, &Borrower::owner_or_member_hash);
    return found == row.borrowers.end() ? 0 : found->bytes;
}

void count_loan(std::vector<Borrower>& borrowers, Borrower loan) {
    if (const auto found = std::ranges::find(borrowers, loan.owner_or_member_hash,
                                             &Borrower::owner_or_member_hash);
        found != borrowers.end()) {
        found->bytes += loan.bytes;
        return;
    }
    borrowers.push_back(loan);
    if (borrowers.size() > ReserveLoansRow::kBorrowersMax) {
        const std::uint64_t least = std::ranges::min(borrowers, {}, &Borrower::bytes).bytes;
        for (Borrower& one : borrowers) {
            one.bytes -= least;
        }
        std::erase_if(borrowers, [](const Borrower& one) { return one.bytes == 0; });
    }
}

}  // namespace

PeerChannelReserves::Claim PeerChannelReserves::claim_for(Kind kind,
                                                          std::string_view owner_and_member,
                                                          std::string_view client_id,
                                                          std::uint64_t bytes) {
    const std::string_view name = owner_and_member.empty() ? client_id : owner_and_member;
    const bool has_owner = !owner_and_member.empty() || !member_in(name).empty();
    return {kind, has_owner ? owner_in(name) : "", name, name.size() + bytes};
}

bool PeerChannelReserves::load() {
    std::string bytes;
    return std::ranges::all_of(kKinds, [&](Kind kind) {
        return !context_.kv.get(key_of(Table::kReserve, kind), bytes) ||
               read_row(bytes, rows_by_kind_[kind]);
    });
}

void PeerChannelReserves::flush() {
    for (const Kind kind : kKinds) {
        if (!std::exchange(dirty_by_kind_[kind], false)) {
            continue;
        }
        if (has_loans(kind)) {
            put_row(context_.kv, key_of(Table::kReserve, kind), rows_by_kind_[kind]);
        } else {
            context_.kv.erase(key_of(Table::kReserve, kind));
        }
    }
}

std::uint64_t PeerChannelReserves::limit_without_reserve(Kind kind) const {
    switch (kind) {
        case kPeerChannels:
            return context_.meta.limits.peer.bytes_max;
        case kCovers:
            return context_.meta.limits.cover_bytes_max;
        case kDeferredRuns:
            return kDeferredRunBytesMax;
        case kEvents:
            return kEventBytesMax;
    }
    return 0;
}

// An owner may borrow as much as is still free, and one of its clients an eighth of that.
bool PeerChannelReserves::try_lend(const Claim& claim, absl::FunctionRef<bool()> fits) {
    if (context_.below_level_21()) {
        return false;
    }
    ReserveLoansRow& row = rows_by_kind_[claim.kind];
    const std::uint64_t size = limit_without_reserve(claim.kind) / kReserveParts;
    const std::uint64_t free = size - std::min(size, row.lent_bytes);
    const std::uint64_t bytes = claim.bytes + kPeerItemOverheadBytesMax;
    const std::uint64_t owner = hash64(claim.owner);
    const std::uint64_t member = 3 * owner + hash64(claim.member) + 1;
    if (lent_to(row, owner) + bytes > free || lent_to(row, member) + bytes > free / kReserveParts) {
        return false;
    }
    is_lending_by_kind_[claim.kind] = true;
    const bool is_lent = fits();
    is_lending_by_kind_[claim.kind] = false;
    if (is_lent) {
        row.lent_bytes += bytes;
        count_loan(row.borrowers, {owner, bytes});
        count_loan(row.borrowers, {member, bytes});
        dirty_by_kind_[claim.kind] = true;
    }
    return is_lent;
}

void PeerChannelReserves::cancel_loans(Kind kind) {
    rows_by_kind_[kind] = {};
    dirty_by_kind_[kind] = true;
}

void PeerChannelReserves::repay_for_item_seen_by_rules(std::uint64_t item_bytes) {
    const std::uint64_t bytes = item_bytes + kPeerItemOverheadBytesMax;
    for (const Kind kind : {kDeferredRuns, kEvents}) {
        if (rows_by_kind_[kind].lent_bytes > bytes) {
            rows_by_kind_[kind].lent_bytes -= bytes;
            dirty_by_kind_[kind] = true;
        } else if (has_loans(kind)) {
            cancel_loans(kind);
        }
    }
}

}  // namespace causeway::state
