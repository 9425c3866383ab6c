// Routes the unanswered commands of a channel anew when its set splits
// (docs/decisions/0051-splits.md) or spreads a prefix (docs/decisions/0070-spread-prefixes.md).
//
// An open channel changes only when its own set reports that, in order with the results: a command
// that is unanswered then was not applied, and never will be under its old number. A channel that
// is not open yet has sent nothing, so anybody's newer word will do for it.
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
    void take_spread(LoopStream& owner, std::string_view prefix);
    // For a campus that has ceased to serve: it may return with the state of the other one.
    void forget_spread();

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
    // Effect: spreads the prefixes of this set that other sets have told of. True: there were any.
    bool adopt_spread(const LoopStream& owner);
    // Effect: each command of the parent in flight follows its slot, and the watchers are told. The
    // command numbers of the channels that have an id grow by `leap`.
    void divide(LoopStream& parent, const std::vector<GroupId>& children, std::uint64_t leap);
    // Effect: a direct publish under a spread prefix is for its client's home. True: it was one.
    bool send_home(Unnumbered& one) const;
    // In the next three functions, the parent is the last of `halves`.
    [[nodiscard]] GroupId half_of(const std::vector<GroupId>& halves, Slot slot) const;
    // Returns the commands that are given up.
    Unanswered move_commands(LoopStream& parent, const Unanswered& before,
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
    PrefixSet told_spread_;
    std::deque<Submitter::SplitWatcher> split_watchers_;
};

}  // namespace causeway::node
