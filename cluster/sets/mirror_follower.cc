#include "cluster/sets/mirror_follower.h"

#include <string>
#include <utility>

#include "core/message/command_parts.h"

namespace causeway::node {

// Committed entries are the same everywhere, so a late answer is as good as the one awaited.
void MirrorFollower::take(NodeId from, const wire::ParentEntries& given) {
    using Source = wire::ParentEntries::Source;
    if (given.after != proposed_ || !waiting_.empty()) {
        return;
    }
    Index index = given.after;
    for (const SharedBytes& entry : given.entries) {
        index = index.next();
        std::string own;
        begin_entry(child_.set_time(), own);
        frame_in_place(own, [&](std::string& out) {
            encode(CommandHeader{}, Follow{index, entry.view()}, out);
        });
        waiting_.push_back(SharedBytes::take(std::move(own)));
    }
    const bool served = !given.entries.empty() || given.source == Source::kLeader;
    if (served) {
        compacted_since_.reset();
    } else if (given.source == Source::kCompacted && !compacted_since_) {
        compacted_since_ = view_.clock.mono_ms();
    }
    if (!given.entries.empty()) {
        asked_at_.reset();
        // A busy follower may always have something, but only the leader can divide.
        constexpr MonoMs kRoundMs = 1'000;
        if (nodes_to_ask_.empty() || view_.clock.mono_ms() - round_at_ >= kRoundMs) {
            begin_round();
        }
    } else if (asked_at_ && from == nodes_to_ask_.front()) {
        served ? asked_at_.reset() : try_next_node();
    }
}

void MirrorFollower::propose_and_fetch() {
    while (!waiting_.empty() && child_.propose(waiting_.front())) {
        waiting_.pop_front();
        proposed_ = proposed_.next();
    }
    if (!waiting_.empty()) {
        return;
    }
    // Entries that were proposed before a failed hand-over may have been applied since.
    if (proposed_ < split_.followed) {
        proposed_ = split_.followed;
        asked_at_.reset();
    }
    const MonoMs now = view_.clock.mono_ms();
    if (asked_at_ &&
        (now - *asked_at_ >= view_.follow.silence_ms || !is_connected(nodes_to_ask_.front()))) {
        try_next_node();
    }
    if (view_.leader_of(split_.parent).node != leader_ ||
        (nodes_to_ask_.empty() && now >= next_round_at_)) {
        begin_round();
    }
    if (!asked_at_ && !nodes_to_ask_.empty()) {
        asked_at_ = now;
        view_.ports.send(nodes_to_ask_.front(), wire::FetchEntries{split_.parent, child_.group(),
                                                                   proposed_, split_.followed});
    }
}

bool MirrorFollower::is_connected(NodeId node) const {
    return node == view_.self || view_.levels.contains(node);
}

void MirrorFollower::begin_round() {
    leader_ = view_.leader_of(split_.parent).node;
    round_at_ = view_.clock.mono_ms();
    asked_at_.reset();
    nodes_to_ask_.assign(1, view_.self);
    for (const auto& [node, level] : view_.levels) {
        node == leader_ ? nodes_to_ask_.push_front(node) : nodes_to_ask_.push_back(node);
    }
}

void MirrorFollower::try_next_node() {
    asked_at_.reset();
    nodes_to_ask_.pop_front();
    next_round_at_ = view_.clock.mono_ms() + view_.follow.poll_ms;
}

bool MirrorFollower::stranded() const {
    return compacted_since_ &&
           view_.clock.mono_ms() - *compacted_since_ >= view_.follow.stranded_ms;
}

}  // namespace causeway::node
