// Divides the command channel to a set in two when the set splits (docs/decisions/0051-splits.md).
//
// An open channel is divided only when its own set reports the split, in order with the results: a
// command that is unanswered then was not applied, and never will be under its old number. A
// channel that is not open yet has sent nothing, so any newer layout will do for it.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "cluster/client/crossing.h"
#include "cluster/client/loop_messages.h"
#include "cluster/client/stream.h"

namespace causeway::node {

class Streams;

class Division {
public:
    Division(Streams& loop, SlotMap& slots) : loop_(loop), slots_(slots) {}

    void watch(Submitter::SplitWatcher&& split) { split_watchers_.push_back(std::move(split)); }
    LoopStream& add_stream(GroupId set, Pacer pacer);
    void take(const LayoutIs& layout);
    // Remembers the leader of a set that this loop does not know yet.
    void take(const LeaderIs& leader);
    void follow_opened(LoopStream& stream, const wire::StreamOpened& opened);
    void follow_told_layout(LoopStream& stream);
    void take_split(LoopStream& parent, GroupId child);

    // Whether commands still wait for their turn in the Crossing.
    [[nodiscard]] bool crosses() const { return crosses_; }
    Crossing& crossing() { return crossing_; }
    bool joins_crossing(const LoopStream& stream, Slot slot, const std::string& command,
                        const CommandTag& tag);
    // Effect: sends the commands whose turn has come, and Crossed after the last of them.
    void go_on_crossing();

private:
    // Effect: gives the parent's slots to the new sets that `layout` names. Returns those sets.
    std::vector<GroupId> adopt(const LoopStream& parent, const SlotMap& layout);
    // Effect: each command of the parent in flight follows its slot, and the watchers are told. The
    // command numbers of the channels that have an id grow by `leap`.
    void divide(LoopStream& parent, const std::vector<GroupId>& children, std::uint64_t leap);
    // In the next three functions, the parent is the last of `halves`.
    [[nodiscard]] GroupId half_of(const std::vector<GroupId>& halves, Slot slot) const;
    void move_commands(LoopStream& parent, const Unanswered& before,
                       const std::vector<GroupId>& halves);
    void move_unlogged(ByteReader& frames, std::uint64_t before,
                       const std::vector<GroupId>& halves);
    // Effect: numbers the command, whatever the pacer's window says.
    void give_number(Unnumbered one);

    Streams& loop_;
    SlotMap& slots_;
    Crossing crossing_{slots_};
    bool crosses_ = false;
    std::map<GroupId, LeaderIs> early_leaders_;
    std::shared_ptr<const SlotMap> told_layout_;
    std::deque<Submitter::SplitWatcher> split_watchers_;
};

}  // namespace causeway::node
