#include "cluster/sets/mirror_feed.h"

#include <utility>
#include <vector>

namespace causeway::node {

void MirrorFeed::want_division() {
    constexpr MonoMs kWantedMs = 1'000;
    wanted_until_ = view_.clock.mono_ms() + kWantedMs;
}

// Clients of the child's slots will wait for as long as it lags, so the lag is measured in time.
bool MirrorFeed::is_close_behind(Index followed) {
    const MonoMs now = view_.clock.mono_ms();
    if (!mark_ || now - marked_at_ > view_.follow.close_ms) {
        mark_ = parent_.raft().log().commit();
        marked_at_ = now;
    }
    return followed >= mark_;
}

std::optional<Split> MirrorFeed::take(NodeId from, const wire::FetchEntries& fetch) {
    constexpr MonoMs kReleaseMs = 1'000;
    // A release is an entry too, and must not be the reason for the next one.
    constexpr std::uint64_t kReleasedMin = 8;
    const MonoMs now = view_.clock.mono_ms();
    if (fetch.child < split_.child) {
        return std::nullopt;  // it was abandoned, and must not displace its successor's question
    }
    questions_[from] = Question{fetch, now};
    if (!parent_.serving() || split_.stage != SplitStage::kPrepared ||
        split_.child != fetch.child) {
        return std::nullopt;
    }
    if (now < wanted_until_ && is_close_behind(fetch.followed)) {
        forget_division();
        return Split{Split::Action::kDivide, fetch.parent, fetch.child, fetch.followed};
    }
    if (fetch.followed >= raft::after(split_.kept_from, kReleasedMin) &&
        now - released_at_ >= kReleaseMs) {
        released_at_ = now;
        return Split{Split::Action::kPrepare, fetch.parent, fetch.child, fetch.followed};
    }
    return std::nullopt;
}

void MirrorFeed::answer() {
    for (auto at = questions_.begin(); at != questions_.end();) {
        const auto& [node, question] = *at;
        const bool room = view_.ports.link_has_room(node);
        const bool waits =
            parent_.raft().leads() && parent_.raft().log().commit() <= question.fetch.after;
        if ((waits || !room) && view_.clock.mono_ms() - question.at < view_.follow.poll_ms) {
            ++at;
            continue;
        }
        if (room) {
            view_.ports.send(node, read(question.fetch));
        }
        at = questions_.erase(at);
    }
}

// As much as one append of Raft holds. A larger entry goes alone, as it does there.
wire::ParentEntries MirrorFeed::read(const wire::FetchEntries& fetch) const {
    using Source = wire::ParentEntries::Source;
    const raft::Log& log = parent_.raft().log();
    if (fetch.after < log.compacted()) {
        return {fetch.child, fetch.after, Source::kCompacted};
    }
    wire::ParentEntries given{fetch.child, fetch.after,
                              parent_.raft().leads() ? Source::kLeader : Source::kFollower};
    std::vector<raft::Entry> entries;
    if (fetch.after < log.commit()) {
        log.read(fetch.after.next(), parent_.options().raft.message_bytes_max, true, entries);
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
