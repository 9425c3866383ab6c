// The part of Inboxes that takes items out: those that a client has acknowledged, and those that
// went to another member. Apply thread only.
#include <algorithm>
#include <cstddef>

#include "core/state/session/inbox.h"
#include "core/state/session/push_window.h"

namespace causeway::state {
namespace {

// An empty inbox keeps the memory for at most so many items in flight.
constexpr std::size_t kInFlightKeptMax = 256;

}  // namespace

Session* Inboxes::acknowledging_session(std::uint64_t epoch, StreamId stream) {
    Session* session = table_.owner(epoch, stream);
    return session != nullptr ? session : table_.find(former_owners_.session_of(epoch, stream));
}

ResultCode Inboxes::acknowledge(const Ack& command, StreamId stream) {
    const bool refills = !context_.below_level_21();
    for (std::span<const AckRange> rest(command.ranges); !rest.empty();) {
        // A client that acknowledges out of order makes many ranges, and one scan serves them all.
        std::size_t count = 1;
        while (refills && count < rest.size() && rest[count].epoch == rest.front().epoch) {
            ++count;
        }
        const std::span<const AckRange> ranges = rest.first(count);
        rest = rest.subspan(count);
        Session* session = acknowledging_session(ranges.front().epoch, stream);
        if (session != nullptr && refills && ranges.front().last == 0) {
            store_.ensure_inbox(*session);
        }
        if (session == nullptr || !session->inbox) {
            continue;  // stale: the new owner gets it again
        }
        if (store_.is_crowded(*session)) {
            caught_up_.push_back(session->id);
        }
        const std::uint32_t freed = remove_acknowledged(*session, ranges);
        if (refills) {
            refill(*session, freed);
        }
        pump_or_queue(*session);
    }
    return ResultCode::kOk;
}

std::uint32_t Inboxes::remove_acknowledged(Session& session, std::span<const AckRange> ranges) {
    Inbox& inbox = *session.inbox;
    auto& in_flight = inbox.in_flight;
    const bool was_full = inbox.messages > session.connection.receive_maximum;
    constexpr std::uint8_t kRemoved = 0xFF;  // a mark, so that the list is moved only once
    std::size_t below_qos2 = 0;
    auto end = in_flight.begin();
    for (const AckRange& range : ranges) {
        auto at = in_flight_at(session, range.first);
        for (; at != in_flight.end() && at->n <= range.last; ++at) {
            if (at->qos == kRemoved) {
                continue;
            }
            if (at->qos != 0) {  // else the gateway has acknowledged it, and not the client
                DropNotices::on_acknowledged(inbox, at->n);
                events_.emit_message_event(EventKind::kMessageAcked, session, at->n, {});
            }
            store_.erase(session, at->n, at->body_id, at->bytes, at->qos == 0);
            inbox.in_flight_bytes -= at->bytes;
            below_qos2 += at->qos < 2 ? 1 : 0;
            at->qos = kRemoved;
        }
        end = std::max(end, at);
    }
    const auto kept = std::remove_if(in_flight.begin(), end,
                                     [](const InFlight& item) { return item.qos == kRemoved; });
    const auto freed = static_cast<std::uint32_t>(end - kept);
    in_flight.erase(kept, end);
    context_.counters().inbox.acknowledged += freed;
    if (freed != 0) {
        note_reading(context_, *session.inbox);
    }
    if (inbox.messages == 0 && in_flight.capacity() > kInFlightKeptMax) {
        in_flight.shrink_to_fit();
    }
    if (session.lowered && !has_backlog(session)) {
        session.lowered = false;
        table_.mark(session);
    }
    if (was_full && !context_.below_level_21()) {
        push_window::widen(session, below_qos2, context_.now());
    }
    return freed;
}

// After PUBREC the client owns the message, and only its number is kept («MQTT 5.0 §4.3.3»).
ResultCode Inboxes::apply_pubrec(const Received& command, StreamId stream) {
    Session* session = acknowledging_session(command.epoch, stream);
    if (session == nullptr || !session->inbox) {
        return ResultCode::kStale;
    }
    auto& in_flight = session->inbox->in_flight;
    const auto at = in_flight_at(*session, command.n);
    if (at == in_flight.end() || at->n != command.n) {
        return ResultCode::kNotFound;
    }
    if (at->received) {
        return ResultCode::kOk;
    }
    events_.emit_message_event(EventKind::kMessageAcked, *session, command.n, {});
    Inbox& inbox = *session->inbox;
    const std::uint32_t bytes = store_.keep_pubrec_marker(*session, *at);
    DropNotices::on_acknowledged(inbox, command.n);
    inbox.in_flight_bytes += bytes;
    inbox.in_flight_bytes -= at->bytes;
    *at = InFlight{command.n, 0, bytes, 2, true};
    table_.mark(*session);
    return ResultCode::kOk;
}

void Inboxes::withdraw(Session& session, std::uint64_t n, std::uint64_t body_id,
                       std::uint64_t bytes) {
    Inbox& inbox = *session.inbox;
    if (const auto at = in_flight_at(session, n); at != inbox.in_flight.end() && at->n == n) {
        inbox.in_flight.erase(at);
        inbox.in_flight_bytes -= bytes;
    }
    store_.erase(session, n, body_id, bytes);
}

}  // namespace causeway::state
