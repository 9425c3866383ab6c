// The messages between a node and its gateway loops. Plain data.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <variant>

#include "cluster/wire/frames.h"
#include "core/message/slots.h"

namespace causeway::node {

struct LeaderOfSet {
    GroupId set;
    NodeId node;  // 0: no leader is known
    Term term;
};
// All that was in flight between this node and `node` is lost.
struct PeerLinkReset {
    NodeId node;
};
struct GatewayCount {
    std::size_t nodes_accepting_clients = 1;
};
// Says which set owns each slot, according to the control group.
struct SlotMapUpdate {
    std::shared_ptr<const SlotMap> slots;
};
// This campus does not serve, and clients are sent to this address, which may be empty.
struct ClientRedirect {
    std::optional<std::string> server_reference;  // nullopt: the campus serves again
};
// Carries outputs of a set that this node leads. They are shared with the ring of its replica.
struct LocalNotifications {
    GroupId set;
    wire::Attachment attachment = 0;
    Index last_index;
    std::shared_ptr<const StreamOutputs> outputs;  // null: none
};
using ToLoop =
    std::variant<LeaderOfSet, PeerLinkReset, GatewayCount, SlotMapUpdate, ClientRedirect,
                 LocalNotifications, wire::StreamOpened, wire::Welcome, wire::StreamRefused,
                 wire::StreamNews, wire::RecordsRead, wire::RecordsChanged, wire::SlowEntries>;

struct FrameFromLoop {
    NodeId to;
    wire::Frame frame;
};

}  // namespace causeway::node
