#include "core/state/partition/partitions.h"

#include <algorithm>

#include "core/base/seeded_bug.h"
#include "core/state/partition/retention.h"

namespace causeway::state {
namespace {

constexpr std::uint32_t kSweptInStep = 1'024;  // batches that one step may erase
constexpr std::uint32_t kSweepCost = 8;        // the cost of visiting a partition, in batches
// Dropping a key range slows the store's reads for a while, so fewer records are erased singly.
constexpr std::uint64_t kDroppedRecordsMin = 32;
constexpr std::uint32_t kNoBudget = ~std::uint32_t{0};

void set_oldest(Partition& partition, streaming::Offset last, const BatchRow& row) {
    partition.oldest_last = last;
    partition.oldest_bytes = row.bytes;
    partition.oldest_at = row.at;
}

void erase_batch(Kv& kv, const Partition& partition, streaming::Offset last, std::uint32_t bytes) {
    kv.erase(key_of(Table::kBatchIndex, partition.storage, last));
    kv.erase_large(key_of(Table::kBatch, partition.storage, last), bytes);
}

}  // namespace

bool Partitions::load() {
    may_owe_leaps_ = true;
    const bool ok =
        load_table<Partition>(context_.kv, Table::kPartition,
                              [this](ByteReader, const Partition& row) { all_[row.id] = row; });
    refresh_retention(0);
    return ok;
}

void Partitions::refresh_retention(streaming::Id stream) {
    for (auto at = all_.lower_bound({stream, 0});
         at != all_.end() && (stream == 0 || at->first.stream == stream); ++at) {
        Partition& partition = at->second;
        const streaming::Offset from = readers_.unread_from(partition.id);
        if (std::exchange(partition.unread_from, from) != from) {
            partition.unread_bytes = bytes_from(*this, partition, from);
        }
        schedule_sweep(partition);
        bytes_.update_ledger(partition);
    }
}

void Partitions::flush() {
    for (const streaming::PartitionId id : changed_) {
        const std::string key = key_of(Table::kPartition, id.stream, id.index);
        if (const auto found = all_.find(id); found != all_.end()) {
            found->second.changed = false;
            put_row(context_.kv, key, found->second);
        } else {
            context_.kv.erase(key);
        }
    }
    changed_.clear();
}

const Partition* Partitions::find(streaming::PartitionId id) const {
    const auto found = all_.find(id);
    return found == all_.end() || found->second.is_deleted ? nullptr : &found->second;
}

Partition* Partitions::find(streaming::PartitionId id) {
    return const_cast<Partition*>(std::as_const(*this).find(id));
}

Partition& Partitions::open(streaming::PartitionId id) {
    Partition& partition = all_[id];
    if (partition.storage == 0) {
        partition.id = id;
        partition.unread_from = readers_.unread_from(id);
        partition.storage = context_.meta.next_id++;
        // If the stream is older than a restore, the lost hub may have had this partition.
        const std::uint64_t leaps = partition.storage / kFixedLeap;
        const std::uint64_t since = leaps - std::min(leaps, id.stream / kSlots / kFixedLeap);
        partition.end = since * kFixedLeap;
        if (since != 0 && !context_.below_level_21()) {
            const streaming::Definition* stream = definitions_.find(id.stream);
            partition.end +=
                stream == nullptr ? 0 : offsets_within(stream->created_at, context_.now());
            partition.start = partition.end;
        }
    }
    mark_changed(partition);
    return partition;
}

void Partitions::mark_deleted(streaming::Id stream) {
    for (auto at = all_.lower_bound({stream, 0}); at != all_.end() && at->first.stream == stream;
         ++at) {
        at->second.is_deleted = true;
        truncate(at->second, at->second.end);
        context_.out->ready_queues.push_back(streaming::news_of(at->first));
    }
}

void Partitions::hand_over(Partition& partition) {
    if (std::exchange(partition.moved, true)) {
        return;
    }
    totals_.moved += partition.counts.retained;
    totals_.records.retained -= partition.counts.retained;
    totals_.records.bytes -= partition.counts.bytes;
    partition.is_deleted = true;
    truncate(partition, partition.end);
}

void Partitions::hand_over(streaming::Id stream) {
    for (auto at = all_.lower_bound({stream, 0}); at != all_.end() && at->first.stream == stream;
         ++at) {
        if (definitions_.remote_set_of(at->first)) {
            hand_over(at->second);
        }
    }
}

// The parent goes on counting the records of deleted streams, and keeps all history.
void Partitions::apply_split() {
    const bool child = context_.half.child;
    for (auto& [id, partition] : all_) {
        if (partition.is_deleted ? child : static_cast<bool>(definitions_.remote_set_of(id))) {
            hand_over(partition);
        }
    }
    if (child) {
        const streaming::RecordCounts held = totals_.records;
        static_cast<streaming::Totals&>(totals_) = {
            .records = {.appended = held.retained, .retained = held.retained, .bytes = held.bytes}};
    }
}

bool Partitions::has_orphaned_rows() const {
    return std::ranges::any_of(all_, [](const auto& one) { return one.second.moved; });
}

streaming::Offset Partitions::append(Partition& partition, const streaming::BatchHead& head,
                                     std::string_view batch, bool produced) {
    if (CAUSEWAY_BUG(kEmptiedBeginsAtZero) && partition.counts.bytes == 0) {
        partition.start = partition.end = 0;
    }
    if (!context_.below_level_21()) {
        charge_offsets(partition, std::uint64_t{head.last_delta} + 1, context_.now());
    }
    const streaming::Offset base = partition.next();
    const streaming::Offset last = base + head.last_delta;
    BatchRow row{static_cast<std::uint32_t>(batch.size()), head.count, head.last_delta, produced,
                 context_.now()};
    row.timestamp = static_cast<std::uint64_t>(std::max<std::int64_t>(head.max_timestamp, 0));
    row.timestamp_so_far = std::max(partition.timestamp_so_far, row.timestamp);
    if (!context_.below_level_22()) {
        row.bytes_so_far = partition.bytes_so_far += row.bytes;
    }
    scratch_.assign(batch);
    streaming::place_batch(base, scratch_);
    context_.kv.put(key_of(Table::kBatch, partition.storage, last), scratch_);
    put_row(context_.kv, key_of(Table::kBatchIndex, partition.storage, last), row);

    if (partition.counts.bytes == 0) {
        set_oldest(partition, last, row);
    }
    const streaming::RecordCounts added{
        .appended = row.count, .retained = row.count, .bytes = row.bytes};
    partition.counts += added;
    totals_.records += added;
    partition.end = last + 1;
    partition.newest_at = row.at;
    partition.dirty_bytes += row.bytes;
    partition.timestamp_so_far = row.timestamp_so_far;
    partition.unread_bytes += last < partition.unread_from ? 0 : row.bytes;
    mark_changed(partition);
    // Steps usually evict in time. If they have not, the new batch evicts spare batches now.
    if (bytes_.spare_bytes() != 0) {
        if (bytes_.is_at_quota(partition.id.stream)) {
            evict_spare(partition.id.stream, row.bytes, kNoBudget);
        }
        if (totals_.records.bytes >= context_.meta.limits.streams_bytes_max) {
            evict_spare(0, row.bytes, kNoBudget);
        }
    }
    bytes_.note_if_full(partition.id.stream);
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
    scan(partition, 0, [&](streaming::Offset last, const BatchRow& row) {
        set_oldest(partition, last, row);
        return false;
    });
    mark_changed(partition);
    return fault;
}

streaming::Fault Partitions::replace_batch(Partition& partition,
                                           const streaming::Compact::Swap& with) {
    using streaming::Fault;
    const std::string key = key_of(Table::kBatchIndex, partition.storage, with.last);
    BatchRow row;
    if (!get_row(context_.kv, key, row)) {
        return Fault::kNotFound;
    }
    if (row.count != with.count) {
        return Fault::kConflict;
    }
    if (with.batch.empty()) {
        erase_batch(context_.kv, partition, with.last, row.bytes);
        count_removed(partition, &streaming::RecordCounts::compacted, row.count, row.bytes);
        return Fault::kNone;
    }
    const auto head = streaming::head_of(with.batch);
    if (!head || head->size != with.batch.size() || head->last() != with.last ||
        head->last_delta != row.last_delta || head->count >= row.count) {
        return Fault::kInvalid;
    }
    partition.counts.bytes += head->size;
    totals_.records.bytes += head->size;
    count_removed(partition, &streaming::RecordCounts::compacted, row.count - head->count,
                  row.bytes);
    erase_batch(context_.kv, partition, with.last, row.bytes);
    row.count = head->count;
    row.bytes = static_cast<std::uint32_t>(head->size);
    context_.kv.put(key_of(Table::kBatch, partition.storage, with.last), with.batch);
    put_row(context_.kv, key, row);
    return Fault::kNone;
}

void Partitions::skip_offsets(std::uint64_t count) {
    for (auto& [id, partition] : all_) {
        partition.end += count;
        mark_changed(partition);
    }
}

void Partitions::plan_leaps(const LostTime& lost) {
    for (auto& [id, partition] : all_) {
        plan_leap(partition, lost);
        mark_changed(partition);
    }
    may_owe_leaps_ = true;
}

void Partitions::plan_owed_leaps() {
    if (!std::exchange(may_owe_leaps_, false)) {
        return;
    }
    for (auto& [id, partition] : all_) {
        if (owes_leap(partition)) {
            plan_leap(partition, {.until = context_.now()});
            mark_changed(partition);
        }
    }
}

void Partitions::plan_leaps_for_replaced(SetMs now) {
    for (auto& [id, partition] : all_) {
        const streaming::Definition* stream = definitions_.find(id.stream);
        if (!partition.leaps.empty() || stream == nullptr) {
            continue;
        }
        if (partition.counts.appended == 0) {  // Keep its consumers' offsets in range.
            partition.leaps = {{0, partition.end}};
            partition.start = partition.end = 0;
        }
        plan_leap(partition, {stream->created_at, now});
        mark_changed(partition);
    }
}

void Partitions::scan(const Partition& partition, streaming::Offset from, Visitor visit) const {
    if (partition.counts.bytes == 0 || from >= partition.end) {
        return;
    }
    context_.kv.scan(
        key_of(Table::kBatchIndex, partition.storage, std::max(from, partition.oldest_last)),
        key_of(Table::kBatchIndex, partition.storage, partition.end),
        [&](std::string_view key, std::string_view value) {
            BatchRow row;
            CW_CHECK(read_row(value, row));
            return visit(ByteReader(key.substr(key.size() - 8)).key_u64(), row);
        });
}

void Partitions::schedule_sweep(Partition& partition) {
    const SetMs due = next_sweep(context_, definitions_.find(partition.id.stream), partition);
    if (due != partition.due) {
        due_.erase({partition.due, partition.id});
        partition.due = due;
        if (due != 0) {
            due_.emplace(due, partition.id);
        }
    }
}

void Partitions::mark_changed(Partition& partition) {
    partition.dirty_bytes = std::min(partition.dirty_bytes, partition.counts.bytes);
    partition.unread_bytes = std::min(partition.unread_bytes, partition.counts.bytes);
    if (partition.counts.bytes == 0) {
        set_oldest(partition, 0, {});
    }
    bytes_.update_ledger(partition);
    schedule_sweep(partition);
    if (!std::exchange(partition.changed, true)) {
        changed_.push_back(partition.id);
    }
}

SetMs Partitions::next_timer() const {
    return earlier(due_.empty() ? 0 : due_.begin()->first,
                   bytes_.spare_bytes() == 0 ? 0 : next_eviction_at(context_, totals_));
}

void Partitions::step() {
    std::uint32_t budget = kSweptInStep;
    while (budget != 0 && !due_.empty() && due_.begin()->first <= context_.now()) {
        const streaming::PartitionId id = due_.begin()->second;
        Partition& partition = all_.at(id);
        if (partition.moved && partition.counts.retained >= kDroppedRecordsMin) {
            drop_rows(partition);
        }
        const streaming::Definition* stream = definitions_.find(id.stream);
        erase_oldest(partition, budget, [&] { return has_expired(context_, stream, partition); });
        if (budget != 0) {
            partition.swept_at = context_.now();
        }
        mark_changed(partition);
        if (partition.is_deleted) {
            producers_.forget(partition, budget);
            if (budget != 0) {
                due_.erase({partition.due, id});
                all_.erase(id);
            }
        }
        budget -= std::min(budget, kSweepCost);
    }
    const SetMs needed_at = next_eviction_at(context_, totals_);
    if (bytes_.spare_bytes() == 0 || needed_at == 0 || needed_at > context_.now()) {
        return;
    }
    totals_.evicted_at = context_.meta.limits.disk_low ? context_.now() : 0;
    evict_spare(0, bytes_to_evict(context_, totals_), kSweptInStep);
}

// Batches of the same second count as equally old, so that one scan erases many.
void Partitions::evict_spare(streaming::Id stream, std::uint64_t bytes, std::uint32_t budget) {
    const std::uint64_t aim = totals_.records.bytes - std::min(totals_.records.bytes, bytes);
    while (budget != 0 && totals_.records.bytes > aim) {
        Partition* partition = find(bytes_.oldest_spare(stream));
        if (partition == nullptr) {
            return;
        }
        const SetMs until = partition->oldest_at + kSweepEveryMs;
        erase_oldest(*partition, budget, [&] {
            return totals_.records.bytes > aim && partition->oldest_at <= until &&
                   bytes_.spare_bytes_of(*partition) != 0;
        });
        mark_changed(*partition);
        budget -= std::min(budget, kSweepCost);
    }
}

void Partitions::erase_oldest(Partition& partition, std::uint32_t& budget,
                              absl::FunctionRef<bool()> expires) {
    using Counts = streaming::RecordCounts;
    std::uint64_t unread = 0;
    std::vector<std::pair<streaming::Offset, std::uint32_t>> gone;
    scan(partition, 0, [&](streaming::Offset last, const BatchRow& row) {
        set_oldest(partition, last, row);
        const bool deleted = last < partition.start;
        if (budget == 0 || !(deleted || expires())) {
            return false;
        }
        --budget;
        if (const auto from = std::max(partition.unread_from, partition.start); last >= from) {
            unread += std::min<std::uint64_t>(row.count, last + 1 - from);
        }
        count_removed(partition, deleted ? &Counts::deleted : &Counts::expired, row.count,
                      row.bytes);
        partition.start = std::max(partition.start, last + 1);
        gone.emplace_back(last, row.bytes);
        return true;
    });
    for (const auto& [last, bytes] : gone) {
        erase_batch(context_.kv, partition, last, bytes);
    }
    if (unread != 0) {
        context_.note_expiry(Expiry::kStream, definitions_.find(partition.id.stream)->name, unread);
    }
}

// The partition's records were counted as moved, so no batch needs to be read.
void Partitions::drop_rows(Partition& partition) {
    for (const Table table : {Table::kBatchIndex, Table::kBatch}) {
        const std::string rows = key_of(table, partition.storage);
        context_.kv.drop(rows, after_prefix(rows));
    }
    count_removed(partition, &streaming::RecordCounts::deleted, partition.counts.retained,
                  partition.counts.bytes);
}

void Partitions::count_removed(Partition& partition, RemovalCounter counter, std::uint64_t records,
                               std::uint64_t bytes) {
    const auto count_in = [&](streaming::RecordCounts& counts) {
        counts.*counter += records;
        counts.retained -= records;
        counts.bytes -= bytes;
    };
    count_in(partition.counts);
    if (!partition.moved) {
        count_in(totals_.records);
    }
}

}  // namespace causeway::state
