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
        if (round_.empty() || view_.clock.mono_ms() - round_at_ >= kRoundMs) {
            begin_round();
        }
    } else if (asked_at_ && from == round_.front()) {
        served ? asked_at_.reset() : pass_on();
    }
}

void MirrorFollower::go_on() {
    while (!waiting_.empty() && child_.propose(waiting_.front())) {
        waiting_.pop_front();
        proposed_ = proposed_.next();
    }
    if (!waiting_.empty()) {
        return;
    }
    // What it proposed before it tried to hand over has been applied since.
    if (proposed_ < split_.followed) {
        proposed_ = split_.followed;
        asked_at_.reset();
    }
    const MonoMs now = view_.clock.mono_ms();
    if (asked_at_ && (now - *asked_at_ >= view_.follow.silence_ms || !is_there(round_.front()))) {
        pass_on();
    }
    if (view_.leader_of(split_.parent).node != leader_ || (round_.empty() && now >= rests_until_)) {
        begin_round();
    }
    if (!asked_at_ && !round_.empty()) {
        asked_at_ = now;
        view_.ports.send(round_.front(), wire::FetchEntries{split_.parent, child_.group(),
                                                            proposed_, split_.followed});
    }
}

bool MirrorFollower::is_there(NodeId node) const {
    return node == view_.self || view_.levels.contains(node);
}

void MirrorFollower::begin_round() {
    leader_ = view_.leader_of(split_.parent).node;
    round_at_ = view_.clock.mono_ms();
    asked_at_.reset();
    round_.assign(1, view_.self);
    for (const auto& [node, level] : view_.levels) {
        node == leader_ ? round_.push_front(node) : round_.push_back(node);
    }
}

void MirrorFollower::pass_on() {
    asked_at_.reset();
    round_.pop_front();
    rests_until_ = view_.clock.mono_ms() + view_.follow.poll_ms;
}

bool MirrorFollower::stranded() const {
    return compacted_since_ &&
           view_.clock.mono_ms() - *compacted_since_ >= view_.follow.stranded_ms;
}

}  // namespace causeway::node
