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

struct LoopStream {
    // A command that waits for other sets: a SUBSCRIBE, a retained publish under a spread prefix,
    // or an OPEN that has its answer already.
    struct Later {
        CommandTag tag;
        MonoMs since = 0;
        Slot slot = kNoSlot;
        std::uint64_t ticket = 0;  // of a publish, in AnswerOrder
    };

    GroupId set;
    StreamId id = 0;  // 0: not open yet
    NodeId leader;
    Term term;
    wire::Attachment attachment = 0;
    Index received;
    UnansweredCommands commands;
    std::size_t may_wait = 0;  // how many of the unsent commands Batcher::may_wait() has passed
    UncreditedPublishes unlogged;
    std::map<std::uint64_t, Later> later;  // answered kLater, by number
    Pacer pacer;
    UnsentAcks acks;
    struct {
        MonoMs tried_at = 0;
        MonoMs received_at = 0;         // when a leader last sent something
        MonoMs closed_at = 0;           // when the channel closed; meaningful while !open
        std::uint64_t welcomed_at = 0;  // Welcome::applied
        bool welcome_due = false;  // the leader has confirmed the attach, so it is not tried again
    } contact{};
    std::uint32_t level = 0;  // StreamOutputs::level
    struct {
        GroupId last_child;
        bool made_by_split = false;  // the channel was made by a split, and has not been open since
        bool owes_crossed = false;
    } split{};
    bool open = false;             // attached: commands may be sent
    bool in_work_list = false;     // among the channels with work
    mutable bool blocked = false;  // The channel was full when a caller asked.
    LoopBrake brake;
    // The connections, by slot, that had a publish refused while the commands below `upto`
    // were in flight. Only this set knows to refuse their later ones too (INV-refusal-order).
    struct Refusals {
        absl::flat_hash_set<std::uint32_t> slots;
        std::uint64_t upto = 0;
    } refused;

    // Resets the channel as if it had never been opened. Its commands stay.
    void reset_to_unopened(MonoMs now, std::size_t window_bytes) {
        id = 0;
        attachment = 0;
        received = {};
        level = 0;
        acks = {};
        contact.received_at = now;
        unlogged = UncreditedPublishes(window_bytes);
        contact.welcomed_at = 0;
        split.made_by_split = split.owes_crossed = false;
    }
    void note_refusal(const CommandTag& tag) {
        if (commands.first() >= std::exchange(refused.upto, commands.next())) {
            refused.slots.clear();
        }
        refused.slots.insert(tag.slot);
    }
    // Returns whether a publish may follow a refused one of its connection, and must not pass it.
    [[nodiscard]] bool may_follow_refusal(const CommandTag& tag) const {
        return may_follow_refusal(tag, commands.first());
    }
    [[nodiscard]] bool may_follow_refusal(const CommandTag& tag, std::uint64_t first) const {
        return first < refused.upto && refused.slots.contains(tag.slot);
    }
    // Returns whether the set's command numbers have leapt, and the split is not reported yet.
    [[nodiscard]] bool awaits_split_notification() const {
        return contact.welcomed_at >= commands.next();
    }
};

}  // namespace causeway::node
