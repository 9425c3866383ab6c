#include "cluster/sets/mirror_follower.h"

#include <string>
#include <utility>

#include "core/message/command_parts.h"

namespace causeway::node {

// Committed entries are the same everywhere, so a late answer is as good as the one awaited.
void MirrorFollower::on_parent_entries(NodeId from, const wire::ParentEntries& given) {
    using Source = wire::ParentEntries::Source;
    if (given.after != last_proposed_parent_index_ || !fetched_entries_.empty()) {
        return;
    }
    Index index = given.after;
    for (const SharedBytes& entry : given.entries) {
        index = index.next();
        std::string own;
        begin_entry(child_replica_.set_time(), own);
        frame_in_place(own, [&](std::string& out) {
            encode(CommandHeader{}, Follow{index, entry.view()}, out);
        });
        fetched_entries_.push_back(SharedBytes::take(std::move(own)));
    }
    const bool served = !given.entries.empty() || given.source == Source::kLeader;
    if (served) {
        entries_compacted_since_.reset();
    } else if (given.source == Source::kCompacted && !entries_compacted_since_) {
        entries_compacted_since_ = node_view_.clock.mono_ms();
    }
    if (!given.entries.empty()) {
        fetch_sent_at_.reset();
        // The mirror returns to the parent's leader regularly, since only that can divide the set.
        constexpr MonoMs kRoundMs = 1'000;
        if (nodes_to_ask_.empty() ||
            node_view_.clock.mono_ms() - asking_round_started_at_ >= kRoundMs) {
            restart_from_parent_leader();
        }
    } else if (fetch_sent_at_ && from == nodes_to_ask_.front()) {
        served ? fetch_sent_at_.reset() : try_next_node();
    }
}

void MirrorFollower::propose_and_fetch() {
    while (!fetched_entries_.empty() && child_replica_.propose(fetched_entries_.front())) {
        fetched_entries_.pop_front();
        last_proposed_parent_index_ = last_proposed_parent_index_.next();
    }
    if (!fetched_entries_.empty()) {
        return;
    }
    // Entries that were proposed before a failed hand-over may have been applied since.
    if (last_proposed_parent_index_ < split_status_.followed) {
        last_proposed_parent_index_ = split_status_.followed;
        fetch_sent_at_.reset();
    }
    const MonoMs now = node_view_.clock.mono_ms();
    if (fetch_sent_at_ && (now - *fetch_sent_at_ >= node_view_.mirror_limits.fetch_timeout_ms ||
                           !is_connected(nodes_to_ask_.front()))) {
        try_next_node();
    }
    if (node_view_.leader_of(split_status_.parent).node != parent_leader_ ||
        (nodes_to_ask_.empty() && now >= next_asking_round_at_)) {
        restart_from_parent_leader();
    }
    if (!fetch_sent_at_ && !nodes_to_ask_.empty()) {
        fetch_sent_at_ = now;
        node_view_.ports.send(
            nodes_to_ask_.front(),
            wire::FetchEntries{split_status_.parent, child_replica_.group(),
                               last_proposed_parent_index_, split_status_.followed});
    }
}

bool MirrorFollower::is_connected(NodeId node) const {
    return node == node_view_.self || node_view_.level_by_linked_peer.contains(node);
}

void MirrorFollower::restart_from_parent_leader() {
    parent_leader_ = node_view_.leader_of(split_status_.parent).node;
    asking_round_started_at_ = node_view_.clock.mono_ms();
    fetch_sent_at_.reset();
    nodes_to_ask_.assign(1, node_view_.self);
    for (const auto& [node, level] : node_view_.level_by_linked_peer) {
        node == parent_leader_ ? nodes_to_ask_.push_front(node) : nodes_to_ask_.push_back(node);
    }
}

void MirrorFollower::try_next_node() {
    fetch_sent_at_.reset();
    nodes_to_ask_.pop_front();
    next_asking_round_at_ =
        node_view_.clock.mono_ms() + node_view_.mirror_limits.fetch_long_poll_ms;
}

bool MirrorFollower::needs_compacted_entries() const {
    return entries_compacted_since_ && node_view_.clock.mono_ms() - *entries_compacted_since_ >=
                                           node_view_.mirror_limits.report_compacted_after_ms;
}

}  // namespace causeway::node
