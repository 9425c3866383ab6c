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

struct NodeIncarnation {
    NodeId node;
    std::uint64_t data_directory_id = 0;
    std::uint64_t boot_number = 0;
};

struct SetCounters {
    std::uint64_t commands = 0;
    std::uint64_t publishes = 0;
    std::uint64_t qos0_publishes = 0;
    std::uint64_t qos0_dropped_between_sets = 0;
    std::uint64_t refused_for_low_disk = 0;
    std::uint64_t braked_ms = 0;
    std::uint64_t stale_attachment_commands = 0;
    std::uint64_t gateways_declared_dead = 0;
};

// Tells a gateway loop that this replica has no such attachment, and which node leads the set.
void refuse_attachment(const NodeView& view, const replica::Replica& replica, NodeId node,
                       wire::LoopId loop, wire::Attachment attachment);

class CommandAdmission {
public:
    struct Dependencies {
        SetReplica& set;
        NodeView& view;
        replica::Replica& replica;
        Qos0CommandOrder& qos0_order;
        CoverFence& cover_fence;
        PublishCosts& costs;
        CapturingRouter& router;
        SetCounters& counters;
        MonoMs& lane_last_ran_at;  // The replica keeps it across changes of leader.
    };
    CommandAdmission(const Dependencies& uses, PeerChannels& peer_channels,
                     ConfigurationProposer& config_proposer);

    void on_frame(const NodeIncarnation& from, const wire::OpenStream& open);
    void on_frame(const NodeIncarnation& from, const wire::AttachStream& attach);
    void on_frame(const NodeIncarnation& from, wire::ReadRecords& read);
    // SetReplica calls these two when their input is next in the order of proposals.
    void propose_commands(const NodeIncarnation& from, wire::Commands& commands);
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
        NodeIncarnation process;  // Its attachments count upwards.
        wire::Attachment attachment = 0;
        StreamId command_channel = 0;

        [[nodiscard]] bool newer_than(const NodeIncarnation& from, wire::Attachment other) const {
            return process.data_directory_id == from.data_directory_id &&
                   (process.boot_number > from.boot_number ||
                    (process.boot_number == from.boot_number && attachment > other));
        }
    };

    // Returns true if this command and all after it must wait for the cover fence to come down.
    bool must_wait_for_handback(std::string_view command);
    void take_command(std::string_view command, StreamId stream, SetMs arrived);
    void add_publish_to_entry(std::string_view command, ByteReader after_header, SetMs arrived);
    void add_run_to_entry(const CommandHeader& header, const PublishRun& run, SetMs arrived);
    void add_low_disk_refusal(const CommandHeader& header, ByteReader fields, std::string& entry);
    void add_unapplied_cost(std::uint64_t cost);
    void take_qos0_publishes(ByteReader& unlogged, std::string_view next);
    void route_qos0_publish(std::string_view command);
    Router& router_with_captures() { return capturing_router_.publish_router(); }

    SetReplica& set_replica_;
    NodeView& node_view_;
    replica::Replica& replica_;
    Qos0CommandOrder& qos0_order_;
    CoverFence& cover_fence_;
    PublishCosts& publish_costs_;
    CapturingRouter& capturing_router_;
    SetCounters& counters_;
    MonoMs& lane_last_ran_at_;
    PeerChannels& peer_channels_;
    ConfigurationProposer& config_proposer_;
    absl::flat_hash_map<std::pair<NodeId, wire::LoopId>, LoopAttachment> last_attachment_by_loop_;
    SpreadPause spread_pause_;
    std::vector<std::pair<NodeIncarnation, wire::Commands>>
        commands_held_for_spread_;  // The gateways' send windows bound its size.
    PrefixSampler prefix_sampler_;
    UnappliedCost unapplied_cost_;
    bool braked_since_last_attach_ = false;
    std::string rule_outputs_buffer_;
};

}  // namespace causeway::node
