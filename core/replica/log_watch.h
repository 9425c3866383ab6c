// Times a leader's appends, one at a time: how long its own disk takes, and how long a majority of
// the voters does (docs/decisions/0085-slow-disks.md). A leader applies only what is on its own
// disk. So if its followers commit long before that, the set is better off under one of them.
// Pure, and counted in ticks of 10 ms; the replica's loop only.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>

#include "core/raft/types.h"

namespace causeway::replica {

class LogWatch {
public:
    // An append that takes so long is slow.
    static constexpr unsigned kSlowTicks = 25;

    struct Position {
        std::uint64_t appended_seq = 0;
        std::uint64_t durable_seq = 0;
        Index last;
        Index commit;
    };

    // Returns true when the leader should hand over: for a second, each of its appends has been
    // slow, and has taken four times as long as any recent commit. Equal disks differ by a factor
    // of two at most, which arises when one of them is in the middle of another write.
    [[nodiscard]] bool tick(bool leads, const Position& now);

    // How long a transfer of leadership may need for the disks. The new leader writes the last
    // entries and then its vote, and each may wait for another write.
    [[nodiscard]] unsigned transfer_ticks() const;
    // How long the leader's entries now take until they can be applied; 0: that is not slow.
    [[nodiscard]] unsigned slow_entry_ticks() const;

private:
    struct Timed {
        std::uint64_t seq = 0;
        Index last;
        unsigned own_ticks = 0;
        unsigned commit_ticks = 0;

        [[nodiscard]] unsigned ticks() const { return std::max(own_ticks, commit_ticks); }
    };

    void time(const Position& now);
    [[nodiscard]] bool lags() const;

    std::optional<Timed> timed_;
    unsigned entry_ticks_ = 0;   // of the previous timed append; it fades
    unsigned commit_ticks_ = 0;  // of the slowest recent commit; it fades
    unsigned lagged_ticks_ = 0;  // of the appends that have lagged in a row
    std::uint64_t ticks_ = 0;
    std::optional<std::uint64_t> handed_over_at_;
};

}  // namespace causeway::replica
