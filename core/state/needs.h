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

class CapacityNeeds {
public:
    CapacityNeeds(const Context& context, const Retained& table)
        : context_(context), table_(table) {}

    void add_item(const RouteOutput& output, std::uint64_t bytes) {
        Need* need = nullptr;
        for (Need& other : items_) {
            need = other.kind == output.kind && other.target == output.target ? &other : need;
        }
        if (need == nullptr) {
            need = &items_.emplace_back(Need{output.kind, output.target, 0, 0});
        }
        ++need->messages;
        need->bytes += bytes;
    }
    void add_republish(const RouteOutput& output, std::string_view client_id) {
        if (!context_.layout.owns(output.target)) {
            add_forwarded(output.target, output.body, client_id);
        } else if (output.retain) {
            table_.add_need(output.target, output.body, retained);
        }
    }
    void add_forwarded(std::string_view topic, std::string_view body, std::string_view client_id) {
        add_for_peer(topic, peer_item_bytes_max(topic.size(), body.size(), client_id.size()));
    }
    void add_for_peer(std::string_view topic_or_queue, std::uint64_t bytes) {
        const GroupId set = context_.layout.owner(topic_or_queue);
        PeerNeed* need = nullptr;
        for (PeerNeed& other : peers_) {
            need = other.set == set ? &other : need;
        }
        if (need == nullptr) {
            need = &peers_.emplace_back(PeerNeed{set, 0, 0});
        }
        ++need->messages;
        need->bytes += bytes;
    }
    // Returns a description of the target that is too full, or nullopt if everything fits.
    [[nodiscard]] std::optional<std::string> find_full_target(
        const Queues& queues, const Peers& peers, std::string_view tenant_member) const {
        if (!table_.has_room(retained, tenant_member)) {
            return "the table of retained messages";
        }
        for (const Need& need : items_) {
            if (!queues.has_room(queue_kind(need.kind), need.target, need.messages, need.bytes)) {
                return (need.kind == RouteKind::kSink ? "the outbox of the sink " : "the queue ") +
                       std::string(need.target);
            }
        }
        for (const PeerNeed& need : peers_) {
            if (!peers.has_room(need.set, need.messages, need.bytes)) {
                return "the way to set " + std::to_string(need.set.value());
            }
        }
        return std::nullopt;
    }
    RetainedNeed retained;

private:
    struct Need {
        RouteKind kind;
        std::string_view target;
        std::uint64_t messages;
        std::uint64_t bytes;
    };
    struct PeerNeed {
        GroupId set;
        std::uint64_t messages;
        std::uint64_t bytes;
    };
    const Context& context_;
    const Retained& table_;
    std::vector<Need> items_;
    std::vector<PeerNeed> peers_;
};

}  // namespace causeway::state
