#include "cluster/sets/declarations.h"

#include <algorithm>

#include "cluster/sets/set_replica.h"
#include "core/base/seeded_bug.h"
#include "core/message/command_parts.h"
#include "core/message/peer.h"

namespace causeway::node {

void ConfigurationProposer::propose_founding_slot_map() {
    if (node_view_.founding_slot_map.sets().size() < 2) {
        return;  // A cluster of one set needs no layout, since that set owns every topic.
    }
    set_replica_.propose_own(SetLayout{set_replica_.id(), node_view_.founding_slot_map});
}

void ConfigurationProposer::propose_declared_queues() {
    for (const QueueDeclaration& queue : node_view_.declared_queues) {
        QueueDeclare command;
        command.queue = queue.name;
        const auto take = [](const auto& written, auto& value, bool& left_out) {
            left_out = !written;
            if (written) {
                value = *written;
            }
        };
        QueueDeclare::LeftOut& left_out = command.left_out;
        take(queue.messages_max, command.messages_max, left_out.messages_max);
        take(queue.bytes_max, command.bytes_max, left_out.bytes_max);
        take(queue.visibility_timeout_s, command.visibility_timeout_s, left_out.visibility_timeout);
        take(queue.retention_s, command.retention_s, left_out.retention);
        take(queue.receive_count_max, command.receive_count_max, left_out.receive_count_max);
        take(queue.dead_letter, command.dead_letter, left_out.dead_letter);
        command.unconfirmed = queue.unconfirmed;
        set_replica_.propose_own(command);
    }
}

void ConfigurationProposer::propose_limits() {
    StateLimits wanted = node_view_.configured_limits;
    wanted.events = node_view_.router.events();
    // The level rises without waiting for offline replicas, since no older version can rejoin.
    const std::uint32_t in_force =
        CAUSEWAY_BUG(kRiseBeforeTheCluster) ? kLevel : node_view_.cluster_format_level;
    wanted.level = std::max({applied_limits_.level, proposed_level_, in_force});
    wanted = fill_in_limits_from_disk_share(wanted, proposed_limits_.value_or(applied_limits_),
                                            set_replica_.on_disk());
    wanted.wills_skip_rules = !capturing_router_.publish_router().reads_messages();
    wanted.disk_low = node_view_.disk_low;
    reset_limits_unknown_to_level(wanted);
    if (node_view_.disk_low) {
        // Records from other sets cannot be refused, so the set reports its streams as full.
        wanted.streams_bytes_max = 1;
        // Events and timers are not refused, and must not fill large outboxes from the reserve.
        wanted.outbox.bytes_max = std::min(wanted.outbox.bytes_max, StateLimits{}.outbox.bytes_max);
    }
    if (wanted == proposed_limits_.value_or(applied_limits_)) {
        return;
    }
    const bool rises = wanted.level > std::max(applied_limits_.level, proposed_level_);
    proposed_limits_ = wanted;
    proposed_level_ = wanted.level;
    set_replica_.propose_own(wanted);
    if (rises && wanted.level >= kLevelOfWrittenAges) {
        propose_declared_queues();  // A new level drops queue settings that a rule file wrote.
    }
}

// This does not wait for a tick, so that a new rule sees the wills of all later commands.
void ConfigurationProposer::propose_what_new_rules_need() {
    propose_declared_streams();
    const StateLimits& limits = proposed_limits_ ? *proposed_limits_ : applied_limits_;
    if (limits.wills_skip_rules && capturing_router_.publish_router().reads_messages()) {
        propose_limits();
    }
}

// Rules may change between any two messages, so the leader also calls this after they have run, and
// before their outputs go into the entry.
void ConfigurationProposer::propose_declared_streams() {
    const std::uint64_t generation = node_view_.router.generation();
    if (generation == proposed_rules_generation_) {
        return;
    }
    proposed_rules_generation_ = generation;
    if (node_view_.router.has_streams()) {
        const std::vector<std::string> commands = node_view_.router.declarations();
        capturing_router_.set_declared_streams(commands);
        propose_limits();
        for (const std::string& command : commands) {
            set_replica_.propose(command);
        }
    }
}

void ConfigurationProposer::propose_alarm_if_newer(const Announce& command) {
    if (command.number <= last_proposed_alarm_number_) {
        return;
    }
    last_proposed_alarm_number_ = command.number;
    set_replica_.propose_own(command);
}

}  // namespace causeway::node
