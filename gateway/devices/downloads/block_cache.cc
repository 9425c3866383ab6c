#include "gateway/devices/downloads/block_cache.h"

#include <string_view>

namespace causeway::downloads {

BlockCache::Lookup BlockCache::find(files::FileId file, std::uint64_t offset, Take take) {
    const Key key{file, offset / files::kBlockBytes};
    const std::size_t piece = offset % files::kBlockBytes / kPieceBytes;
    const std::lock_guard lock(mutex_);
    if (const auto found = index_.find(key); found != index_.end()) {
        entries_.splice(entries_.begin(), entries_, found->second);
        return {Outcome::kFound, found->second->pieces.at(piece)};
    }
    const bool is_being_read = reads_.contains(key);
    if (!is_being_read && reads_.size() == kReadsMax) {
        return {Outcome::kBusy};
    }
    reads_[key].push_back({piece, std::move(take)});
    return {is_being_read ? Outcome::kWaits : Outcome::kMustRead};
}

void BlockCache::put(files::FileId file, std::uint32_t index,
                     const files::Read<files::Block>& block) {
    Entry entry{{file, index}};
    if (block) {
        const std::string_view bytes = **block;
        for (std::size_t at = 0; at < bytes.size(); at += kPieceBytes) {
            entry.pieces.at(at / kPieceBytes) = SharedBytes::copy(bytes.substr(at, kPieceBytes));
        }
        entry.bytes = sizeof(Entry) + bytes.size();
    }
    std::vector<Waiter> waiters;
    {
        const std::lock_guard lock(mutex_);
        waiters = std::move(reads_.at(entry.key));
        reads_.erase(entry.key);
        if (block) {
            entries_.push_front(entry);
            index_.emplace(entry.key, entries_.begin());
            bytes_ += entry.bytes;
        }
        while (bytes_ > bytes_max_) {
            bytes_ -= entries_.back().bytes;
            index_.erase(entries_.back().key);
            entries_.pop_back();
        }
    }
    for (Waiter& waiter : waiters) {
        waiter.take(block.map([&](const files::Block&) { return entry.pieces.at(waiter.piece); }));
    }
}

std::uint64_t BlockCache::bytes() const {
    const std::lock_guard lock(mutex_);
    return bytes_;
}

}  // namespace causeway::downloads
