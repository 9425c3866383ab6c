#include "cluster/sets/mirror_feed.h"

#include <utility>
#include <vector>

namespace causeway::node {

void MirrorFeed::request_division() {
    constexpr MonoMs kWantedMs = 1'000;
    division_requested_until_ = node_view_.clock.mono_ms() + kWantedMs;
}

// The child's clients will wait for as long as the mirror lags, so the lag is measured in time.
bool MirrorFeed::is_mirror_caught_up(Index followed) {
    const MonoMs now = node_view_.clock.mono_ms();
    if (!sampled_commit_index_ ||
        now - commit_sampled_at_ > node_view_.mirror_limits.division_lag_ms_max) {
        sampled_commit_index_ = parent_replica_.raft().log().commit();
        commit_sampled_at_ = now;
    }
    return followed >= sampled_commit_index_;
}

std::optional<Split> MirrorFeed::on_fetch(NodeId from, const wire::FetchEntries& fetch) {
    constexpr MonoMs kReleaseMs = 1'000;
    // Allowing compaction takes a log entry itself, which must not trigger the next such entry.
    constexpr std::uint64_t kReleasedMin = 8;
    const MonoMs now = node_view_.clock.mono_ms();
    if (fetch.child < split_status_.child) {
        return std::nullopt;  // The mirror of an abandoned split must not displace a newer one.
    }
    pending_fetches_[from] = PendingFetch{fetch, now};
    if (!parent_replica_.serving() || split_status_.stage != SplitStage::kPrepared ||
        split_status_.child != fetch.child) {
        return std::nullopt;
    }
    if (now < division_requested_until_ && is_mirror_caught_up(fetch.followed)) {
        cancel_division();
        return Split{Split::Action::kDivide, fetch.parent, fetch.child, fetch.followed};
    }
    if (fetch.followed >= raft::after(split_status_.kept_from, kReleasedMin) &&
        now - compaction_allowed_at_ >= kReleaseMs) {
        compaction_allowed_at_ = now;
        return Split{Split::Action::kPrepare, fetch.parent, fetch.child, fetch.followed};
    }
    return std::nullopt;
}

void MirrorFeed::answer_due_fetches() {
    for (auto at = pending_fetches_.begin(); at != pending_fetches_.end();) {
        const auto& [node, pending] = *at;
        const bool room = node_view_.ports.link_has_room(node);
        const bool waits = parent_replica_.raft().leads() &&
                           parent_replica_.raft().log().commit() <= pending.fetch.after;
        if ((waits || !room) && node_view_.clock.mono_ms() - pending.received_at <
                                    node_view_.mirror_limits.fetch_long_poll_ms) {
            ++at;
            continue;
        }
        if (room) {
            node_view_.ports.send(node, read_entries_for(pending.fetch));
        }
        at = pending_fetches_.erase(at);
    }
}

// Returns as many entries as one append of Raft holds. A larger entry goes alone.
wire::ParentEntries MirrorFeed::read_entries_for(const wire::FetchEntries& fetch) const {
    using Source = wire::ParentEntries::Source;
    const raft::Log& log = parent_replica_.raft().log();
    if (fetch.after < log.compacted()) {
        return {fetch.child, fetch.after, Source::kCompacted};
    }
    wire::ParentEntries given{fetch.child, fetch.after,
                              parent_replica_.raft().leads() ? Source::kLeader : Source::kFollower};
    std::vector<raft::Entry> entries;
    if (fetch.after < log.commit()) {
        log.read(fetch.after.next(), parent_replica_.options().raft.message_bytes_max, true,
                 entries);
        given.source = entries.empty() ? Source::kNotHeld : given.source;
    }
    for (raft::Entry& entry : entries) {
        if (entry.index <= log.commit()) {
            const bool commands = entry.kind == raft::EntryKind::kCommand;
            given.entries.push_back(commands ? std::move(entry.payload) : SharedBytes{});
        }
    }
    return given;
}

}  // namespace causeway::node
