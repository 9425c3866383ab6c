// What the leader of a set does with commands before they become an entry: it admits the channel by
// which they come, routes publishes through the rules, and refuses what a full disk cannot take.
// Deterministic; its lane's loop only.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <absl/container/flat_hash_map.h>

#include "cluster/sets/capturing_router.h"
#include "cluster/sets/cover_fence.h"
#include "cluster/sets/node_view.h"
#include "cluster/sets/peer_arrivals.h"
#include "cluster/sets/prefix_sampler.h"
#include "cluster/sets/spread_pause.h"
#include "cluster/sets/unapplied_cost.h"
#include "cluster/sets/unlogged_order.h"
#include "core/message/run.h"
#include "core/replica/replica.h"

namespace causeway::node {

// The node of the gateway loop that sent a frame, with its data directory's uuid and its boot.
struct Sender {
    NodeId node;
    std::uint64_t uuid = 0;
    std::uint64_t boot = 0;
};

struct SetCounters {
    std::uint64_t commands = 0;
    std::uint64_t publishes = 0;
    std::uint64_t unlogged = 0;
    std::uint64_t unlogged_dropped = 0;  // for other sets, or from them
    std::uint64_t refused_disk = 0;
    std::uint64_t braked_ms = 0;
    std::uint64_t detached_commands = 0;  // of an attachment that a newer one replaced
    std::uint64_t gateways_down = 0;
};

class SetReplica;

class Intake {
public:
    struct Uses {
        SetReplica& set;
        NodeView& view;
        replica::Replica& replica;
        UnloggedOrder& order;
        CoverFence& fence;
        PublishCosts& costs;
        CapturingRouter& capturing;
        SetCounters& counters;
    };
    explicit Intake(const Uses& uses);

    void take(const Sender& from, const wire::OpenStream& open);
    void take(const Sender& from, const wire::AttachStream& attach);
    void take(const Sender& from, wire::ReadRecords& read);
    // perform() and propose_self() are called when their input is next in the set's order.
    void perform(const Sender& from, wire::Commands& commands);
    // True: rules were evaluated.
    bool propose_self(const state::SelfItem& item);

    // Effect: makes all gateway loops attach anew, and send the commands that they have by then.
    void drop_attachments();
    // Effect: drop_attachments(), if this thread has stalled so long that a cover may have begun.
    void notice_stall();
    // Effect: forgets the attachments without telling the loops: the replica's role has changed.
    void reset();

    // Effect: begins or ends the pause in which the set spreads a prefix. Call with each report of
    // apply, and without `turn` at each tick.
    void go_on_spreading(std::optional<SpreadTurn> turn = {});
    // Effect: brakes the publishers while costly publishes wait for apply. Call after each drain.
    void adjust_brake();
    PrefixSampler& prefixes() { return prefixes_; }

private:
    struct Attached {
        // `uuid` and `boot` name the process that attached, whose attachments count upwards.
        std::uint64_t uuid = 0;
        std::uint64_t boot = 0;
        wire::Attachment attachment = 0;
        StreamId stream = 0;

        [[nodiscard]] bool newer_than(const Sender& from, wire::Attachment other) const {
            return uuid == from.uuid &&
                   (boot > from.boot || (boot == from.boot && attachment > other));
        }
    };

    void refuse(const Sender& from, wire::LoopId loop, wire::Attachment attachment);
    // True: this command of a gateway and all after it wait for the cover fence to come down.
    bool meets_fence(std::string_view command);
    void take_command(std::string_view command, StreamId stream, SetMs arrived);
    // `fields`: the command after its header.
    void add_publish(std::string_view command, ByteReader fields, SetMs arrived);
    void add_run(const CommandHeader& header, const PublishRun& run, SetMs arrived);
    void add_refusal(const CommandHeader& header, ByteReader fields, std::string& entry);
    void add_cost(std::uint64_t cost);
    void take_unlogged(ByteReader& unlogged, std::string_view next);
    void route_unlogged(std::string_view command);
    // The rules, with the captures of streams.
    Router& router() { return capturing_.in_charge(); }

    SetReplica& set_;
    NodeView& view_;
    replica::Replica& replica_;
    UnloggedOrder& order_;
    CoverFence& fence_;
    PublishCosts& costs_;
    CapturingRouter& capturing_;
    SetCounters& counters_;
    // The newest attachment of each gateway loop, by {node, loop}.
    absl::flat_hash_map<std::pair<NodeId, wire::LoopId>, Attached> attached_;
    SpreadPause pause_;
    std::vector<std::pair<Sender, wire::Commands>> paused_;  // bounded by the gateways' windows
    PrefixSampler prefixes_;
    UnappliedCost unapplied_;
    bool loops_are_warned_ = false;  // All that are attached have met the brake.
    MonoMs awake_at_ = 0;
    std::string outputs_;
};

}  // namespace causeway::node
