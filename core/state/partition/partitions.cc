#include "core/state/partition/partitions.h"

#include <algorithm>

#include "core/base/seeded_bug.h"
#include "core/state/partition/retention.h"

namespace causeway::state {
namespace {

constexpr std::uint32_t kBatchesErasedPerStepMax = 1'024;
constexpr std::uint32_t kPartitionVisitCostInBatches = 8;
// Dropping a key range slows the store's reads for a while, so fewer records are erased singly.
constexpr std::uint64_t kDroppedRecordsMin = 32;
constexpr std::uint32_t kNoBudget = ~std::uint32_t{0};

void set_oldest(Partition& partition, streaming::Offset last, const BatchRow& row) {
    partition.oldest_batch_last_offset = last;
    partition.oldest_batch_bytes = row.bytes;
    partition.oldest_at = row.appended_at;
}

void erase_batch(Kv& kv, const Partition& partition, streaming::Offset last, std::uint32_t bytes) {
    kv.erase(key_of(Table::kBatchIndex, partition.storage_id, last));
    kv.erase_large(key_of(Table::kBatch, partition.storage_id, last), bytes);
}

}  // namespace

bool Partitions::load() {
    may_owe_offset_leaps_ = true;
    const bool ok = load_table_rows<Partition>(
        context_.kv, Table::kPartition,
        [this](ByteReader, const Partition& row) { by_id_[row.id] = row; });
    refresh_retention(0);
    return ok;
}

void Partitions::refresh_retention(streaming::Id stream) {
    for (auto at = by_id_.lower_bound({stream, 0});
         at != by_id_.end() && (stream == 0 || at->first.stream == stream); ++at) {
        Partition& partition = at->second;
        const streaming::Offset from = unread_tracker_.first_unread_offset(partition.id);
        if (std::exchange(partition.first_unread_offset, from) != from) {
            partition.unread_bytes = bytes_from_offset(*this, partition, from);
        }
        schedule_retention_check(partition);
        disk_usage_.update_ledger(partition);
    }
}

void Partitions::flush() {
    for (const streaming::PartitionId id : ids_with_unwritten_row_) {
        const std::string key = key_of(Table::kPartition, id.stream, id.index);
        if (const auto found = by_id_.find(id); found != by_id_.end()) {
            found->second.has_unwritten_row = false;
            put_row(context_.kv, key, found->second);
        } else {
            context_.kv.erase(key);
        }
    }
    ids_with_unwritten_row_.clear();
}

const Partition* Partitions::find(streaming::PartitionId id) const {
    const auto found = by_id_.find(id);
    return found == by_id_.end() || found->second.is_deleted ? nullptr : &found->second;
}

Partition* Partitions::find(streaming::PartitionId id) {
    return const_cast<Partition*>(std::as_const(*this).find(id));
}

Partition& Partitions::find_or_create_partition(streaming::PartitionId id) {
    Partition& partition = by_id_[id];
    if (partition.storage_id == 0) {
        partition.id = id;
        partition.first_unread_offset = unread_tracker_.first_unread_offset(id);
        partition.storage_id = context_.meta.next_id++;
        // If the stream is older than a restore, the lost hub may have had this partition.
        const std::uint64_t leaps = partition.storage_id / kRestoreOffsetLeapBelowLevel21;
        const std::uint64_t since =
            leaps - std::min(leaps, id.stream / kSlots / kRestoreOffsetLeapBelowLevel21);
        partition.end = since * kRestoreOffsetLeapBelowLevel21;
        if (since != 0 && !context_.below_level_21()) {
            const streaming::Definition* stream = definitions_.find(id.stream);
            partition.end += stream == nullptr ? 0
                                               : most_offsets_assigned_between(stream->created_at,
                                                                               context_.now());
            partition.start = partition.end;
        }
    }
    mark_changed(partition);
    return partition;
}

void Partitions::mark_deleted(streaming::Id stream) {
    for (auto at = by_id_.lower_bound({stream, 0});
         at != by_id_.end() && at->first.stream == stream; ++at) {
        at->second.is_deleted = true;
        truncate(at->second, at->second.end);
        context_.out->ready_queues.push_back(streaming::news_of(at->first));
    }
}

void Partitions::mark_moved_to_other_set(Partition& partition) {
    if (std::exchange(partition.is_moved_to_other_set, true)) {
        return;
    }
    totals_.moved += partition.counts.retained;
    totals_.records.retained -= partition.counts.retained;
    totals_.records.bytes -= partition.counts.bytes;
    partition.is_deleted = true;
    truncate(partition, partition.end);
}

void Partitions::mark_moved_to_other_set(streaming::Id stream) {
    for (auto at = by_id_.lower_bound({stream, 0});
         at != by_id_.end() && at->first.stream == stream; ++at) {
        if (definitions_.other_set_owning_partition(at->first)) {
            mark_moved_to_other_set(at->second);
        }
    }
}

// The parent of a split keeps the cumulative counts, and goes on counting the records of deleted
// streams.
void Partitions::apply_split() {
    const bool child = context_.half.child;
    for (auto& [id, partition] : by_id_) {
        if (partition.is_deleted ? child
                                 : static_cast<bool>(definitions_.other_set_owning_partition(id))) {
            mark_moved_to_other_set(partition);
        }
    }
    if (child) {
        const streaming::RecordCounts held = totals_.records;
        static_cast<streaming::Totals&>(totals_) = {
            .records = {.appended = held.retained, .retained = held.retained, .bytes = held.bytes}};
    }
}

bool Partitions::has_orphaned_rows() const {
    return std::ranges::any_of(by_id_,
                               [](const auto& one) { return one.second.is_moved_to_other_set; });
}

streaming::Offset Partitions::append_batch(Partition& partition, const streaming::BatchHead& head,
                                           std::string_view batch, bool produced) {
    if (CAUSEWAY_BUG(kEmptiedBeginsAtZero) && partition.counts.bytes == 0) {
        partition.start = partition.end = 0;
    }
    if (!context_.below_level_21()) {
        charge_offsets_to_rate(partition, std::uint64_t{head.last_delta} + 1, context_.now());
    }
    const streaming::Offset base = partition.next();
    const streaming::Offset last = base + head.last_delta;
    BatchRow row{static_cast<std::uint32_t>(batch.size()), head.count, head.last_delta, produced,
                 context_.now()};
    row.max_timestamp = static_cast<std::uint64_t>(std::max<std::int64_t>(head.max_timestamp, 0));
    row.max_timestamp_so_far = std::max(partition.max_timestamp_so_far, row.max_timestamp);
    if (!context_.below_level_22()) {
        row.cumulative_bytes = partition.cumulative_bytes += row.bytes;
    }
    batch_buffer_.assign(batch);
    streaming::place_batch(base, batch_buffer_);
    context_.kv.put(key_of(Table::kBatch, partition.storage_id, last), batch_buffer_);
    put_row(context_.kv, key_of(Table::kBatchIndex, partition.storage_id, last), row);

    if (partition.counts.bytes == 0) {
        set_oldest(partition, last, row);
    }
    const streaming::RecordCounts added{
        .appended = row.record_count, .retained = row.record_count, .bytes = row.bytes};
    partition.counts += added;
    totals_.records += added;
    partition.end = last + 1;
    partition.newest_at = row.appended_at;
    partition.dirty_bytes += row.bytes;
    partition.max_timestamp_so_far = row.max_timestamp_so_far;
    partition.unread_bytes += last < partition.first_unread_offset ? 0 : row.bytes;
    mark_changed(partition);
    // Steps usually evict in time. If they have not, the new batch evicts older batches now.
    if (disk_usage_.evictable_bytes() != 0) {
        if (disk_usage_.is_at_quota(partition.id.stream)) {
            evict_oldest_batches(partition.id.stream, row.bytes, kNoBudget);
        }
        if (totals_.records.bytes >= context_.meta.limits.streams_bytes_max) {
            evict_oldest_batches(0, row.bytes, kNoBudget);
        }
    }
    disk_usage_.announce_if_full(partition.id.stream);
    context_.out->ready_queues.push_back(streaming::news_of(partition.id));
    return base;
}

streaming::Fault Partitions::truncate(Partition& partition, streaming::Offset before) {
    if (before > partition.end) {
        return streaming::Fault::kOutOfRange;
    }
    partition.start = std::max(partition.start, before);
    mark_changed(partition);
    return streaming::Fault::kNone;
}

// Compaction stops at a failed swap, or a tombstone could go while its key's record stays.
streaming::Fault Partitions::compact(Partition& partition, const streaming::Compact& command,
                                     std::uint64_t& swapped) {
    using streaming::Fault;
    Fault fault = Fault::kNone;
    for (const streaming::Compact::Swap& one : command.swaps) {
        if (const Fault result = replace_batch(partition, one); result == Fault::kNone) {
            ++swapped;
        } else if (result != Fault::kNotFound) {
            fault = result;
            break;
        }
    }
    if (fault == Fault::kNone && command.clean > partition.clean) {
        partition.clean = std::min(command.clean, partition.end);
        partition.dirty_bytes -= partition.clean == partition.end
                                     ? partition.dirty_bytes
                                     : std::min(partition.dirty_bytes, command.cleaned_bytes);
    }
    scan_batches(partition, 0, [&](streaming::Offset last, const BatchRow& row) {
        set_oldest(partition, last, row);
        return false;
    });
    mark_changed(partition);
    return fault;
}

streaming::Fault Partitions::replace_batch(Partition& partition,
                                           const streaming::Compact::Swap& with) {
    using streaming::Fault;
    const std::string key = key_of(Table::kBatchIndex, partition.storage_id, with.last);
    BatchRow row;
    if (!get_row(context_.kv, key, row)) {
        return Fault::kNotFound;
    }
    if (row.record_count != with.count) {
        return Fault::kConflict;
    }
    if (with.batch.empty()) {
        erase_batch(context_.kv, partition, with.last, row.bytes);
        count_removed_records(partition, &streaming::RecordCounts::compacted, row.record_count,
                              row.bytes);
        return Fault::kNone;
    }
    const auto head = streaming::head_of(with.batch);
    if (!head || head->size != with.batch.size() || head->last() != with.last ||
        head->last_delta != row.last_offset_delta || head->count >= row.record_count) {
        return Fault::kInvalid;
    }
    partition.counts.bytes += head->size;
    totals_.records.bytes += head->size;
    count_removed_records(partition, &streaming::RecordCounts::compacted,
                          row.record_count - head->count, row.bytes);
    erase_batch(context_.kv, partition, with.last, row.bytes);
    row.record_count = head->count;
    row.bytes = static_cast<std::uint32_t>(head->size);
    context_.kv.put(key_of(Table::kBatch, partition.storage_id, with.last), with.batch);
    put_row(context_.kv, key, row);
    return Fault::kNone;
}

void Partitions::advance_all_end_offsets(std::uint64_t count) {
    for (auto& [id, partition] : by_id_) {
        partition.end += count;
        mark_changed(partition);
    }
}

void Partitions::plan_offset_leaps(const PeriodLostByRestore& lost) {
    for (auto& [id, partition] : by_id_) {
        plan_offset_leap(partition, lost);
        mark_changed(partition);
    }
    may_owe_offset_leaps_ = true;
}

void Partitions::plan_owed_offset_leaps() {
    if (!std::exchange(may_owe_offset_leaps_, false)) {
        return;
    }
    for (auto& [id, partition] : by_id_) {
        if (owes_offset_leap(partition)) {
            plan_offset_leap(partition, {.until = context_.now()});
            mark_changed(partition);
        }
    }
}

void Partitions::plan_offset_leaps_after_recovery(SetMs now) {
    for (auto& [id, partition] : by_id_) {
        const streaming::Definition* stream = definitions_.find(id.stream);
        if (!partition.leaps.empty() || stream == nullptr) {
            continue;
        }
        if (partition.counts.appended == 0) {  // Keep its consumers' offsets in range.
            partition.leaps = {{0, partition.end}};
            partition.start = partition.end = 0;
        }
        plan_offset_leap(partition, {stream->created_at, now});
        mark_changed(partition);
    }
}

void Partitions::scan_batches(const Partition& partition, streaming::Offset from,
                              Visitor visit) const {
    if (partition.counts.bytes == 0 || from >= partition.end) {
        return;
    }
    context_.kv.scan(key_of(Table::kBatchIndex, partition.storage_id,
                            std::max(from, partition.oldest_batch_last_offset)),
                     key_of(Table::kBatchIndex, partition.storage_id, partition.end),
                     [&](std::string_view key, std::string_view value) {
                         BatchRow row;
                         CW_CHECK(read_row(value, row));
                         return visit(ByteReader(key.substr(key.size() - 8)).key_u64(), row);
                     });
}

void Partitions::schedule_retention_check(Partition& partition) {
    const SetMs due =
        next_retention_check_at(context_, definitions_.find(partition.id.stream), partition);
    if (due != partition.retention_due_at) {
        retention_timers_.erase({partition.retention_due_at, partition.id});
        partition.retention_due_at = due;
        if (due != 0) {
            retention_timers_.emplace(due, partition.id);
        }
    }
}

void Partitions::mark_changed(Partition& partition) {
    partition.dirty_bytes = std::min(partition.dirty_bytes, partition.counts.bytes);
    partition.unread_bytes = std::min(partition.unread_bytes, partition.counts.bytes);
    if (partition.counts.bytes == 0) {
        set_oldest(partition, 0, {});
    }
    disk_usage_.update_ledger(partition);
    schedule_retention_check(partition);
    if (!std::exchange(partition.has_unwritten_row, true)) {
        ids_with_unwritten_row_.push_back(partition.id);
    }
}

SetMs Partitions::next_timer() const {
    return earlier(retention_timers_.empty() ? 0 : retention_timers_.begin()->first,
                   disk_usage_.evictable_bytes() == 0 ? 0 : next_eviction_at(context_, totals_));
}

void Partitions::run_retention() {
    std::uint32_t budget = kBatchesErasedPerStepMax;
    while (budget != 0 && !retention_timers_.empty() &&
           retention_timers_.begin()->first <= context_.now()) {
        const streaming::PartitionId id = retention_timers_.begin()->second;
        Partition& partition = by_id_.at(id);
        if (partition.is_moved_to_other_set && partition.counts.retained >= kDroppedRecordsMin) {
            drop_all_batch_rows(partition);
        }
        const streaming::Definition* stream = definitions_.find(id.stream);
        erase_oldest_batches(partition, budget,
                             [&] { return has_oldest_batch_expired(context_, stream, partition); });
        if (budget != 0) {
            partition.retention_checked_at = context_.now();
        }
        mark_changed(partition);
        if (partition.is_deleted) {
            producers_.erase_producers_of_partition(partition, budget);
            if (budget != 0) {
                retention_timers_.erase({partition.retention_due_at, id});
                by_id_.erase(id);
            }
        }
        budget -= std::min(budget, kPartitionVisitCostInBatches);
    }
    const SetMs needed_at = next_eviction_at(context_, totals_);
    if (disk_usage_.evictable_bytes() == 0 || needed_at == 0 || needed_at > context_.now()) {
        return;
    }
    totals_.last_low_disk_eviction_at = context_.meta.limits.disk_low ? context_.now() : 0;
    evict_oldest_batches(0, bytes_to_evict(context_, totals_), kBatchesErasedPerStepMax);
}

// Batches of the same second count as equally old, so that one scan erases many.
void Partitions::evict_oldest_batches(streaming::Id stream, std::uint64_t bytes,
                                      std::uint32_t budget) {
    const std::uint64_t aim = totals_.records.bytes - std::min(totals_.records.bytes, bytes);
    while (budget != 0 && totals_.records.bytes > aim) {
        Partition* partition = find(disk_usage_.oldest_evictable_partition(stream));
        if (partition == nullptr) {
            return;
        }
        const SetMs until = partition->oldest_at + kRetentionCheckIntervalMs;
        erase_oldest_batches(*partition, budget, [&] {
            return totals_.records.bytes > aim && partition->oldest_at <= until &&
                   disk_usage_.evictable_bytes_of(*partition) != 0;
        });
        mark_changed(*partition);
        budget -= std::min(budget, kPartitionVisitCostInBatches);
    }
}

void Partitions::erase_oldest_batches(Partition& partition, std::uint32_t& budget,
                                      absl::FunctionRef<bool()> expires) {
    using Counts = streaming::RecordCounts;
    std::uint64_t unread = 0;
    std::vector<std::pair<streaming::Offset, std::uint32_t>> gone;
    scan_batches(partition, 0, [&](streaming::Offset last, const BatchRow& row) {
        set_oldest(partition, last, row);
        const bool deleted = last < partition.start;
        if (budget == 0 || !(deleted || expires())) {
            return false;
        }
        --budget;
        if (const auto from = std::max(partition.first_unread_offset, partition.start);
            last >= from) {
            unread += std::min<std::uint64_t>(row.record_count, last + 1 - from);
        }
        count_removed_records(partition, deleted ? &Counts::deleted : &Counts::expired,
                              row.record_count, row.bytes);
        partition.start = std::max(partition.start, last + 1);
        gone.emplace_back(last, row.bytes);
        return true;
    });
    for (const auto& [last, bytes] : gone) {
        erase_batch(context_.kv, partition, last, bytes);
    }
    if (unread != 0) {
        context_.note_expiry(ExpiryCause::kStream, definitions_.find(partition.id.stream)->name,
                             unread);
    }
}

// The partition's records were counted as moved, so no batch needs to be read.
void Partitions::drop_all_batch_rows(Partition& partition) {
    for (const Table table : {Table::kBatchIndex, Table::kBatch}) {
        const std::string rows = key_of(table, partition.storage_id);
        context_.kv.drop(rows, after_prefix(rows));
    }
    count_removed_records(partition, &streaming::RecordCounts::deleted, partition.counts.retained,
                          partition.counts.bytes);
}

void Partitions::count_removed_records(Partition& partition, RemovedRecordsCounterField counter,
                                       std::uint64_t records, std::uint64_t bytes) {
    const auto count_in = [&](streaming::RecordCounts& counts) {
        counts.*counter += records;
        counts.retained -= records;
        counts.bytes -= bytes;
    };
    count_in(partition.counts);
    if (!partition.is_moved_to_other_set) {
        count_in(totals_.records);
    }
}

}  // namespace causeway::state
