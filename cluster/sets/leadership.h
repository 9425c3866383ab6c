// The state that a replica has only while it serves its set as the leader. A follower, a mirror and
// a set that stands by have none. Deterministic; the lane's loop only.
#pragma once

#include <cstdint>
#include <deque>
#include <variant>

#include <absl/container/flat_hash_map.h>
#include <absl/functional/any_invocable.h>

#include "cluster/sets/intake.h"
#include "cluster/sets/peer_arrivals.h"
#include "cluster/sets/step_pace.h"

namespace causeway::node {

// Only SetReplica::on_role() makes and destroys a Leadership. It runs inside Replica::drain() and
// SetReplica::on_applied(), so keep no pointer to a Leadership across a call of either.
struct Leadership {
    struct QueuedCommands {
        NodeIncarnation from;
        wire::Commands commands;
    };
    struct QueuedPeerItems {
        NodeId from;
        wire::PeerItems items;
    };
    using OnResult = absl::AnyInvocable<void(const CommandResult&)>;

    Leadership(const CommandAdmission::Dependencies& uses, const ProposalDelay& delay,
               const StateLimits& applied_limits, std::uint32_t& proposed_level)
        : leading_since(uses.view.clock.mono_ms()),
          peer_channels(uses.view, uses.replica, uses.cover_fence, delay),
          peer_receiver(uses.replica, uses.qos0_order, uses.costs, uses.view.peer_channel_limits),
          config_proposer(uses.set, uses.view, uses.router, applied_limits, proposed_level),
          admission(uses, peer_channels, config_proposer) {}

    MonoMs leading_since;
    PeerChannels peer_channels;
    PeerChannelReceiver peer_receiver;
    ConfigurationProposer config_proposer;
    CommandAdmission admission;
    // The leader proposes these in order: the wills and events that wait for the rules, and what
    // gateways and other sets have sent since, which their windows bound (INV-self-stream).
    std::deque<std::variant<state::SelfItem, QueuedCommands, QueuedPeerItems>> proposal_queue;
    absl::flat_hash_map<std::uint64_t, OnResult> callback_by_command_seq;
    LongWorkPacer step_pacer;
    SetMs next_step_at = 0;              // 0: no timer is set
    MonoMs long_work_pending_since = 0;  // It is 0 unless long work waits for links.
    bool has_work_sending_nothing = false;
};

}  // namespace causeway::node
