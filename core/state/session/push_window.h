// Sizes the window of inbox items that a connection may have unacknowledged. Only a logged
// acknowledgement opens the window, so the receive maximum alone would give a client one window for
// each commit. From level 21 on a fast client is therefore pushed items *ahead*, which its gateway
// holds until the receive maximum allows them (docs/decisions/0064). Apply thread only.
//
// Invariant: time alone only narrows the window, so nothing has to be pushed by a timer.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "core/queue/name.h"
#include "core/state/table/context.h"
#include "core/state/table/session.h"

namespace causeway::state::push_window {

inline constexpr std::size_t kPrefetchedItemsMax = 8'192;
inline constexpr std::size_t kPrefetchedItemsMin = 16;  // A slower client needs no prefetch.
inline constexpr SetMs kPrefetchCreditHalfLifeMs = 250;
// An item pushed ahead costs this credit, and an acknowledgement earns it. A member of a shared
// subscription earns 1, so that it keeps only about 50 ms of work from the other members.
inline constexpr std::size_t kCreditPerPrefetchedItem = 8;

inline Pace decayed_prefetch_credit_at(const Pace& pace, SetMs now) {
    const auto period = static_cast<std::uint32_t>(now / kPrefetchCreditHalfLifeMs);
    const std::uint32_t halvings = period - pace.period;
    return {halvings < 32 ? pace.credit >> halvings : 0, period};
}

inline bool has_filter_under(const Session& session, std::string_view prefix) {
    const auto at = session.subscriptions.lower_bound(prefix);
    return at != session.subscriptions.end() && at->filter.starts_with(prefix);
}

// Returns whether the session is given waiting messages of other inboxes when it has room.
inline bool takes_shared_backlogs(const Context& context, const Session& session) {
    return !context.below_level_22() && has_filter_under(session, "$share/");
}

// Nothing is pushed ahead while the rules ask for the event message/delivered, which a push makes,
// or while a page is full, since a gateway asks for the next page only when it holds little.
inline std::size_t in_flight_max(const Context& context, const Session& session) {
    if (session.pace.credit == 0 || page_is_full(session) ||
        (context.meta.limits.events & mask_of(EventKind::kMessageDelivered)) != 0) {
        return session.connection.receive_maximum;
    }
    const std::size_t ahead =
        decayed_prefetch_credit_at(session.pace, context.now()).credit / kCreditPerPrefetchedItem;
    return session.connection.receive_maximum +
           (ahead < kPrefetchedItemsMin ? 0 : std::min(ahead, kPrefetchedItemsMax));
}

// Widens the window after the client has acknowledged `count` items below QoS 2. The window of a
// queue consumer stays, since a gateway leases queue messages only while it holds nothing.
inline void widen_window_on_acknowledged(Session& session, std::size_t count, SetMs now) {
    if (count == 0 || has_filter_under(session, kQueuePrefix)) {
        return;
    }
    const std::size_t earned =
        count * (has_filter_under(session, "$share/") ? 1 : kCreditPerPrefetchedItem);
    session.pace = decayed_prefetch_credit_at(session.pace, now);
    session.pace.credit = static_cast<std::uint32_t>(
        std::min(session.pace.credit + earned, 2 * kPrefetchedItemsMax * kCreditPerPrefetchedItem));
}

// Returns whether the open window takes this message, and closes the window if not. A push ends a
// message's expiry, and binds one at QoS 2 to its session, so neither kind goes ahead.
inline bool try_admit_to_push_window(Session& session, std::uint8_t qos, SetMs expires_at) {
    if (session.inbox->in_flight.size() < session.connection.receive_maximum ||
        (qos < 2 && expires_at == 0)) {
        return true;
    }
    session.pace = {};
    return false;
}

}  // namespace causeway::state::push_window
