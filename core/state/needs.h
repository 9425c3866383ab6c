// Sums up by target the capacity that a publish and its outputs need, so that Publisher can apply
// all of it or none (INV-all-or-nothing). Apply thread only.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/state/session/retained.h"
#include "core/state/table/context.h"
#include "core/state/table/peers.h"
#include "core/state/table/queues.h"

namespace causeway::state {

inline QueueKind queue_kind(RouteKind kind) {
    return kind == RouteKind::kSink ? QueueKind::kOutbox : QueueKind::kOperator;
}

class PublishCapacityNeeds {
public:
    PublishCapacityNeeds(const Context& context, const Retained& retained_messages)
        : context_(context), retained_messages_(retained_messages) {}

    void add_queue_or_sink_output(const RouteOutput& output, std::uint64_t bytes) {
        QueueNeed* need = nullptr;
        for (QueueNeed& other : queue_needs_) {
            need = other.kind == output.kind && other.target == output.target ? &other : need;
        }
        if (need == nullptr) {
            need = &queue_needs_.emplace_back(QueueNeed{output.kind, output.target, 0, 0});
        }
        ++need->messages;
        need->bytes += bytes;
    }
    void add_republish(const RouteOutput& output, std::string_view client_id) {
        if (!context_.layout.owns(output.target)) {
            add_forwarded_publish(output.target, output.body, client_id);
        } else if (output.retain) {
            retained_messages_.add_need(output.target, output.body, retained_need);
        }
    }
    void add_forwarded_publish(std::string_view topic, std::string_view body,
                               std::string_view client_id) {
        add_peer_item(topic, peer_item_bytes_max(topic.size(), body.size(), client_id.size()));
    }
    void add_peer_item(std::string_view topic_or_queue, std::uint64_t bytes) {
        const GroupId set = context_.layout.owner(topic_or_queue);
        PeerChannelNeed* need = nullptr;
        for (PeerChannelNeed& other : peer_channel_needs_) {
            need = other.set == set ? &other : need;
        }
        if (need == nullptr) {
            need = &peer_channel_needs_.emplace_back(PeerChannelNeed{set, 0, 0});
        }
        ++need->messages;
        need->bytes += bytes;
    }
    // Returns a description of the target that is too full, or nullopt if everything fits.
    [[nodiscard]] std::optional<std::string> find_full_target(
        const Queues& queues, const Peers& peers, std::string_view owner_and_member) const {
        if (!retained_messages_.has_room(retained_need, owner_and_member)) {
            return "the table of retained messages";
        }
        for (const QueueNeed& need : queue_needs_) {
            if (!queues.has_room(queue_kind(need.kind), need.target, need.messages, need.bytes)) {
                return (need.kind == RouteKind::kSink ? "the outbox of the sink " : "the queue ") +
                       std::string(need.target);
            }
        }
        for (const PeerChannelNeed& need : peer_channel_needs_) {
            if (!peers.has_room(need.set, need.messages, need.bytes)) {
                return "the way to set " + std::to_string(need.set.value());
            }
        }
        return std::nullopt;
    }
    RetainedNeed retained_need;

private:
    struct QueueNeed {
        RouteKind kind;
        std::string_view target;
        std::uint64_t messages;
        std::uint64_t bytes;
    };
    struct PeerChannelNeed {
        GroupId set;
        std::uint64_t messages;
        std::uint64_t bytes;
    };
    const Context& context_;
    const Retained& retained_messages_;
    std::vector<QueueNeed> queue_needs_;
    std::vector<PeerChannelNeed> peer_channel_needs_;
};

}  // namespace causeway::state
