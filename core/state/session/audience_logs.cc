#include "core/state/session/audience_logs.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "core/base/check.h"
#include "core/base/seeded_bug.h"
#include "core/state/table/steps.h"
#include "core/state/table/tables.h"

namespace causeway::state {
namespace {

constexpr std::uint32_t kInlineTrimMessagesMax = 256;
// The store takes about this many bytes for the key and the offset of a message in a log.
constexpr std::uint64_t kLogRowOverheadBytes = 24;
// No quota limits an inbox to less, so members need not be checked more often for one.
constexpr std::uint64_t kUnsettledBytesMax = 8U << 20;

std::uint64_t stored_bytes_of(const Item& item, std::string_view record) {
    return kLogRowOverheadBytes + held_bytes(item, record) - uncharged_bytes(item);
}

template <typename Row>
void put_plain_row(Kv& kv, std::string_view key, const Row& row) {
    std::string bytes;
    encode(row, bytes);
    kv.put(key, bytes);
}

// Calls `take` with the first number of each row's key and the row. False: one is damaged.
template <typename Row>
bool load_plain_rows(Kv& kv, Table table, auto take) {
    bool ok = true;
    const std::string prefix = key_of(table);
    kv.scan(prefix, after_prefix(prefix), [&](std::string_view key, std::string_view value) {
        Row row;
        ok = decode(value, row) && take(ByteReader(key.substr(1)).key_u64(), row);
        return ok;
    });
    return ok;
}

}  // namespace

bool AudienceLogs::load() {
    const auto take_audience = [this](std::uint64_t id, const AudienceRow& row) {
        trimming_count_ += insert_audience(id, row).is_trimming ? 1 : 0;
        return true;
    };
    const auto take_member = [this](std::uint64_t id, const AudienceMemberRow& row) {
        Session* session = session_table_.find_including_moved_by_split(id);
        const auto audience = audiences_by_id_.find(row.audience_id);
        if (session == nullptr || audience == audiences_by_id_.end()) {
            return false;
        }
        insert_member(audience->second, *session, row.place);
        owed_copies_ += range_owed_to(*session).count;
        return true;
    };
    const auto take_message = [this](std::uint64_t, const AudienceLogRow& row) {
        Item item;
        const bool ok = decode(row.item, item);
        if (item.body_id != 0) {
            item_store_.count_body(item);
        }
        stored_bytes_ += stored_bytes_of(item, row.item);
        return ok;
    };
    return load_plain_rows<AudienceRow>(context_.kv, Table::kAudience, take_audience) &&
           load_plain_rows<AudienceMemberRow>(context_.kv, Table::kAudienceMember, take_member) &&
           load_plain_rows<AudienceLogRow>(context_.kv, Table::kAudienceLog, take_message);
}

void AudienceLogs::flush() {
    for (const std::uint64_t id : std::exchange(dirty_audience_ids_, {})) {
        if (const auto found = audiences_by_id_.find(id); found != audiences_by_id_.end()) {
            found->second.is_dirty = false;
            put_plain_row<AudienceRow>(context_.kv, key_of(Table::kAudience, id), found->second);
        }
    }
}

void AudienceLogs::mark_changed(Audience& audience) {
    if (!std::exchange(audience.is_dirty, true)) {
        dirty_audience_ids_.push_back(audience.id());
    }
}

void AudienceLogs::apply_split() {
    for (auto& [id, audience] : audiences_by_id_) {
        audience.end_at_split = audience.end;
        audience.orphaned_member_count = static_cast<std::uint64_t>(std::ranges::count_if(
            audience.places_by_member_id,
            [this](const auto& member) { return session_table_.find(member.first) == nullptr; }));
        mark_changed(audience);
    }
}

// --- members -------------------------------------------------------------------------------------

Audience& AudienceLogs::insert_audience(std::uint64_t id, AudienceRow row) {
    Audience& audience = audiences_by_id_[id];
    static_cast<AudienceRow&>(audience) = std::move(row);
    audience.stand_in.id = id;
    audience.stand_in.rows.is_audience = true;
    audience.stand_in.inbox = std::make_unique<Inbox>();
    for (ByteReader in(audience.subscriptions); !in.at_end() && !in.failed();) {
        Subscription subscription;
        subscription.filter = in.string();
        decode(in.string(), subscription);
        audience.stand_in.subscriptions.insert(std::move(subscription));
    }
    audience_by_session_id_[id] = &audience;
    return audience;
}

Audience& AudienceLogs::open_audience(std::string_view subscriptions) {
    if (const auto found = open_audience_by_subscriptions_.find(subscriptions);
        found != open_audience_by_subscriptions_.end()) {
        return *found->second;
    }
    Audience& audience =
        insert_audience(context_.meta.next_id++, {.subscriptions = std::string(subscriptions)});
    mark_changed(audience);
    return audience;
}

void AudienceLogs::insert_member(Audience& audience, Session& session, LogPlace place) {
    if (audience.places_by_member_id.empty()) {
        open_audience_by_subscriptions_[audience.subscriptions] = &audience;
    }
    audience.places_by_member_id[session.id] = place;
    ++audience.pin_count_by_position[place.messages + 1];
    audience.orphaned_member_count += context_.is_ghost(session.client_id) ? 1 : 0;
    audience_by_session_id_[session.id] = &audience;
    session.rows.in_audience = true;
}

void AudienceLogs::add_member(Audience& audience, Session& session) {
    insert_member(audience, session, audience.end);
    put_plain_row(context_.kv, key_of(Table::kAudienceMember, session.id),
                  AudienceMemberRow{audience.id(), audience.end});
    session_table_.mark_changed(session);
}

void AudienceLogs::remove_member(Session& session) {
    const LogRange owed = range_owed_to(session);
    CW_CHECK(owed.count == 0, "INV-audience: a member leaves with all that it is owed");
    Audience& audience = audience_of(session);
    audience.places_by_member_id.erase(session.id);
    audience.orphaned_member_count -= context_.is_ghost(session.client_id) ? 1 : 0;
    if (audience.places_by_member_id.empty()) {
        open_audience_by_subscriptions_.erase(audience.subscriptions);
    }
    audience_by_session_id_.erase(session.id);
    session.rows.in_audience = false;
    context_.kv.erase(key_of(Table::kAudienceMember, session.id));
    session_table_.mark_changed(session);
    unpin(owed);
}

LogRange AudienceLogs::range_owed_to(const Session& member) const {
    const Audience& audience = audience_of(member);
    const LogPlace place = audience.places_by_member_id.at(member.id);
    const LogPlace end = context_.is_ghost(member.client_id) ? audience.end_at_split : audience.end;
    return {audience.id(), place.messages + 1, end.messages - place.messages,
            end.bytes - place.bytes, audience.places_by_member_id.size()};
}

void AudienceLogs::advance_member(const Session& member) {
    const LogRange owed = range_owed_to(member);
    Audience& audience = audience_of(member);
    LogPlace& place = audience.places_by_member_id.at(member.id);
    place = {place.messages + owed.count, place.bytes + owed.bytes};
    ++audience.pin_count_by_position[place.messages + 1];
    put_plain_row(context_.kv, key_of(Table::kAudienceMember, member.id),
                  AudienceMemberRow{audience.id(), place});
    owed_copies_ -= owed.count;
    unpin(owed);
}

// --- the log -------------------------------------------------------------------------------------

void AudienceLogs::append(const Session& stand_in, const Item& item) {
    Audience& audience = audience_of(stand_in);
    std::string record;
    encode(item, record);
    std::string row;
    encode(AudienceLogRow{audience.end.bytes, record}, row);
    audience.end = {audience.end.messages + 1, audience.end.bytes + held_bytes(item, record)};
    context_.kv.append(key_of(Table::kAudienceLog, audience.id(), audience.end.messages), row);
    if (steps::is_traced(item)) {
        audience.last_traced_position = audience.end.messages;
    }
    if (item.from_event) {
        audience.last_position_from_event = audience.end.messages;
    }
    stored_bytes_ += stored_bytes_of(item, record);
    owed_copies_ += audience.receiver_count();
    context_.counters().inbox.made += audience.receiver_count();
    mark_changed(audience);
    schedule_settling_if_due(audience);
}

// Limits see a member's messages only once they are in its inbox, so they may lag by this much.
void AudienceLogs::schedule_settling_if_due(Audience& audience) {
    const StateLimits& limits = context_.meta.limits;
    const std::uint64_t bytes_max =
        std::min({kUnsettledBytesMax, limits.inbox.bytes_max / 8,
                  limits.all_inboxes_bytes_max / 64 / audiences_by_id_.size()});
    const LogPlace& settled = audience.end_at_last_settling;
    if (!audience.is_settling &&
        (audience.end.messages - settled.messages > limits.inbox.messages_max / 8 ||
         audience.end.bytes - settled.bytes > bytes_max)) {
        audience.is_settling = true;
        audience.end_at_last_settling = audience.end;
        WorkItem settle;
        settle.kind = WorkItem::Kind::kSettleAudience;
        settle.id = audience.id();
        work_list_.add(std::move(settle));
    }
}

void AudienceLogs::end_settling(Audience& audience) {
    audience.is_settling = false;
    mark_changed(audience);
    schedule_settling_if_due(audience);
}

void AudienceLogs::scan(const LogRange& range,
                        absl::FunctionRef<bool(std::string_view)> visitor) const {
    context_.kv.scan(key_of(Table::kAudienceLog, range.audience_id, range.first),
                     key_of(Table::kAudienceLog, range.audience_id, range.first + range.count),
                     [&visitor](std::string_view, std::string_view value) {
                         AudienceLogRow row;
                         return decode(value, row) && visitor(row.item);
                     });
}

std::uint64_t AudienceLogs::bytes_before(const Audience& audience, std::uint64_t position) const {
    std::string value;
    AudienceLogRow row;
    CW_CHECK(context_.kv.get(key_of(Table::kAudienceLog, audience.id(), position), value) &&
                 decode(value, row),
             "INV-audience: a log has all that a range names");
    return row.bytes_before;
}

LogRange AudienceLogs::without_first(const LogRange& range, std::uint64_t count) const {
    if (count == range.count) {
        return {};
    }
    const Audience& audience = audiences_by_id_.at(range.audience_id);
    const std::uint64_t bytes =
        bytes_before(audience, range.first + count) - bytes_before(audience, range.first);
    return {range.audience_id, range.first + count, range.count - count, range.bytes - bytes,
            range.sharer_count};
}

void AudienceLogs::pin(const LogRange& range) {
    ++audiences_by_id_.at(range.audience_id).pin_count_by_position[range.first];
}

void AudienceLogs::unpin(const LogRange& range) {
    Audience& audience = audiences_by_id_.at(range.audience_id);
    const auto pin = audience.pin_count_by_position.find(range.first);
    if (--pin->second == 0) {
        audience.pin_count_by_position.erase(pin);
    }
    if (audience.is_trimming) {
        return;
    }
    if (std::uint32_t budget = kInlineTrimMessagesMax; !trim(audience, budget)) {
        erase_if_unused(audience);
        return;
    }
    audience.is_trimming = true;
    ++trimming_count_;
    WorkItem rest;
    rest.kind = WorkItem::Kind::kTrimAudience;
    rest.id = audience.id();
    work_list_.add(std::move(rest));
}

bool AudienceLogs::trim(Audience& audience, std::uint32_t& budget) {
    const auto& pins = audience.pin_count_by_position;
    const std::uint64_t kept = pins.empty() || CAUSEWAY_BUG(kAudienceLogTrimmedEarly)
                                   ? audience.end.messages + 1
                                   : pins.begin()->first;
    const std::uint64_t count = std::min<std::uint64_t>(kept - audience.first, budget);
    if (count == 0) {
        return audience.first < kept;
    }
    std::vector<std::uint64_t> body_ids;
    scan({audience.id(), audience.first, count}, [&](std::string_view record) {
        Item item;
        decode(record, item);
        body_ids.push_back(item.body_id);
        stored_bytes_ -= stored_bytes_of(item, record);
        return true;
    });
    for (const std::uint64_t body_id : body_ids) {
        context_.kv.erase_large(key_of(Table::kAudienceLog, audience.id(), audience.first++), 0);
        item_store_.release_body(body_id);
    }
    budget -= static_cast<std::uint32_t>(count);
    mark_changed(audience);
    return audience.first < kept;
}

void AudienceLogs::erase_if_unused(Audience& audience) {
    if (const std::uint64_t id = audience.id(); audience.pin_count_by_position.empty()) {
        context_.kv.erase(key_of(Table::kAudience, id));
        audience_by_session_id_.erase(id);
        audiences_by_id_.erase(id);
    }
}

std::uint32_t AudienceLogs::trim_slice(const WorkItem& item, std::uint32_t budget, bool& more) {
    Audience& audience = audiences_by_id_.at(item.id);
    std::uint32_t left = budget;
    more = trim(audience, left);
    if (!more) {
        audience.is_trimming = false;
        --trimming_count_;
        mark_changed(audience);
        erase_if_unused(audience);
    }
    return std::max(budget - left, 1U);
}

}  // namespace causeway::state
