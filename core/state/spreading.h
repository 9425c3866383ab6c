// Spreads a hot prefix over all sets (docs/decisions/0070-spread-prefixes.md, INV-spread-switch).
// The set of kSpreadListSlot lists it and notifies the others, so all follow one list in one order:
//
// 1. Each set sends its hints, waits until the others have them, and reports ready to the owner.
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
    // Call after the layout and the split are loaded. Returns false if the row is damaged.
    bool load();

    ResultCode apply(const SpreadOrder& command);
    void receive_notice(GroupId from, std::string_view notice);
    void on_publish(const Publish& publish) {
        if (row_.phase == SpreadPhase::kClosing && !publish.at_home && publish.qos != 2 &&
            device_key(publish.topic) == pending_prefix()) {
            cancel_closing();
        }
    }
    // Undoes kClose. Call when the leader has refused a publish, as the log lacks its topic.
    void cancel_closing();
    // Sends `set` the refusals that a publish held for it overtakes, since that set will get their
    // repeats. Call before the publish counts as accepted.
    void hand_over_refusals(const Publish& publish, GroupId set);
    // Sends `set` this set's newest refusals, since it will get the publishes that overtake them,
    // and then their repeats. Call before a cover of `set` ends.
    void hand_over_newest_refusals(GroupId set);
    // Call after all parts have appended what they had gathered for other sets.
    void end_entry() {
        if (row_.is_pending()) {
            advance_phase();
        }
    }

    [[nodiscard]] bool has_work() const {
        return row_.is_pending() && row_.phase == SpreadPhase::kTell && !is_splitting();
    }
    void step();

    [[nodiscard]] SpreadView view() const;
    // Adopts the furthest progress that any set had made, during a recovery. This set then has all
    // those prefixes and its hints for them, and begins the pending prefix anew.
    void catch_up(std::vector<std::string> listed, std::uint64_t done);

private:
    [[nodiscard]] std::string_view pending_prefix() const { return row_.prefixes[row_.done]; }
    [[nodiscard]] bool is_splitting() const {
        return context_.split.stage == SplitStage::kHalf ||
               context_.split.stage == SplitStage::kWitness;
    }
    // These return a set that has not applied its awaited item, or is not ready. 0 means none.
    [[nodiscard]] GroupId first_lagging_set() const;
    [[nodiscard]] GroupId first_unready_set() const;
    [[nodiscard]] std::string waits_for() const;

    void add_prefix(std::string prefix);
    // Gives hints to the next `count` sessions and subscriptions. Returns true at the end.
    bool send_hints(std::uint64_t count);
    void advance_phase();
    void begin_closing();
    void spread_prefix();
    void end_prefix();
    // Sends the notice to all other sets, and records those items in SpreadRow::awaited.
    void send_to_all_sets(const SpreadNotice& notice);
    void send_refusals(GroupId set, std::vector<RefusalMark> marks);
    std::uint64_t send_notice(GroupId set, std::string_view notice);
    void store();
    void update_derived_fields();

    Context& context_;
    SpreadRow& row_;
    Uses uses_;
    bool closes_ = false;  // at the end of this entry
};

}  // namespace causeway::state
