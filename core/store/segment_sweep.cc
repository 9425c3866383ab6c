#include "core/store/segment_sweep.h"

#include <algorithm>
#include <utility>

#include "core/base/hash.h"
#include "core/store/batch_rows.h"

namespace causeway::store {
namespace {

constexpr std::uint64_t kSegmentSamples = 16;
// Commits wait while the rows of one move are checked and written.
constexpr std::size_t kMoveRowsMax = 128;
constexpr std::size_t kMoveBytesMax = 1U << 20;
constexpr std::size_t kSegmentsPerFlushMax = 64;

// The extent of the row `key`, if it still is the one that ends there.
std::optional<Extent> live_extent(Store::Impl& impl, std::string_view key, std::uint64_t segment,
                                  std::uint64_t end, bool fill_cache = true) {
    rocksdb::ReadOptions how;
    how.fill_cache = fill_cache;
    std::string row;
    const rocksdb::Status status = impl.db->Get(how, key, &row);
    if (status.IsNotFound()) {
        return std::nullopt;
    }
    impl.require(status, "a read");
    const auto extent = extent_in(impl, row);
    return extent && extent->segment == segment && extent->end() == end ? extent : std::nullopt;
}

// Even steps could fall in with the turns in which partitions are written.
WastedSegment sample_segment(Store::Impl& impl, std::uint64_t segment, std::uint64_t bytes) {
    OwnerRows owners(impl, segment);
    std::uint64_t live = 0;
    for (std::uint64_t i = 0; i < kSegmentSamples; ++i) {
        const std::uint64_t chance = hash64("sample", segment * kSegmentSamples + i) % bytes;
        if (owners.seek((i * bytes + chance) / kSegmentSamples) &&
            live_extent(impl, owners.owner(), segment, owners.end(), false)) {
            ++live;
        }
    }
    return {segment, bytes * live / kSegmentSamples,
            bytes * (kSegmentSamples - live) / kSegmentSamples};
}

struct LiveBatches {
    std::vector<std::string> keys;
    std::vector<Extent> extents;
    std::size_t bytes = 0;
};

bool move_batches(Store::Impl& impl, const LiveBatches& live) {
    if (live.keys.empty()) {
        return true;
    }
    std::string bytes;
    impl.segments.read(live.extents, bytes);
    const std::string_view all = bytes;
    SegmentFiles::Appended at;
    if (!impl.had_space(impl.segments.append(SegmentFiles::Age::kMoved, {&all, 1}, at))) {
        return false;
    }
    std::vector<PlacedBatch> moved;
    // A commit may have erased or replaced a batch meanwhile, and that must not be undone.
    const std::lock_guard alone(impl.write_mutex);
    for (std::size_t i = 0; i < live.keys.size(); ++i) {
        const Extent& old = live.extents[i];
        if (live_extent(impl, live.keys[i], old.segment, old.end())) {
            moved.push_back({live.keys[i], {at.segment, at.offset, old.size, old.checksum}});
        }
        at.offset += old.size;
    }
    rocksdb::WriteBatch rows;
    put_extents(impl, moved, rows);
    return impl.write_once(rows);
}

// True: no row points into the segment any more.
bool vacate(Store::Impl& impl, std::uint64_t segment) {
    if (!impl.segments.close(segment)) {
        return false;
    }
    OwnerRows owners(impl, segment);
    LiveBatches live;
    for (std::uint64_t offset = 0; owners.seek(offset); offset = owners.end()) {
        if (const auto extent = live_extent(impl, owners.owner(), segment, owners.end())) {
            live.keys.emplace_back(owners.owner());
            live.extents.push_back(*extent);
            live.bytes += extent->size;
        }
        const bool full = live.keys.size() == kMoveRowsMax || live.bytes >= kMoveBytesMax;
        if (impl.stopping || (full && !move_batches(impl, std::exchange(live, {})))) {
            return false;
        }
    }
    if (!move_batches(impl, live)) {
        return false;
    }
    rocksdb::WriteBatch rows;
    erase_owner_rows(impl, segment, rows);
    return impl.write_once(rows);
}

// Until the flush, a crash would bring back the rows that pointed into them.
bool remove_vacated(Store::Impl& impl, const std::vector<std::uint64_t>& vacated) {
    if (!vacated.empty() && (impl.stopping || !impl.flush())) {
        return false;
    }
    for (const std::uint64_t segment : vacated) {
        impl.segments.retire(segment);
    }
    impl.segments.remove_retired();
    return true;
}

// While a reader keeps what was emptied before, moving more would only fill the disk.
bool may_move(Store::Impl& impl, std::uint64_t bytes) {
    return bytes == 0 || (impl.segments.remove_retired() &&
                          impl.segments.free_disk_bytes() > bytes + impl.options.file_bytes);
}

}  // namespace

std::map<GroupId, std::uint64_t> sample_live_bytes(Store::Impl& impl) {
    constexpr std::uint64_t kSamples = 512;
    const SegmentFiles::Sizes sizes = impl.segments.sizes();
    const std::uint64_t step =
        std::max<std::uint64_t>(impl.segments.total_bytes() / kSamples, 4096);
    const auto place_of = [step](std::uint64_t i) { return i * step + hash64("sample", i) % step; };
    std::map<GroupId, std::uint64_t> live;
    std::uint64_t sample = 0;
    std::uint64_t before = 0;
    for (const auto& [segment, bytes] : sizes) {
        for (; place_of(sample) < before + bytes; ++sample) {
            OwnerRows owners(impl, segment);
            if (owners.seek(place_of(sample) - before) &&
                live_extent(impl, owners.owner(), segment, owners.end(), false)) {
                live[group_of(owners.owner())] += step;
            }
        }
        before += bytes;
    }
    return live;
}

std::vector<WastedSegment> find_wasted_segments(Store::Impl& impl, Sweep sweep) {
    const bool thrifty = sweep == Sweep::kThrifty;
    std::vector<WastedSegment> wasted;
    for (const auto& [segment, bytes] : impl.segments.sizes()) {
        if (impl.stopping) {
            return {};
        }
        const WastedSegment sampled = sample_segment(impl, segment, bytes);
        if (sampled.live_bytes <= sampled.dead_bytes * (thrifty ? 1 : 7)) {
            wasted.push_back(sampled);
        }
    }
    std::ranges::sort(wasted, {}, &WastedSegment::live_bytes);
    // Retention is always halfway through some segment, whose rest is about to go by itself.
    std::uint64_t spared_bytes = thrifty ? 2 * impl.options.file_bytes : 0;
    while (!wasted.empty() && wasted.back().live_bytes != 0 &&
           wasted.back().dead_bytes <= spared_bytes) {
        spared_bytes -= wasted.back().dead_bytes;
        wasted.pop_back();
    }
    return wasted;
}

bool empty_segments(Store::Impl& impl, const std::vector<WastedSegment>& wasted) {
    bool all = true;
    std::vector<std::uint64_t> vacated;
    std::uint64_t moved_bytes = 0;
    for (const WastedSegment& one : wasted) {
        if (impl.stopping || !may_move(impl, one.live_bytes) || !vacate(impl, one.segment)) {
            all = false;
            continue;
        }
        vacated.push_back(one.segment);
        moved_bytes += one.live_bytes;
        if (moved_bytes >= impl.options.file_bytes || vacated.size() == kSegmentsPerFlushMax) {
            moved_bytes = 0;
            if (!remove_vacated(impl, std::exchange(vacated, {}))) {
                return false;
            }
        }
    }
    return remove_vacated(impl, vacated) && all;
}

}  // namespace causeway::store
