// What this set asked of others for its subscriptions (INV-suback-last): which sets were told that
// it wants a filter, and which SUBSCRIBEs wait until they have applied it.
//
// A set that has applied item n of this set's stream to it has applied the interest that is item n:
// the acknowledgement of the stream is the answer, and a later withdrawal or renewal is a later
// item, so that the order of the stream decides. Apply thread only.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include <absl/container/btree_map.h>
#include <absl/container/btree_set.h>

#include "core/state/table/budgets.h"
#include "core/state/table/peers.h"

namespace causeway::state {

// How long a command waits for other sets.
inline constexpr SetMs kSubscribeWaitMs = 5000;

struct WaitingFilter {
    std::uint32_t at = 0;  // in the SUBSCRIBE
    std::string filter;
    PeerItemRefs on;
};

// In the place of an item's number: not its acknowledgement is waited for, but kMarkPassed.
inline constexpr std::uint64_t kUntilPassed = ~std::uint64_t{0};

// A SUBSCRIBE that was answered kLater. Its last filter may be empty, and then stands for its
// requests for retained messages. With one filter that is empty it may also be an OPEN that waits for
// wills, or if its epoch is 0 a barrier or the mark of another set (deferred_replies.h).
struct WaitingSubscribe {
    std::uint64_t id = 0;
    std::uint64_t session = 0;
    std::uint64_t nonce = 0;  // of the connection that asked
    std::uint64_t epoch = 0;
    std::uint64_t seq = 0;
    SetMs deadline = 0;
    std::string detail;
    std::vector<WaitingFilter> filters;
    // Of a SUBSCRIBE, from level 21 on: Interests::items_before() when `deadline` was set.
    std::uint64_t items_before = 0;
    // Of a SUBSCRIBE, from level 21 on: whose share it takes, even after its session has ended.
    std::string holder{};
};

class Interests {
public:
    Interests(Context& context, Peers& peers) : context_(context), peers_(peers) {}
    // After peers.
    bool load();

    // Whether a SUBSCRIBE of the holder may wait, and the streams take what fit() and a question
    // for retained messages may append. A `hinted` filter needs the streams to all sets. From level
    // 21 on both have a reserve (INV-fair-share). Effect: what it borrows of the streams' is
    // counted.
    [[nodiscard]] bool admit(std::string_view filter, bool hinted, std::string_view holder);
    // Effect: tells every set the filter reaches that was not told yet, and those it does not reach
    // any more (another layout) that it is over.
    void fit(std::string_view filter);
    // The same for a new subscription. A plain filter with a wildcard is told as wanted only at
    // QoS 0 until a subscription asks for more. `alone`: no other session here has the filter.
    void add(std::string_view filter, std::uint8_t qos, bool alone);
    // Effect: tells every set that was told that it is over.
    void drop(std::string_view filter);
    // Effect: fit() for some of the filters behind `after`, which moves on. True: it was the rest.
    bool fit_slice(std::string& after);
    // Effect: who waits for the parent to answer a mark waits for the child too, and an answer that
    // is owed to the parent goes to both.
    void repeat_marks(GroupId parent, GroupId child);
    [[nodiscard]] bool is_told(std::string_view filter) const { return asked_.contains(filter); }
    // Those that have not applied it yet.
    [[nodiscard]] PeerItemRefs outstanding(std::string_view filter) const;

    // From level 12 on SUBSCRIBEs have their room, and the rest as much again.
    [[nodiscard]] bool may_wait(bool subscribe) const;
    // Publishes get only half of the second room, so that they crowd out no OPEN and no barrier.
    [[nodiscard]] bool publish_may_wait() const { return is_second_room_below(2); }
    // SUBSCRIBEs that wait only for retained messages get a quarter of it, for the same reason.
    [[nodiscard]] bool retained_asks_may_wait() const { return is_second_room_below(4); }
    // Effect: keeps it, sets its timer. `waiting.id` must come from next_id().
    void wait(WaitingSubscribe waiting);
    [[nodiscard]] std::uint64_t next_id() { return context_.meta.next_id++; }
    // Effect: takes out those that waited for items up to `upto` of this set and wait for nothing
    // else.
    std::vector<WaitingSubscribe> acknowledged(GroupId set, std::uint64_t upto);
    // Effect: the set has answered the mark of this one; takes it out if that was the last.
    std::optional<WaitingSubscribe> passed(GroupId set, std::uint64_t id);
    // Effect: takes one out whose time is over.
    std::optional<WaitingSubscribe> expired(std::uint64_t id);
    [[nodiscard]] bool applied(const WaitingFilter& filter) const;
    // How many items the other sets have still to apply for it; 0 below level 21.
    [[nodiscard]] std::uint64_t items_before(const WaitingSubscribe& waiting) const;
    [[nodiscard]] std::size_t asked() const { return asked_.size(); }
    [[nodiscard]] std::size_t waiting() const { return waiting_.size(); }

private:
    [[nodiscard]] bool is_second_room_below(std::uint64_t divisor) const {
        return waiting_.size() - subscribes_.total_units() <
               context_.meta.limits.waiting_subscribes_max / divisor;
    }
    [[nodiscard]] bool is_qos0_only(std::string_view filter) const;
    void tell(GroupId set, std::string_view filter, PeerItemKind kind, PeerItemRefs& told);
    void keep(std::string_view filter, PeerItemRefs told);
    // Into memory: the record is written or was read.
    void remember(WaitingSubscribe waiting);
    WaitingSubscribe take(std::uint64_t id);

    struct Waiting {
        WaitingSubscribe subscribe;
        std::uint32_t left = 0;  // entries of waiting_on_
    };
    Context& context_;
    Peers& peers_;
    absl::btree_map<std::string, PeerItemRefs, std::less<>> asked_;
    absl::btree_map<std::uint64_t, Waiting> waiting_;
    absl::btree_set<std::tuple<GroupId, std::uint64_t, std::uint64_t>> waiting_on_;  // set, n, id
    ShortTermFairBudget subscribes_;  // of `waiting_`
};

}  // namespace causeway::state
