#include "core/state/partition/partitions.h"

#include <algorithm>

#include "core/base/seeded_bug.h"

namespace causeway::state {
namespace {

constexpr std::uint32_t kSweptInStep = 1'024;  // batches
constexpr std::uint32_t kSweepCost = 8;        // looking at a partition counts for so many
// Each dropped range slows the store's reads for a while, so fewer are erased one by one.
constexpr std::uint64_t kDroppedRecordsMin = 32;
constexpr SetMs kSweepEveryMs = 1'000;
constexpr SetMs kDueNow = 1;
// Kafka's clients say "for ever" with the largest number, which no timer could hold.
constexpr SetMs kRetentionMsMax = 1ULL << 42;

void set_oldest(Partition& partition, streaming::Offset last, const BatchRow& row) {
    partition.oldest_last = last;
    partition.oldest_bytes = row.bytes;
    partition.oldest_at = row.at;
}

}  // namespace

bool Partitions::load() {
    may_owe_leaps_ = true;
    return load_table<Partition>(context_.kv, Table::kPartition,
                                 [this](ByteReader, const Partition& row) {
                                     Partition& partition = all_[row.id] = row;
                                     schedule(partition);
                                     bytes_.enter(partition);
                                 });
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
    return found == all_.end() || found->second.doomed ? nullptr : &found->second;
}

Partition* Partitions::find(streaming::PartitionId id) {
    return const_cast<Partition*>(std::as_const(*this).find(id));
}

Partition& Partitions::open(streaming::PartitionId id) {
    Partition& partition = all_[id];
    if (partition.storage == 0) {
        partition.id = id;
        partition.storage = context_.meta.next_id++;
        // If the stream is older than a restore, the lost hub may have had this partition.
        const std::uint64_t leaps = partition.storage / kFixedLeap;
        const std::uint64_t since = leaps - std::min(leaps, id.stream / kSlots / kFixedLeap);
        partition.end = since * kFixedLeap;
        if (since != 0 && context_.since(kLevelOfLeaps)) {
            const streaming::Definition* stream = definitions_.find(id.stream);
            partition.end +=
                stream == nullptr ? 0 : offsets_within(stream->created_at, context_.now());
            partition.start = partition.end;
        }
    }
    mark(partition);
    return partition;
}

void Partitions::doom(streaming::Id stream) {
    for (auto at = all_.lower_bound({stream, 0}); at != all_.end() && at->first.stream == stream;
         ++at) {
        at->second.doomed = true;
        truncate(at->second, at->second.end);
        context_.out->ready_queues.push_back(streaming::news_of(at->first));
    }
}

void Partitions::give_away(Partition& partition) {
    if (std::exchange(partition.moved, true)) {
        return;
    }
    totals_.moved += partition.counts.retained;
    totals_.records.retained -= partition.counts.retained;
    totals_.records.bytes -= partition.counts.bytes;
    partition.doomed = true;
    truncate(partition, partition.end);
}

void Partitions::give_away(streaming::Id stream) {
    for (auto at = all_.lower_bound({stream, 0}); at != all_.end() && at->first.stream == stream;
         ++at) {
        if (definitions_.elsewhere(at->first)) {
            give_away(at->second);
        }
    }
}

// The parent goes on counting the records of deleted streams, and keeps all history.
void Partitions::divide() {
    const bool child = context_.half.child;
    for (auto& [id, partition] : all_) {
        if (partition.doomed ? child : static_cast<bool>(definitions_.elsewhere(id))) {
            give_away(partition);
        }
    }
    if (child) {
        const streaming::RecordCounts held = totals_.records;
        totals_ = {
            .records = {.appended = held.retained, .retained = held.retained, .bytes = held.bytes}};
    }
}

bool Partitions::has_ghosts() const {
    return std::ranges::any_of(all_, [](const auto& one) { return one.second.moved; });
}

streaming::Offset Partitions::append(Partition& partition, const streaming::BatchHead& head,
                                     std::string_view batch, bool produced) {
    if (CAUSEWAY_BUG(kEmptiedBeginsAtZero) && partition.counts.bytes == 0) {
        partition.start = partition.end = 0;
    }
    if (context_.since(kLevelOfLeaps)) {
        pay_offsets(partition, std::uint64_t{head.last_delta} + 1, context_.now());
    }
    const streaming::Offset base = partition.next();
    const streaming::Offset last = base + head.last_delta;
    BatchRow row{static_cast<std::uint32_t>(batch.size()), head.count, head.last_delta, produced,
                 context_.now()};
    row.timestamp = static_cast<std::uint64_t>(std::max<std::int64_t>(head.max_timestamp, 0));
    row.timestamp_so_far = std::max(partition.timestamp_so_far, row.timestamp);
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
    mark(partition);
    bytes_.note_if_full(partition.id.stream);
    context_.out->ready_queues.push_back(streaming::news_of(partition.id));
    return base;
}

streaming::Fault Partitions::truncate(Partition& partition, streaming::Offset before) {
    if (before > partition.end) {
        return streaming::Fault::kOutOfRange;
    }
    partition.start = std::max(partition.start, before);
    mark(partition);
    return streaming::Fault::kNone;
}

// It ends at the first swap that fails, or a tombstone could go while its key's record stays.
streaming::Fault Partitions::compact(Partition& partition, const streaming::Compact& command,
                                     std::uint64_t& swapped) {
    using streaming::Fault;
    Fault fault = Fault::kNone;
    for (const streaming::Compact::Swap& one : command.swaps) {
        if (const Fault result = swap(partition, one); result == Fault::kNone) {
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
    mark(partition);
    return fault;
}

streaming::Fault Partitions::swap(Partition& partition, const streaming::Compact::Swap& with) {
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
        erase_rows(partition, with.last, row.bytes);
        count_gone(partition, &streaming::RecordCounts::compacted, row.count, row.bytes);
        return Fault::kNone;
    }
    const auto head = streaming::head_of(with.batch);
    if (!head || head->size != with.batch.size() || head->last() != with.last ||
        head->last_delta != row.last_delta || head->count >= row.count) {
        return Fault::kInvalid;
    }
    partition.counts.bytes += head->size;
    totals_.records.bytes += head->size;
    count_gone(partition, &streaming::RecordCounts::compacted, row.count - head->count, row.bytes);
    erase_rows(partition, with.last, row.bytes);
    row.count = head->count;
    row.bytes = static_cast<std::uint32_t>(head->size);
    context_.kv.put(key_of(Table::kBatch, partition.storage, with.last), with.batch);
    put_row(context_.kv, key, row);
    return Fault::kNone;
}

void Partitions::skip_offsets(std::uint64_t count) {
    for (auto& [id, partition] : all_) {
        partition.end += count;
        mark(partition);
    }
}

void Partitions::plan_leaps(const LostTime& lost) {
    for (auto& [id, partition] : all_) {
        plan_leap(partition, lost);
        mark(partition);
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
            mark(partition);
        }
    }
}

void Partitions::plan_leaps_of_lost(SetMs now) {
    for (auto& [id, partition] : all_) {
        const streaming::Definition* stream = definitions_.find(id.stream);
        if (!partition.leaps.empty() || stream == nullptr) {
            continue;
        }
        if (partition.counts.appended == 0) {  // Its consumers must not find themselves before it.
            partition.leaps = {{0, partition.end}};
            partition.start = partition.end = 0;
        }
        plan_leap(partition, {stream->created_at, now});
        mark(partition);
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

// As in Kafka, retention by size leaves at least that size.
SetMs Partitions::expiry_of(const Partition& partition) const {
    const streaming::Definition* stream = definitions_.find(partition.id.stream);
    if (partition.counts.bytes == 0 || stream == nullptr || !stream->settings.deletes) {
        return 0;
    }
    const streaming::Settings& settings = stream->settings;
    if (settings.retention_bytes &&
        partition.counts.bytes - partition.oldest_bytes >= *settings.retention_bytes) {
        return kDueNow;
    }
    const SetMs retention_ms = settings.retention_ms.value_or(kRetentionMsMax);
    return retention_ms < kRetentionMsMax ? partition.oldest_at + retention_ms : 0;
}

void Partitions::schedule(Partition& partition) {
    SetMs due = expiry_of(partition);
    if (partition.doomed ||
        (partition.counts.bytes != 0 && partition.oldest_last < partition.start)) {
        due = kDueNow;
    } else if (due != 0) {
        // On whole seconds, so that one step serves many batches and partitions.
        due = (std::max(due, partition.swept_at) / kSweepEveryMs + 1) * kSweepEveryMs;
    }
    if (due != partition.due) {
        due_.erase({partition.due, partition.id});
        partition.due = due;
        if (due != 0) {
            due_.emplace(due, partition.id);
        }
    }
}

void Partitions::mark(Partition& partition) {
    bytes_.enter(partition);
    partition.dirty_bytes = std::min(partition.dirty_bytes, partition.counts.bytes);
    if (partition.counts.bytes == 0) {
        set_oldest(partition, 0, {});
    }
    schedule(partition);
    if (!std::exchange(partition.changed, true)) {
        changed_.push_back(partition.id);
    }
}

void Partitions::step() {
    std::uint32_t budget = kSweptInStep;
    while (budget != 0 && !due_.empty() && due_.begin()->first <= context_.now()) {
        const streaming::PartitionId id = due_.begin()->second;
        Partition& partition = all_.at(id);
        if (partition.moved && partition.counts.retained >= kDroppedRecordsMin) {
            drop_rows(partition);
        }
        sweep(partition, budget);
        if (partition.doomed) {
            producers_.forget(partition, budget);
            if (budget != 0) {
                due_.erase({partition.due, id});
                all_.erase(id);
            }
        }
        budget -= std::min(budget, kSweepCost);
    }
}

void Partitions::sweep(Partition& partition, std::uint32_t& budget) {
    using Counts = streaming::RecordCounts;
    std::vector<std::pair<streaming::Offset, std::uint32_t>> gone;
    scan(partition, 0, [&](streaming::Offset last, const BatchRow& row) {
        set_oldest(partition, last, row);
        const bool deleted = last < partition.start;
        const SetMs expiry = deleted ? kDueNow : expiry_of(partition);
        if (budget == 0 || expiry == 0 || expiry > context_.now()) {
            return false;
        }
        --budget;
        count_gone(partition, deleted ? &Counts::deleted : &Counts::expired, row.count, row.bytes);
        partition.start = std::max(partition.start, last + 1);
        gone.emplace_back(last, row.bytes);
        return true;
    });
    for (const auto& [last, bytes] : gone) {
        erase_rows(partition, last, bytes);
    }
    if (budget != 0) {
        partition.swept_at = context_.now();
    }
    mark(partition);
}

void Partitions::erase_rows(const Partition& partition, streaming::Offset last,
                            std::uint32_t bytes) {
    context_.kv.erase(key_of(Table::kBatchIndex, partition.storage, last));
    context_.kv.erase_large(key_of(Table::kBatch, partition.storage, last), bytes);
}

// Its records were counted as moved, so no batch needs to be looked at.
void Partitions::drop_rows(Partition& partition) {
    for (const Table table : {Table::kBatchIndex, Table::kBatch}) {
        const std::string rows = key_of(table, partition.storage);
        context_.kv.drop(rows, after_prefix(rows));
    }
    count_gone(partition, &streaming::RecordCounts::deleted, partition.counts.retained,
               partition.counts.bytes);
}

void Partitions::count_gone(Partition& partition, Fate fate, std::uint64_t records,
                            std::uint64_t bytes) {
    const auto count_in = [&](streaming::RecordCounts& counts) {
        counts.*fate += records;
        counts.retained -= records;
        counts.bytes -= bytes;
    };
    count_in(partition.counts);
    if (!partition.moved) {
        count_in(totals_.records);
    }
}

}  // namespace causeway::state
