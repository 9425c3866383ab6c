#include "core/state/session/inbox_ranges.h"

#include <algorithm>
#include <string_view>

#include "core/base/check.h"
#include "core/base/seeded_bug.h"
#include "core/state/table/tables.h"

namespace causeway::state {

void InboxRanges::replace_range(Session& session, const RangeRow& before, const RangeRow& after) {
    if (after.range.count != 0) {
        Item item;
        item.range = after.range;
        item_store_.put(session.id, after.last_number, item);
        inbox_store_.totals().add_range(session, after.range);
        audience_logs_.pin(after.range);
    }
    if (before.range.count != 0) {
        if (after.range.count == 0 || after.last_number != before.last_number) {
            item_store_.erase(session.id, before.last_number);
        }
        inbox_store_.totals().remove_range(session, before.range);
        audience_logs_.unpin(before.range);
    }
    session_table_.mark_changed(session);
}

void InboxRanges::append_owed_range(Session& member) {
    LogRange owed = audience_logs_.range_owed_to(member);
    if (owed.count == 0) {
        return;
    }
    Inbox& inbox = *member.inbox;
    RangeRow extended{inbox.tail};
    inbox.tail += owed.count;
    std::string record;
    if (Item last; inbox_store_.totals().has_ranges(member) &&
                   item_store_.get(member.id, extended.last_number, record, last) &&
                   last.range.audience_id == owed.audience_id &&
                   last.range.first + last.range.count == owed.first) {
        extended.range = last.range;
        owed.first = last.range.first;
        owed.count += last.range.count;
        owed.bytes += last.range.bytes;
    }
    replace_range(member, extended, {inbox.tail, owed});
    audience_logs_.advance_member(member);
}

InboxRanges::RangeRow InboxRanges::scan_to_range(const Session& session, std::uint64_t after,
                                                 Items::Visitor visitor) const {
    RangeRow found;
    inbox_store_.scan_items(session, after, [&](std::uint64_t number, std::string_view record) {
        if (Item item; decode(record, item) && item.range.count != 0) {
            found = {number, item.range};
            return false;
        }
        return visitor(number, record);
    });
    return found;
}

void InboxRanges::scan_and_unpack(Session& session, std::uint64_t after, Items::Visitor visitor) {
    if (!inbox_store_.totals().has_ranges(session)) {
        inbox_store_.scan_items(session, after, visitor);
        return;
    }
    for (bool more = true; more;) {
        const RangeRow row = scan_to_range(session, after, visitor);
        if (row.range.count == 0) {
            return;
        }
        after = row.last_number - row.range.count;
        std::vector<std::string> records;
        audience_logs_.scan(row.range, [&](std::string_view record) {
            more = visitor(++after, records.emplace_back(record));
            return more;
        });
        CW_CHECK(!records.empty(), "INV-audience: a log has all that a range names");
        unpack(session, row, records);
    }
}

void InboxRanges::unpack(Session& session, const RangeRow& row,
                         const std::vector<std::string>& records) {
    for (const std::string& record : records) {  // The log may let go of the bodies below.
        Item item;
        decode(record, item);
        if (item.body_id != 0) {
            item_store_.count_body(item);
        }
        inbox_store_.totals().add_item(session, item, held_bytes(item, record));
    }
    replace_range(session, row,
                  {row.last_number, audience_logs_.without_first(row.range, records.size())});
    std::uint64_t number = row.last_number - row.range.count;
    for (const std::string& record : records) {
        context_.kv.put(ItemKey(session.id, ++number).view(), record);
    }
    if (!CAUSEWAY_BUG(kUnpackedIntoGap)) {
        session.inbox->gap = 0;  // These numbers had no rows, so a scan took them for a gap.
        session.inbox->gap_end = 0;
    }
}

void InboxRanges::view_items(const Session& session, Items::Visitor visitor) const {
    const Inbox& inbox = *session.inbox;
    std::uint64_t last = inbox_store_.number_before_first_item(inbox);
    bool more = true;
    const auto visit = [&](std::uint64_t number, std::string_view record) {
        last = number;
        more = visitor(number, record);
        return more;
    };
    const auto visit_range = [&](const RangeRow& row) {
        last = row.last_number - row.range.count;
        audience_logs_.scan(row.range,
                            [&](std::string_view record) { return visit(last + 1, record); });
    };
    while (more) {
        const RangeRow row = scan_to_range(session, last, visit);
        if (row.range.count == 0) {
            break;
        }
        visit_range(row);
    }
    for (auto sent = first_without_row(inbox); more && sent != inbox.in_flight.end(); ++sent) {
        std::string record;
        encode(item_without_row(*sent), record);
        visit(sent->n, record);
    }
    if (more && session.rows.in_audience) {
        const LogRange owed = audience_logs_.range_owed_to(session);
        visit_range({inbox.tail + owed.count, owed});
    }
}

std::uint64_t InboxRanges::drop_front_of_range(Session& session, MessagesAndBytes excess) {
    if (!inbox_store_.totals().has_ranges(session) || context_.wants(EventKind::kMessageDropped)) {
        return 0;
    }
    const RangeRow row =
        scan_to_range(session, session.inbox->cursor, [](auto, auto) { return false; });
    const LogRange& range = row.range;
    if (range.count == 0 ||
        range.first <= audience_logs_.all().at(range.audience_id).last_traced_position) {
        return 0;
    }
    std::uint64_t count = std::clamp<std::uint64_t>(excess.messages, 1, range.count);
    for (std::uint64_t enough = excess.bytes == 0 ? count : range.count; count < enough;) {
        const std::uint64_t middle = count + (enough - count) / 2;
        if (range.bytes - audience_logs_.without_first(range, middle).bytes >= excess.bytes) {
            enough = middle;
        } else {
            count = middle + 1;
        }
    }
    replace_range(session, row, {row.last_number, audience_logs_.without_first(range, count)});
    session.inbox->cursor = row.last_number - range.count + count;
    return count;
}

}  // namespace causeway::state
