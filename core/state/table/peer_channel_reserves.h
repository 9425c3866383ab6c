// Keeps reserves on top of three limits of a set: its peer channels, what it holds as a partner,
// and its channel to itself, where items wait for the rules (INV-fair-share). One client can fill
// each. Others then use the reserve, whose largest borrowers are refused first. Apply thread only.
//
// Invariants:
// - A reserve lends at most an eighth of its limit, until it is refilled or repaid.
// - What it has lent is stored, so all replicas decide alike.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>
#include <vector>

#include <absl/functional/function_ref.h>

#include "core/base/flat.h"
#include "core/state/table/context.h"

namespace causeway::state {

// This row has what one reserve has lent. The method of Misra and Gries finds the largest
// borrowers, so a count is too low by at most a 32nd of `lent_bytes`.
struct ReserveLoansRow {
    static constexpr std::size_t kBorrowersMax = 64;
    struct Borrower {
        std::uint64_t owner_or_member_hash = 0;
        std::uint64_t bytes = 0;
    };
    std::uint64_t lent_bytes = 0;
    std::vector<Borrower> borrowers;
};

void fields(auto& a, flat::Is<ReserveLoansRow> auto& v) {
    a.varint("bytes lent", v.lent_bytes);
    a.list("largest borrowers", v.borrowers, ReserveLoansRow::kBorrowersMax, [&](auto& one) {
        a.varint("hash of an owner or a member", one.owner_or_member_hash);
        a.varint("bytes", one.bytes);
    });
}

class PeerChannelReserves {
public:
    // The numbers are part of the format.
    enum Kind : std::uint8_t { kPeerChannels, kCovers, kDeferredRuns, kEvents };
    static constexpr std::array kKinds = {kPeerChannels, kCovers, kDeferredRuns, kEvents};
    // When this much waits for the rules, publishes for rules with memory need the reserve.
    static constexpr std::uint64_t kDeferredRunBytesMax = 256U << 20;
    // When this much waits for the rules, events need the reserve.
    static constexpr std::uint64_t kEventBytesMax = 1U << 30;

    struct Claim {
        Kind kind;
        std::string_view owner;
        std::string_view member;
        std::uint64_t bytes;
    };
    // Returns a claim. Without `owner_and_member`, the client id's first level is the owner.
    [[nodiscard]] static Claim claim_for(Kind kind, std::string_view owner_and_member,
                                         std::string_view client_id, std::uint64_t bytes);

    explicit PeerChannelReserves(Context& context) : context_(context) {}
    // Returns false if a row is damaged.
    bool load();
    void flush();

    // Retries a refused claim from the reserve. If the claimant may borrow, `fits` is called while
    // is_lending() holds for the claim's kind. Returns true if it fits, and counts the loan.
    bool try_lend(const Claim& claim, absl::FunctionRef<bool()> fits);
    // Returns whether try_lend() is running for peer channels or covers, which lifts their limits.
    [[nodiscard]] bool is_lending() const {
        return is_lending_by_kind_[kPeerChannels] || is_lending_by_kind_[kCovers];
    }
    [[nodiscard]] bool is_lending(Kind kind) const { return is_lending_by_kind_[kind]; }

    [[nodiscard]] bool has_loans(Kind kind) const { return rows_by_kind_[kind].lent_bytes != 0; }
    void cancel_loans(Kind kind);
    // Lets kDeferredRuns and kEvents lend the bytes of an item that the rules have seen again, so
    // they recover even while a flood keeps the channel above its limits.
    void repay_for_item_seen_by_rules(std::uint64_t item_bytes);

private:
    [[nodiscard]] std::uint64_t limit_without_reserve(Kind kind) const;

    Context& context_;
    std::array<ReserveLoansRow, kKinds.size()> rows_by_kind_;
    std::array<bool, kKinds.size()> dirty_by_kind_{};
    std::array<bool, kKinds.size()> is_lending_by_kind_{};
};

}  // namespace causeway::state
