#include "core/state/partition/stream_bytes.h"

#include <algorithm>
#include <utility>

namespace causeway::state {

// A stream keeps a few records for consumers without a group. Otherwise they would be evicted on
// arrival while other streams fill the set.
std::uint64_t StreamDiskUsage::evictable_bytes_of(const Partition& partition) const {
    constexpr std::uint64_t kKeptBytesMax = 1U << 20;
    const streaming::Definition* stream = definitions_.find(partition.id.stream);
    if (context_.below_level_22() || stream == nullptr || !gives_way(stream->settings) ||
        partition.is_deleted ||
        partition.oldest_batch_last_offset >= partition.first_unread_offset) {
        return 0;
    }
    const StateLimits& limits = context_.meta.limits;
    const std::uint64_t of_stream =
        limits.disk_low ? kKeptBytesMax : std::min(kKeptBytesMax, limits.streams_bytes_max / 64);
    const std::uint64_t kept = of_stream / stream->slots.size();
    const std::uint64_t held = partition.counts.bytes;
    const std::uint64_t rest = held - std::min(held, std::max(kept, partition.unread_bytes));
    return held <= kept ? 0 : std::max<std::uint64_t>(rest, partition.oldest_batch_bytes);
}

void StreamDiskUsage::set_evictable_bytes(Partition& partition, std::uint64_t bytes) {
    const bool was_evictable = partition.evictable_bytes != 0;
    evictable_bytes_ += bytes - std::exchange(partition.evictable_bytes, bytes);
    if (was_evictable == (bytes != 0) &&
        (!was_evictable || partition.oldest_evictable_batch_at == partition.oldest_at)) {
        return;
    }
    for (const streaming::Id under : {partition.id.stream, streaming::Id{0}}) {
        evictable_partitions_.erase({under, partition.oldest_evictable_batch_at, partition.id});
        if (bytes != 0) {
            evictable_partitions_.emplace(under, partition.oldest_at, partition.id);
        }
    }
    partition.oldest_evictable_batch_at = partition.oldest_at;
}

streaming::PartitionId StreamDiskUsage::oldest_evictable_partition(streaming::Id id) const {
    const auto first = evictable_partitions_.lower_bound({id, 0, streaming::PartitionId{}});
    return first == evictable_partitions_.end() || std::get<0>(*first) != id
               ? streaming::PartitionId{}
               : std::get<2>(*first);
}

void StreamDiskUsage::update_ledger(Partition& partition) {
    set_evictable_bytes(partition, evictable_bytes_of(partition));
    const streaming::Definition* stream = definitions_.find(partition.id.stream);
    if (stream == nullptr) {
        return;
    }
    const bool counts = !partition.is_deleted && partition.id.index < stream->slots.size();
    const std::uint64_t bytes = counts ? partition.counts.bytes : 0;
    if (bytes == partition.ledger_bytes) {
        return;
    }
    std::uint64_t& of_stream = ledger_bytes_by_stream_[stream->id];
    const UsageChange change{of_stream,
                             of_stream - std::exchange(partition.ledger_bytes, bytes) + bytes};
    of_stream = change.after;
    if (change.after == 0) {
        ledger_bytes_by_stream_.erase(stream->id);
    }
    context_.ledger.record_change(context_.ledger.open_account(stream->settings.holder),
                                  Budget::kStreamBytes, stream->name, change);
}

void StreamDiskUsage::announce_if_full(streaming::Id id) {
    const streaming::Definition* stream = definitions_.find(id);
    if (stream != nullptr && !context_.below_level_21() && !has_capacity(*stream)) {
        context_.pushes.filled_shares.push_back({Budget::kStreamBytes, ledger_key_of(*stream)});
    }
}

BudgetClaim StreamDiskUsage::budget_claim_for(const streaming::Definition& stream) const {
    const auto found = ledger_bytes_by_stream_.find(stream.id);
    return {Budget::kStreamBytes, totals_.records.bytes,
            context_.ledger.find_account(stream.settings.holder),
            found == ledger_bytes_by_stream_.end() ? 0 : found->second};
}

bool StreamDiskUsage::fits_budget_after_eviction(const BudgetClaim& claim, std::uint64_t need,
                                                 streaming::Id id) const {
    const auto needed = static_cast<std::int64_t>(need);
    return (!evictable_partitions_.empty() ||
            headroom_in_fair_share(context_, claim, need) >= needed) &&
           (headroom_in_quota(claim) >= needed ||
            (id != 0 && oldest_evictable_partition(id).stream != 0));
}

bool StreamDiskUsage::has_capacity(const streaming::Definition& stream) const {
    return fits_budget_after_eviction(budget_claim_for(stream), 1, stream.id);
}

bool StreamDiskUsage::is_at_quota(streaming::Id id) const {
    const streaming::Definition* stream = definitions_.find(id);
    return stream != nullptr && headroom_in_quota(budget_claim_for(*stream)) <= 0;
}

bool StreamDiskUsage::has_capacity_again(std::string_view ledger_key) const {
    if (member_in(ledger_key).empty()) {
        const std::uint64_t total = totals_.records.bytes;
        const OwnerAccount& account = context_.ledger.find_account(ledger_key);
        return fits_budget_after_eviction({Budget::kStreamBytes, total, account, total, true},
                                          1 + account[Budget::kStreamBytes].used / 100, 0);
    }
    const streaming::Definition* stream = definitions_.find(member_in(ledger_key));
    if (stream == nullptr) {
        return true;
    }
    const BudgetClaim claim = budget_claim_for(*stream);
    return fits_budget_after_eviction(claim, 1 + claim.claimant_usage / 100, stream->id);
}

}  // namespace causeway::state
