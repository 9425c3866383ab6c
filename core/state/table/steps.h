// Reports the steps of traced messages (docs/operate/trace-steps.md). Each function notes one in
// the outputs if the message has a trace mark. None changes the state. Apply thread only.
#pragma once

#include <string_view>

#include "core/message/peer.h"
#include "core/state/table/item.h"
#include "core/state/table/session.h"

namespace causeway::state::steps {

using Kind = trace::StepKind;
using trace::Outcome;

inline trace::Copy subscriber_copy(std::string_view id) { return {trace::Branch::kSubscriber, id}; }
inline trace::Copy queue_copy(std::string_view name) { return {trace::Branch::kQueue, name}; }
inline trace::Copy sink_copy(std::string_view name) { return {trace::Branch::kSink, name}; }

inline void trace_step(const Context& context, std::string_view body, Kind kind,
                       trace::Copy copy = {}, std::string_view detail = {}) {
    if (is_marked(body)) {
        const bool lost =
            kind == Kind::kExpired || kind == Kind::kDropped || kind == Kind::kDeadLettered;
        context.out->steps.add(body, kind, copy, detail, lost ? Outcome::kFailed : Outcome::kOk);
    }
}
inline void trace_dropped(const Context& context, std::string_view body, trace::Copy copy,
                          std::string_view why) {
    trace_step(context, body, Kind::kDropped, copy, why);
}
// Notes that a copy of the message is dropped, without counting that as a failure.
inline void trace_skipped_copy(const Context& context, std::string_view body, trace::Copy copy,
                               std::string_view why) {
    context.out->steps.add(body, Kind::kDropped, copy, why, Outcome::kSkipped);
}
inline void trace_refused(const Context& context, std::string_view body, std::string_view why) {
    context.out->steps.add(body, Kind::kApplied, {}, why, Outcome::kFailed);
}
inline void trace_duplicate(const Context& context, std::string_view body) {
    context.out->steps.add(body, Kind::kApplied, {},
                           "it repeats a message that was accepted before", Outcome::kSkipped);
}
// Amends the message's step kApplied to say that nobody has subscribed.
void trace_no_subscribers(const Context& context, std::string_view body);

void trace_forwarded(const Context& context, std::string_view body, GroupId to);
void trace_arrived(const Context& context, std::string_view body, GroupId from);
// Notes that a full peer channel has dropped `item`, which is an encoded PeerItem.
void trace_evicted_from_peer_channel(const Context& context, std::string_view item, GroupId to);

[[nodiscard]] inline bool is_traced(const Item& item) {
    return (item.body_id & kTracedBody) != 0 || is_marked(item.message.body);
}
// Notes that an item leaves an inbox undelivered. Call before it is erased, and outside a scan.
void trace_removed_from_inbox(const Context& context, const Items& items,
                              std::string_view client_id, const Item& item, std::string_view why);
void trace_removed_from_inbox(const Context& context, const Items& items, const Session& session,
                              std::uint64_t item_number, std::string_view why);
// Notes that a copy was given up. `to` is the dead-letter queue, or empty if there is none.
void trace_given_up(const Context& context, std::string_view body, trace::Copy copy,
                    std::string_view to, std::string_view why);

}  // namespace causeway::state::steps
