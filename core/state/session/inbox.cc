#include "core/state/session/inbox.h"

#include <algorithm>
#include <cstddef>
#include <string>
#include <utility>

#include "core/message/reread.h"
#include "core/state/session/push_window.h"
#include "core/state/table/steps.h"

namespace causeway::state {
namespace {

// Packet ids repeat after 65,535 numbers: never have more than that between the first
// unacknowledged number and the newest pushed one.
constexpr std::uint64_t kSpanMax = 65'534;
constexpr std::uint32_t kPumpSlice = 256;
// Nothing is pushed to a session that has so much in flight. A message more may be: together less
// than what makes a gateway close (limits.output_bytes_max).
constexpr std::uint64_t kInFlightBytesMax = 2U << 20;
// What one entry pushes at once; beyond that messages wait in the inboxes, as if the windows were
// closed, and long work pushes them. Half of what a link queues.
constexpr std::uint64_t kPushedBytesMax = 32U << 20;
constexpr std::uint64_t kDeliveryBytes = 24;  // on a link, about; a subscription id: 5 at most
constexpr std::uint64_t kHeldBytes = 160;     // a delivery that waits in a gateway, about
// A session gets an inbox when one entry has sent it so much. Its gateway would ask too late.
constexpr std::uint64_t kBurstBytes = 128U << 10;
// It also gets one for a message of this size, so that its gateway need not keep the only copy. A
// message with less than kLargeShareBytes for each recipient is cheaper to share in the gateways.
constexpr std::uint64_t kLargeBytes = 32U << 10;
constexpr std::uint64_t kLargeShareBytes = 1U << 10;
constexpr std::string_view kExpired = "expired";  // a reason of message/dropped

ItemMessage message_of(const Outgoing& message) {
    return ItemMessage{message.topic, message.client_id, message.body, message.expires_at};
}

std::uint64_t pushed_bytes(const Delivery& delivery) {
    return kDeliveryBytes + 5 * delivery.subscription_ids.size();
}

// Without its message.
Item item_of(const Outgoing& message, const Recipient& to) {
    Item item;
    item.qos = to.qos;
    item.retain = to.retain;
    item.subscription_ids = to.subscription_ids;
    item.group = to.shared_filter;
    item.from_event = message.from_event;
    item.was_passed_on = to.was_passed_on;
    return item;
}

void create_inbox_on_burst(Context& context, InboxStore& store, const Outgoing& message, const Recipient& to) {
    if (to.qos == 0 || to.session->inbox || context.below_level_21()) {
        return;
    }
    std::uint64_t& bytes = context.pushes.direct_bytes[to.session->id];
    if (bytes >= kBurstBytes) {
        store.ensure_inbox(*to.session);
    }
    bytes += kHeldBytes + message.topic.size() + message.body.size();
}

// With its message, or with the name of its shared body.
Item stored_item_of(const Outgoing& message, const Recipient& to, std::uint64_t body_id,
                    const Items& items) {
    Item item = item_of(message, to);
    item.body_id = body_id;
    if (body_id == 0) {
        item.message = message_of(message);
    } else {
        item.body_bytes = static_cast<std::uint32_t>(message_of(message).bytes());
        item.body_share = items.share_of(body_id);
    }
    return item;
}

}  // namespace

bool Inboxes::load(Session& session) {
    bool ok = true;
    Inbox& inbox = *session.inbox;
    const std::vector<InFlight> without_rows = std::exchange(inbox.in_flight, {});
    item_store_.scan(session.id, 1, inbox.tail, [&](std::uint64_t n, std::string_view record) {
        Item item;
        ok = decode(record, item);
        const auto bytes = static_cast<std::uint32_t>(held_bytes(item, record));
        inbox_store_.on_row_loaded(session, n, item, bytes);
        if (n <= inbox.cursor || item.received) {
            inbox.in_flight.push_back(InFlight{n, item.body_id, bytes, item.qos, item.received});
            inbox.in_flight_bytes += bytes;
        }
        return ok;
    });
    for (const InFlight& sent : without_rows) {
        inbox_store_.on_row_loaded(session, sent.n, item_without_row(sent), sent.bytes);
        inbox.in_flight.push_back(sent);
        inbox.in_flight_bytes += sent.bytes;
    }
    return ok;
}

void Inboxes::deliver(const Outgoing& message, const Recipient& to, std::uint64_t body_id) {
    if (to.session->rows.is_audience) {
        inbox_store_.audience_logs().append(*to.session, stored_item_of(message, to, body_id, item_store_));
        ++appended_totals_.messages;
    } else if (to.uses_inbox()) {
        if (to.session->rows.in_audience) {
            catch_up_with_audience(*to.session);
        }
        std::string device;
        append_to_inbox(*to.session, message, to, body_id, device);
        resend_command_wake_up(*to.session, device);
    } else if (to.session->lowered && to.qos == 0 && message.qos != 0 &&
               !to.counts_for_retained_page && !may_be_command_request(message)) {
        deliver_copy_downgraded_to_qos0(*to.session, message, to);
    } else {
        push_bypassing_inbox(*to.session, message, to);
    }
}

std::uint32_t Inboxes::catch_up_with_audience(Session& member) {
    inbox_ranges_.append_owed_range(member);
    return context_.is_ghost(member.client_id) ? 0 : inbox_evictions_.evict_excess(member);
}

void Inboxes::resend_command_wake_up(Session& session, const std::string& device) {
    if (device.empty() || !session.connection.attached) {
        return;
    }
    if (const auto woken = recipient_of_command_wake_up(session, device);
        woken && woken->uses_inbox()) {
        std::string again;  // This wake-up stands for any that it pushes out.
        append_to_inbox(session, CommandWakeUp(device).message(), *woken, 0, again);
    }
}

std::size_t Inboxes::drop_oldest(Session& session, std::uint64_t bytes, bool is_event_rule_output) {
    std::string device;
    const std::size_t dropped = inbox_evictions_.drop_oldest(session, bytes, is_event_rule_output, device);
    resend_command_wake_up(session, device);
    return dropped;
}

// INV-inbox-order. While a former owner is awaited, what is in flight has yet to be sent again.
void Inboxes::deliver_copy_downgraded_to_qos0(Session& session, const Outgoing& message,
                                      const Recipient& to) {
    const Inbox* inbox = session.inbox.get();
    if (inbox == nullptr || !session.connection.attached ||
        (inbox->cursor == inbox->tail && !former_owners_.is_awaiting_close(session.id))) {
        push_bypassing_inbox(session, message, to, true);
        return;
    }
    if (!inbox_store_.fits_at_qos0(session, message_of(message).bytes())) {
        ++context_.out->unlogged_dropped;
        steps::trace_dropped(context_, message.body, steps::subscriber_copy(session.client_id),
                       "it is wanted only at QoS 0, and too many such messages wait");
        return;
    }
    Recipient own = to;
    own.shared_filter = {};  // No other member gets it if this one leaves.
    std::string device_to_wake;
    append_to_inbox(session, message, own, 0, device_to_wake);
}

void Inboxes::deliver_all(const Outgoing& message, const std::vector<Recipient>& recipients) {
    const bool is_large =
        message.body.size() >= std::max(kLargeBytes, recipients.size() * kLargeShareBytes) &&
        !context_.below_level_22();
    for (const Recipient& to : recipients) {  // This comes first, as a session may be named twice.
        if (is_large && to.qos != 0) {
            inbox_store_.ensure_inbox(*to.session);
        }
        create_inbox_on_burst(context_, inbox_store_, message, to);
    }
    std::uint32_t references = 0;
    std::uint64_t copies = 0;
    for (const Recipient& to : recipients) {
        if (to.uses_inbox()) {
            ++references;
            copies += to.session->rows.is_audience
                          ? inbox_store_.audience_logs().audience_of(*to.session).receiver_count()
                          : 1;
        }
    }
    // InboxEvictions knows a request only by an item that holds its own message.
    const bool shares =
        copies > 1 && !(may_be_command_request(message) && !context_.below_level_21());
    const std::uint64_t body_id =
        shares ? item_store_.put_body(message_of(message), references, copies) : 0;
    for (const Recipient& to : recipients) {
        deliver(message, to, body_id);
    }
}

void Inboxes::deliver_retained(Session& session, const Outgoing& message,
                               const Subscription& subscription, bool paced) {
    Recipient to;
    to.counts_for_retained_page = paced;
    to.session = &session;
    to.qos = std::min(message.qos, subscription.qos);
    to.retain = true;
    if (subscription.identifier != 0) {
        to.subscription_ids.push_back(subscription.identifier);
    }
    if (is_copy_denied_or_needless(message, to)) {
        return;
    }
    if (to.uses_inbox()) {
        deliver(message, to);
    } else {
        push_bypassing_inbox(session, message, to);
    }
}

bool Inboxes::is_copy_denied_or_needless(const Outgoing& message, const Recipient& to) const {
    if (is_needless_command_request(context_, session_users_, *to.session, message)) {
        return true;
    }
    if (session_users_.may_read(*to.session, message.topic, to.qos)) {
        return false;
    }
    steps::trace_skipped_copy(context_, message.body, steps::subscriber_copy(to.session->client_id),
                  "its permissions do not allow it to receive this");
    return true;
}

void Inboxes::deliver_retained_from_peer(std::uint64_t session_id, std::string_view filter,
                                         const Outgoing& message) {
    Session* session = session_table_.find(session_id);
    const Subscription* held = session == nullptr ? nullptr : subscription_of(*session, filter);
    if (held != nullptr) {
        deliver_retained(*session, message, *held, false);
    }
}

void Inboxes::push_bypassing_inbox(Session& session, const Outgoing& message, const Recipient& to,
                          bool keeps_place) {
    if (!session.connection.attached || !command_channels_.alive(session.stream)) {
        steps::trace_dropped(context_, message.body, steps::subscriber_copy(session.client_id),
                       kNotKeptWhileOffline);
        return;
    }
    Delivery& delivery = add_delivery(
        *context_.out, session, find_or_add_output_message(context_, session.stream, message));
    delivery.qos = to.qos;
    delivery.retain = to.retain;
    delivery.subscription_ids = to.subscription_ids;
    delivery.keeps_place = keeps_place;
    context_.pushes.bytes += pushed_bytes(delivery);
    if (to.counts_for_retained_page) {
        const bool was_full = page_is_full(session);
        session.page_bytes +=
            static_cast<std::uint32_t>(kHeldBytes + message.topic.size() + message.body.size());
        delivery.paced = true;
        delivery.ends_page = !was_full && page_is_full(session);
        session_table_.mark_changed(session);
    }
    if (to.qos != 0 && !session.connection.direct) {
        session.connection.direct = true;
        session_table_.mark_changed(session);
    }
    if (context_.wants(EventKind::kMessageDelivered)) {
        rule_events_.emit_message_event(EventKind::kMessageDelivered, session, item_of(message, to),
                     message_of(message), {});
    }
}

bool Inboxes::has_push_window_capacity(const Session& session) const {
    const Inbox& inbox = *session.inbox;
    return session.connection.attached && !former_owners_.is_awaiting_close(session.id) &&
           inbox.in_flight.size() < push_window::in_flight_max(context_, session) &&
           (inbox.in_flight.empty() || (inbox.in_flight_bytes < kInFlightBytesMax &&
                                        inbox.cursor < inbox.in_flight.front().n + kSpanMax)) &&
           command_channels_.alive(session.stream);  // on a dead stream it counts as detached
}

std::uint32_t Inboxes::room_for_backlog(const Session& session, std::uint8_t qos) const {
    constexpr std::uint32_t kRoomPastInbox = 256;
    const Inbox* inbox = session.inbox.get();
    if (!session.connection.attached || !command_channels_.alive(session.stream) ||
        (inbox != nullptr && (inbox->cursor != inbox->tail || !has_push_window_capacity(session)))) {
        return 0;
    }
    if (inbox == nullptr || qos == 0) {
        return page_is_full(session) ? 0 : kRoomPastInbox;
    }
    const std::size_t room = push_window::in_flight_max(context_, session) - inbox->in_flight.size();
    return inbox_store_.is_too_full_for_replay(session) ? 0 : static_cast<std::uint32_t>(room);
}

// INV-inbox-order.
void Inboxes::append_to_inbox(Session& session, const Outgoing& message, const Recipient& to,
                     std::uint64_t body_id, std::string& device_to_wake) {
    Inbox& inbox = *session.inbox;
    const bool is_request = may_be_command_request(message);
    const bool is_wake_up =
        is_request && body_id == 0 && is_wake_up_for_all_commands(message.topic, message.body);
    const bool is_free = is_wake_up && !context_.below_level_21();
    if (is_free && inbox_store_.ends_with_unsent_command_wake_up(session, message.topic)) {
        return;
    }
    const Item item = stored_item_of(message, to, body_id, item_store_);
    std::string record;
    encode(item, record);
    const auto bytes = static_cast<std::uint32_t>(held_bytes(item, record));
    ++context_.counters().inbox.made;
    const bool is_own_request =
        is_request &&
        !own_device_addressed_by(context_, session_users_, session, message.topic).empty();
    const bool always_fits =
        is_free || to.qos == 0 || inbox_store_.is_far_from_full(inbox, bytes) ||
        inbox_store_.is_accepted_despite_limits(session, bytes, is_own_request);
    if (session.connection.refuses_when_full && to.qos != 0) {
        if (const auto room = inbox_store_.free_capacity(session);
            room.messages <= 1 || room.bytes <= bytes) {
            context_.pushes.filled_inboxes.insert(session.id);
        }
    } else if (!always_fits &&
               !inbox_evictions_.evict_to_fit(session, bytes, item.from_event, device_to_wake)) {
        rule_events_.emit_message_event(EventKind::kMessageDropped, session, item,
                                        message_of(message), kInboxFull);
        steps::trace_dropped(context_, message.body, steps::subscriber_copy(session.client_id),
                       "its inbox is full");
        drop_notices_.count_dropped(session, 1);
        item_store_.release_body(body_id);
        return;
    }
    if (inbox.messages == 0 && session.connection.attached) {
        mark_active_reader(context_, *session.inbox);
    }
    ++appended_totals_.messages;
    appended_totals_.bytes_published_by_event_rules += item.from_event ? bytes : 0;
    const bool is_next = inbox.cursor == inbox.tail && has_push_window_capacity(session) &&
                         push_window::try_admit_to_push_window(session, to.qos, message.expires_at);
    const bool is_pushed = is_next && context_.pushes.bytes < kPushedBytesMax;
    const InFlight added = inbox_store_.append_item(session, item, record, is_wake_up, is_pushed);
    const std::uint64_t n = added.n;
    steps::trace_step(context_, message.body, steps::Kind::kStored,
                      steps::subscriber_copy(session.client_id), to.shared_filter);
    if (!is_pushed) {
        if (is_next) {
            schedule_push(session);
        }
        return;
    }
    drop_notices_.send_notice(session, n);
    inbox.cursor = n;
    inbox.pushed = std::max(inbox.pushed, n);
    inbox.in_flight.push_back(added);  // [MQTT-4.3.2-3]
    inbox.in_flight_bytes += bytes;
    Delivery& delivery = add_delivery(
        *context_.out, session, find_or_add_output_message(context_, session.stream, message));
    delivery.n = n;
    delivery.qos = to.qos;
    delivery.retain = to.retain;
    delivery.subscription_ids = to.subscription_ids;
    context_.pushes.bytes += pushed_bytes(delivery);
    rule_events_.emit_message_event(EventKind::kMessageDelivered, session, item,
                                    message_of(message), {});
}

// Walks the inbox again for a new connection: PUBREL for what was received, then, by push_waiting_items(), the
// rest from the first unacknowledged number on.
void Inboxes::resend_unacknowledged(Session& session) {
    if (!session.inbox) {
        return;
    }
    inbox_store_.write_rows_in_flight(session);
    if (push_window::takes_shared_backlogs(context_, session)) {
        caught_up_session_ids_.push_back(session.id);
    }
    Inbox& inbox = *session.inbox;
    if (!inbox.in_flight.empty()) {
        // Never forward: behind a window full of received items older ones may still wait.
        inbox.cursor = std::min(inbox.cursor, inbox.in_flight.front().n - 1);
    }
    std::erase_if(inbox.in_flight, [](const InFlight& item) { return !item.received; });
    inbox.in_flight_bytes = 0;
    session.pace = {};
    DropNotices::on_resumed(inbox);
    for (const InFlight& item : inbox.in_flight) {
        inbox.in_flight_bytes += item.bytes;
        Delivery& delivery = add_delivery(*context_.out, session, 0);
        delivery.n = item.n;
        delivery.qos = 2;
        delivery.release = true;
    }
    session_table_.mark_changed(session);
    push_now_or_schedule(session);
}

// Pushes a slice now and leaves the rest to the work list.
void Inboxes::push_now_or_schedule(Session& session) {
    std::uint32_t budget = kPumpSlice;
    if (!session.inbox->pumping && push_waiting_items(session, budget)) {
        schedule_push(session);
    }
}

void Inboxes::schedule_push(Session& session) {
    if (session.inbox->pumping) {
        return;
    }
    WorkItem more;
    more.kind = WorkItem::Kind::kPump;
    more.id = session.id;
    session.inbox->pumping = true;
    work_list_.add(std::move(more));
}

bool Inboxes::push_waiting_items(Session& session, std::uint32_t& budget) {
    const Inbox& inbox = *session.inbox;
    const bool had_backlog = inbox.cursor < inbox.tail;
    while (inbox.cursor < inbox.tail && has_push_window_capacity(session)) {
        if (budget == 0 || context_.replay_left == 0) {
            return true;
        }
        if (!push_waiting_batch(session, budget)) {
            return false;
        }
        if (inbox.replay_waits && !context_.below_level_21()) {
            inbox_store_.resume_replay_if_space(session);
        }
    }
    if (had_backlog && inbox.cursor == inbox.tail) {
        caught_up_session_ids_.push_back(session.id);
    }
    return false;
}

// One scan's worth of push_waiting_items(). False: the next number would share its packet id with one in flight.
bool Inboxes::push_waiting_batch(Session& session, std::uint32_t& budget) {
    Inbox& inbox = *session.inbox;
    struct Waiting {
        std::uint64_t n;
        std::string record;
        bool received;
    };
    std::vector<Waiting> waiting;
    const std::size_t want = std::min<std::size_t>(
        budget, push_window::in_flight_max(context_, session) - inbox.in_flight.size());
    const std::uint64_t room = std::min(
        kInFlightBytesMax - std::min<std::uint64_t>(kInFlightBytesMax, inbox.in_flight_bytes),
        context_.replay_left);
    std::size_t usable = 0;
    std::uint64_t bytes = 0;
    bool scanned_all = true;
    inbox_ranges_.scan_and_unpack(session, inbox.cursor, [&](std::uint64_t n, std::string_view record) {
        Item item;
        // Items whose PUBREC was applied are in flight already: walk past them.
        const bool received = !decode(record, item) || item.received;
        usable += received ? 0 : 1;
        bytes += held_bytes(item, record);
        waiting.push_back(Waiting{n, std::string(record), received});
        scanned_all = usable < want && waiting.size() < budget && bytes < room;
        return scanned_all;
    });
    budget -= static_cast<std::uint32_t>(waiting.size());
    session_table_.mark_changed(session);
    for (const Waiting& next : waiting) {
        if (!has_push_window_capacity(session) || context_.replay_left == 0) {
            return true;
        }
        // What was evicted leaves holes, so that the next number may be far from the last one.
        if (!inbox.in_flight.empty() && next.n > inbox.in_flight.front().n + kSpanMax) {
            return false;
        }
        if (!next.received && !push_waiting_item(session, next.n, next.record)) {  // [MQTT-4.3.3-6]
            return true;
        }
        inbox.cursor = next.n;
    }
    if (scanned_all && has_push_window_capacity(session)) {
        inbox.cursor = inbox.tail;
    }
    return true;
}

bool Inboxes::push_waiting_item(Session& session, std::uint64_t n, std::string_view record) {
    Inbox& inbox = *session.inbox;
    Item item;
    ItemMessage message;
    std::string body_record;
    decode(record, item);
    const bool found = item_store_.message_of(item, body_record, message);
    // What was sent once is completed, expired or not [MQTT-4.4.0-1]: its packet id is in use.
    const bool expired =
        // [MQTT-4.3.3-7]
        n > inbox.pushed && context_.has_expired(message.expires_at);
    const bool spent = item.qos == 0 && n <= inbox.pushed;  // at most once [MQTT-4.3.1-1]
    if (!found || expired || spent) {
        if (found && expired) {
            context_.note_expiry(ExpiryCause::kMessage, message.topic, item.qos == 0 ? 0 : 1);
            rule_events_.emit_message_event(EventKind::kMessageDropped, session, item, message,
                                       kExpired);
            steps::trace_step(context_, message.body, steps::Kind::kExpired,
                        steps::subscriber_copy(session.client_id), "in its inbox");
        }
        inbox_store_.erase_item(session, n, item.body_id, held_bytes(item, record), item.qos == 0);
        ++(spent ? context_.counters().inbox.acknowledged : context_.counters().inbox.expired);
        return true;
    }
    if (!push_window::try_admit_to_push_window(session, item.qos, message.expires_at)) {
        return false;
    }
    auto& in_flight = inbox.in_flight;
    const auto bytes = static_cast<std::uint32_t>(held_bytes(item, record));
    in_flight.insert(in_flight_at(session, n), InFlight{n, item.body_id, bytes, item.qos, false});
    inbox.in_flight_bytes += bytes;
    context_.count_replay(message.bytes() + kDeliveryBytes);
    drop_notices_.send_notice(session, n);
    auto& messages = context_.out->stream(session.stream).messages;
    messages.push_back(Message{SharedBytes::copy(message.topic), SharedBytes::copy(message.body),
                               context_.calendar().end_of(message.expires_at)});
    Delivery& delivery =
        add_delivery(*context_.out, session, static_cast<std::uint32_t>(messages.size() - 1));
    delivery.n = n;
    delivery.qos = item.qos;
    delivery.retain = item.retain;
    delivery.dup = n <= inbox.pushed;  // [MQTT-3.3.1-3] [MQTT-4.3.2-2] [MQTT-4.3.3-2]
    delivery.subscription_ids = item.subscription_ids;
    if (n > inbox.pushed) {
        rule_events_.emit_message_event(EventKind::kMessageDelivered, session, item, message, {});
    }
    inbox.pushed = std::max(inbox.pushed, n);
    return true;
}

std::uint32_t Inboxes::push_waiting_slice(const WorkItem& item, std::uint32_t budget, bool& more) {
    Session* session = session_table_.find(item.id);
    more = false;
    if (session == nullptr || !session->inbox || !session->inbox->pumping) {
        return 1;
    }
    std::uint32_t left = budget;
    more = push_waiting_items(*session, left);
    session->inbox->pumping = more;
    session_table_.mark_changed(*session);
    return budget - left;
}

}  // namespace causeway::state
