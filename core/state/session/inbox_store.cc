#include "core/state/session/inbox_store.h"

#include <limits>
#include <memory>
#include <string>
#include <vector>

#include "core/state/session/request_copies.h"
#include "core/state/session/tenants.h"
#include "core/state/table/queue_survey.h"
#include "core/state/table/tables.h"

namespace causeway::state {
namespace {

constexpr std::uint64_t kItemNumberMax = ~std::uint64_t{0} - 1;
// This many bytes may wait for a session that ends with its connection, however low the inbox
// limits are. By default a gateway holds as much for a session without an inbox.
constexpr std::uint64_t kConnectionBacklogBytes = 8U << 20;
// A full inbox still takes this many command requests to the session's own device.
constexpr std::uint64_t kCommandRequestsOverLimitMax = 64;

// Packs a count up to 134 million into 16 bits, in order, rounded down by under one in 2,000.
std::uint16_t compress_count(std::uint64_t count) {
    std::uint64_t shift = 0;
    for (; count > 0xFFF; count >>= 1U) {
        ++shift;
    }
    return shift > 0xF ? 0xFFFF : static_cast<std::uint16_t>(shift << 12U | count);
}

std::uint64_t expand_count(std::uint16_t count) {
    return (std::uint64_t{count} & 0xFFFU) << (count >> 12U);
}

// Returns the number before the first item that is still in flight or waiting.
std::uint64_t number_before_front(const Inbox& inbox) {
    return inbox.in_flight.empty() ? inbox.cursor
                                   : std::min(inbox.cursor, inbox.in_flight.front().n - 1);
}

// Notes that the inbox has no item between the numbers `before` and `next`.
void note_gap(Inbox& inbox, std::uint64_t before, std::uint64_t next) {
    const std::uint16_t gap = compress_count(next - before - 1);
    if (gap > inbox.gap || (gap != 0 && inbox.gap_end <= number_before_front(inbox) + 1)) {
        inbox.gap = gap;
        inbox.gap_end = next;
    }
}

// A session that ends with its connection gets retained messages only as fast as it takes them.
// Otherwise each short-lived subscriber would copy all retained messages into its inbox.
bool is_clean_session_lagging(const Context& context, const Session& session) {
    return !context.below_level_21() && session.expiry_s == 0 && session.inbox &&
           session.inbox->bytes >= session.inbox->in_flight_bytes + kPageBytes / 8;
}

// A row would be erased again within milliseconds, and is most of what a copy costs. But the row of
// the session is written anew with each commit, so it holds only what a quick reader has in flight.
bool can_omit_row(const Context& context, const Inbox& inbox, const Item& item) {
    constexpr std::size_t kItemsWithoutRowMax = 2'048;
    const std::vector<InFlight>& sent = inbox.in_flight;
    return item.body_share != 0 && item.qos == 1 && item.group.empty() && !item.from_event &&
           item.subscription_ids.size() <= 1 && inbox.read_at_s != 0 &&
           inbox.read_at_s + 1 >= context.now() / 1000 &&
           (sent.size() < kItemsWithoutRowMax ||
            !sent[sent.size() - kItemsWithoutRowMax].lacks_row);
}

}  // namespace

Item item_without_row(const InFlight& sent) {
    Item item;
    item.body_id = sent.body_id;
    item.body_bytes = sent.body_bytes;
    item.body_share = sent.body_share;
    item.qos = sent.qos;
    item.retain = sent.retain;
    if (sent.subscription_id != 0) {
        item.subscription_ids.push_back(sent.subscription_id);
    }
    return item;
}

void InboxStore::on_row_loaded(Session& session, std::uint64_t item_number, const Item& item,
                               std::uint32_t bytes) {
    if (item.range.count != 0) {
        totals_.add_range(session, item.range);
        audience_logs_.pin(item.range);
        return;
    }
    totals_.add_item(session, item, bytes);
    if (item.body_id != 0) {
        item_store_.count_body(item);
    } else if (may_be_command_request(item.message) &&
               is_wake_up_for_all_commands(item.message.topic, item.message.body)) {
        command_wake_up_bytes_by_item_[{session.id, item_number}] = bytes;
    }
}

bool InboxStore::load_replays_and_purges() {
    for (const WorkItem& item : work_list_.parked()) {
        const Session* session =
            item.kind == WorkItem::Kind::kReplay ? session_table_.find(item.id) : nullptr;
        if (session != nullptr && session->inbox) {
            session->inbox->replay_waits = true;
        }
    }
    bool ok = true;
    for (const WorkItem& work : work_list_.sending()) {
        if (work.kind != WorkItem::Kind::kPurge) {
            continue;
        }
        item_store_.scan(work.id, 1, kItemNumberMax, [&](std::uint64_t, std::string_view record) {
            Item item;
            ok = decode(record, item);
            if (item.body_id != 0) {
                item_store_.count_body(item);
            } else if (item.range.count != 0) {
                audience_logs_.pin(item.range);
            }
            return ok;
        });
    }
    return ok;
}

void InboxStore::ensure_inbox(Session& session) {
    if (!session.inbox) {
        session.inbox = std::make_unique<Inbox>();
        // A replay may be waiting for its next page already.
        session.inbox->replay_waits = !context_.below_level_12();
        session_table_.mark_changed(session);
    }
}

void InboxStore::schedule_inbox_purge(Session& session) {
    write_rows_in_flight(session);
    if (session.inbox && session.inbox->messages != 0) {
        const bool orphaned = context_.is_ghost(session.client_id);
        Counters& counters = context_.counters();
        (orphaned ? counters.inbox.moved : counters.inbox.session_ended) += session.inbox->messages;
        WorkItem purge;
        purge.options = orphaned ? WorkItem::kDisowned : 0;
        purge.kind = WorkItem::Kind::kPurge;
        purge.id = session.id;
        purge.after = number_before_first_item(*session.inbox);
        ByteWriter(purge.text).varint(session.inbox->pushed);
        if (!context_.below_level_5()) {
            purge.text += trace::cut_text(session.client_id);
        }
        work_list_.add(std::move(purge));
    }
    if (session.inbox) {
        command_wake_up_bytes_by_item_.erase(
            command_wake_up_bytes_by_item_.lower_bound({session.id, 0}),
            command_wake_up_bytes_by_item_.lower_bound({session.id + 1, 0}));
        totals_.remove_inbox(session);
    }
}

std::uint32_t InboxStore::purge_slice(WorkItem& item, std::uint32_t budget, bool& more,
                                      PurgeVisitor before_purge) {
    std::vector<std::pair<std::uint64_t, std::string>> found;
    more = false;
    item_store_.scan(
        item.id, item.after + 1, kItemNumberMax,
        [&](std::uint64_t item_number, std::string_view record) {
            Item read;
            decode(record, read);
            // A message of a shared subscription goes to another subscriber, so its whole size
            // counts.
            context_.count_replay(read.group.empty() ? record.size() : held_bytes(read, record));
            found.emplace_back(item_number, record);
            more = found.size() == budget || context_.replay_left == 0;
            return !more;
        });
    const std::uint64_t pushed = ByteReader(item.text).varint();
    for (const auto& [item_number, record] : found) {
        Item read;
        if (decode(record, read) && item.options != WorkItem::kDisowned) {
            before_purge(read, item_number <= pushed);
        }
        item_store_.erase(item.id, item_number);
        item_store_.release_body(read.body_id);
        if (read.range.count != 0) {
            audience_logs_.unpin(read.range);
        }
        item.after = item_number;
    }
    return static_cast<std::uint32_t>(found.size());
}

InFlight InboxStore::append_item(Session& session, const Item& item, std::string_view record,
                                 bool is_wake_up, bool is_pushed) {
    Inbox& inbox = *session.inbox;
    // [MQTT-4.6.0-5] [MQTT-4.6.0-6]
    InFlight added{++inbox.tail, item.body_id, static_cast<std::uint32_t>(held_bytes(item, record)),
                   item.qos};
    if (is_pushed && can_omit_row(context_, inbox, item)) {
        added.lacks_row = true;
        added.retain = item.retain;
        added.body_bytes = item.body_bytes;
        added.body_share = item.body_share;
        added.subscription_id = item.subscription_ids.empty() ? 0 : item.subscription_ids.front();
    } else {
        write_rows_in_flight(session);
        context_.kv.append(ItemKey(session.id, added.n).view(), record);
    }
    totals_.add_item(session, item, added.bytes);
    if (is_wake_up) {
        command_wake_up_bytes_by_item_[{session.id, added.n}] =
            static_cast<std::uint32_t>(record.size());
    }
    session_table_.mark_changed(session);
    return added;
}

void InboxStore::write_rows_in_flight(Session& session) {
    Inbox* inbox = session.inbox.get();
    if (inbox == nullptr || inbox->in_flight.empty() || !inbox->in_flight.back().lacks_row) {
        return;
    }
    for (auto sent = in_flight_at(session, first_without_row(*inbox)->n);
         sent != inbox->in_flight.end(); ++sent) {
        item_store_.append(session.id, sent->n, item_without_row(*sent));
        sent->lacks_row = false;
    }
    session_table_.mark_changed(session);
}

bool InboxStore::ends_with_unsent_command_wake_up(const Session& session,
                                                  std::string_view topic) const {
    const Inbox& inbox = *session.inbox;
    std::string record;
    Item last;
    return inbox.cursor < inbox.tail &&
           command_wake_up_bytes_by_item_.contains({session.id, inbox.tail}) &&
           item_store_.get(session.id, inbox.tail, record, last) && last.message.topic == topic;
}

std::uint32_t InboxStore::replace_by_pubrec_marker(Session& session, const InFlight& item) {
    Item marker;
    marker.qos = 2;
    marker.received = true;
    std::string record;
    encode(marker, record);
    context_.kv.put(key_of(Table::kItem, session.id, item.n), record);
    const std::uint32_t uncharged = item_store_.release_body(item.body_id);
    command_wake_up_bytes_by_item_.erase({session.id, item.n});
    const auto bytes = static_cast<std::uint32_t>(record.size());
    totals_.subtract_bytes(session, item.bytes, uncharged);
    totals_.add_bytes(session, bytes, 0);
    session_table_.mark_changed(session);
    return bytes;
}

void InboxStore::erase_item(Session& session, std::uint64_t item_number, std::uint64_t body_id,
                            std::uint64_t bytes, bool at_qos0, bool lacks_row) {
    if (!lacks_row) {
        item_store_.erase(session.id, item_number);
    }
    const std::uint32_t uncharged = item_store_.release_body(body_id);
    if (!command_wake_up_bytes_by_item_.empty()) {
        command_wake_up_bytes_by_item_.erase({session.id, item_number});
    }
    totals_.remove_item(session, bytes, uncharged, at_qos0);
    session_table_.mark_changed(session);
    if (session.inbox->replay_waits) {
        resume_replay_if_space(session);
    }
}

std::uint64_t InboxStore::number_before_first_item(const Inbox& inbox) const {
    return context_.below_level_3() ? 0 : number_before_front(inbox);
}

// A scan takes the store several times as long as a look-up.
void InboxStore::scan_waiting_items(const Session& session, Items::Visitor visitor) const {
    const std::uint64_t next = session.inbox->cursor + 1;
    if (std::string record;
        !context_.kv.get(ItemKey(session.id, next).view(), record) || visitor(next, record)) {
        scan_items(session, next, visitor);
    }
}

// An unacknowledged message stays at the front, where each connection begins. The store would then
// have to skip all the erased rows after it. So the widest gap that was seen is remembered, which
// is safe because a number is never used again.
void InboxStore::scan_items(const Session& session, std::uint64_t after,
                            Items::Visitor visitor) const {
    Inbox& inbox = *session.inbox;
    const std::uint64_t gap_end = inbox.gap_end;
    const std::uint64_t gap_begin = gap_end - expand_count(inbox.gap);
    std::uint64_t last = after;
    bool more = true;
    const auto visit = [&](std::uint64_t item_number, std::string_view record) {
        note_gap(inbox, last, item_number);
        last = item_number;
        more = visitor(item_number, record);
        return more;
    };
    if (after + 1 < gap_begin) {
        item_store_.scan(session.id, after + 1, gap_begin - 1, visit);
    }
    if (more) {
        item_store_.scan(session.id, std::max(after + 1, gap_end), inbox.tail, visit);
    }
    if (more && first_without_row(inbox) == inbox.in_flight.end()) {  // Those may yet get rows.
        note_gap(inbox, last, inbox.tail + 1);
    }
}

// All inboxes of the set share a limit. By its share, each leaves free a 16th of what the others
// have left, so small inboxes can always grow. Below level 21 each leaves as much as it holds.
std::uint64_t InboxStore::bytes_allowed(const Session& session, bool by_share) const {
    const StateLimits& limits = context_.meta.limits;
    const Inbox& inbox = *session.inbox;
    const BudgetClaim claim = inbox_claim(context_, session, totals_.disk_bytes());
    const auto with_slack = [&inbox](std::int64_t slack) {
        return static_cast<std::uint64_t>(
            std::max<std::int64_t>(static_cast<std::int64_t>(inbox.bytes) + slack, 0));
    };
    const std::uint64_t beside_others = with_slack(headroom_in_fair_share(context_, claim));
    const std::uint64_t left_free =
        context_.below_level_21() ? std::min(beside_others, inbox.bytes) : beside_others / 16;
    const std::uint64_t shared = std::min(by_share ? beside_others - left_free : kNoLimit,
                                          with_slack(headroom_in_quota(claim)));
    return std::min(limits.inbox.bytes_max, std::max(shared, kGuaranteedInboxBytes));
}

// bytes_allowed() shrinks while inboxes grow, so a share of it would warn too late. Here 50 means
// that this inbox is full when all inboxes have doubled.
std::uint64_t InboxStore::full_percent(std::uint64_t messages, std::uint64_t bytes,
                                       bool beyond_share) const {
    const StateLimits& limits = context_.meta.limits;
    const std::uint64_t left_free = context_.below_level_21() ? bytes : bytes / 15;
    const std::uint64_t of_share =
        context_.below_level_22()
            ? std::min(
                  percent_full(left_free + totals_.charged_bytes(), limits.all_inboxes_bytes_max),
                  percent_full(bytes, kGuaranteedInboxBytes))
            : percent_full(beyond_share ? totals_.disk_bytes() : 0, limits.all_inboxes_bytes_max);
    return std::max({of_share, percent_full(bytes, limits.inbox.bytes_max),
                     percent_full(messages, limits.inbox.messages_max)});
}

bool InboxStore::fits_at_qos0(const Session& session, std::uint64_t bytes) const {
    const MessagesAndBytes held = totals_.qos0_usage_of(session);
    return held.messages < context_.meta.limits.inbox.messages_max / 8 &&
           held.bytes + bytes <= bytes_allowed(session, true) / 8;
}

MessagesAndBytes InboxStore::capacity(const Session& session, bool by_share) const {
    MessagesAndBytes all = totals_.qos0_usage_of(session);
    all.messages += context_.meta.limits.inbox.messages_max;
    all.bytes += bytes_allowed(session, by_share);
    if (!command_wake_up_bytes_by_item_.empty() && !context_.below_level_21()) {
        for (auto at = command_wake_up_bytes_by_item_.lower_bound({session.id, 0});
             at != command_wake_up_bytes_by_item_.end() && at->first.first == session.id; ++at) {
            ++all.messages;
            all.bytes += at->second;
        }
    }
    return all;
}

bool InboxStore::is_accepted_despite_limits(const Session& session, std::uint64_t bytes,
                                            bool is_own_request) const {
    const Inbox& inbox = *session.inbox;
    return (session.expiry_s == 0 && inbox.bytes + bytes <= kConnectionBacklogBytes &&
            !context_.below_level_21()) ||
           (is_own_request && inbox.messages < context_.meta.limits.inbox.messages_max +
                                                   kCommandRequestsOverLimitMax);
}

MessagesAndBytes InboxStore::free_capacity(const Session& session) const {
    constexpr std::uint64_t kAny = std::numeric_limits<std::uint64_t>::max();
    if (!session.inbox) {
        return {kAny, kAny};
    }
    const auto [messages_max, bytes_max] = capacity(session, true);
    const Inbox& inbox = *session.inbox;
    return {messages_max - std::min<std::uint64_t>(messages_max, inbox.messages),
            bytes_max - std::min(bytes_max, inbox.bytes)};
}

bool InboxStore::is_too_full_for_replay(const Session& session) const {
    const MessagesAndBytes left = free_capacity(session);
    return session.inbox && (left.messages == 0 || left.bytes < session.inbox->bytes);
}

bool InboxStore::must_replay_wait(Session& session, bool durable) const {
    const bool waits =
        page_is_full(session) || (durable && (is_too_full_for_replay(session) ||
                                              is_clean_session_lagging(context_, session)));
    if (session.inbox) {
        session.inbox->replay_waits |= waits;  // Other replays of the session may wait already.
    }
    return waits;
}

void InboxStore::resume_replay_if_space(const Session& session) {
    Inbox& inbox = *session.inbox;
    const MessagesAndBytes left = free_capacity(session);
    if (left.messages >= inbox.messages && left.bytes / 2 >= inbox.bytes &&
        !page_is_full(session) && !is_clean_session_lagging(context_, session)) {
        inbox.replay_waits = false;
        work_list_.wake_replay(session.id);
    }
}

}  // namespace causeway::state
