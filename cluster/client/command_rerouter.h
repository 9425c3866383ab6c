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
    CommandRerouter(Streams& loop, SlotMap& slots) : channels_(loop), slot_map_(slots) {}

    void add_split_watcher(Submitter::SplitWatcher&& split) {
        split_watchers_.push_back(std::move(split));
    }
    CommandChannel& add_channel(GroupId set, ConnectStormPacer pacer);
    void on_slot_map_update(const SlotMapUpdate& layout);
    void note_leader_of_unknown_set(const LeaderOfSet& leader);
    void reroute_on_channel_opened(CommandChannel& channel, const wire::StreamOpened& opened);
    void reroute_by_control_group_layout(CommandChannel& channel);
    void reroute_after_split(CommandChannel& parent, GroupId child);
    void reroute_after_spread(CommandChannel& owner, std::string_view prefix);
    // Call when the campus ceases to serve, since it may return with the other campus's state.
    void forget_spread_prefixes();

    [[nodiscard]] bool has_commands_held_by_split() const { return has_commands_held_by_split_; }
    SplitOrderGuard& order_guard() { return order_guard_; }
    bool hold_if_overtaking(const CommandChannel& channel, Slot slot, const std::string& command,
                            const CommandTag& tag);
    // Sends the held commands that can no longer pass earlier ones, and at the end a Crossed.
    void release_commands_held_by_split();

private:
    // Gives the parent's slots to the new sets that `layout` names. Returns those sets.
    std::vector<GroupId> assign_slots_to_new_sets(const CommandChannel& parent,
                                                  const SlotMap& layout);
    // Spreads this set's prefixes that other sets have reported. Returns true if there were any.
    bool adopt_spread_prefixes(const CommandChannel& owner);
    // Moves each unanswered command of the parent to the set of its slot, and calls the watchers.
    // The command numbers of the channels that have an id grow by `leap`.
    void divide_commands_among_sets(CommandChannel& parent, const std::vector<GroupId>& children,
                                    std::uint64_t leap);
    bool try_redirect_spread_to_home(UnnumberedCommand& one) const;
    // In the next three functions, the parent is the last of `halves`.
    [[nodiscard]] GroupId set_owning_slot(const std::vector<GroupId>& halves, Slot slot) const;
    // Moves the commands to their new sets. Returns those whose results must be reported as lost.
    UnansweredCommands move_commands(CommandChannel& parent, const UnansweredCommands& before,
                                     const std::vector<GroupId>& halves);
    void move_qos0_publishes(ByteReader& frames, std::uint64_t before,
                             const std::vector<GroupId>& halves);
    // Gives the command its number and queues it, even if the pacer's window is full.
    void number_and_queue(UnnumberedCommand one);

    Streams& channels_;
    SlotMap& slot_map_;
    SplitOrderGuard order_guard_{slot_map_};
    bool has_commands_held_by_split_ = false;
    std::map<GroupId, LeaderOfSet> leaders_of_unknown_sets_;
    std::shared_ptr<const SlotMap> control_group_layout_;
    PrefixSet spread_prefixes_from_other_sets_;
    std::deque<Submitter::SplitWatcher> split_watchers_;
};

}  // namespace causeway::node
