#include "core/state/session/evictions.h"

#include <algorithm>
#include <limits>

#include "core/state/session/request_copies.h"
#include "core/state/table/steps.h"

namespace causeway::state {
namespace {

std::uint64_t beyond(std::uint64_t held, std::uint64_t most) { return held - std::min(held, most); }

}  // namespace

bool InboxEvictions::evict_to_fit(Session& session, std::uint64_t bytes, bool is_event_rule_output,
                                  std::string& device_to_wake) {
    const Inbox& inbox = *session.inbox;
    const MessagesAndBytes capacity = inbox_store_.capacity(session, context_.below_level_22());
    // Items in flight are never evicted, so nothing is dropped for a message too large beside them.
    if (inbox.in_flight.size() >= capacity.messages ||
        inbox.in_flight_bytes + bytes > capacity.bytes) {
        return false;
    }
    const MessagesAndBytes excess{beyond(std::uint64_t{inbox.messages} + 1, capacity.messages),
                                  beyond(inbox.bytes + bytes, capacity.bytes)};
    if (excess.messages == 0 && excess.bytes == 0) {
        return true;
    }
    const EvictionCandidates oldest = find_eviction_candidates(session, excess, device_to_wake);
    const bool fitting = oldest.rows.size() >= excess.messages && oldest.bytes >= excess.bytes;
    if (!fitting && oldest.rows.size() < evictions_per_message_max()) {
        return false;  // The inbox has no more items to evict.
    }
    evict_items(session, oldest, is_event_rule_output);
    // An inbox that is above a lowered limit takes the message if it does not grow by it.
    return fitting || oldest.bytes >= bytes;
}

std::size_t InboxEvictions::drop_oldest(Session& session, std::uint64_t bytes,
                                        bool is_event_rule_output, std::string& device_to_wake) {
    return drop_towards(session, {1, bytes}, is_event_rule_output, device_to_wake);
}

std::uint32_t InboxEvictions::drop_towards(Session& session, MessagesAndBytes excess,
                                           bool is_event_rule_output, std::string& device_to_wake) {
    constexpr std::uint32_t kUnitsPerRange = 2;
    // The range of a connected session may hold a request that its device must be told of again.
    if (const std::uint64_t dropped =
            session.connection.attached ? 0 : inbox_ranges_.drop_front_of_range(session, excess)) {
        drop_notices_.count_dropped(session, static_cast<std::uint32_t>(dropped));
        return kUnitsPerRange;
    }
    const EvictionCandidates oldest = find_eviction_candidates(session, excess, device_to_wake);
    evict_items(session, oldest, is_event_rule_output);
    return static_cast<std::uint32_t>(oldest.rows.size());
}

std::uint32_t InboxEvictions::evict_excess(Session& member) {
    const Inbox& inbox = *member.inbox;
    const Audience& audience = inbox_store_.audience_logs().audience_of(member);
    const bool is_event_rule_output = audience.last_position_from_event >= audience.first;
    std::uint32_t done = 0;
    std::string device;  // It is told of its requests when it returns.
    while (done < kEvictionsPerMessageMax && !inbox_store_.is_far_from_full(inbox, 0)) {
        const MessagesAndBytes capacity = inbox_store_.capacity(member, false);
        const MessagesAndBytes excess{beyond(inbox.messages, capacity.messages),
                                      beyond(inbox.bytes, capacity.bytes)};
        const std::uint32_t units =
            excess.messages == 0 && excess.bytes == 0
                ? 0
                : drop_towards(member, excess, is_event_rule_output, device);
        if (units == 0) {
            break;
        }
        done += units;
    }
    return done;
}

std::size_t InboxEvictions::evictions_per_message_max() const {
    return context_.below_level_3() ? std::numeric_limits<std::size_t>::max()
                                    : kEvictionsPerMessageMax;
}

InboxEvictions::EvictionCandidates InboxEvictions::find_eviction_candidates(
    Session& session, MessagesAndBytes excess, std::string& device_to_wake) {
    EvictionCandidates oldest;
    const auto take = [&](std::uint64_t item_number, std::string_view record) {
        Item item;
        if (decode(record, item) && !item.received) {
            oldest.rows.push_back({item_number, item.body_id, held_bytes(item, record),
                                   steps::is_traced(item), item.qos == 0});
            oldest.bytes += oldest.rows.back().bytes;
            if (device_to_wake.empty() && item.body_id == 0 &&
                may_be_command_request(item.message)) {
                device_to_wake =
                    own_device_addressed_by(context_, session_users_, session, item.message.topic);
            }
        }
        return (oldest.rows.size() < excess.messages || oldest.bytes < excess.bytes) &&
               oldest.rows.size() < evictions_per_message_max();
    };
    if (inbox_store_.totals().has_ranges(session)) {
        inbox_ranges_.scan_and_unpack(session, session.inbox->cursor, take);
    } else {
        inbox_store_.scan_waiting_items(session, take);
    }
    return oldest;
}

void InboxEvictions::evict_items(Session& session, const EvictionCandidates& oldest,
                                 bool is_event_rule_output) {
    for (const EvictionCandidates::Row& item : oldest.rows) {
        // An eviction for an event emits no event, or one could empty the inbox message by message.
        if (!is_event_rule_output) {
            rule_events_.emit_message_event(EventKind::kMessageDropped, session, item.item_number,
                                            kInboxFull);
        }
        if (item.is_traced) {
            steps::trace_removed_from_inbox(context_, item_store_, session, item.item_number,
                                            "its inbox is full, and this was the oldest");
        }
        inbox_store_.erase_item(session, item.item_number, item.body_id, item.bytes, item.at_qos0);
        session.inbox->cursor = item.item_number;
    }
    drop_notices_.count_dropped(session, static_cast<std::uint32_t>(oldest.rows.size()));
}

}  // namespace causeway::state
