// Removes items from inboxes when a client has acknowledged them, or when they went to another
// member of a shared subscription. Apply thread only.
#include <algorithm>
#include <cstddef>
#include <utility>

#include "core/state/session/inbox.h"
#include "core/state/session/push_window.h"

namespace causeway::state {
namespace {

// An empty inbox keeps the memory for at most so many items in flight.
constexpr std::size_t kIdleInFlightCapacityMax = 256;

// Returns the session that this connection owns, or that waits for its CLOSE as a former owner.
// In both cases the connection may acknowledge what its client has received.
Session* acknowledging_session(SessionTable& table, const FormerOwners& former_owners,
                               std::uint64_t epoch, StreamId stream) {
    Session* session = table.find_by_connection(epoch, stream);
    return session != nullptr ? session
                              : table.find(former_owners.session_awaiting_close_of(epoch, stream));
}

}  // namespace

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
        Session* session =
            acknowledging_session(session_table_, former_owners_, ranges.front().epoch, stream);
        if (session != nullptr && refills && ranges.front().last == 0) {
            inbox_store_.ensure_inbox(*session);
        }
        if (session == nullptr || !session->inbox) {
            continue;  // The connection is stale, and its successor gets the items again.
        }
        if (push_window::takes_shared_backlogs(context_, *session) ||
            inbox_store_.is_too_full_for_replay(*session)) {
            caught_up_session_ids_.push_back(session->id);
        }
        std::uint32_t freed = remove_acknowledged(*session, ranges);
        if (refills) {  // This needs no step to pace it, because the link has carried as many
                        // before.
            std::swap(context_.replay_left, context_.pushes.refill_left);
            push_waiting_items(*session, freed);
            std::swap(context_.replay_left, context_.pushes.refill_left);
        }
        push_now_or_schedule(*session);
    }
    return ResultCode::kOk;
}

std::uint32_t Inboxes::remove_acknowledged(Session& session, std::span<const AckRange> ranges) {
    Inbox& inbox = *session.inbox;
    auto& in_flight = inbox.in_flight;
    // What waits for a member of a shared subscription may be in another's inbox.
    const bool was_full = inbox.messages > session.connection.receive_maximum ||
                          (inbox.messages == session.connection.receive_maximum &&
                           push_window::takes_shared_backlogs(context_, session));
    if (context_.wants(EventKind::kMessageAcked)) {
        inbox_store_.write_rows_in_flight(session);
    }
    constexpr std::uint8_t kRemoved = 0xFF;  // Items are marked first, and removed in one pass.
    std::size_t below_qos2 = 0;
    auto end = in_flight.begin();
    for (const AckRange& range : ranges) {
        auto at = in_flight_at(session, range.first);
        for (; at != in_flight.end() && at->n <= range.last; ++at) {
            if (at->qos == kRemoved) {
                continue;
            }
            if (at->qos != 0) {  // A QoS 0 item is acknowledged by the gateway, not the client.
                DropNotices::on_acknowledged(inbox, at->n);
                rule_events_.emit_message_event(EventKind::kMessageAcked, session, at->n, {});
            }
            inbox_store_.erase_item(session, at->n, at->body_id, at->bytes, at->qos == 0,
                                    at->lacks_row);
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
        mark_active_reader(context_, *session.inbox);
    }
    if (inbox.messages == 0 && in_flight.capacity() > kIdleInFlightCapacityMax) {
        in_flight.shrink_to_fit();
    }
    if (session.lowered && !has_backlog(session)) {
        session.lowered = false;
        session_table_.mark_changed(session);
    }
    if (was_full && !context_.below_level_21()) {
        push_window::widen_window_on_acknowledged(session, below_qos2, context_.now());
    }
    return freed;
}

// After PUBREC the client owns the message, and only its number is kept («MQTT 5.0 §4.3.3»).
ResultCode Inboxes::apply_pubrec(const Received& command, StreamId stream) {
    Session* session = acknowledging_session(session_table_, former_owners_, command.epoch, stream);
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
    if (at->lacks_row) {
        inbox_store_.write_rows_in_flight(*session);
    }
    rule_events_.emit_message_event(EventKind::kMessageAcked, *session, command.n, {});
    Inbox& inbox = *session->inbox;
    const std::uint32_t bytes = inbox_store_.replace_by_pubrec_marker(*session, *at);
    DropNotices::on_acknowledged(inbox, command.n);
    inbox.in_flight_bytes += bytes;
    inbox.in_flight_bytes -= at->bytes;
    *at = InFlight{command.n, 0, bytes, 2, true};
    session_table_.mark_changed(*session);
    return ResultCode::kOk;
}

void Inboxes::erase_inbox_item(Session& session, std::uint64_t item_number, std::uint64_t body_id,
                               std::uint64_t bytes) {
    Inbox& inbox = *session.inbox;
    if (const auto at = in_flight_at(session, item_number);
        at != inbox.in_flight.end() && at->n == item_number) {
        inbox.in_flight.erase(at);
        inbox.in_flight_bytes -= bytes;
    }
    inbox_store_.erase_item(session, item_number, body_id, bytes);
}

}  // namespace causeway::state
