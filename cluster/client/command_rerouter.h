// Routes the unanswered commands of a channel anew when its set splits
// (docs/decisions/0051-splits.md) or spreads a prefix (docs/decisions/0070-spread-prefixes.md).
//
// An open channel changes only when its own set reports that, in order with the results: a command
// that is unanswered then was not applied, and never will be under its old number. A channel that
// is not open yet has sent nothing, so it follows a newer layout from any source.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "cluster/client/loop_messages.h"
#include "cluster/client/split_order_guard.h"
#include "cluster/client/stream.h"

namespace causeway::node {

class Streams;

class CommandRerouter {
public:
    CommandRerouter(Streams& loop, SlotMap& slots) : loop_(loop), slots_(slots) {}

    void watch(Submitter::SplitWatcher&& split) { split_watchers_.push_back(std::move(split)); }
    LoopStream& add_stream(GroupId set, Pacer pacer);
    void take(const LayoutIs& layout);
    // Remembers the leader of a set that this loop does not know yet.
    void take(const LeaderIs& leader);
    void follow_opened(LoopStream& stream, const wire::StreamOpened& opened);
    void follow_control_layout(LoopStream& stream);
    void take_split(LoopStream& parent, GroupId child);
    void take_spread(LoopStream& owner, std::string_view prefix);
    // Call when the campus ceases to serve, since it may return with the other campus's state.
    void forget_spread();

    // Returns whether commands are still held so that they overtake none of their connection.
    [[nodiscard]] bool has_held_commands() const { return has_held_commands_; }
    SplitOrderGuard& order_guard() { return order_guard_; }
    bool hold_if_overtaking(const LoopStream& stream, Slot slot, const std::string& command,
                            const CommandTag& tag);
    // Sends the commands whose turn has come, and Crossed after the last of them.
    void release_held_commands();

private:
    // Gives the parent's slots to the new sets that `layout` names. Returns those sets.
    std::vector<GroupId> adopt_children(const LoopStream& parent, const SlotMap& layout);
    // Spreads this set's prefixes that other sets have reported. Returns true if there were any.
    bool adopt_spread(const LoopStream& owner);
    // Moves each unanswered command of the parent to the set of its slot, and calls the watchers.
    // The command numbers of the channels that have an id grow by `leap`.
    void divide(LoopStream& parent, const std::vector<GroupId>& children, std::uint64_t leap);
    // Returns true if it has redirected a publish under a spread prefix to its client's home.
    bool redirect_to_home(UnnumberedCommand& one) const;
    // In the next three functions, the parent is the last of `halves`.
    [[nodiscard]] GroupId half_of(const std::vector<GroupId>& halves, Slot slot) const;
    // Returns the commands that are given up.
    UnansweredCommands move_commands(LoopStream& parent, const UnansweredCommands& before,
                                     const std::vector<GroupId>& halves);
    void move_unlogged(ByteReader& frames, std::uint64_t before,
                       const std::vector<GroupId>& halves);
    // Numbers the command, whatever the pacer's window says.
    void number_and_queue(UnnumberedCommand one);

    Streams& loop_;
    SlotMap& slots_;
    SplitOrderGuard order_guard_{slots_};
    bool has_held_commands_ = false;
    std::map<GroupId, LeaderIs> early_leaders_;
    std::shared_ptr<const SlotMap> control_layout_;
    PrefixSet reported_spread_;
    std::deque<Submitter::SplitWatcher> split_watchers_;
};

}  // namespace causeway::node
