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
    static constexpr MonoMs kPatienceMs = 30'000;

    void begin(NodeId follower, Index snapshot, MonoMs now) { all_[follower] = {snapshot, now}; }
    void clear() { all_.clear(); }
    [[nodiscard]] bool empty() const { return all_.empty(); }

    // Effect: notes how far each follower has come. `applied`: the leader's applied index.
    void look(std::span<const raft::PeerStatus> peers, Index applied, MonoMs now) {
        for (auto at = all_.begin(); at != all_.end();) {
            const auto peer = std::ranges::find(peers, at->first, &raft::PeerStatus::id);
            const bool goes_on = peer != peers.end() && at->second.gains(peer->match, applied, now);
            at = goes_on ? std::next(at) : all_.erase(at);
        }
    }

    // Returns the compaction limit: `limit`, or less if a follower needs entries before it.
    [[nodiscard]] Index bound(Index limit) const {
        for (const auto& [id, follower] : all_) {
            limit = std::min(limit, follower.has);
        }
        return limit;
    }

private:
    struct Follower {
        Index has;
        MonoMs closest_at = 0;
        std::uint64_t lag_min = UINT64_MAX;

        bool gains(Index match, Index applied, MonoMs now) {
            has = std::max(has, match);
            const std::uint64_t lag = applied.value() - std::min(has, applied).value();
            if (lag < lag_min) {
                lag_min = lag;
                closest_at = now;
            }
            return lag != 0 && now - closest_at < kPatienceMs;
        }
    };

    std::map<NodeId, Follower> all_;
};

}  // namespace causeway::node
