// The messages between a node and its gateway loops. Plain data.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <variant>

#include "cluster/wire/frames.h"
#include "core/message/slots.h"

namespace causeway::node {

// Tells a gateway loop which node leads a set.
struct LeaderIs {
    GroupId set;
    NodeId node;  // 0: no leader is known
    Term term;
};
// All that was in flight between this node and `node` is lost.
struct PeerLinkReset {
    NodeId node;
};
// Says how many nodes of the cluster accept clients.
struct GatewayCount {
    std::size_t nodes = 1;
};
// Says which set owns each slot, according to the control group.
struct SlotMapUpdate {
    std::shared_ptr<const SlotMap> slots;
};
// This campus does not serve, and clients are sent to `reference`, which may be empty. nullopt: the
// campus serves again.
struct ClientRedirect {
    std::optional<std::string> reference;
};
// Carries outputs of a set that this node leads. They are shared with the ring of its replica.
struct LocalNotifications {
    GroupId set;
    wire::Attachment attachment = 0;
    Index last_index;
    std::shared_ptr<const StreamOutputs> outputs;  // null: none
};
using ToLoop =
    std::variant<LeaderIs, PeerLinkReset, GatewayCount, SlotMapUpdate, ClientRedirect,
                 LocalNotifications, wire::StreamOpened, wire::Welcome, wire::StreamRefused,
                 wire::StreamNews, wire::RecordsRead, wire::RecordsChanged, wire::SlowEntries>;

struct FromLoop {
    NodeId to;
    wire::Frame frame;
};

}  // namespace causeway::node
