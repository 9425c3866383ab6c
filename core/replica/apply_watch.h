// Whether apply keeps up with a replica's log, counted in ticks. Pure; the replica's loop only.
#pragma once

#include <algorithm>
#include <utility>

#include "core/raft/types.h"

namespace causeway::replica {

class ApplyWatch {
public:
    // `has_work`: there is a leader, and entries to commit or apply.
    void tick(Index commit, Index applied, bool has_work) {
        stuck_ticks_ = has_work ? stuck_ticks_ + 1 : 0;
        ++timed_ticks_;
        if (applied >= timed_) {
            last_ticks_ = std::exchange(timed_ticks_, 0);
            timed_ = commit;
        }
    }
    void on_progress() { stuck_ticks_ = 0; }

    // For how many ticks the replica has had work and has applied nothing.
    [[nodiscard]] unsigned stuck_ticks() const { return stuck_ticks_; }
    // About how many ticks a committed entry waits for apply.
    [[nodiscard]] unsigned lag_ticks() const { return std::max(timed_ticks_, last_ticks_); }

private:
    unsigned stuck_ticks_ = 0;
    Index timed_;  // One committed entry at a time is timed.
    unsigned timed_ticks_ = 0;
    unsigned last_ticks_ = 0;  // how long the previous timed entry waited
};

}  // namespace causeway::replica
