// How a prefix becomes spread (docs/decisions/0070-spread-prefixes.md, INV-spread-switch). The set
// of kSpreadListSlot lists it and tells all others, so all work through one list in one order:
//
// 1. Each set tells its hints, waits until the others have them, and tells the owner that it is
//    ready.
// 2. The owner's leader holds the gateways' commands and logs kClose. A direct publish of the
//    prefix undoes that, and the leader tries again.
// 3. When the other sets have applied all that the owner had for them, it spreads the prefix. The
//    numbers of its command channels leap, so no direct publish is applied afterwards.
//
// A set with a pending prefix does not divide, and a set that has a part in a split is not ready.
// Apply thread only.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/state/partition/service.h"
#include "core/state/refused_publishes.h"
#include "core/state/session/session_parts.h"
#include "core/state/table/context.h"
#include "core/state/table/peers.h"
#include "core/state/table/queues.h"
#include "core/state/table/streams.h"

namespace causeway::state {

class Spreading {
public:
    struct Uses {
        Streams& streams;
        Peers& peers;
        Queues& queues;
        SessionParts& sessions;
        RefusedPublishes& refusals;
        const StreamService& stream_service;
    };
    Spreading(Context& context, const Uses& uses)
        : context_(context), row_(context.spread), uses_(uses) {}
    // Call after the layout and the split are loaded. False: the row is damaged.
    bool load();

    ResultCode perform(const SpreadOrder& command);
    void take(GroupId from, std::string_view notice);
    // Call with each publish of a client that is applied.
    void note(const Publish& publish) {
        if (row_.phase == SpreadPhase::kClosing && !publish.at_home && publish.qos != 2 &&
            device_key(publish.topic) == pending()) {
            reopen();
        }
    }
    // Call when the leader has refused a publish, whose topic the log does not have.
    void reopen();
    // Call before a publish that is held for `set` counts as accepted. Effect: that set hears of
    // the refusals that it overtakes, like a home at a closing, since it will get their repeats.
    void hand_over_refusals(const Publish& publish, GroupId set);
    // Call before a cover of `set` ends. Effect: that set hears of this set's newest refusals,
    // since it will get the publishes that overtake them, and then their repeats.
    void hand_over_newest_refusals(GroupId set);
    // Call after all parts have appended what they had gathered for other sets.
    void end_entry() {
        if (row_.is_pending()) {
            go_on();
        }
    }

    [[nodiscard]] bool has_work() const {
        return row_.is_pending() && row_.phase == SpreadPhase::kTell && !is_splitting();
    }
    void step();

    [[nodiscard]] SpreadView view() const;
    // For a recovery, with the set that has got furthest in each. Effect: this set has all those
    // prefixes and its hints for them, and begins the pending one anew.
    void catch_up(std::vector<std::string> listed, std::uint64_t done);

private:
    [[nodiscard]] std::string_view pending() const { return row_.prefixes[row_.done]; }
    [[nodiscard]] bool is_splitting() const {
        return context_.split.stage == SplitStage::kHalf ||
               context_.split.stage == SplitStage::kWitness;
    }
    // A set that has not applied its item of SpreadRow::awaited, or is not ready; 0: none.
    [[nodiscard]] GroupId first_behind() const;
    [[nodiscard]] GroupId first_unready() const;
    [[nodiscard]] std::string waits_for() const;

    void list(std::string prefix);
    // Effect: gives hints to the next `count` sessions and subscriptions. True: they were the last.
    bool tell_hints(std::uint64_t count);
    void go_on();
    void close();
    void spread();
    void end_prefix();
    // Effect: all other sets get the notice, and SpreadRow::awaited has those items.
    void tell_all(const SpreadNotice& notice);
    void tell_refusals(GroupId set, std::vector<RefusalMark> marks);
    std::uint64_t tell(GroupId set, std::string_view notice);
    void store();
    void derive();

    Context& context_;
    SpreadRow& row_;
    Uses uses_;
    bool closes_ = false;  // at the end of this entry
};

}  // namespace causeway::state
