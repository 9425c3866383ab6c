// A gateway loop's state of its command channel to one set. Plain data, for Streams and Covers.
#pragma once

#include <cstdint>
#include <map>
#include <utility>

#include <absl/container/flat_hash_set.h>

#include "cluster/client/loop_brake.h"
#include "cluster/client/pacer.h"
#include "cluster/client/unanswered.h"
#include "cluster/wire/frames.h"

namespace causeway::node {

struct CommandChannel {
    // A command that waits for other sets: a SUBSCRIBE, a retained publish under a spread prefix,
    // or an OPEN that has its answer already.
    struct DeferredCommand {
        CommandTag tag;
        MonoMs waiting_since = 0;
        Slot slot = kNoSlot;
        std::uint64_t reservation_id = 0;  // of a publish, in AnswerOrder
    };

    GroupId set;
    StreamId id = 0;  // 0: not open yet
    NodeId leader;
    Term term;
    wire::Attachment attachment = 0;
    Index last_received_index;
    UnansweredCommands commands;
    std::size_t batchable_unsent_count = 0;
    InFlightQos0Publishes in_flight_qos0;
    std::map<std::uint64_t, DeferredCommand> deferred_commands;  // answered with kLater
    ConnectStormPacer pacer;
    UnsentAcks unsent_acks;
    struct LeaderContact {
        MonoMs attach_tried_at = 0;
        MonoMs received_at = 0;  // when a leader last sent something
        MonoMs closed_at = 0;    // when the channel closed; meaningful while !is_attached
        std::uint64_t last_applied_command_at_attach = 0;
        bool attach_confirmed = false;  // While this is true, the attach is not retried.
    } leader_contact{};
    std::uint32_t format_level = 0;  // as the set has last reported it
    struct SplitProgress {
        GroupId last_child;
        bool channel_unopened_since_split = false;
        bool must_mark_end_of_moved_commands = false;  // by a Crossed command
    } split{};
    bool is_attached = false;
    bool is_scheduled_for_flush = false;
    mutable bool caller_awaits_capacity = false;  // The channel was full when a caller asked.
    LoopBrake brake;
    // The connections, by slot, that had a publish refused while the commands below the number
    // were in flight. Only this set knows to refuse their later ones too (INV-refusal-order).
    struct RefusedConnections {
        absl::flat_hash_set<std::uint32_t> connection_slots;
        std::uint64_t in_flight_below_number = 0;
    } recent_refusals;

    // Resets the channel as if it had never been opened. Its commands stay.
    void reset_to_unopened(MonoMs now, std::size_t window_bytes) {
        id = 0;
        attachment = 0;
        last_received_index = {};
        format_level = 0;
        unsent_acks = {};
        leader_contact.received_at = now;
        in_flight_qos0 = InFlightQos0Publishes(window_bytes);
        leader_contact.last_applied_command_at_attach = 0;
        split.channel_unopened_since_split = split.must_mark_end_of_moved_commands = false;
    }
    void note_refused_publish(const CommandTag& tag) {
        if (commands.first_number() >=
            std::exchange(recent_refusals.in_flight_below_number, commands.next_number())) {
            recent_refusals.connection_slots.clear();
        }
        recent_refusals.connection_slots.insert(tag.slot);
    }
    // Returns whether a publish may follow a refused one of its connection, and must not pass it.
    [[nodiscard]] bool may_follow_refused_publish(const CommandTag& tag) const {
        return may_follow_refused_publish(tag, commands.first_number());
    }
    [[nodiscard]] bool may_follow_refused_publish(const CommandTag& tag,
                                                  std::uint64_t first) const {
        return first < recent_refusals.in_flight_below_number &&
               recent_refusals.connection_slots.contains(tag.slot);
    }
    // Returns whether the set's command numbers have leapt, and the split is not reported yet.
    [[nodiscard]] bool awaits_split_notification() const {
        return leader_contact.last_applied_command_at_attach >= commands.next_number();
    }
};

}  // namespace causeway::node
