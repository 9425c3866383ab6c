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

class PrefixSpreading {
public:
    struct Uses {
        Streams& command_channels;
        Peers& peer_channels;
        Queues& queues;
        SessionParts& sessions;
        RefusedPublishes& refused_publishes;
        const StreamService& stream_service;
    };
    PrefixSpreading(Context& context, const Uses& uses)
        : context_(context), spread_row_(context.spread), uses_(uses) {}
    // Call after the layout and the split are loaded. Returns false if the row is damaged.
    bool load();

    ResultCode apply(const SpreadOrder& command);
    void receive_notice(GroupId from, std::string_view notice);
    void cancel_drain_if_direct(const Publish& publish) {
        if (spread_row_.phase == SpreadPhase::kClosing && !publish.at_home && publish.qos != 2 &&
            device_key(publish.topic) == prefix_being_spread()) {
            cancel_draining_of_prefix();
        }
    }
    // Undoes kClose, with which the owner began to drain its peer channels. Call when the leader
    // has refused a publish, as the log lacks its topic.
    void cancel_draining_of_prefix();
    // Sends `set` the earlier refusals of the same connection, topic and QoS as a publish that is
    // held for it, since that set will get their retries. Call before the publish counts as
    // accepted.
    void send_earlier_refusals_of_flow(const Publish& publish, GroupId set);
    // Sends `set` this set's newest refusals, since it will get those clients' later publishes, and
    // must refuse retries that come out of order. Call before a cover of `set` ends.
    void send_newest_refusals(GroupId set);
    // Call after all parts have appended what they had gathered for other sets.
    void end_entry() {
        if (spread_row_.has_prefix_being_spread()) {
            advance_phase();
        }
    }

    [[nodiscard]] bool has_work() const {
        return spread_row_.has_prefix_being_spread() &&
               spread_row_.phase == SpreadPhase::kSendHints && !is_splitting();
    }
    void step();

    [[nodiscard]] SpreadView view() const;
    // Adopts the furthest progress that any set had made, during a recovery. This set then has all
    // those prefixes and its hints for them, and begins the pending prefix anew.
    void catch_up_after_recovery(std::vector<std::string> listed,
                                 std::uint64_t spread_prefix_count);

private:
    [[nodiscard]] std::string_view prefix_being_spread() const {
        return spread_row_.prefixes[spread_row_.spread_prefix_count];
    }
    [[nodiscard]] bool is_splitting() const {
        return context_.split.stage == SplitStage::kHalf ||
               context_.split.stage == SplitStage::kObserver;
    }
    // These return a set that has not applied its item in SpreadRow::awaited_items, or has not
    // reported that it is ready to spread the prefix. 0 means none.
    [[nodiscard]] GroupId first_set_lacking_awaited_item() const;
    [[nodiscard]] GroupId first_unready_set() const;
    [[nodiscard]] std::string describe_what_spreading_awaits() const;

    void list_pending_prefix(std::string prefix);
    // Gives hints to the next `count` sessions and subscriptions. Returns true at the end.
    bool send_hints(std::uint64_t count);
    void advance_phase();
    void begin_draining_prefix();
    void switch_prefix_to_spread();
    void finish_spreading_prefix();
    // Sends the notice to all other sets, and records the items in SpreadRow::awaited_items.
    void send_awaited_notice(const SpreadNotice& notice);
    void send_refusals(GroupId set, std::vector<RefusalMark> marks);
    std::uint64_t send_notice(GroupId set, const SpreadNotice& notice);
    void store_row();
    void update_derived_fields();

    Context& context_;
    SpreadRow& spread_row_;
    Uses uses_;
    bool begins_draining_at_entry_end_ = false;
};

}  // namespace causeway::state
