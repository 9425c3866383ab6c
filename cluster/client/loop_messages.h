// What a node and its gateway loops tell each other. Plain data.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <variant>

#include "cluster/wire/frames.h"
#include "core/message/slots.h"

namespace causeway::node {

// What the node tells each of its gateway loops.
struct LeaderIs {
    GroupId set;
    NodeId node;  // 0: no leader is known
    Term term;
};
// All that was in flight between this node and `node` is lost.
struct PeerReset {
    NodeId node;
};
// How many nodes of the cluster accept clients.
struct GatewayCount {
    std::size_t nodes = 1;
};
// Which set owns each slot, according to the control group.
struct LayoutIs {
    std::shared_ptr<const SlotMap> slots;
};
// This campus does not serve, and clients are sent to `reference`, which may be empty. nullopt: the
// campus serves again.
struct Elsewhere {
    std::optional<std::string> reference;
};
// Outputs of a set this node leads itself, shared with the ring of its replica.
struct LocalNews {
    GroupId set;
    wire::Attachment attachment = 0;
    Index upto;
    std::shared_ptr<const StreamOutputs> outputs;  // null: none
};
using ToLoop =
    std::variant<LeaderIs, PeerReset, GatewayCount, LayoutIs, Elsewhere, LocalNews,
                 wire::StreamOpened, wire::Welcome, wire::StreamRefused, wire::StreamNews,
                 wire::RecordsRead, wire::RecordsChanged, wire::SlowEntries>;

struct FromLoop {
    NodeId to;
    wire::Frame frame;
};

}  // namespace causeway::node
