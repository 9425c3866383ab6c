#include "core/state/table/interests.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "core/state/table/rows.h"
#include "core/state/table/tables.h"

namespace causeway::state {
namespace {

// A subscription costs a stream its interest, the question for retained messages, and its end.
constexpr std::uint64_t kItemsOfFilter = 3;
constexpr std::uint64_t kItemOverhead = 64;

PeerItemRefs::const_iterator at_set(const PeerItemRefs& asked, GroupId set) {
    return std::find_if(asked.begin(), asked.end(),
                        [&](const PeerItemRef& one) { return one.set == set; });
}

bool is_subscribe(const WaitingSubscribe& waiting) {
    return !waiting.filters.empty() && !waiting.filters.front().filter.empty();
}

}  // namespace

bool Interests::load() {
    bool ok = true;
    const std::string asked = key_of(Table::kAsked);
    context_.kv.scan(asked, after_prefix(asked), [&](std::string_view key, std::string_view value) {
        ok = decode(value, asked_[std::string(key.substr(1))]);
        return ok;
    });
    const std::string waiting = key_of(Table::kWaiting);
    context_.kv.scan(waiting, after_prefix(waiting),
                     [&](std::string_view key, std::string_view value) {
                         WaitingSubscribe one;
                         one.id = ByteReader(key.substr(1)).key_u64();
                         ok = ok && decode(value, one);
                         if (ok) {
                             remember(std::move(one));
                         }
                         return ok;
                     });
    return ok;
}

bool Interests::admit(std::string_view filter, bool hinted, std::string_view holder) {
    const bool fair = !context_.below_level_21();
    if (!may_wait(true) &&
        !(fair && subscribes_.has_capacity(holder, context_.meta.limits.waiting_subscribes_max))) {
        return false;
    }
    const std::vector<GroupId> reached =
        hinted ? context_.layout.others() : context_.reached(filter);
    const auto fits = [&] {
        return std::ranges::all_of(reached, [this](GroupId set) {
            return peers_.has_room_for_control(set) ||
                   (peers_.reserves().is_lending() && peers_.has_room(set, 1, 0));
        });
    };
    const std::uint64_t bytes = reached.size() * kItemsOfFilter * (filter.size() + kItemOverhead);
    return fits() || (fair && peers_.reserves().try_lend({PeerChannelReserves::kPeerChannels,
                                                      owner_in(holder), holder, bytes},
                                                     fits));
}

bool Interests::is_qos0_only(std::string_view filter) const {
    std::string row;
    return !context_.below_level_21() && has_wildcard(filter) &&
           context_.kv.get(key_of(Table::kAskedQos0, filter), row);
}

void Interests::add(std::string_view filter, std::uint8_t qos, bool alone) {
    const bool known = asked_.contains(filter);
    if (qos == 0 && alone && !known && !context_.below_level_21() && has_wildcard(filter) &&
        !is_shared_filter(filter)) {
        context_.kv.put(key_of(Table::kAskedQos0, filter), {});
    }
    fit(filter);
    if (qos != 0 && known && is_qos0_only(filter)) {
        keep(filter, {});  // so that every set is told again
        fit(filter);
    }
}

void Interests::tell(GroupId set, std::string_view filter, PeerItemKind kind, PeerItemRefs& told) {
    PeerItem item;
    item.kind = kind;
    item.filter = filter;
    item.qos0_only = kind == PeerItemKind::kInterestAdd && is_qos0_only(filter);
    const std::uint64_t n = peers_.append(set, item);
    if (kind == PeerItemKind::kInterestAdd) {
        told.push_back(PeerItemRef{set, n});
    }
}

void Interests::keep(std::string_view filter, PeerItemRefs told) {
    const std::string key = key_of(Table::kAsked, filter);
    if (told.empty()) {
        if (is_qos0_only(filter)) {
            context_.kv.erase(key_of(Table::kAskedQos0, filter));
        }
        asked_.erase(std::string(filter));
        context_.kv.erase(key);
        return;
    }
    std::string value;
    encode(told, value);
    context_.kv.put(key, value);
    asked_.insert_or_assign(std::string(filter), std::move(told));
}

void Interests::fit(std::string_view filter) {
    const std::vector<GroupId> reached = context_.reached(filter);
    const auto found = asked_.find(filter);
    const PeerItemRefs old = found == asked_.end() ? PeerItemRefs{} : found->second;
    PeerItemRefs told;
    for (const PeerItemRef& one : old) {
        if (!std::binary_search(reached.begin(), reached.end(), one.set)) {
            tell(one.set, filter, PeerItemKind::kInterestDrop, told);
        } else if (!context_.half.child || one.item_number > peers_.inherited(one.set)) {
            told.push_back(one);
        }
    }
    const bool all_kept = told.size() == old.size() && told.size() == reached.size();
    if (all_kept) {
        return;
    }
    for (const GroupId set : reached) {
        if (at_set(told, set) == told.end()) {
            tell(set, filter, PeerItemKind::kInterestAdd, told);
        }
    }
    keep(filter, std::move(told));
}

void Interests::drop(std::string_view filter) {
    const auto found = asked_.find(filter);
    if (found == asked_.end()) {
        return;
    }
    const PeerItemRefs old = found->second;
    PeerItemRefs none;
    for (const PeerItemRef& one : old) {
        tell(one.set, filter, PeerItemKind::kInterestDrop, none);
        // The child has a copy of what its parent was told.
        if (const GroupId child = context_.split.child;
            context_.split.is_for_both_halves(one.set, one.item_number) &&
            at_set(old, child) == old.end()) {
            tell(child, filter, PeerItemKind::kInterestDrop, none);
        }
    }
    keep(filter, std::move(none));
}

bool Interests::fit_slice(std::string& after) {
    constexpr int kFilters = 1'024;
    const std::uint64_t made = context_.counters().peer.made;
    for (int i = 0; i < kFilters && !slice_is_full(context_, made); ++i) {
        const auto next = asked_.upper_bound(after);
        if (next == asked_.end()) {
            return true;
        }
        after = next->first;
        fit(after);
    }
    peers_.end_slice(made);
    return false;
}

void Interests::repeat_marks(GroupId parent, GroupId child) {
    std::vector<WaitingSubscribe> changed;
    for (const auto& [id, waiting] : waiting_) {
        if (waiting_on_.contains(std::tuple(parent, kUntilPassed, id))) {
            changed.emplace_back(waiting.subscribe)
                .filters.front()
                .on.push_back({child, kUntilPassed});
        } else if (waiting.subscribe.epoch == 0 && waiting.subscribe.nonce == parent.value()) {
            changed.emplace_back(waiting.subscribe).nonce = child.value();
            changed.back().id = next_id();
        }
    }
    for (WaitingSubscribe& waiting : changed) {
        if (waiting_.contains(waiting.id)) {
            take(waiting.id);
        }
        wait(std::move(waiting));
    }
}

PeerItemRefs Interests::outstanding(std::string_view filter) const {
    PeerItemRefs left;
    const auto found = asked_.find(filter);
    if (found != asked_.end()) {
        for (const PeerItemRef& one : found->second) {
            if (!peers_.acknowledged(one.set, one.item_number)) {
                left.push_back(one);
            }
        }
    }
    return left;
}

bool Interests::may_wait(bool subscribe) const {
    const std::size_t alike =
        subscribe ? subscribes_.total_units() : waiting_.size() - subscribes_.total_units();
    return (context_.below_level_12() ? waiting_.size() : alike) <
           context_.meta.limits.waiting_subscribes_max;
}

void Interests::wait(WaitingSubscribe waiting) {
    std::string value;
    encode(waiting, value);
    context_.kv.put(key_of(Table::kWaiting, waiting.id), value);
    remember(std::move(waiting));
}

void Interests::remember(WaitingSubscribe waiting) {
    const std::uint64_t id = waiting.id;
    Waiting& kept = waiting_[id];
    context_.timers.insert(Timer{waiting.deadline, Timer::Kind::kSubscribe, id});
    for (const WaitingFilter& filter : waiting.filters) {
        for (const PeerItemRef& on : filter.on) {
            if (!peers_.acknowledged(on.set, on.item_number)) {
                kept.left += waiting_on_.emplace(on.set, on.item_number, id).second ? 1 : 0;
            }
        }
    }
    if (is_subscribe(waiting)) {
        subscribes_.acquire(waiting.holder);
    }
    kept.subscribe = std::move(waiting);
}

WaitingSubscribe Interests::take(std::uint64_t id) {
    const auto found = waiting_.find(id);
    WaitingSubscribe subscribe = std::move(found->second.subscribe);
    waiting_.erase(found);
    for (const WaitingFilter& filter : subscribe.filters) {
        for (const PeerItemRef& on : filter.on) {
            waiting_on_.erase(std::tuple(on.set, on.item_number, id));
        }
    }
    if (is_subscribe(subscribe)) {
        subscribes_.release(subscribe.holder);
    }
    context_.timers.erase(Timer{subscribe.deadline, Timer::Kind::kSubscribe, id});
    context_.kv.erase(key_of(Table::kWaiting, id));
    return subscribe;
}

std::vector<WaitingSubscribe> Interests::acknowledged(GroupId set, std::uint64_t upto) {
    std::vector<WaitingSubscribe> done;
    while (true) {
        const auto at =
            waiting_on_.lower_bound(std::tuple(set, std::uint64_t{0}, std::uint64_t{0}));
        if (at == waiting_on_.end() || std::get<0>(*at) != set || std::get<1>(*at) > upto) {
            return done;
        }
        const std::uint64_t id = std::get<2>(*at);
        waiting_on_.erase(at);
        if (--waiting_.at(id).left == 0) {
            done.push_back(take(id));
        }
    }
}

std::optional<WaitingSubscribe> Interests::passed(GroupId set, std::uint64_t id) {
    if (!waiting_on_.contains(std::tuple(set, kUntilPassed, id))) {
        return std::nullopt;
    }
    WaitingSubscribe open = take(id);
    PeerItemRefs& on = open.filters.front().on;
    on.erase(at_set(on, set));
    if (on.empty()) {
        return open;
    }
    wait(std::move(open));
    return std::nullopt;
}

std::optional<WaitingSubscribe> Interests::expired(std::uint64_t id) {
    return waiting_.contains(id) ? std::optional(take(id)) : std::nullopt;
}

std::uint64_t Interests::items_before(const WaitingSubscribe& waiting) const {
    if (context_.below_level_21()) {
        return 0;
    }
    std::uint64_t items = 0;
    for (const WaitingFilter& filter : waiting.filters) {
        for (const PeerItemRef& on : filter.on) {
            const Peer* peer = peers_.find(on.set);
            items += on.item_number - std::min(on.item_number, peer == nullptr ? 0 : peer->acked);
        }
    }
    return items;
}

bool Interests::applied(const WaitingFilter& filter) const {
    return std::all_of(filter.on.begin(), filter.on.end(), [&](const PeerItemRef& on) {
        return peers_.acknowledged(on.set, on.item_number);
    });
}

}  // namespace causeway::state
