#include "core/state/partition/stream_bytes.h"

#include <algorithm>
#include <utility>

namespace causeway::state {

// A stream keeps a little for those who read without a group. Otherwise its records would go as
// they come while other streams fill the set.
std::uint64_t StreamBytes::spare_of(const Partition& partition) const {
    constexpr std::uint64_t kKeptBytesMax = 1U << 20;
    const streaming::Definition* stream = definitions_.find(partition.id.stream);
    if (!context_.since(kLevelOfOnePool) || stream == nullptr || !gives_way(stream->settings) ||
        partition.doomed || partition.oldest_last >= partition.unread_from) {
        return 0;
    }
    const StateLimits& limits = context_.meta.limits;
    const std::uint64_t of_stream =
        limits.disk_low ? kKeptBytesMax : std::min(kKeptBytesMax, limits.streams_bytes_max / 64);
    const std::uint64_t kept = of_stream / stream->slots.size();
    const std::uint64_t held = partition.counts.bytes;
    const std::uint64_t rest = held - std::min(held, std::max(kept, partition.unread_bytes));
    return held <= kept ? 0 : std::max<std::uint64_t>(rest, partition.oldest_bytes);
}

void StreamBytes::enter_spare(Partition& partition, std::uint64_t bytes) {
    const bool was_spare = partition.spare_bytes != 0;
    spare_bytes_ += bytes - std::exchange(partition.spare_bytes, bytes);
    if (was_spare == (bytes != 0) && (!was_spare || partition.spare_since == partition.oldest_at)) {
        return;
    }
    for (const streaming::Id under : {partition.id.stream, streaming::Id{0}}) {
        spare_.erase({under, partition.spare_since, partition.id});
        if (bytes != 0) {
            spare_.emplace(under, partition.oldest_at, partition.id);
        }
    }
    partition.spare_since = partition.oldest_at;
}

streaming::PartitionId StreamBytes::oldest_spare(streaming::Id id) const {
    const auto first = spare_.lower_bound({id, 0, streaming::PartitionId{}});
    return first == spare_.end() || std::get<0>(*first) != id ? streaming::PartitionId{}
                                                              : std::get<2>(*first);
}

void StreamBytes::enter(Partition& partition) {
    enter_spare(partition, spare_of(partition));
    const streaming::Definition* stream = definitions_.find(partition.id.stream);
    if (stream == nullptr) {
        return;
    }
    const bool counts = !partition.doomed && partition.id.index < stream->slots.size();
    const std::uint64_t bytes = counts ? partition.counts.bytes : 0;
    if (bytes == partition.entered) {
        return;
    }
    std::uint64_t& of_stream = entered_[stream->id];
    const Change change{of_stream, of_stream - std::exchange(partition.entered, bytes) + bytes};
    of_stream = change.after;
    if (change.after == 0) {
        entered_.erase(stream->id);
    }
    context_.ledger.enter(context_.ledger.open(stream->settings.holder), Budget::kStreamBytes,
                          stream->name, change);
}

void StreamBytes::note_if_full(streaming::Id id) {
    const streaming::Definition* stream = definitions_.find(id);
    if (stream != nullptr && context_.since(kLevelOfOwners) && !has_room(*stream)) {
        context_.pushes.filled_shares.push_back({Budget::kStreamBytes, holder_of(*stream)});
    }
}

Claim StreamBytes::claim_for(const streaming::Definition& stream) const {
    const auto found = entered_.find(stream.id);
    return {Budget::kStreamBytes, totals_.records.bytes,
            context_.ledger.find(stream.settings.holder),
            found == entered_.end() ? 0 : found->second};
}

bool StreamBytes::fits(const Claim& claim, std::uint64_t need, streaming::Id id) const {
    const auto needed = static_cast<std::int64_t>(need);
    return (!spare_.empty() || slack_of_share(context_, claim, need) >= needed) &&
           (slack_of_quota(claim) >= needed || (id != 0 && oldest_spare(id).stream != 0));
}

bool StreamBytes::has_room(const streaming::Definition& stream) const {
    return fits(claim_for(stream), 1, stream.id);
}

bool StreamBytes::is_at_quota(streaming::Id id) const {
    const streaming::Definition* stream = definitions_.find(id);
    return stream != nullptr && slack_of_quota(claim_for(*stream)) <= 0;
}

bool StreamBytes::is_relieved(std::string_view holder) const {
    if (member_in(holder).empty()) {
        const std::uint64_t total = totals_.records.bytes;
        const Account& account = context_.ledger.find(holder);
        return fits({Budget::kStreamBytes, total, account, total, true},
                    1 + account[Budget::kStreamBytes].held / 100, 0);
    }
    const streaming::Definition* stream = definitions_.find(member_in(holder));
    if (stream == nullptr) {
        return true;
    }
    const Claim claim = claim_for(*stream);
    return fits(claim, 1 + claim.member_held / 100, stream->id);
}

}  // namespace causeway::state
