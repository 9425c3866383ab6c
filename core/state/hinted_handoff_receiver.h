// The receiving side of hinted handoff: a set applies the messages that a partner held while it had
// no leader (core/message/cover.h, INV-late-marked), and refuses none. Its leader normally serves
// nobody meanwhile, but nothing here relies on that: a message is marked as late whenever a later
// one of its publisher may have come first. Apply thread only.
#pragma once

#include <string>
#include <string_view>

#include "core/message/cover.h"
#include "core/state/publish.h"
#include "core/state/queue/service.h"
#include "core/state/spreading.h"

namespace causeway::state {

class HintedHandoffReceiver {
public:
    struct Uses {
        Peers& peer_channels;
        HintedHandoffHolder& handoff_holder;
        Publisher& publisher;
        QueueService& queues;
        const SessionTable& session_table;
        Fences& fences;
        const Retained& retained_messages;
        PrefixSpreading& spreading;
        RefusedPublishes& refused_publishes;
    };
    HintedHandoffReceiver(Context& context, const Uses& uses) : context_(context), uses_(uses) {}

    // These two functions apply a partner's peer items of the kinds kCovered and kCoverEnd.
    void receive_held_command(GroupId partner, std::string_view bytes);
    void receive_cover_end(GroupId partner, CoverNumber number);
    // Applies CoverOrder::Action::kReturn. The cover's remaining messages will count as late.
    ResultCode stop_awaiting_cover(const CoverOrder& order);

private:
    void apply_held_publish(GroupId partner, const Publish& publish, bool late);
    void apply_held_queue_send(GroupId partner, ByteReader fields, bool late);
    // Returns whether the connection of the publish has been followed by another, or has ended.
    bool is_connection_superseded(const Publish& publish);
    // Returns whether this set would refuse the publish again (INV-refusal-order). The partner did
    // not know that, and has acknowledged it.
    [[nodiscard]] bool is_out_of_order_retry_of_refusal(const Publish& publish) const;
    [[nodiscard]] std::string marked_as_late(std::string_view body) const;
    // Encodes the publish and its outputs marked as late, except for queue outputs, which their
    // queues mark. The retain flag is cleared where a newer message is retained.
    [[nodiscard]] std::string marked_as_late(Publish publish) const;
    void count_held_message_and_set_late(bool late);

    Context& context_;
    Uses uses_;
};

}  // namespace causeway::state
