#include "core/state/partition/producers.h"

#include <limits>

#include "core/base/hash.h"
#include "core/base/seeded_bug.h"
#include "core/state/partition/leaps.h"

namespace causeway::state {

void Producers::ProducerCountRanking::adjust_row_count(std::uint64_t parent, std::uint64_t child,
                                                       bool added) {
    std::int64_t& pairs = row_counts_[{parent, child}];
    children_by_row_count_.erase({parent, -pairs, child});
    pairs += added ? 1 : -1;
    if (pairs == 0) {
        row_counts_.erase({parent, child});
    } else {
        children_by_row_count_.emplace(parent, -pairs, child);
    }
}

std::uint64_t Producers::ProducerCountRanking::child_with_most_rows(std::uint64_t parent) const {
    return std::get<2>(
        *children_by_row_count_.lower_bound({parent, std::numeric_limits<std::int64_t>::min(), 0}));
}

bool Producers::load() {
    return CAUSEWAY_BUG(kProducersNotLoaded) ||
           load_table_rows<ProducerRow>(context_.kv, Table::kProducer,
                                        [this](ByteReader in, const ProducerRow& row) {
                                            const Key key{in.key_u64(), in.key_u64()};
                                            producer_rows_.emplace(key, row);
                                            update_last_append_indexes(key, row, true);
                                            update_tenant_rankings(row, true);
                                        });
}

Producers::SequenceCheck Producers::check_sequence(const Partition& partition,
                                                   const streaming::BatchHead& head,
                                                   bool is_first) const {
    using streaming::Fault;
    if (head.producer < 0) {
        return {};
    }
    if (head.epoch < 0 || head.sequence < 0) {
        return {Fault::kInvalid};
    }
    const auto sequence = static_cast<std::uint32_t>(head.sequence);
    const auto found = producer_rows_.find(Key(partition.storage_id, head.producer));
    const bool may_resume = is_first && !context_.below_level_21();
    if (found == producer_rows_.end()) {
        return {sequence == 0 || may_resume ? Fault::kNone : Fault::kUnknownProducer};
    }
    const ProducerRow& row = found->second;
    // The producer's batches after its last known one may have been lost in a restore.
    const streaming::Offset last = row.batches.back().base_offset;
    const bool resumes =
        may_resume && ((!partition.leaps.empty() && last < partition.leaps.back().from) ||
                       partition.end - last >= kRestoreOffsetLeapBelowLevel21);
    if (head.epoch < row.epoch) {
        return {Fault::kOldProducerEpoch};
    }
    if (head.epoch > row.epoch) {
        return {sequence == 0 || resumes ? Fault::kNone : Fault::kOutOfSequence};
    }
    for (const ProducerRow::Batch& batch : row.batches) {
        if (batch.base_sequence == sequence && batch.record_count == head.count) {
            return CAUSEWAY_BUG(kRepeatAppendedAgain)
                       ? SequenceCheck{}
                       : SequenceCheck{Fault::kNone, batch.base_offset};
        }
    }
    // Sequences have 31 bits, and wrap around.
    const std::uint32_t next =
        (row.batches.back().base_sequence + row.batches.back().record_count) & 0x7FFFFFFFU;
    const bool follows = sequence == next || (CAUSEWAY_BUG(kBatchBehindRefused) && sequence > next);
    return {follows || resumes ? Fault::kNone : Fault::kOutOfSequence};
}

void Producers::record_batch(const Partition& partition, const streaming::BatchHead& head,
                             streaming::Offset base, std::string_view tenant) {
    if (head.producer < 0) {
        return;
    }
    const Key key(partition.storage_id, head.producer);
    if (producer_rows_.size() >= kProducerRowsMax && !producer_rows_.contains(key)) {
        erase_producer_row(next_row_to_evict());
    }
    const auto [found, is_new] = producer_rows_.try_emplace(key);
    ProducerRow& row = found->second;
    if (is_new) {
        update_tenant_rankings(row, true);
    } else {
        update_last_append_indexes(key, row, false);
    }
    if (row.stream == 0 && !context_.below_level_21()) {
        update_tenant_rankings(row, false);
        row.stream = partition.id.stream;
        row.tenant_hash = tenant.empty() ? 0 : hash64(tenant);
        update_tenant_rankings(row, true);
    }
    row.last_append_at = context_.now();
    update_last_append_indexes(key, row, true);
    if (row.epoch != head.epoch) {
        row.epoch = static_cast<std::uint16_t>(head.epoch);
        row.batches.clear();
    } else if (row.batches.size() == ProducerRow::kBatchesMax) {
        row.batches.erase(row.batches.begin());
    }
    row.batches.push_back({static_cast<std::uint32_t>(head.sequence), head.count, base});
    put_row(context_.kv, key_of(Table::kProducer, key.first, key.second), row);
}

void Producers::erase_producers_of_partition(const Partition& partition, std::uint32_t& budget) {
    for (; budget != 0; --budget) {
        const auto first = producer_rows_.lower_bound(Key(partition.storage_id, 0));
        if (first == producer_rows_.end() || first->first.first != partition.storage_id) {
            return;
        }
        erase_producer_row(first->first);
    }
}

// Below level 21, all producer rows count for tenant 0 and stream 0.
Producers::Key Producers::next_row_to_evict() const {
    if (const auto& [at, oldest] = *rows_by_last_append_.begin();
        at + kIdleProducerExpiryMs <= context_.now()) {
        return oldest;
    }
    const std::uint64_t tenant = tenants_by_producer_count_.child_with_most_rows(0);
    return std::get<Key>(*rows_by_tenant_and_last_append_.lower_bound(
        {tenant, streams_by_producer_count_.child_with_most_rows(tenant), 0, Key{}}));
}

void Producers::update_last_append_indexes(Key key, const ProducerRow& row, bool added) {
    if (added) {
        rows_by_last_append_.emplace(row.last_append_at, key);
        rows_by_tenant_and_last_append_.emplace(row.tenant_hash, row.stream, row.last_append_at,
                                                key);
    } else {
        rows_by_last_append_.erase({row.last_append_at, key});
        rows_by_tenant_and_last_append_.erase(
            {row.tenant_hash, row.stream, row.last_append_at, key});
    }
}

void Producers::update_tenant_rankings(const ProducerRow& row, bool added) {
    tenants_by_producer_count_.adjust_row_count(0, row.tenant_hash, added);
    streams_by_producer_count_.adjust_row_count(row.tenant_hash, row.stream, added);
}

void Producers::erase_producer_row(Key key) {
    update_last_append_indexes(key, producer_rows_.at(key), false);
    update_tenant_rankings(producer_rows_.at(key), false);
    producer_rows_.erase(key);
    context_.kv.erase(key_of(Table::kProducer, key.first, key.second));
}

}  // namespace causeway::state
