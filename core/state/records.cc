#include "core/state/records.h"

#include <algorithm>

#include "core/message/side_records.h"
#include "core/state/table/budgets.h"
#include "core/state/table/device_history.h"
#include "core/state/table/orphaned_rows.h"
#include "core/state/table/tables.h"

namespace causeway::state {
namespace {

std::uint64_t record_bytes(std::string_view key, std::string_view value) {
    constexpr std::uint64_t kAround = 16;
    return key.size() + value.size() + kAround;
}

// The product of a device's key.
std::string_view product_in(std::string_view key) {
    return member_in(key).empty() ? std::string_view() : owner_in(key);
}

// Effect: the row has the certificate, unless it has one of a later login. Returns whether it does.
bool note_certificate(const SeenCertificate& shown, std::uint64_t date_ms, DeviceLastSeenRow& row) {
    const std::uint64_t shown_ms = date_ms - std::min(date_ms, shown.age_ms);
    const bool is_later = shown_ms != 0 && (shown_ms >= row.certificate_shown_ms ||
                                            row.certificate_shown_ms > date_ms);
    if (shown.fingerprint.empty() || !(is_later || row.certificate_fingerprint.empty())) {
        return false;
    }
    row.certificate_fingerprint = shown.fingerprint;
    row.certificate_ends_s = shown.ends_s;
    row.certificate_shown_ms = shown_ms;
    return true;
}

}  // namespace

bool Records::load() {
    std::string record;
    if (!context_.kv.get(key_of(Table::kRecordTotals), record)) {
        return true;
    }
    return decode(record, totals_);
}

void Records::flush() {
    if (!dirty_) {
        return;
    }
    dirty_ = false;
    record_.clear();
    encode(totals_, record_);
    context_.kv.put(key_of(Table::kRecordTotals), record_);
}

Records::Held Records::find(std::string_view key) {
    Held held;
    // A record that does not decode counts as none: the next put replaces it.
    if (!context_.kv.get(key_of(Table::kRecord, key), scratch_) || !decode(scratch_, held)) {
        return {};
    }
    return held;
}

void Records::changed(std::string_view key) {
    dirty_ = true;
    context_.out->changed_records.emplace_back(key);
}

void Records::enter(std::string_view key, const Held& held, std::uint64_t bytes) {
    if (context_.below_level_21()) {
        return;
    }
    totals_.first_revision_with_owner = totals_.first_revision_with_owner != 0
                                           ? totals_.first_revision_with_owner
                                           : totals_.next_revision;
    const bool was_entered = held.revision >= totals_.first_revision_with_owner;
    if (!product_in(key).empty() && (was_entered || bytes != 0)) {
        UsageLedger& ledger = context_.ledger;
        OwnerAccount& account = ledger.open_account(key);
        ledger.record_change(account, Budget::kDevices,
                             {was_entered ? 1U : 0U, bytes != 0 ? 1U : 0U});
        ledger.record_change(account, Budget::kDeviceBytes,
                     {was_entered ? record_bytes(key, held.value) : 0, bytes});
    }
}

ResultCode Records::put(const RecordPut& command, std::string& detail) {
    const std::size_t value_bytes_max =
        context_.below_level_12() ? kRecordValueBytesMax : kLargeRecordValueBytesMax;
    if (command.key.empty() || command.key.size() > kRecordKeyBytesMax ||
        command.value.size() > value_bytes_max) {
        return ResultCode::kInvalid;
    }
    if (context_.has_moved(command.key)) {
        return ResultCode::kMoved;
    }
    const Held held = find(command.key);
    if (held.revision != 0 && held.value == command.value) {
        ByteWriter(detail).varint(held.revision);
        return ResultCode::kOk;
    }
    if (command.expected != kAnyRevision && command.expected != held.revision) {
        return ResultCode::kConflict;
    }
    const bool fresh = held.revision == 0;
    const std::uint64_t freed = fresh ? 0 : record_bytes(command.key, held.value);
    const std::uint64_t bytes = totals_.bytes - freed + record_bytes(command.key, command.value);
    const OwnerAccount& account = context_.ledger.find_account(product_in(command.key));
    const bool new_device = fresh && !is_side_record(command.key);
    if ((new_device &&
         !is_within_share_and_quota(context_, {Budget::kDevices, totals_.count, account}, 1)) ||
        (bytes > totals_.bytes &&
         !is_within_share_and_quota(context_, {Budget::kDeviceBytes, totals_.bytes, account},
                                    bytes - totals_.bytes))) {
        return ResultCode::kQuotaExceeded;
    }
    enter(command.key, held, record_bytes(command.key, command.value));
    totals_.bytes = bytes;
    totals_.count += new_device ? 1 : 0;
    const std::uint64_t revision = totals_.next_revision++;
    record_.clear();
    encode(DeviceRecordRow{revision, command.value}, record_);
    context_.kv.put(key_of(Table::kRecord, command.key), record_);
    ByteWriter(detail).varint(revision);
    changed(command.key);
    return ResultCode::kOk;
}

ResultCode Records::erase(const RecordDelete& command) {
    if (context_.has_moved(command.key)) {
        return ResultCode::kMoved;
    }
    const Held held = find(command.key);
    if (held.revision == 0) {
        return ResultCode::kNotFound;
    }
    if (command.expected != kAnyRevision && command.expected != held.revision) {
        return ResultCode::kConflict;
    }
    remove(command.key, held);
    changed(command.key);
    return ResultCode::kOk;
}

void Records::remove(std::string_view key, const Held& held) {
    enter(key, held, 0);
    totals_.bytes -= record_bytes(key, held.value);
    totals_.count -= is_side_record(key) ? 0 : 1;
    dirty_ = true;
    context_.kv.erase(key_of(Table::kRecord, key));
    const std::string seen_key = key_of(Table::kLastSeen, key);
    if (DeviceLastSeenRow seen; get_row(context_.kv, seen_key, seen)) {
        context_.kv.erase(seen_key);
    }
    if (!context_.below_level_22()) {
        DeviceHistory(context_, key).erase();
    }
}

bool Records::note_events(const DevicesSeen& command, std::size_t index, DeviceLastSeenRow& seen,
                          Queues& queues) {
    if (command.events.empty() || command.events[index].empty() || context_.below_level_22()) {
        return false;
    }
    const std::string_view device = command.devices[index].key;
    DeviceEvents events;
    decode_events(command.events[index], events);
    for (DeviceEvent& event : events) {
        const std::uint64_t age_ms = command.clock_ms - std::min(command.clock_ms, event.last_ms);
        event.last_ms = context_.now() - std::min(context_.now(), age_ms);
    }
    const bool has_changed = DeviceHistory(context_, device).add(events, seen);
    for (const DeviceEvent& event : events) {
        if (event.kind == DeviceEvent::Kind::kRefused) {
            Event refused;
            refused.kind = EventKind::kClientRefused;
            refused.client_id = event.client_id;
            refused.peer_host = event.address;
            refused.device = device;
            refused.key = event.cause;
            queues.emit(refused, device);
        }
    }
    return has_changed;
}

ResultCode Records::note_seen(const DevicesSeen& command, Queues& queues) {
    if (context_.below_level_21()) {
        return ResultCode::kInvalid;
    }
    ResultCode code = ResultCode::kOk;
    const bool has_certificates = !command.certificates.empty() && !context_.below_level_22();
    for (std::size_t i = 0; i < command.devices.size(); ++i) {
        const SeenDevice& device = command.devices[i];
        if (context_.has_moved(device.key)) {
            code = ResultCode::kMoved;
            continue;
        }
        const std::uint64_t at_s =
            (context_.date() - std::min(context_.date(), device.age_ms)) / 1000;
        const std::string key = key_of(Table::kLastSeen, device.key);
        // A row proves that the record is there, which then need not be read.
        DeviceLastSeenRow seen;
        if (!get_row(context_.kv, key, seen) && find(device.key).revision == 0) {
            continue;
        }
        // A date that lies ahead is that of a clock which was put back since.
        const bool lies_ahead = !context_.below_level_22() && seen.at_s > context_.date() / 1000;
        const bool has_new_date =
            device.age_ms != SeenDevice::kNotConnected && (at_s > seen.at_s || lies_ahead);
        seen.at_s = has_new_date ? at_s : seen.at_s;
        const bool has_new_certificate =
            has_certificates && note_certificate(command.certificates[i], context_.date(), seen);
        const bool has_new_events = note_events(command, i, seen, queues);
        if (has_new_date || has_new_certificate || has_new_events) {
            put_row(context_.kv, key, seen);
        }
    }
    return code;
}

bool Records::erase_ghosts(std::string& cursor) {
    return erase_rows_moved_by_split(
        context_, Table::kRecord, 1, cursor,
        [this](std::string_view key) { remove(key.substr(1), find(key.substr(1))); });
}

void Records::skip_revisions(std::uint64_t count) {
    totals_.next_revision += count;
    dirty_ = true;
}

RecordsFound Records::read(const RecordQuery& query) const {
    RecordsFound found;
    std::string from = key_of(Table::kRecord, query.key);
    std::string to = query.prefix ? after_prefix(from) : from + '\0';
    if (query.prefix && query.after > query.key) {
        from = key_of(Table::kRecord, query.after) + '\0';
    }
    if (query.prefix && !is_side_record(query.key)) {
        to = std::min(to, key_of(Table::kRecord, kSideRecordPrefix));
    }
    if (from >= to) {
        return found;
    }
    const std::size_t max = query.prefix ? std::min(query.max, kRecordScanMax) : 1;
    std::size_t bytes = 0;
    context_.kv.scan(from, to, [&](std::string_view key, std::string_view value) {
        if (found.records.size() >= max || bytes >= kRecordScanBytes) {
            found.more = true;
            return false;
        }
        Record record;
        DeviceRecordRow row;
        if (!context_.is_ghost(key.substr(1)) && decode(value, row)) {
            record.key = key.substr(1);
            record.revision = row.revision;
            record.value = row.value;
            bytes += key.size() + value.size();
            found.records.push_back(std::move(record));
        }
        return true;
    });
    return found;
}

RecordsFound Records::read_devices(const shadow::Search& search) const {
    const std::uint32_t max = search.conditions.empty() ? kRecordScanMax : shadow::kSliceDevicesMax;
    return is_side_record(search.prefix)
               ? RecordsFound{}
               : read({search.prefix, true, search.after, std::min(search.max, max)});
}

// The range has at most a row for each record that was read for the slice, ghosts included.
void Records::read_last_seen(shadow::SearchSlice& slice) const {
    if (slice.devices.empty()) {
        return;
    }
    auto device = slice.devices.begin();
    const std::string from = key_of(Table::kLastSeen, device->record.key);
    const std::string to = key_of(Table::kLastSeen, slice.devices.back().record.key) + '\0';
    context_.kv.scan(from, to, [&device](std::string_view key, std::string_view value) {
        while (device->record.key < key.substr(1)) {
            ++device;
        }
        if (DeviceLastSeenRow seen; device->record.key == key.substr(1) && read_row(value, seen)) {
            device->last_seen_s = seen.at_s;
            device->certificate_ends_s = seen.certificate_ends_s;
            device->certificate_fingerprint = std::move(seen.certificate_fingerprint);
        }
        return true;
    });
}

}  // namespace causeway::state
