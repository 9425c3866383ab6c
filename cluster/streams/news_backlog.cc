#include "cluster/streams/news_backlog.h"

#include <algorithm>

namespace causeway::node {

NewsBacklog::NewsBacklog(const std::vector<GroupId>& sets) {
    for (const GroupId set : sets) {
        streams_.try_emplace(set);
    }
}

std::size_t NewsBacklog::bytes_of(const StreamOutputs* outputs) {
    std::size_t sum = sizeof(StreamOutputs);
    if (outputs == nullptr) {
        return sum;
    }
    // Results are not weighed: the loop's own window bounds them.
    sum += outputs->deliveries.size() * sizeof(Delivery);
    for (const Message& message : outputs->messages) {
        sum += sizeof(Message) + message.topic.size() + message.body.size();
    }
    return sum;
}

NewsBacklog::Verdict NewsBacklog::admit(const Weight& news, wire::Attachment attachment) {
    const auto found = streams_.find(news.set);
    if (found == streams_.end()) {
        return Verdict::kDrop;
    }
    Stream& stream = found->second;
    wire::Attachment cut = stream.cut;
    if (attachment <= cut) {
        return Verdict::kDrop;
    }
    const std::uint32_t idle = idle_looks_;
    if (idle >= kGoneLooks || stream.bytes > (idle >= kStillLooks ? kStillBytesMax : kBytesMax)) {
        // A leader that was replaced may still speak on another thread.
        while (cut < attachment && !stream.cut.compare_exchange_weak(cut, attachment)) {
        }
        return Verdict::kCut;
    }
    stream.bytes += news.bytes;
    if (news.unlogged) {
        stream.unlogged_bytes += news.bytes;
    }
    return Verdict::kPass;
}

bool NewsBacklog::taken(const Weight& news) {
    Stream& stream = streams_.at(news.set);
    const auto falls_to = [&news](std::atomic<std::size_t>& bytes, std::size_t mark) {
        const std::size_t before = bytes.fetch_sub(news.bytes);
        return before > mark && before - news.bytes <= mark;
    };
    idle_looks_.store(0, std::memory_order_relaxed);
    const bool entries_go_on = falls_to(stream.bytes, kHoldBytes);
    return (news.unlogged && falls_to(stream.unlogged_bytes, kTurnBytes)) || entries_go_on;
}

bool NewsBacklog::look() {
    const bool waits = std::any_of(streams_.begin(), streams_.end(),
                                   [](const auto& item) { return item.second.bytes != 0; });
    return waits && ++idle_looks_ == kStillLooks;
}

bool NewsBacklog::is_behind() const {
    return std::any_of(streams_.begin(), streams_.end(),
                       [](const auto& item) { return item.second.bytes > kTurnBytes; });
}

std::size_t NewsBacklog::bytes(GroupId set) const {
    return stands_still() ? 0 : streams_.at(set).bytes.load();
}

bool NewsBacklog::unlogged_waits(GroupId set) const {
    return !stands_still() && streams_.at(set).unlogged_bytes > kTurnBytes;
}

}  // namespace causeway::node
