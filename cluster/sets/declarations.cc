#include "cluster/sets/declarations.h"

#include <algorithm>

#include "cluster/sets/set_replica.h"
#include "core/base/seeded_bug.h"
#include "core/message/command_parts.h"
#include "core/message/peer.h"

namespace causeway::node {

void Declarations::propose_layout() {
    if (view_.slots.sets().size() < 2) {
        return;  // one set owns every topic, which is what a state without a layout does
    }
    set_.propose_own(SetLayout{set_.id(), view_.slots});
}

void Declarations::propose_queues() {
    for (const QueueDeclaration& queue : view_.queues) {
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
        set_.propose_own(command);
    }
}

void Declarations::propose_limits() {
    StateLimits wanted = view_.limits;
    wanted.events = view_.router.events();
    // A replica that is away is not waited for, because no older program can come back by now.
    const std::uint32_t in_force = CAUSEWAY_BUG(kRiseBeforeTheCluster) ? kLevel : view_.level;
    wanted.level = std::max({applied_limits_.level, proposed_level_, in_force});
    wanted = limits_by_disk(wanted, proposed_limits_.value_or(applied_limits_), set_.on_disk());
    wanted.wills_skip_rules = !capturing_.effective_router().reads_messages();
    wanted.disk_low = view_.disk_low;
    reset_later_limits(wanted);
    if (view_.disk_low) {
        // Records from other sets are never refused, so the set counts as full and tells them.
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
    set_.propose_own(wanted);
    if (rises && wanted.level >= kLevelOfWrittenAges) {
        propose_queues();  // The rise drops values that a rule file may have written.
    }
}

// This does not wait for a tick, so that a new rule sees the wills of all later commands.
void Declarations::propose_for_new_rules() {
    propose_streams();
    const StateLimits& limits = proposed_limits_ ? *proposed_limits_ : applied_limits_;
    if (limits.wills_skip_rules && capturing_.effective_router().reads_messages()) {
        propose_limits();
    }
}

// Rules may change between any two messages, so the leader also calls this after they have run, and
// before their outputs go into the entry.
void Declarations::propose_streams() {
    const std::uint64_t generation = view_.router.generation();
    if (generation == proposed_generation_) {
        return;
    }
    proposed_generation_ = generation;
    if (view_.router.has_streams()) {
        const std::vector<std::string> commands = view_.router.declarations();
        capturing_.set_declared_streams(commands);
        propose_limits();
        for (const std::string& command : commands) {
            set_.propose(command);
        }
    }
}

void Declarations::announce(const Announce& command) {
    if (command.number <= last_announced_) {
        return;
    }
    last_announced_ = command.number;
    set_.propose_own(command);
}

}  // namespace causeway::node
