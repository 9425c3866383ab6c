#include "core/store/segment_files.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "core/base/hash.h"
#include "core/store/store_impl.h"

namespace causeway::store {
namespace {

constexpr std::size_t kGatheredBytesMax = 256U << 10;
// The disk gets the bytes in such steps. All at once, they would hold up the syncs of the log.
constexpr std::uint64_t kWriteOutBytes = 1U << 20;

std::string segment_name(std::uint64_t segment) { return std::to_string(segment) + ".batches"; }

rocksdb::Status write_gathered(rocksdb::FSWritableFile& file,
                               std::span<const std::string_view> values, std::string& gathered) {
    rocksdb::Status status;
    gathered.clear();
    for (std::size_t i = 0; i < values.size() && status.ok(); ++i) {
        const bool ends =
            i + 1 == values.size() ||
            gathered.size() + values[i].size() + values[i + 1].size() > kGatheredBytesMax;
        const std::string_view bytes =
            ends && gathered.empty() ? values[i] : std::string_view{gathered.append(values[i])};
        if (ends) {
            status = file.Append(bytes, {}, nullptr);
            gathered.clear();
        }
    }
    return status;
}

rocksdb::Status damage_in(const std::string& path, const Extent& extent) {
    return rocksdb::Status::Corruption("the segment " + path + " is damaged at byte " +
                                       std::to_string(extent.offset));
}

// Takes the leading extents that lie one behind the other.
std::span<const Extent> take_adjacent(std::span<const Extent>& extents) {
    std::size_t count = 1;
    while (count < extents.size() && extents[count].segment == extents[0].segment &&
           extents[count].offset == extents[count - 1].end()) {
        ++count;
    }
    return std::exchange(extents, extents.subspan(count)).first(count);
}

}  // namespace

SegmentFiles::Pin::Pin(SegmentFiles& files) : files_(files) {
    const std::lock_guard lock(files_.mutex_);
    tick_ = ++files_.ticks_;
    files_.pins_[tick_] = UINT64_MAX;
}

SegmentFiles::Pin::~Pin() {
    const std::lock_guard lock(files_.mutex_);
    files_.pins_.erase(tick_);
}

void SegmentFiles::Pin::exclude_later_segments() {
    const std::lock_guard lock(files_.mutex_);
    files_.pins_[tick_] = files_.newest_;
}

SegmentFiles::SegmentFiles(Store::Impl& impl, std::string directory)
    : impl_(impl), directory_(std::move(directory)) {}

int SegmentFiles::readers_max(const StoreOptions& options) {
    return std::max(options.open_files_max / 8, 1);
}

std::string SegmentFiles::path_of(std::uint64_t segment) const {
    return directory_ + "/" + segment_name(segment);
}

rocksdb::FileSystem& SegmentFiles::disk() const { return *impl_.env->GetFileSystem(); }

rocksdb::Status SegmentFiles::load(const Sizes& needed) {
    std::vector<std::string> names;
    rocksdb::Status status = disk().GetChildren(directory_, {}, &names, nullptr);
    for (const std::string& name : names) {
        std::uint64_t number = 0;
        std::from_chars(name.data(), name.data() + name.size(), number);
        if (status.ok() && name == segment_name(number)) {
            Segment& segment = segments_[number];
            status = disk().GetFileSize(path_of(number), {}, &segment.bytes, nullptr);
            segment.retired_at = needed.contains(number) ? 0 : ++ticks_;
            newest_ = std::max(newest_, number);
        }
    }
    for (const auto& [number, bytes] : needed) {
        if (status.ok() && segments_[number].bytes < bytes) {
            status = rocksdb::Status::Corruption("the segment " + path_of(number) +
                                                 " is missing or has less than " +
                                                 std::to_string(bytes) + " bytes");
        }
    }
    if (status.ok()) {
        remove_retired();
    }
    return status;
}

// --- writing -----------------------------------------------------------------------------------

rocksdb::Status SegmentFiles::begin_segment(Tail& tail) {
    {
        const std::lock_guard lock(mutex_);
        tail.segment = ++newest_;
    }
    std::unique_ptr<rocksdb::FSWritableFile> file;
    rocksdb::Status status = disk().NewWritableFile(path_of(tail.segment), {}, &file, nullptr);
    if (status.ok()) {
        const std::lock_guard lock(tail.sync_mutex);
        tail.file = std::move(file);
        tail.bytes = 0;
    }
    return status;
}

void SegmentFiles::end_segment(Tail& tail) {
    const std::lock_guard lock(tail.sync_mutex);
    if (tail.bytes == 0) {
        // If this fails too, the next start removes it.
        (void)disk().DeleteFile(path_of(tail.segment), {}, nullptr);
    } else {
        impl_.require(tail.file->Sync({}, nullptr), "the sync of a segment");
    }
    tail.file.reset();
}

rocksdb::Status SegmentFiles::append(Age age, std::span<const std::string_view> values,
                                     Appended& where) {
    Tail& tail = tails_.at(static_cast<std::size_t>(age));
    const std::lock_guard appending(tail.append_mutex);
    rocksdb::Status status = tail.file ? rocksdb::Status() : begin_segment(tail);
    if (!status.ok()) {
        return status;
    }
    status = write_gathered(*tail.file, values, tail.gathered);
    if (!status.ok()) {
        end_segment(tail);  // Nobody knows how much of it was written.
        return status;
    }
    where = {tail.segment, tail.bytes, tail.file};
    for (const std::string_view value : values) {
        tail.bytes += value.size();
    }
    {
        const std::lock_guard lock(mutex_);
        segments_[tail.segment] = {tail.bytes, tail.file, 0};
    }
    const std::uint64_t from = where.offset - where.offset % kWriteOutBytes;
    const std::uint64_t to = tail.bytes - tail.bytes % kWriteOutBytes;
    if (tail.bytes >= impl_.options.file_bytes) {
        end_segment(tail);
    } else if (to > from) {
        impl_.require(tail.file->RangeSync(from, to - from, {}, nullptr), "the sync of a segment");
    }
    return status;
}

void SegmentFiles::sync() {
    for (Tail& tail : tails_) {
        const std::lock_guard lock(tail.sync_mutex);
        if (tail.file) {
            impl_.require(tail.file->Sync({}, nullptr), "the sync of a segment");
        }
    }
}

// --- reading -----------------------------------------------------------------------------------

std::shared_ptr<rocksdb::FSRandomAccessFile> SegmentFiles::reader_of(std::uint64_t segment) {
    std::unique_lock lock(mutex_);
    if (!readers_.contains(segment)) {
        lock.unlock();
        std::unique_ptr<rocksdb::FSRandomAccessFile> file;
        impl_.require(disk().NewRandomAccessFile(path_of(segment), {}, &file, nullptr), "a read");
        lock.lock();
        if (std::ssize(readers_) >= readers_max(impl_.options)) {
            readers_.erase(std::ranges::min_element(
                readers_, {}, [](const auto& open) { return open.second.used_at; }));
        }
        readers_[segment].file = std::move(file);
    }
    Reader& reader = readers_[segment];
    reader.used_at = ++ticks_;
    return reader.file;
}

void SegmentFiles::prefetch(std::span<const Extent> extents) {
    while (!extents.empty()) {
        const auto run = take_adjacent(extents);
        const Extent& first = run.front();
        (void)reader_of(first.segment)
            ->Prefetch(first.offset, run.back().end() - first.offset, {}, nullptr);
    }
}

void SegmentFiles::read(std::span<const Extent> extents, std::string& out) {
    while (!extents.empty()) {
        const auto run = take_adjacent(extents);
        const Extent& first = run.front();
        const std::size_t size = run.back().end() - first.offset;
        out.resize(out.size() + size);
        char* const into = out.data() + out.size() - size;
        rocksdb::Slice got;
        impl_.require(reader_of(first.segment)->Read(first.offset, size, {}, &got, into, nullptr),
                      "a read");
        for (const Extent& extent : run) {
            if (hash64({into + (extent.offset - first.offset), extent.size}) != extent.checksum) {
                impl_.die("a read", damage_in(path_of(extent.segment), extent));
            }
        }
    }
}

rocksdb::Status SegmentFiles::try_read(const Extent& extent, std::string& out) const {
    const std::string path = path_of(extent.segment);
    std::unique_ptr<rocksdb::FSRandomAccessFile> file;
    rocksdb::Status status = disk().NewRandomAccessFile(path, {}, &file, nullptr);
    out.assign(extent.size, '\0');
    if (rocksdb::Slice got; status.ok()) {
        status = file->Read(extent.offset, extent.size, {}, &got, out.data(), nullptr);
    }
    return status.ok() && hash64(out) != extent.checksum ? damage_in(path, extent) : status;
}

// --- space -------------------------------------------------------------------------------------

SegmentFiles::Sizes SegmentFiles::sizes() const {
    const std::lock_guard lock(mutex_);
    Sizes all;
    for (const auto& [number, segment] : segments_) {
        if (segment.retired_at == 0) {
            all.emplace_hint(all.end(), number, segment.bytes);
        }
    }
    return all;
}

std::uint64_t SegmentFiles::total_bytes() const {
    const std::lock_guard lock(mutex_);
    std::uint64_t bytes = 0;
    for (const auto& [number, segment] : segments_) {
        bytes += segment.bytes;
    }
    return bytes;
}

std::uint64_t SegmentFiles::free_disk_bytes() const {
    std::uint64_t bytes = 0;
    return disk().GetFreeSpace(directory_, {}, &bytes, nullptr).ok() ? bytes : UINT64_MAX;
}

bool SegmentFiles::close(std::uint64_t segment) {
    for (Tail& tail : tails_) {
        const std::lock_guard appending(tail.append_mutex);
        if (tail.file && tail.segment == segment) {
            end_segment(tail);
        }
    }
    const std::lock_guard lock(mutex_);
    return segments_.at(segment).hold.expired();
}

void SegmentFiles::retire(std::uint64_t segment) {
    const std::lock_guard lock(mutex_);
    segments_.at(segment).retired_at = ++ticks_;
}

bool SegmentFiles::remove_retired() {
    std::vector<std::uint64_t> unused;
    bool all = true;
    std::unique_lock lock(mutex_);
    for (const auto& [number, segment] : segments_) {
        const auto keeps = [kept = number](const auto& pin) { return pin.second >= kept; };
        if (std::any_of(pins_.begin(), pins_.lower_bound(segment.retired_at), keeps)) {
            all = false;
        } else if (segment.retired_at != 0) {
            unused.push_back(number);
        }
    }
    for (const std::uint64_t number : unused) {
        readers_.erase(number);
        lock.unlock();
        const auto status = disk().DeleteFile(path_of(number), {}, nullptr);
        lock.lock();
        if (status.ok() || status.IsPathNotFound()) {
            segments_.erase(number);
        } else {
            all = false;
        }
    }
    return all;
}

}  // namespace causeway::store
