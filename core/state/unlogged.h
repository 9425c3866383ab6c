// A publish at QoS 0, which changes no state (INV-qos0-unlogged). It goes to the connections of
// this set, and is named for the other sets that need it. The class has no state, and is made where
// it is needed. Apply thread only.
#pragma once

#include <vector>

#include "core/state/session/session_parts.h"
#include "core/state/table/context.h"
#include "core/state/table/peers.h"

namespace causeway::state {

class UnloggedPublisher {
public:
    UnloggedPublisher(Context& context, const Peers& peers, SessionParts& sessions)
        : context_(context), peers_(peers), fanout_(sessions.fanout), sharing_(sessions.sharing) {}

    // `from_peer`: another set has named this one for it.
    void publish(const Publish& command, bool from_peer);

private:
    // Another set has sent it for shared subscriptions.
    void share(const Publish& command, const Outgoing& message);
    // Effect: the sets get the frame of this publish, each with its place in the stream to it.
    void name(const Publish& bare, const std::vector<GroupId>& sets);

    Context& context_;
    const Peers& peers_;
    Fanout& fanout_;
    Sharing& sharing_;
};

}  // namespace causeway::state
