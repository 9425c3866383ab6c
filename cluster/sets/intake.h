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
#include "cluster/sets/declarations.h"
#include "cluster/sets/node_view.h"
#include "cluster/sets/peer_arrivals.h"
#include "cluster/sets/peer_channels.h"
#include "cluster/sets/prefix_sampler.h"
#include "cluster/sets/spread_pause.h"
#include "cluster/sets/unapplied_cost.h"
#include "cluster/sets/unlogged_order.h"
#include "core/message/run.h"
#include "core/replica/replica.h"

namespace causeway::node {

// Names the node that sent a frame, with the uuid of its data directory and its boot number.
struct Sender {
    NodeId node;
    std::uint64_t uuid = 0;
    std::uint64_t boot = 0;
};

struct SetCounters {
    std::uint64_t commands = 0;
    std::uint64_t publishes = 0;
    std::uint64_t unlogged = 0;
    std::uint64_t unlogged_dropped = 0;  // It counts QoS 0 that was dropped between sets.
    std::uint64_t refused_disk = 0;
    std::uint64_t braked_ms = 0;
    std::uint64_t stale_attachment_commands = 0;
    std::uint64_t gateways_down = 0;
};

// Tells a gateway loop that this replica has no such attachment, and which node leads the set.
void refuse_attachment(const NodeView& view, const replica::Replica& replica, NodeId node,
                       wire::LoopId loop, wire::Attachment attachment);

class Intake {
public:
    struct Dependencies {
        SetReplica& set;
        NodeView& view;
        replica::Replica& replica;
        Qos0CommandOrder& order;
        CoverFence& fence;
        PublishCosts& costs;
        CapturingRouter& capturing;
        SetCounters& counters;
        MonoMs& lane_last_ran_at;  // The replica keeps it across changes of leader.
    };
    Intake(const Dependencies& uses, PeerChannels& peer_channels,
           ConfigurationProposer& declarations);

    void take(const Sender& from, const wire::OpenStream& open);
    void take(const Sender& from, const wire::AttachStream& attach);
    void take(const Sender& from, wire::ReadRecords& read);
    // SetReplica calls these two when their input is next in the order of proposals.
    void propose_commands(const Sender& from, wire::Commands& commands);
    // Proposes a will or an event with the outputs of its rules. Returns true if rules ran.
    bool propose_will_or_event(const state::SelfItem& item);

    // Makes all gateway loops attach anew and resend the commands that they still have.
    void drop_attachments();
    // Drops the attachments if this thread has stalled so long that a cover may have begun.
    void drop_attachments_if_stalled();

    // Begins or ends the pause in which the set spreads a prefix. Call with each report of apply,
    // and without `turn` at each tick.
    void update_spread_pause(std::optional<SpreadTurn> turn = {});
    // Brakes the publishers while costly publishes wait for apply. Call after each drain.
    void adjust_brake();
    PrefixSampler& prefix_sampler() { return prefix_sampler_; }

private:
    struct LoopAttachment {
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

    // Returns true if this command and all after it must wait for the cover fence to come down.
    bool is_stopped_by_fence(std::string_view command);
    void take_command(std::string_view command, StreamId stream, SetMs arrived);
    // Adds a publish to the open entry. `fields` is the command after its header.
    void add_publish(std::string_view command, ByteReader fields, SetMs arrived);
    void add_run(const CommandHeader& header, const PublishRun& run, SetMs arrived);
    void add_refusal(const CommandHeader& header, ByteReader fields, std::string& entry);
    void add_unapplied_cost(std::uint64_t cost);
    void take_qos0_publishes(ByteReader& unlogged, std::string_view next);
    void route_qos0_publish(std::string_view command);
    // Returns the router of the rules, with the captures of streams.
    Router& router() { return capturing_router_.effective_router(); }

    SetReplica& set_replica_;
    NodeView& node_view_;
    replica::Replica& replica_;
    Qos0CommandOrder& unlogged_order_;
    CoverFence& cover_fence_;
    PublishCosts& publish_costs_;
    CapturingRouter& capturing_router_;
    SetCounters& counters_;
    MonoMs& lane_last_ran_at_;
    PeerChannels& peer_channels_;
    ConfigurationProposer& declarations_;
    // The newest attachment of each gateway loop, by {node, loop}.
    absl::flat_hash_map<std::pair<NodeId, wire::LoopId>, LoopAttachment> attachment_by_loop_;
    SpreadPause spread_pause_;
    std::vector<std::pair<Sender, wire::Commands>>
        commands_held_for_spread_;  // The gateways' send windows bound its size.
    PrefixSampler prefix_sampler_;
    UnappliedCost unapplied_cost_;
    bool has_ever_braked_loops_ = false;
    std::string rule_outputs_buffer_;
};

}  // namespace causeway::node
