// Who gets memory of a gateway loop when that is short (docs/decisions/0087-memory-of-clients.md).
// Everybody may fill half of the loop's share. Each further eighth is for those with a better
// claim, so slow clients cannot take what quick ones need. Pure.
#pragma once

#include <algorithm>
#include <bit>
#include <cstddef>
#include <cstdint>

namespace causeway::net::memory {

inline constexpr std::size_t kShareMin = std::size_t{16} << 20;  // of four largest packets
// A client may always have so much. It belongs to the cost of a connection, and is not counted.
inline constexpr std::size_t kFreeBytes = std::size_t{4} << 10;
inline constexpr std::size_t kSmallBytes = std::size_t{16} << 10;
inline constexpr std::uint32_t kTickMs = 250;

// What a client has shown that it moves in a second, in four bits: nothing, or kSmallBytes times a
// power of two. It is forgotten only while the client lags.
using Pace = std::uint8_t;
constexpr std::size_t bytes_of(Pace pace) { return pace == 0 ? 0 : kSmallBytes << (pace - 1U); }
constexpr Pace pace_of(std::uint64_t bytes_a_second) {
    return static_cast<Pace>(
        std::min<std::uint64_t>(std::bit_width(bytes_a_second / kSmallBytes), 15));
}

// One direction of a connection, as it is seen at each tick.
class Progress {
public:
    explicit Progress(std::uint64_t moved_bytes) : moved_(moved_bytes) {}

    // `moved_bytes` counts since the connection began, and `due_bytes` wait for the client now.
    // Returns the new pace.
    Pace tick(std::uint64_t moved_bytes, std::uint64_t due_bytes, Pace pace) {
        const std::uint64_t step = moved_bytes - std::min(moved_bytes, moved_);
        lags_ = due_bytes != 0 && step < due_ / 2;
        const Pace shown = pace_of(step * 1000 / (std::uint64_t{still_ticks_ + 1} * kTickMs));
        still_ticks_ = step == 0 && due_bytes != 0 ? still_ticks_ + 1 : 0;
        moved_ += step;
        due_ = due_bytes;
        return std::max(shown, lags_ && pace != 0 ? static_cast<Pace>(pace - 1) : pace);
    }
    // In a whole tick it has not moved half of what was due.
    [[nodiscard]] bool lags() const { return lags_; }
    // For how long something has been due and nothing has moved.
    [[nodiscard]] std::uint64_t still_ms() const { return std::uint64_t{still_ticks_} * kTickMs; }

private:
    std::uint64_t moved_;
    std::uint64_t due_ = 0;
    std::uint32_t still_ticks_ = 0;
    bool lags_ = false;
};

// The value is the number of eighths of the share up to which the claim is met.
enum class Claim : std::uint8_t {
    kNone = 4,
    kInTurn = 5,  // It is not known to be slow, or has nothing, and passes nobody who waits.
    kModest = 6,  // It is not known to be slow, and wants little or does not come in a crowd.
    kProven = 7,  // It moves all that it would have within a second.
};

struct Demand {
    std::size_t bytes = 0;
    std::size_t has_bytes = 0;  // that wait for it already
    Pace pace = 0;
    bool lags = false;
};

constexpr Claim claim_of(const Demand& demand, bool passes_others) {
    const std::size_t all = demand.has_bytes + demand.bytes;
    if (all <= bytes_of(demand.pace)) {
        return Claim::kProven;
    }
    if (all <= kSmallBytes && !demand.lags) {
        return Claim::kModest;
    }
    return !passes_others && (!demand.lags || demand.has_bytes == 0) ? Claim::kInTurn
                                                                     : Claim::kNone;
}

// A message counts as an eighth at most, so that any finds room in a share that is half empty.
constexpr bool is_met(Claim claim, std::size_t bytes, std::size_t used, std::size_t share) {
    return used + std::min(bytes, share / 8) <= share / 8 * static_cast<std::size_t>(claim);
}

}  // namespace causeway::net::memory
