#include "core/state/session/inbox_store.h"

#include <algorithm>
#include <limits>
#include <memory>
#include <string>
#include <utility>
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
constexpr std::uint64_t kConnectionBytes = 8U << 20;
// The store takes about this many bytes for the key of a row.
constexpr std::uint64_t kRowKeyBytes = 16;
// A full inbox still takes this many command requests to the session's own device.
constexpr std::uint64_t kRequestsBeyondMax = 64;

// Packs a count up to 134 million into 16 bits, in order, rounded down by under one in 2,000.
std::uint16_t packed(std::uint64_t count) {
    std::uint64_t shift = 0;
    for (; count > 0xFFF; count >>= 1U) {
        ++shift;
    }
    return shift > 0xF ? 0xFFFF : static_cast<std::uint16_t>(shift << 12U | count);
}

std::uint64_t unpacked(std::uint16_t count) {
    return (std::uint64_t{count} & 0xFFFU) << (count >> 12U);
}

// Returns the number before the first item that is still in flight or waiting.
std::uint64_t front_of(const Inbox& inbox) {
    return inbox.in_flight.empty() ? inbox.cursor
                                   : std::min(inbox.cursor, inbox.in_flight.front().n - 1);
}

// Notes that the inbox has no item between the numbers `before` and `next`.
void note_gap(Inbox& inbox, std::uint64_t before, std::uint64_t next) {
    const std::uint16_t gap = packed(next - before - 1);
    if (gap > inbox.gap || (gap != 0 && inbox.gap_end <= front_of(inbox) + 1)) {
        inbox.gap = gap;
        inbox.gap_end = next;
    }
}

// A session that ends with its connection gets retained messages only as fast as it takes them.
// Else each onlooker would copy the whole table into its inbox.
bool is_behind(const Context& context, const Session& session) {
    return !context.below_level_21() && session.expiry_s == 0 && session.inbox &&
           session.inbox->bytes >= session.inbox->in_flight_bytes + kPageBytes / 8;
}

InboxStore::Size held_by(const absl::btree_map<std::uint64_t, InboxStore::Size>& by_id,
                         const Session& session) {
    const auto found = by_id.find(session.id);
    return found == by_id.end() ? InboxStore::Size{} : found->second;
}

}  // namespace

void InboxStore::on_row_loaded(Session& session, std::uint64_t n, const Item& item,
                               std::uint32_t bytes) {
    add_item(session, item, bytes);
    if (item.body_id != 0) {
        items_.count_body(item);
    } else if (may_be_request(item.message) &&
               is_wake_up_for_all(item.message.topic, item.message.body)) {
        wake_ups_[{session.id, n}] = bytes;
    }
}

bool InboxStore::load_work() {
    for (const WorkItem& item : work_.parked()) {
        const Session* session =
            item.kind == WorkItem::Kind::kReplay ? table_.find(item.id) : nullptr;
        if (session != nullptr && session->inbox) {
            session->inbox->replay_waits = true;
        }
    }
    bool ok = true;
    for (const WorkItem& work : work_.sending()) {
        if (work.kind != WorkItem::Kind::kPurge) {
            continue;
        }
        items_.scan(work.id, 1, kItemNumberMax, [&](std::uint64_t, std::string_view record) {
            Item item;
            ok = decode(record, item);
            if (item.body_id != 0) {
                items_.count_body(item);
            }
            return ok;
        });
    }
    return ok;
}

void InboxStore::ensure_inbox(Session& session) {
    if (!session.inbox) {
        session.inbox = std::make_unique<Inbox>();
        session.inbox->replay_waits = !context_.below_level_12();  // one may, for a page
        table_.mark(session);
    }
}

void InboxStore::abandon(Session& session) {
    if (session.inbox && session.inbox->messages != 0) {
        const bool orphaned = context_.is_ghost(session.client_id);
        Counters& counters = context_.counters();
        (orphaned ? counters.inbox.moved : counters.inbox.session_ended) += session.inbox->messages;
        WorkItem purge;
        purge.options = orphaned ? WorkItem::kDisowned : 0;
        purge.kind = WorkItem::Kind::kPurge;
        purge.id = session.id;
        purge.after = before_first(*session.inbox);
        ByteWriter(purge.text).varint(session.inbox->pushed);
        if (!context_.below_level_5()) {
            purge.text += trace::cut_text(session.client_id);
        }
        work_.add(std::move(purge));
    }
    if (session.inbox) {
        wake_ups_.erase(wake_ups_.lower_bound({session.id, 0}),
                        wake_ups_.lower_bound({session.id + 1, 0}));
        qos0_usage_.erase(session.id);
        inboxes_messages_ -= session.inbox->messages;
        subtract_bytes(session, session.inbox->bytes,
                       session.inbox->bytes - session.inbox->charged_bytes);
    }
}

std::uint32_t InboxStore::purge_slice(WorkItem& item, std::uint32_t budget, bool& more,
                                      PurgeVisitor before_purge) {
    std::vector<std::pair<std::uint64_t, std::string>> found;
    more = false;
    items_.scan(
        item.id, item.after + 1, kItemNumberMax, [&](std::uint64_t n, std::string_view record) {
            Item read;
            decode(record, read);
            // A message of a shared subscription goes to another member, so its whole size counts.
            context_.count_replay(read.group.empty() ? record.size() : held_bytes(read, record));
            found.emplace_back(n, record);
            more = found.size() == budget || context_.replay_left == 0;
            return !more;
        });
    const std::uint64_t pushed = ByteReader(item.text).varint();
    for (const auto& [n, record] : found) {
        Item read;
        if (decode(record, read) && item.options != WorkItem::kDisowned) {
            before_purge(read, n <= pushed);
        }
        items_.erase(item.id, n);
        items_.release_body(read.body_id);
        item.after = n;
    }
    return static_cast<std::uint32_t>(found.size());
}

void InboxStore::charge(Session& session, std::uint64_t charged_bytes) {
    const std::uint64_t before = std::exchange(session.inbox->charged_bytes, charged_bytes);
    if (session.holder != nullptr) {
        charge_inbox_bytes(context_, session, {before, charged_bytes});
    }
    inboxes_bytes_ += charged_bytes - before;
    table_.ranks().update(session);
}

void InboxStore::add_bytes(Session& session, std::uint64_t bytes, std::uint64_t uncharged) {
    session.inbox->bytes += bytes;
    charge(session, session.inbox->charged_bytes + bytes - uncharged);
}

void InboxStore::subtract_bytes(Session& session, std::uint64_t bytes, std::uint64_t uncharged) {
    Inbox& inbox = *session.inbox;
    inbox.bytes -= std::min(inbox.bytes, bytes);
    charge(session, inbox.charged_bytes - std::min(inbox.charged_bytes, bytes - uncharged));
}

void InboxStore::add_item(Session& session, const Item& item, std::uint64_t bytes) {
    if (item.qos == 0) {
        Size& held = qos0_usage_[session.id];
        ++held.messages;
        held.bytes += bytes;
    }
    ++session.inbox->messages;
    ++inboxes_messages_;
    add_bytes(session, bytes, uncharged_bytes(item));
}

std::uint64_t InboxStore::append(Session& session, const Item& item, std::string_view record,
                                 bool is_wake_up) {
    Inbox& inbox = *session.inbox;
    const std::uint64_t n = ++inbox.tail;  // [MQTT-4.6.0-5] [MQTT-4.6.0-6]
    context_.kv.append(ItemKey(session.id, n).view(), record);
    add_item(session, item, held_bytes(item, record));
    if (is_wake_up) {
        wake_ups_[{session.id, n}] = static_cast<std::uint32_t>(record.size());
    }
    table_.mark(session);
    return n;
}

std::uint64_t InboxStore::total_bytes() const {
    if (context_.below_level_22()) {
        return inboxes_bytes_;
    }
    // The sum is too low until the rows of ended sessions are purged.
    const auto rows = static_cast<std::int64_t>(inboxes_bytes_ + kRowKeyBytes * inboxes_messages_);
    return static_cast<std::uint64_t>(std::max<std::int64_t>(rows + items_.unclaimed_bytes(), 0));
}

bool InboxStore::ends_with_wake_up(const Session& session, std::string_view topic) const {
    const Inbox& inbox = *session.inbox;
    std::string record;
    Item last;
    return inbox.cursor < inbox.tail && wake_ups_.contains({session.id, inbox.tail}) &&
           items_.get(session.id, inbox.tail, record, last) && last.message.topic == topic;
}

std::uint32_t InboxStore::keep_pubrec_marker(Session& session, const InFlight& item) {
    Item marker;
    marker.qos = 2;
    marker.received = true;
    std::string record;
    encode(marker, record);
    context_.kv.put(key_of(Table::kItem, session.id, item.n), record);
    const std::uint32_t uncharged = items_.release_body(item.body_id);
    wake_ups_.erase({session.id, item.n});
    const auto bytes = static_cast<std::uint32_t>(record.size());
    subtract_bytes(session, item.bytes, uncharged);
    add_bytes(session, bytes, 0);
    table_.mark(session);
    return bytes;
}

void InboxStore::erase(Session& session, std::uint64_t n, std::uint64_t body_id,
                       std::uint64_t bytes, bool at_qos0) {
    Inbox& inbox = *session.inbox;
    if (at_qos0) {
        Size& held = qos0_usage_[session.id];
        held.bytes -= bytes;
        if (--held.messages == 0) {
            qos0_usage_.erase(session.id);
        }
    }
    items_.erase(session.id, n);
    const std::uint32_t uncharged = items_.release_body(body_id);
    if (!wake_ups_.empty()) {
        wake_ups_.erase({session.id, n});
    }
    --inbox.messages;
    --inboxes_messages_;
    subtract_bytes(session, bytes, uncharged);
    table_.mark(session);
    if (inbox.replay_waits) {
        wake_replay(session);
    }
}

std::uint64_t InboxStore::before_first(const Inbox& inbox) const {
    return context_.below_level_3() ? 0 : front_of(inbox);
}

// A scan takes the store several times as long as a look-up.
void InboxStore::scan_oldest(const Session& session, Items::Visitor visitor) const {
    const std::uint64_t next = session.inbox->cursor + 1;
    if (std::string record;
        !context_.kv.get(ItemKey(session.id, next).view(), record) || visitor(next, record)) {
        scan(session, next, visitor);
    }
}

// An unacknowledged message stays at the front, where each connection begins. The store would then
// have to skip all the erased rows after it. So the widest gap that was seen is remembered, which
// is safe because a number is never used again.
void InboxStore::scan(const Session& session, std::uint64_t after, Items::Visitor visitor) const {
    Inbox& inbox = *session.inbox;
    const std::uint64_t gap_end = inbox.gap_end;
    const std::uint64_t gap_begin = gap_end - unpacked(inbox.gap);
    std::uint64_t last = after;
    bool more = true;
    const auto visit = [&](std::uint64_t n, std::string_view record) {
        note_gap(inbox, last, n);
        last = n;
        more = visitor(n, record);
        return more;
    };
    if (after + 1 < gap_begin) {
        items_.scan(session.id, after + 1, gap_begin - 1, visit);
    }
    if (more) {
        items_.scan(session.id, std::max(after + 1, gap_end), inbox.tail, visit);
    }
    if (more) {
        note_gap(inbox, last, inbox.tail + 1);
    }
}

// All inboxes of the set share a limit. By its share, each leaves free a 16th of what the others
// have left, so small inboxes can always grow. Below level 21 each leaves as much as it holds.
std::uint64_t InboxStore::bytes_allowed(const Session& session, bool by_share) const {
    const StateLimits& limits = context_.meta.limits;
    const Inbox& inbox = *session.inbox;
    const Claim claim = inbox_claim(context_, session, total_bytes());
    const auto with_slack = [&inbox](std::int64_t slack) {
        return static_cast<std::uint64_t>(
            std::max<std::int64_t>(static_cast<std::int64_t>(inbox.bytes) + slack, 0));
    };
    const std::uint64_t beside_others = with_slack(headroom_in_share(context_, claim));
    const std::uint64_t left_free =
        context_.below_level_21() ? std::min(beside_others, inbox.bytes) : beside_others / 16;
    const std::uint64_t shared = std::min(by_share ? beside_others - left_free : kNoLimit,
                                          with_slack(headroom_in_quota(claim)));
    return std::min(limits.inbox.bytes_max, std::max(shared, kGuaranteedBytes));
}

// bytes_allowed() shrinks while inboxes grow, so a share of it would warn too late. Here 50 means
// that this inbox is full when all inboxes have doubled.
std::uint64_t InboxStore::full_percent(std::uint64_t messages, std::uint64_t bytes,
                                       bool beyond_share) const {
    const StateLimits& limits = context_.meta.limits;
    const std::uint64_t left_free = context_.below_level_21() ? bytes : bytes / 15;
    const std::uint64_t of_share =
        context_.below_level_22()
            ? std::min(percent_full(left_free + inboxes_bytes_, limits.all_inboxes_bytes_max),
                       percent_full(bytes, kGuaranteedBytes))
            : percent_full(beyond_share ? total_bytes() : 0, limits.all_inboxes_bytes_max);
    return std::max({of_share, percent_full(bytes, limits.inbox.bytes_max),
                     percent_full(messages, limits.inbox.messages_max)});
}

bool InboxStore::fits_at_qos0(const Session& session, std::uint64_t bytes) const {
    const Size held = held_by(qos0_usage_, session);
    return held.messages < context_.meta.limits.inbox.messages_max / 8 &&
           held.bytes + bytes <= bytes_allowed(session, true) / 8;
}

InboxStore::Size InboxStore::capacity(const Session& session, bool by_share) const {
    Size all = held_by(qos0_usage_, session);
    all.messages += context_.meta.limits.inbox.messages_max;
    all.bytes += bytes_allowed(session, by_share);
    if (!wake_ups_.empty() && !context_.below_level_21()) {
        for (auto at = wake_ups_.lower_bound({session.id, 0});
             at != wake_ups_.end() && at->first.first == session.id; ++at) {
            ++all.messages;
            all.bytes += at->second;
        }
    }
    return all;
}

bool InboxStore::fits_beyond_limits(const Session& session, std::uint64_t bytes,
                                    bool is_own_request) const {
    const Inbox& inbox = *session.inbox;
    return (session.expiry_s == 0 && inbox.bytes + bytes <= kConnectionBytes &&
            !context_.below_level_21()) ||
           (is_own_request &&
            inbox.messages < context_.meta.limits.inbox.messages_max + kRequestsBeyondMax);
}

InboxStore::Size InboxStore::free_capacity(const Session& session) const {
    constexpr std::uint64_t kAny = std::numeric_limits<std::uint64_t>::max();
    if (!session.inbox) {
        return {kAny, kAny};
    }
    const auto [messages_max, bytes_max] = capacity(session, true);
    const Inbox& inbox = *session.inbox;
    return {messages_max - std::min<std::uint64_t>(messages_max, inbox.messages),
            bytes_max - std::min(bytes_max, inbox.bytes)};
}

bool InboxStore::is_crowded(const Session& session) const {
    const Size left = free_capacity(session);
    return session.inbox && (left.messages == 0 || left.bytes < session.inbox->bytes);
}

bool InboxStore::replay_waits(Session& session, bool durable) const {
    const bool waits =
        page_is_full(session) || (durable && (is_crowded(session) || is_behind(context_, session)));
    if (session.inbox) {
        session.inbox->replay_waits |= waits;  // others of its replays may wait already
    }
    return waits;
}

void InboxStore::wake_replay(const Session& session) {
    Inbox& inbox = *session.inbox;
    const Size left = free_capacity(session);
    if (left.messages >= inbox.messages && left.bytes / 2 >= inbox.bytes &&
        !page_is_full(session) && !is_behind(context_, session)) {
        inbox.replay_waits = false;
        work_.wake_replay(session.id);
    }
}

}  // namespace causeway::state
