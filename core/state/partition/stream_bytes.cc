#include "core/state/partition/stream_bytes.h"

#include <utility>

namespace causeway::state {

void StreamBytes::enter(Partition& partition) {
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

bool StreamBytes::has_room(const streaming::Definition& stream) const {
    return admits(context_, claim_for(stream), 1);
}

bool StreamBytes::is_relieved(std::string_view holder) const {
    if (member_in(holder).empty()) {
        const std::uint64_t total = totals_.records.bytes;
        const Account& account = context_.ledger.find(holder);
        return admits(context_, {Budget::kStreamBytes, total, account, total, true},
                      1 + account[Budget::kStreamBytes].held / 100);
    }
    const streaming::Definition* stream = definitions_.find(member_in(holder));
    if (stream == nullptr) {
        return true;
    }
    const Claim claim = claim_for(*stream);
    return admits(context_, claim, 1 + claim.member_held / 100);
}

}  // namespace causeway::state
