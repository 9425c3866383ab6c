// Delivers a QoS 0 publish, which changes no state (INV-qos0-unlogged). It goes to the connections
// of this set, and is forwarded to the other sets that need it. The class has no state, and is made
// where it is needed. Apply thread only.
#pragma once

#include <vector>

#include "core/state/session/session_parts.h"
#include "core/state/table/context.h"
#include "core/state/table/peers.h"

namespace causeway::state {

class UnloggedPublisher {
public:
    UnloggedPublisher(Context& context, Peers& peers, SessionParts& sessions)
        : context_(context),
          peer_channels_(peers),
          fanout_(sessions.fanout),
          shared_subscriptions_(sessions.shared_subscriptions) {}

    void publish(const Publish& command, bool from_peer);

private:
    // Delivers a publish that another set has forwarded for shared subscriptions.
    void deliver_to_shared_subscriptions(const Publish& command, const Outgoing& message);
    // Forwards the publish to `sets`, each time with the peer item that it must not overtake.
    void forward_to_sets(const Publish& stripped_publish, const std::vector<GroupId>& sets);

    Context& context_;
    Peers& peer_channels_;
    Fanout& fanout_;
    SharedSubscriptions& shared_subscriptions_;
};

}  // namespace causeway::state
