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

// What one reserve has lent. The largest borrowers are found by the method of Misra and Gries, so a
// count is too low by at most a 32nd of `lent`.
struct ReserveRow {
    static constexpr std::size_t kBorrowersMax = 64;
    struct Borrower {
        std::uint64_t hash = 0;  // of an owner, or of a member with its owner
        std::uint64_t bytes = 0;
    };
    std::uint64_t lent = 0;
    std::vector<Borrower> borrowers;
};

void fields(auto& a, flat::Is<ReserveRow> auto& v) {
    a.varint("bytes lent", v.lent);
    a.list("largest borrowers", v.borrowers, ReserveRow::kBorrowersMax, [&](auto& one) {
        a.varint("hash of an owner or a member", one.hash);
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
    // Returns a claim. Without `tenant_member`, the client id's first level is the tenant.
    [[nodiscard]] static Claim claim_for(Kind kind, std::string_view tenant_member,
                                         std::string_view client_id, std::uint64_t bytes);

    explicit PeerChannelReserves(Context& context) : context_(context) {}
    // Returns false if a row is damaged.
    bool load();
    void flush();

    // Retries a refused claim from the reserve. If the claimant may borrow, `fits` is called while
    // is_open() holds for the claim's kind. Returns true if it fits, and the bytes count as lent.
    bool lend(const Claim& claim, absl::FunctionRef<bool()> fits);
    // Returns whether lend() is running for peer channels or covers, which lifts their limits.
    [[nodiscard]] bool is_open() const { return open_[kPeerChannels] || open_[kCovers]; }
    [[nodiscard]] bool is_open(Kind kind) const { return open_[kind]; }

    [[nodiscard]] bool has_lent(Kind kind) const { return rows_[kind].lent != 0; }
    void refill(Kind kind);
    // Lets kDeferredRuns and kEvents lend the bytes of an item that the rules have seen again, so
    // they recover even while a flood keeps the channel above its limits.
    void repay(std::uint64_t item_bytes);

private:
    [[nodiscard]] std::uint64_t base_limit(Kind kind) const;

    Context& context_;
    std::array<ReserveRow, kKinds.size()> rows_;
    std::array<bool, kKinds.size()> changed_{};
    std::array<bool, kKinds.size()> open_{};
};

}  // namespace causeway::state
