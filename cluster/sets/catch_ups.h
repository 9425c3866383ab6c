// The followers that were sent a snapshot and still need the entries that were logged meanwhile.
// After a large snapshot those are more than the log would keep, so without this class a follower
// of a busy set would get one snapshot after another. Pure.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <span>

#include "core/base/time.h"
#include "core/raft/raft.h"

namespace causeway::node {

class CatchUps {
public:
    // A follower whose lag has not shrunk for this long no longer holds back log compaction.
    static constexpr MonoMs kStalledMs = 30'000;

    void begin(NodeId follower, Index snapshot, MonoMs now) {
        followers_[follower] = {snapshot, now};
    }
    void clear() { followers_.clear(); }
    [[nodiscard]] bool empty() const { return followers_.empty(); }

    // Notes how far each follower's log has come. `applied` is the leader's applied index.
    void update_progress(std::span<const raft::PeerStatus> peers, Index applied, MonoMs now) {
        for (auto at = followers_.begin(); at != followers_.end();) {
            const auto peer = std::ranges::find(peers, at->first, &raft::PeerStatus::id);
            const bool goes_on =
                peer != peers.end() && at->second.is_catching_up(peer->match, applied, now);
            at = goes_on ? std::next(at) : followers_.erase(at);
        }
    }

    // Returns the compaction limit: `limit`, or less if a follower needs entries before it.
    [[nodiscard]] Index compaction_limit(Index limit) const {
        for (const auto& [id, follower] : followers_) {
            limit = std::min(limit, follower.last_held);
        }
        return limit;
    }

private:
    struct Follower {
        Index last_held;
        MonoMs lag_min_at = 0;
        std::uint64_t lag_min = UINT64_MAX;

        bool is_catching_up(Index match, Index applied, MonoMs now) {
            last_held = std::max(last_held, match);
            const std::uint64_t lag = applied.value() - std::min(last_held, applied).value();
            if (lag < lag_min) {
                lag_min = lag;
                lag_min_at = now;
            }
            return lag != 0 && now - lag_min_at < kStalledMs;
        }
    };

    std::map<NodeId, Follower> followers_;
};

}  // namespace causeway::node
