#include "core/state/partition/producers.h"

#include <limits>

#include "core/base/hash.h"
#include "core/base/seeded_bug.h"
#include "core/state/partition/leaps.h"

namespace causeway::state {

void Producers::Ranking::count(std::uint64_t group, std::uint64_t member, bool added) {
    std::int64_t& pairs = counts_[{group, member}];
    by_count_.erase({group, -pairs, member});
    pairs += added ? 1 : -1;
    if (pairs == 0) {
        counts_.erase({group, member});
    } else {
        by_count_.emplace(group, -pairs, member);
    }
}

std::uint64_t Producers::Ranking::largest(std::uint64_t group) const {
    return std::get<2>(
        *by_count_.lower_bound({group, std::numeric_limits<std::int64_t>::min(), 0}));
}

bool Producers::load() {
    return CAUSEWAY_BUG(kProducersNotLoaded) ||
           load_table<ProducerRow>(context_.kv, Table::kProducer,
                                   [this](ByteReader in, const ProducerRow& row) {
                                       const Key key{in.key_u64(), in.key_u64()};
                                       rows_.emplace(key, row);
                                       index_age(key, row, true);
                                       index_tenant(row, true);
                                   });
}

Producers::Verdict Producers::check_sequence(const Partition& partition,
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
    const auto found = rows_.find(Key(partition.storage, head.producer));
    const bool may_resume = is_first && !context_.below_level_21();
    if (found == rows_.end()) {
        return {sequence == 0 || may_resume ? Fault::kNone : Fault::kUnknownProducer};
    }
    const ProducerRow& row = found->second;
    // The producer's batches after its last known one may have been lost in a restore.
    const streaming::Offset last = row.batches.back().base;
    const bool resumes =
        may_resume && ((!partition.leaps.empty() && last < partition.leaps.back().from) ||
                       partition.end - last >= kFixedLeap);
    if (head.epoch < row.epoch) {
        return {Fault::kOldProducerEpoch};
    }
    if (head.epoch > row.epoch) {
        return {sequence == 0 || resumes ? Fault::kNone : Fault::kOutOfSequence};
    }
    for (const ProducerRow::Batch& batch : row.batches) {
        if (batch.sequence == sequence && batch.count == head.count) {
            return CAUSEWAY_BUG(kRepeatAppendedAgain) ? Verdict{}
                                                      : Verdict{Fault::kNone, batch.base};
        }
    }
    // Sequences have 31 bits, and wrap around.
    const std::uint32_t next =
        (row.batches.back().sequence + row.batches.back().count) & 0x7FFFFFFFU;
    const bool follows = sequence == next || (CAUSEWAY_BUG(kBatchBehindRefused) && sequence > next);
    return {follows || resumes ? Fault::kNone : Fault::kOutOfSequence};
}

void Producers::record_batch(const Partition& partition, const streaming::BatchHead& head,
                             streaming::Offset base, std::string_view tenant) {
    if (head.producer < 0) {
        return;
    }
    const Key key(partition.storage, head.producer);
    if (rows_.size() >= kRowsMax && !rows_.contains(key)) {
        erase(next_to_forget());
    }
    const auto [found, is_new] = rows_.try_emplace(key);
    ProducerRow& row = found->second;
    if (is_new) {
        index_tenant(row, true);
    } else {
        index_age(key, row, false);
    }
    if (row.stream == 0 && !context_.below_level_21()) {
        index_tenant(row, false);
        row.stream = partition.id.stream;
        row.tenant = tenant.empty() ? 0 : hash64(tenant);
        index_tenant(row, true);
    }
    row.at = context_.now();
    index_age(key, row, true);
    if (row.epoch != head.epoch) {
        row.epoch = static_cast<std::uint16_t>(head.epoch);
        row.batches.clear();
    } else if (row.batches.size() == ProducerRow::kBatchesMax) {
        row.batches.erase(row.batches.begin());
    }
    row.batches.push_back({static_cast<std::uint32_t>(head.sequence), head.count, base});
    put_row(context_.kv, key_of(Table::kProducer, key.first, key.second), row);
}

void Producers::forget(const Partition& partition, std::uint32_t& budget) {
    for (; budget != 0; --budget) {
        const auto first = rows_.lower_bound(Key(partition.storage, 0));
        if (first == rows_.end() || first->first.first != partition.storage) {
            return;
        }
        erase(first->first);
    }
}

// Below level 21, all pairs count for tenant 0 and stream 0.
Producers::Key Producers::next_to_forget() const {
    if (const auto& [at, oldest] = *by_age_.begin(); at + kEndedAfterMs <= context_.now()) {
        return oldest;
    }
    const std::uint64_t tenant = tenants_.largest(0);
    return std::get<Key>(
        *by_tenant_and_age_.lower_bound({tenant, streams_.largest(tenant), 0, Key{}}));
}

void Producers::index_age(Key key, const ProducerRow& row, bool added) {
    if (added) {
        by_age_.emplace(row.at, key);
        by_tenant_and_age_.emplace(row.tenant, row.stream, row.at, key);
    } else {
        by_age_.erase({row.at, key});
        by_tenant_and_age_.erase({row.tenant, row.stream, row.at, key});
    }
}

void Producers::index_tenant(const ProducerRow& row, bool added) {
    tenants_.count(0, row.tenant, added);
    streams_.count(row.tenant, row.stream, added);
}

void Producers::erase(Key key) {
    index_age(key, rows_.at(key), false);
    index_tenant(rows_.at(key), false);
    rows_.erase(key);
    context_.kv.erase(key_of(Table::kProducer, key.first, key.second));
}

}  // namespace causeway::state
