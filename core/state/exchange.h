// What comes from other sets and what they have taken: the commands kSetLayout, kPeerItems and
// kPeerAcked (INV-qos2-once, INV-peer-stream, INV-suback-last). An item is applied exactly once, in
// the order of its stream; what arrives is never refused, it is applied or counted under a reason.
// Apply thread only.
#pragma once

#include <cstdint>
#include <string>

#include "core/state/hinted_handoff_receiver.h"
#include "core/state/keyed_state.h"
#include "core/state/publish.h"
#include "core/state/queue/service.h"
#include "core/state/session/replays.h"
#include "core/state/session/session_parts.h"
#include "core/state/split_observer.h"
#include "core/state/splitting.h"
#include "core/state/spreading.h"
#include "core/state/table/context.h"
#include "core/state/table/peers.h"
#include "core/state/table/work.h"

namespace causeway::state {

class Exchange {
public:
    // The parts it works with.
    struct Uses {
        Peers& peers;
        WorkList& work;
        Publisher& publisher;
        SessionParts& sessions;
        QueueService& queues;
        KeyedState& keys;
        RetainedReplays& replays;
        StreamService& streams;
        Queues& outboxes;
        Splitting& splitting;
        SplitObserver& split_observer;
        HintedHandoffReceiver& hand_back;
        ShadowService& shadows;
        Shortages& shortages;
        PrefixSpreading& spreading;
    };
    Exchange(Context& context, const Uses& uses)
        : context_(context),
          peers_(uses.peers),
          work_(uses.work),
          publisher_(uses.publisher),
          sessions_(uses.sessions),
          queues_(uses.queues),
          keys_(uses.keys),
          replays_(uses.replays),
          streams_(uses.streams),
          outboxes_(uses.outboxes),
          splitting_(uses.splitting),
          split_observer_(uses.split_observer),
          hand_back_(uses.hand_back),
          shadows_(uses.shadows),
          shortages_(uses.shortages),
          spreading_(uses.spreading) {}

    ResultCode set_layout(const SetLayout& command);
    // Effect: long work tells the other sets what they lack of this set's subscriptions.
    void fit();
    // Effect: the device loses its shadows and commands here, and its delayed wills in all sets.
    void on_device_deleted(std::string_view device);
    // `answer`: varint, the last item of that set that was applied.
    ResultCode accept(const PeerItems& command, std::string& answer);
    // `answer`: varint, the last item that set is known to have applied.
    ResultCode acknowledged(const PeerAcked& command, std::string& answer);
    // A slice of removing what was acknowledged.
    std::uint32_t trim_slice(const WorkItem& item, std::uint32_t budget, bool& more);

private:
    void apply(GroupId from, std::string_view bytes);
    void perform(GroupId from, const PeerItem& item);
    // The item was sent to both halves of a split, and the other one performs it.
    [[nodiscard]] bool is_for_other_half(const PeerItem& item) const;
    void advance(Peer& peer, std::uint64_t upto);
    void wake(GroupId set);

    Context& context_;
    Peers& peers_;
    WorkList& work_;
    Publisher& publisher_;
    SessionParts& sessions_;
    QueueService& queues_;
    KeyedState& keys_;
    RetainedReplays& replays_;
    StreamService& streams_;
    Queues& outboxes_;
    Splitting& splitting_;
    SplitObserver& split_observer_;
    HintedHandoffReceiver& hand_back_;
    ShadowService& shadows_;
    Shortages& shortages_;
    PrefixSpreading& spreading_;
};

}  // namespace causeway::state
