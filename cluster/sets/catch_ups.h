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

class SnapshotCatchUps {
public:
    // A follower whose lag has not shrunk for this long no longer holds back log compaction.
    static constexpr MonoMs kStalledFollowerTimeoutMs = 30'000;

    void add_follower(NodeId follower, Index snapshot, MonoMs now) {
        followers_[follower] = {snapshot, now};
    }
    void clear() { followers_.clear(); }
    [[nodiscard]] bool empty() const { return followers_.empty(); }

    void update_progress(std::span<const raft::PeerStatus> peers, Index leader_applied,
                         MonoMs now) {
        for (auto at = followers_.begin(); at != followers_.end();) {
            const auto peer = std::ranges::find(peers, at->first, &raft::PeerStatus::id);
            const bool goes_on =
                peer != peers.end() && at->second.is_catching_up(peer->match, leader_applied, now);
            at = goes_on ? std::next(at) : followers_.erase(at);
        }
    }

    // Returns how far the log may be compacted: to `limit`, or less if a follower needs entries.
    [[nodiscard]] Index compaction_limit(Index limit) const {
        for (const auto& [id, follower] : followers_) {
            limit = std::min(limit, follower.last_stored_index);
        }
        return limit;
    }

private:
    struct CatchingUpFollower {
        Index last_stored_index;
        MonoMs lag_last_shrank_at = 0;
        std::uint64_t lag_entries_min = UINT64_MAX;

        bool is_catching_up(Index match, Index leader_applied, MonoMs now) {
            last_stored_index = std::max(last_stored_index, match);
            const std::uint64_t lag =
                leader_applied.value() - std::min(last_stored_index, leader_applied).value();
            if (lag < lag_entries_min) {
                lag_entries_min = lag;
                lag_last_shrank_at = now;
            }
            return lag != 0 && now - lag_last_shrank_at < kStalledFollowerTimeoutMs;
        }
    };

    std::map<NodeId, CatchingUpFollower> followers_;
};

}  // namespace causeway::node
