#include "core/state/partition/intake.h"

#include <algorithm>
#include <deque>

#include <absl/strings/str_cat.h>

#include "core/base/seeded_bug.h"
#include "core/state/table/steps.h"

namespace causeway::state {
namespace {

// The batches for one set are flushed at this size, so that batches and items stay small.
constexpr std::size_t kGatheredBytesMax = 256U << 10;

std::uint32_t partition_for(const streaming::Definition& stream,
                            const streaming::MqttRecord& record) {
    const std::uint32_t count = stream.settings.partitions;
    const streaming::PartitionBy by = stream.settings.partition_by;
    if (!record.key.empty()) {
        return streaming::partition_of_key(record.key, count);
    }
    if (by == streaming::PartitionBy::kPublisher && !record.client_id.empty()) {
        return streaming::partition_of_topic(record.client_id, count);
    }
    return by == streaming::PartitionBy::kUnset || by == streaming::PartitionBy::kPrefix
               ? streaming::partition_of_topic(record.topic, count)
               : streaming::partition_of_key(record.topic, count);
}

std::uint64_t pending_bytes_of(const streaming::MqttRecord& record) {
    constexpr std::uint64_t kOfRow = 128;
    return kOfRow + record.key.size() + record.topic.size() + record.client_id.size() +
           record.body.size();
}

}  // namespace

bool RecordIntake::load() {
    return load_table_rows<UndefinedStreamRecordRow>(
        context_.kv, Table::kUnplaced, [this](ByteReader key, const UndefinedStreamRecordRow& row) {
            UndefinedStreamRecords& of_stream =
                records_by_undefined_stream_[std::string(row.stream)];
            of_stream.row_numbers.push_back(key.key_u64());
            of_stream.bytes += pending_bytes_of(row.record);
            undefined_stream_bytes_ += pending_bytes_of(row.record);
        });
}

bool RecordIntake::is_set_full_for_stream(GroupId set, const streaming::Definition& stream) const {
    if (set == context_.layout.self()) {
        return is_set_full_for_all_streams(0) || !disk_usage_.has_capacity(stream);
    }
    const Shortage& there = context_.shortages.shortage_reported_by(set);
    return std::ranges::binary_search(totals_.sets_refusing_records, set.value()) ||
           (!there.exhausted_owner_shares.empty() &&
            there.refuses(Budget::kStreamBytes, ledger_key_of(stream)));
}

// From level 21 on each stream is judged by its share, unless the leader's disk is nearly full.
bool RecordIntake::is_set_full_for_all_streams(std::uint64_t margin) const {
    const StateLimits& limits = context_.meta.limits;
    return (context_.below_level_21() || limits.disk_low) &&
           totals_.records.bytes >= limits.streams_bytes_max - margin;
}

// Each undefined stream has a fixed part of the reserve. It does not depend on how far the other
// streams exceed the limit, since records of wills and events can exceed it by any amount.
bool RecordIntake::has_capacity_for_undefined_stream(std::string_view stream) const {
    if (undefined_stream_bytes_ < kUndefinedStreamRecordBytesMax) {
        return true;
    }
    const auto found = records_by_undefined_stream_.find(stream);
    return !context_.below_level_21() &&
           (found == records_by_undefined_stream_.end() ||
            found->second.bytes < kUndefinedStreamRecordBytesMax / kReserveParts /
                                      records_by_undefined_stream_.size());
}

std::string RecordIntake::rejection_reason(std::string_view stream,
                                           const streaming::MqttRecord& record) const {
    const streaming::Definition* known = definitions_.find(stream);
    if (known == nullptr) {
        const std::size_t wanted = records_by_undefined_stream_.size() + 1;
        if (!records_by_undefined_stream_.contains(stream) &&
            !definitions_.may_add_streams(wanted, wanted * streaming::Settings{}.partitions, {})) {
            return "the table of streams";
        }
        return has_capacity_for_undefined_stream(stream) || context_.layout.owns(stream)
                   ? ""
                   : "the room for records that wait for their stream's definition";
    }
    const GroupId set = context_.layout.owner(known->slots[partition_for(*known, record)]);
    if (is_set_full_for_stream(set, *known)) {
        return "the room of the stream " + known->name;
    }
    // If a full peer channel drops its oldest items, records may fill only half of it, so that they
    // do not push out messages for subscribers.
    const bool full = context_.below_level_21() ? peers_.crowded(set) : !peers_.has_room(set, 1, 0);
    return full ? absl::StrCat("the way to set ", set.value()) : "";
}

bool RecordIntake::has_capacity(std::string_view stream) const {
    const streaming::Definition* known = definitions_.find(stream);
    if (known == nullptr) {
        return rejection_reason(stream, {}).empty();
    }
    return std::ranges::all_of(known->slots, [&](Slot slot) {
        const GroupId set = context_.layout.owner(slot);
        return !is_set_full_for_stream(set, *known) && peers_.has_room(set, 1, 0);
    });
}

void RecordIntake::add_record(const streaming::Definition& stream,
                              const streaming::MqttRecord& record) {
    const std::uint32_t index = partition_for(stream, record);
    const GroupId set = context_.layout.owner(stream.slots[index]);
    UnflushedBatchesForSet& gathered = unflushed_batches_by_set_[set];
    UnflushedBatch& open = gathered.batches_by_partition[{stream.id, index}];
    open.stream_name = stream.name;
    if (is_marked(record.body)) {
        open.traced_records.push_back(
            {open.batch.count(), std::string(record.body.substr(0, kMarkBytes)) + '\0'});
    }
    const std::size_t before = open.batch.size();
    streaming::add_message(record, open.batch);
    gathered.bytes += open.batch.size() - before;
    if (gathered.bytes >= kGatheredBytesMax) {
        flush_batches(set, gathered);
        unflushed_batches_by_set_.erase(set);
    }
}

bool RecordIntake::hold_until_defined(std::string_view stream,
                                      const streaming::MqttRecord& record) {
    UndefinedStreamRecords& of_stream = records_by_undefined_stream_[std::string(stream)];
    std::vector<std::uint64_t>& rows = of_stream.row_numbers;
    rows.push_back(context_.meta.next_id++);
    put_row(context_.kv, key_of(Table::kUnplaced, rows.back()),
            UndefinedStreamRecordRow{stream, record});
    of_stream.bytes += pending_bytes_of(record);
    undefined_stream_bytes_ += pending_bytes_of(record);
    ++totals_.waiting;
    return rows.size() == 1;
}

void RecordIntake::release_held_records(const streaming::Definition& stream) {
    const auto waiting = records_by_undefined_stream_.extract(stream.name);
    if (!waiting) {
        return;
    }
    std::string bytes;
    for (const std::uint64_t number : waiting.mapped().row_numbers) {
        const std::string key = key_of(Table::kUnplaced, number);
        UndefinedStreamRecordRow row;
        CW_CHECK(context_.kv.get(key, bytes) && read_row(bytes, row));
        context_.kv.erase(key);
        undefined_stream_bytes_ -= pending_bytes_of(row.record);
        --totals_.waiting;
        add_record(stream, row.record);
    }
}

std::vector<std::string> RecordIntake::undefined_stream_names() const {
    std::vector<std::string> names;
    names.reserve(records_by_undefined_stream_.size());
    for (const auto& [name, of_stream] : records_by_undefined_stream_) {
        names.push_back(name);
    }
    return names;
}

void RecordIntake::flush_batches() {
    for (auto& [set, gathered] : unflushed_batches_by_set_) {
        flush_batches(set, gathered);
    }
    unflushed_batches_by_set_.clear();
}

void RecordIntake::flush_batches(GroupId set, UnflushedBatchesForSet& gathered) {
    std::deque<std::string> bytes;
    streaming::Forwarded forwarded;
    for (auto& [id, open] : gathered.batches_by_partition) {
        const std::uint32_t count = open.batch.count();
        streaming::Forwarded::Batch batch{id, open.stream_name,
                                          bytes.emplace_back(open.batch.finish()),
                                          std::move(open.traced_records)};
        if (set == context_.layout.self()) {
            (append_batch(batch, *streaming::head_of(batch.bytes)) ? totals_.routed
                                                                   : totals_.dropped) += count;
            continue;
        }
        for (const streaming::Forwarded::Traced& traced : batch.traced) {
            steps::trace_step(context_, traced.mark, steps::Kind::kForwarded,
                              {trace::Branch::kStream, batch.name},
                              absl::StrCat("to set ", set.value()));
        }
        totals_.forwarded += count;
        forwarded.batches.push_back(std::move(batch));
    }
    if (!forwarded.batches.empty() &&
        !(CAUSEWAY_BUG(kForwardedRecordEvicted) &&
          !peers_.has_room(set, context_.meta.limits.peer.messages_max / 2 + 1, 0))) {
        send_to_set(set, std::move(forwarded));
    }
}

bool RecordIntake::append_batch(const streaming::Forwarded::Batch& batch,
                                const streaming::BatchHead& head) {
    streaming::PartitionId id = batch.partition;
    if (CAUSEWAY_BUG(kRecordIntoNamesake) && definitions_.find(batch.name) != nullptr) {
        id.stream = definitions_.find(batch.name)->id;
    }
    const trace::Copy copy{trace::Branch::kStream, batch.name};
    if (definitions_.was_deleted(id.stream)) {
        for (const streaming::Forwarded::Traced& traced : batch.traced) {
            steps::trace_dropped(context_, traced.mark, copy, "the stream was deleted");
        }
        return false;
    }
    const streaming::Offset base = partitions_.append_batch(
        partitions_.find_or_create_partition(id), head, batch.bytes, false);
    for (const streaming::Forwarded::Traced& traced : batch.traced) {
        steps::trace_step(context_, traced.mark, steps::Kind::kAppended, copy,
                          absl::StrCat("partition ", id.index, ", offset ", base + traced.record));
    }
    return true;
}

void RecordIntake::receive_forwarded(const streaming::Forwarded& forwarded) {
    for (const streaming::Forwarded::Batch& batch : forwarded.batches) {
        if (const auto head = streaming::head_of(batch.bytes);
            head && head->size == batch.bytes.size()) {
            receive_forwarded(batch, *head);
        }
    }
}

// The halves of a split may know different things about the stream. So the parent counts a batch
// that goes to both, as if it had come just before the split.
void RecordIntake::receive_forwarded(const streaming::Forwarded::Batch& batch,
                                     const streaming::BatchHead& head) {
    const Half& half = context_.half;
    const std::uint32_t counted = half.for_both && half.child ? 0 : head.count;
    totals_.arrived += counted;
    if (const GroupId owner = definitions_.other_set_owning_partition(batch.partition); !owner) {
        (append_batch(batch, head) ? totals_.routed : totals_.dropped) += counted;
    } else if (half.for_both) {
        totals_.routed += counted;
        totals_.records.appended += counted;
        totals_.moved += counted;
    } else {  // Only after a recovery can a batch reach a set that does not own it.
        totals_.forwarded += counted;
        send_to_set(owner, streaming::Forwarded{{batch}});
    }
}

bool RecordIntake::erase_record_if_moved_by_split(std::uint64_t number,
                                                  UndefinedStreamRecords& of_stream) {
    const std::string key = key_of(Table::kUnplaced, number);
    std::string bytes;
    UndefinedStreamRecordRow row;
    CW_CHECK(context_.kv.get(key, bytes) && read_row(bytes, row));
    const bool at_home =
        !row.record.client_id.empty() && context_.spread.spread_prefixes.covers(row.record.topic);
    const std::string_view name = at_home ? row.record.client_id : row.record.topic;
    if (context_.half.child ? context_.layout.owns(name) : !context_.is_ghost(name)) {
        return false;
    }
    context_.kv.erase(key);
    of_stream.bytes -= pending_bytes_of(row.record);
    undefined_stream_bytes_ -= pending_bytes_of(row.record);
    return true;
}

void RecordIntake::apply_split() {
    const Half& half = context_.half;
    std::uint64_t kept = 0;
    for (auto at = records_by_undefined_stream_.begin();
         at != records_by_undefined_stream_.end();) {
        std::vector<std::uint64_t>& rows = at->second.row_numbers;
        std::erase_if(rows, [&](std::uint64_t number) {
            return erase_record_if_moved_by_split(number, at->second);
        });
        kept += rows.size();
        at = rows.empty() ? records_by_undefined_stream_.erase(at) : std::next(at);
    }
    if (half.child) {
        totals_.arrived = kept;
    } else {
        totals_.forwarded += totals_.waiting - kept;
    }
    totals_.waiting = kept;

    // A cluster's only set has the id 0 in this list.
    const GroupId self = context_.layout.self();
    const std::uint32_t parent = (half.child ? half.other : self).value();
    if (std::erase_if(totals_.sets_refusing_records,
                      [parent](auto set) { return set == parent || set == 0; }) != 0) {
        mark_set_full(self, is_set_full_for_all_streams(0));
        send_to_other_sets(streaming::Crowded{is_set_full_for_all_streams(0)});
    }
}

// The set stays "full" until a hundredth is free, or every batch would cause a notice.
void RecordIntake::end_entry() {
    flush_batches();
    const GroupId self = context_.layout.self();
    const std::uint64_t limit = context_.meta.limits.streams_bytes_max;
    const bool announced = std::ranges::binary_search(totals_.sets_refusing_records, self.value());
    const bool full = is_set_full_for_all_streams(announced ? limit / 100 : 0);
    if (full != announced) {
        mark_set_full(self, full);
        send_to_other_sets(streaming::Crowded{full});
    }
}

void RecordIntake::mark_set_full(GroupId set, bool full) {
    std::vector<std::uint32_t>& sets = totals_.sets_refusing_records;
    std::erase(sets, set.value());
    if (full) {
        sets.insert(std::ranges::lower_bound(sets, set.value()), set.value());
    }
}

void RecordIntake::send_to_set(GroupId set, const streaming::Notice& notice) {
    std::string bytes;
    streaming::encode(notice, bytes);
    PeerItem item;
    item.kind = PeerItemKind::kStreaming;
    item.body = bytes;
    peers_.append(set, item);
}

void RecordIntake::send_to_other_sets(const streaming::Notice& notice) {
    for (const GroupId set : context_.layout.others()) {
        send_to_set(set, notice);
    }
}

}  // namespace causeway::state
