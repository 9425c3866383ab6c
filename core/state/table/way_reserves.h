// The reserves on top of the limits of a set's ways, of what it holds as a partner, and of its
// stream to itself, where items wait for the rules (INV-fair-share). One client can fill each of
// these. Others then go on in the reserve, and whoever has taken much of that is refused first.
// Apply thread only.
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

class WayReserves {
public:
    // The numbers are part of the format. The last two lend from kLevelOfFairWaits on.
    enum Kind : std::uint8_t { kWays, kCovers, kRecalls, kEvents };
    static constexpr std::array kKinds = {kWays, kCovers, kRecalls, kEvents};
    // When this much waits for the rules, publishes for rules with memory need the reserve.
    static constexpr std::uint64_t kRecallBytesMax = 256U << 20;
    // When this much waits for the rules, events need the reserve.
    static constexpr std::uint64_t kEventBytesMax = 1U << 30;

    struct Claim {
        Kind kind;
        std::string_view owner;
        std::string_view member;
        std::uint64_t bytes;
    };
    // Without a holder, the first level of the client id is taken for its product.
    [[nodiscard]] static Claim claim_for(Kind kind, std::string_view holder,
                                         std::string_view client_id, std::uint64_t bytes);

    explicit WayReserves(Context& context) : context_(context) {}
    // False: a row is damaged.
    bool load();
    void flush();

    // Call for what was refused. If the claimant may have more of the reserve, `fits` is asked
    // while is_open() holds for the claim's kind. True: it fits, and the bytes count as lent.
    bool lend(const Claim& claim, absl::FunctionRef<bool()> fits);
    // While it is, the bytes in ways and covers have no limit.
    [[nodiscard]] bool is_open() const { return open_[kWays] || open_[kCovers]; }
    [[nodiscard]] bool is_open(Kind kind) const { return open_[kind]; }

    [[nodiscard]] bool has_lent(Kind kind) const { return rows_[kind].lent != 0; }
    void refill(Kind kind);
    // Call for each item that the rules have seen. Effect: kRecalls and kEvents may lend its bytes
    // again, so they recover even while a flood keeps the stream above its limits.
    void repay(std::uint64_t item_bytes);

private:
    [[nodiscard]] std::uint64_t limit_behind(Kind kind) const;

    Context& context_;
    std::array<ReserveRow, kKinds.size()> rows_;
    std::array<bool, kKinds.size()> changed_{};
    std::array<bool, kKinds.size()> open_{};
};

}  // namespace causeway::state
