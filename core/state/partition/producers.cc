#include "core/state/partition/producers.h"

#include "core/base/seeded_bug.h"
#include "core/state/partition/leaps.h"

namespace causeway::state {

bool Producers::load() {
    return CAUSEWAY_BUG(kProducersNotLoaded) ||
           load_table<ProducerRow>(context_.kv, Table::kProducer,
                                   [this](ByteReader in, const ProducerRow& row) {
                                       const Key key{in.key_u64(), in.key_u64()};
                                       rows_.emplace(key, row);
                                       by_age_.emplace(row.at, key);
                                   });
}

Producers::Verdict Producers::judge(const Partition& partition, const streaming::BatchHead& head,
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
    const bool may_resume = is_first && context_.since(kLevelOfLeaps);
    if (found == rows_.end()) {
        return {sequence == 0 || may_resume ? Fault::kNone : Fault::kUnknownProducer};
    }
    const ProducerRow& row = found->second;
    // What it sent behind its last known batch may be lost in a leap.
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

void Producers::note(const Partition& partition, const streaming::BatchHead& head,
                     streaming::Offset base) {
    if (head.producer < 0) {
        return;
    }
    const Key key(partition.storage, head.producer);
    if (rows_.size() >= kRowsMax && !rows_.contains(key)) {
        erase(by_age_.begin()->second);
    }
    ProducerRow& row = rows_[key];
    by_age_.erase({row.at, key});
    row.at = context_.now();
    by_age_.emplace(row.at, key);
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

void Producers::erase(Key key) {
    by_age_.erase({rows_.at(key).at, key});
    rows_.erase(key);
    context_.kv.erase(key_of(Table::kProducer, key.first, key.second));
}

}  // namespace causeway::state
