#include "core/store/store.h"

#include <rocksdb/cache.h>
#include <rocksdb/convenience.h>
#include <rocksdb/env.h>
#include <rocksdb/filter_policy.h>
#include <rocksdb/listener.h>
#include <rocksdb/options.h>
#include <rocksdb/sst_file_reader.h>
#include <rocksdb/table.h>

#include <algorithm>
#include <bit>
#include <chrono>
#include <cstdarg>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <set>
#include <thread>
#include <utility>

#include "core/base/encoding.h"
#include "core/base/shortage.h"
#include "core/store/batch_rows.h"
#include "core/store/private_file_system.h"
#include "core/store/queue_files.h"
#include "core/store/segment_sweep.h"
#include "core/store/store_impl.h"

namespace causeway::store {
namespace {

constexpr auto kSpaceRetry = std::chrono::milliseconds(50);
constexpr auto kFlushRetry = std::chrono::milliseconds(5);
constexpr int kFlushAttempts = 2000;
// A compaction may only move a file to the last level, where the next one rewrites it.
constexpr int kCompactionAttempts = 3;
// Beyond this size RocksDB begins a new MANIFEST. It is also what RocksDB allocates for one.
constexpr std::size_t kManifestBytesMax = 4U << 20;
// RocksDB looks for space every 5 s. If it has not for so long, it will not recover.
constexpr auto kRecoveryPauseMax = std::chrono::seconds(15);

// A write that is stalled behind a compaction without space has only the words of that error.
bool is_no_space(const rocksdb::Status& status) {
    return status.IsNoSpace() || status.subcode() == rocksdb::Status::kSpaceLimit ||
           (status.IsIncomplete() && shortage_in(status.ToString()) == Shortage::kSpace);
}

// RocksDB's own log would be the one file that is written when not a byte is left, and its writer
// goes on after a failed write, which RocksDB asserts against. Errors come as statuses and events.
class NoInfoLog final : public rocksdb::Logger {
public:
    using rocksdb::Logger::Logv;
    void Logv(const char* /*format*/, va_list /*arguments*/) override {}
};

class Listener final : public rocksdb::EventListener {
public:
    explicit Listener(Store::Impl& impl) : impl_(impl) {}

    void OnBackgroundError(rocksdb::BackgroundErrorReason /*reason*/,
                           rocksdb::Status* error) override {
        if (error->IsShutdownInProgress()) {
            return;
        }
        if (!is_no_space(*error)) {
            impl_.die("a background job", *error);
        }
        impl_.space.lacking = true;
        if (error->severity() >= rocksdb::Status::kHardError) {
            impl_.space.commits_wait = true;
        }
    }
    void OnErrorRecoveryEnd(const rocksdb::BackgroundErrorRecoveryInfo& info) override {
        if (info.new_bg_error.ok()) {
            impl_.space.lacking = false;
            impl_.space.commits_wait = false;
        }
    }
    void OnFlushCompleted(rocksdb::DB* /*db*/, const rocksdb::FlushJobInfo& info) override {
        ++impl_.flushes;
        std::uint64_t known = impl_.flushed_seq;
        while (known < info.largest_seqno &&
               !impl_.flushed_seq.compare_exchange_weak(known, info.largest_seqno)) {
        }
    }

private:
    Store::Impl& impl_;
};

// A block that is larger than a shard is read from its file again each time: that happens to the
// index of a file that was written in one piece, as older versions did.
int shard_bits(const StoreOptions& options) {
    constexpr std::size_t kShardBytesMin = 16U << 20;
    const std::size_t shards = std::max<std::size_t>(options.block_cache_bytes / kShardBytesMin, 1);
    return std::min(static_cast<int>(std::bit_width(shards)) - 1, 6);
}

// When a table file cannot be opened, RocksDB may name only the manifest that lists it. Returns a
// remark on the first such file, or nothing.
std::string unreadable_table(const std::string& directory) {
    std::error_code error;
    for (std::filesystem::directory_iterator it(directory, error);
         !error && it != std::filesystem::directory_iterator(); it.increment(error)) {
        if (it->path().extension() == ".sst" &&
            rocksdb::SstFileReader({}).Open(it->path()).IsCorruption()) {
            return "; the table file " + it->path().string() + " is damaged";
        }
    }
    return {};
}

std::uint64_t property(rocksdb::DB& db, const rocksdb::Slice& name) {
    std::uint64_t value = 0;
    return db.GetIntProperty(name, &value) ? value : 0;
}

Result<> compact_group(Store::Impl& impl, GroupId group) {
    const std::string first = group_prefix(group, Part::kMeta);
    const std::string end = group_prefix(group, Part::kEnd);
    const rocksdb::Slice from(first);
    const rocksdb::Slice to(end);
    return compact_range(impl, &from, &to);
}

std::set<std::string> live_table_files(rocksdb::DB& db) {
    std::vector<rocksdb::LiveFileMetaData> files;
    db.GetLiveFilesMetaData(&files);
    std::set<std::string> paths;
    for (const rocksdb::LiveFileMetaData& file : files) {
        paths.insert(file.db_path + file.name);
    }
    return paths;
}

Result<> flush_tombstone(Store::Impl& impl, const std::string& key) {
    rocksdb::WriteBatch batch;
    impl.require(batch.Delete(key), "an erase");
    if (const std::shared_lock lock(impl.write_mutex); !impl.write_once(batch)) {
        return fail("the store has no space to write");
    }
    return impl.flush();
}

// The MANIFEST has the first and last key of every table that was written since it began. RocksDB
// cannot be asked for a new one, so a table that ends with a huge key takes it over its limit.
// `replaced` gets the paths of the files that RocksDB then removes.
Result<> replace_manifest(Store::Impl& impl, std::set<std::string>& replaced) {
    std::error_code error;
    for (std::filesystem::directory_iterator it(impl.db->GetName(), error);
         !error && it != std::filesystem::directory_iterator(); it.increment(error)) {
        if (it->path().filename().string().starts_with("MANIFEST-")) {
            replaced.insert(it->path());
        }
    }
    if (error) {
        return fail("the store cannot list its files: " + error.message());
    }
    const std::string behind_all_sets = group_prefix(GroupId(UINT32_MAX), Part::kEnd);
    const std::string filler = behind_all_sets + std::string(kManifestBytesMax, '\0');
    const auto is_in_a_table = [&] {
        std::vector<rocksdb::LiveFileMetaData> files;
        impl.db->GetLiveFilesMetaData(&files);
        return std::ranges::count(files, filler, &rocksdb::LiveFileMetaData::largestkey) != 0;
    };
    const rocksdb::Slice at(filler);
    auto done = flush_tombstone(impl, filler);
    for (int tries = 0; done && is_in_a_table(); ++tries) {
        if (tries == kCompactionAttempts) {
            return fail("a snapshot or a backup still reads the store's files");
        }
        done = compact_range(impl, &at, &at);
    }
    // One more table begins a MANIFEST that has no filler either.
    return done.and_then([&] { return flush_tombstone(impl, behind_all_sets); });
}

}  // namespace

Result<> compact_range(Store::Impl& impl, const rocksdb::Slice* from, const rocksdb::Slice* to) {
    rocksdb::CompactRangeOptions how;
    how.exclusive_manual_compaction = false;
    how.bottommost_level_compaction = rocksdb::BottommostLevelCompaction::kForceOptimized;
    how.canceled = &impl.stopping;
    if (const auto status = impl.db->CompactRange(how, from, to); !status.ok()) {
        return fail("the store cannot rewrite its files: " + status.ToString());
    }
    return {};
}

rocksdb::Options rocks_options(Store::Impl& impl) {
    rocksdb::Options options;
    options.create_if_missing = true;
    // One column family is flushed in the order of its writes without atomic_flush. With that
    // option, RocksDB before 8.7 never recovers from a flush that failed (its pull request 11872).
    options.write_buffer_size = impl.options.write_buffer_bytes;
    options.max_write_buffer_number = 3;
    options.max_open_files = impl.options.open_files_max - SegmentFiles::readers_max(impl.options);
    options.max_background_jobs = 2;  // One flush at a time, and one compaction.
    options.target_file_size_base = impl.options.file_bytes;
    options.max_bytes_for_level_base = 4 * impl.options.file_bytes;
    // A compaction needs room for its output before its input goes.
    options.max_compaction_bytes = 4 * impl.options.file_bytes;
    options.level_compaction_dynamic_level_bytes = false;  // RocksDB 8.4 has changed the default.
    options.bytes_per_sync = 1U << 20;  // A whole file at once would hold up the syncs of the log.
    arrange_queue_files(options);
    options.avoid_flush_during_shutdown = !impl.options.flush_on_close;
    options.info_log = std::make_shared<NoInfoLog>();
    options.max_manifest_file_size = kManifestBytesMax;
    options.stats_dump_period_sec = 0;
    options.listeners.push_back(std::make_shared<Listener>(impl));
    const auto supported = rocksdb::GetSupportedCompressions();
    const bool lz4 =
        std::find(supported.begin(), supported.end(), rocksdb::kLZ4Compression) != supported.end();
    options.compression = lz4 ? rocksdb::kLZ4Compression : rocksdb::kNoCompression;
    rocksdb::BlockBasedTableOptions table;
    // What RocksDB 7.8 of Debian 12 writes. It cannot read the default of later ones, and data must
    // be able to go back to a program that was built there.
    table.format_version = 5;
    table.checksum = rocksdb::kXXH3;
    table.block_cache =
        rocksdb::NewLRUCache(impl.options.block_cache_bytes, shard_bits(impl.options));
    table.cache_index_and_filter_blocks = true;  // Else they grow outside the bound.
    // In parts of some KiB: as a whole they are some MiB in a file of messages that compress well.
    table.index_type = rocksdb::BlockBasedTableOptions::kTwoLevelIndexSearch;
    table.partition_filters = true;
    table.filter_policy.reset(rocksdb::NewBloomFilterPolicy(10));
    options.table_factory.reset(rocksdb::NewBlockBasedTableFactory(table));
    auto files = make_private_file_system(rocksdb::FileSystem::Default());
    if (impl.options.layer) {
        files = impl.options.layer(std::move(files));
    }
    impl.files.wait_for_descriptor = std::bind_front(&Store::Impl::wait_for_descriptor, &impl);
    impl.files.before_table_file = [&impl] { impl.segments.sync(); };
    impl.env = rocksdb::NewCompositeEnv(make_patient_file_system(files, impl.files));
    options.env = impl.env.get();
    return options;
}

void Store::Impl::require(const rocksdb::Status& status, std::string_view operation) {
    if (!status.ok()) {
        die(operation, status);
    }
}

void Store::Impl::die(std::string_view operation, const rocksdb::Status& status) {
    std::string line = "the store failed in ";
    line.append(operation).append(": ").append(status.ToString());
    if (!dying.exchange(true) && options.fatal) {
        options.fatal(line);
    }
    std::fprintf(stderr, "%s\n", line.c_str());
    std::abort();
}

bool Store::Impl::had_space(const rocksdb::Status& status) {
    if (!status.ok() && !is_no_space(status)) {
        die("a write", status);
    }
    return status.ok();
}

bool Store::Impl::append(std::span<const std::string_view> values, SegmentFiles::Appended& where) {
    while (!had_space(segments.append(SegmentFiles::Age::kNew, values, where))) {
        space.appends_wait = true;
        if (stopping) {
            return false;
        }
        std::this_thread::sleep_for(kSpaceRetry);
    }
    space.appends_wait = false;
    return true;
}

bool Store::Impl::write_once(rocksdb::WriteBatch& batch) {
    rocksdb::WriteOptions how;
    how.disableWAL = true;
    return had_space(db->Write(how, &batch));
}

bool Store::Impl::write(rocksdb::WriteBatch& batch) {
    while (true) {
        if (const std::shared_lock lock(write_mutex); write_once(batch)) {
            space.commits_wait.store(false, std::memory_order_relaxed);
            return true;
        }
        space.lacking = true;
        space.commits_wait = true;
        if (stopping) {
            return false;
        }
        std::this_thread::sleep_for(kSpaceRetry);
        resume();
    }
}

// RocksDB stops all writers at three full buffers, and slows them at 20 files in level 0.
void Store::Impl::yield_to_commits() {
    constexpr int kLooksMax = 200;
    constexpr int kFirstLevelFilesMax = 10;
    const auto is_behind = [this] {
        std::string count;
        return property(*db, rocksdb::DB::Properties::kNumImmutableMemTable) != 0 ||
               (db->GetProperty(rocksdb::DB::Properties::kNumFilesAtLevelPrefix + "0", &count) &&
                std::stoi(count) >= kFirstLevelFilesMax);
    };
    for (int looks = 0; looks < kLooksMax && !stopping && !space.lacking && is_behind(); ++looks) {
        std::this_thread::sleep_for(kFlushRetry);
    }
}

bool Store::Impl::has_snapshots() const {
    return property(*db, rocksdb::DB::Properties::kNumSnapshots) != 0;
}

// The flag is set first: RocksDB's own recovery may end at any moment, and clears it.
bool Store::Impl::resume() {
    space.lacking = true;
    if (!db->Resume().ok()) {
        return false;
    }
    space.lacking = false;
    return true;
}

// A start does not wait, because nothing else of the process would give a descriptor back.
bool Store::Impl::wait_for_descriptor(const std::string& error) {
    if (!opened || stopping) {
        return false;
    }
    const auto now = FileActivity::Clock::now();
    if (std::unique_lock lock(mutex); !noted_at || now - *noted_at >= std::chrono::minutes(1)) {
        noted_at = now;
        lock.unlock();
        if (options.note) {
            options.note("the store waits for a file descriptor (" + error +
                         "); raise the limit of open files (ulimit -n, or fs.file-max)");
        }
    }
    std::this_thread::sleep_for(kSpaceRetry);
    return true;
}

tl::expected<std::unique_ptr<Store>, StoreError> Store::open(const std::string& directory,
                                                             const StoreOptions& options) {
    auto impl = std::make_unique<Impl>(options, directory);
    rocksdb::DB* db = nullptr;
    rocksdb::Status status = rocksdb::DB::Open(rocks_options(*impl), directory, &db);
    if (status.ok()) {
        impl->db.reset(db);
        impl->flushed_seq = db->GetLatestSequenceNumber();  // No log to replay: all is in files.
        status = load_segments(*impl);
    }
    if (status.ok()) {
        status = impl->remove_remains();
    }
    if (!status.ok()) {
        // RocksDB calls it corruption when it cannot open a file that its manifest lists.
        // Of a table file that is missing, it gives the name that LevelDB would have used.
        std::string why = status.ToString();
        if (const std::size_t at = why.find(".ldb:"); at != std::string::npos) {
            why.replace(at, 4, ".sst");
        }
        const bool damaged = status.IsCorruption() && shortage_in(why) == Shortage::kNone;
        const bool names_table = why.find(".sst") != std::string::npos;
        return tl::unexpected(
            StoreError{{"cannot open the store in " + directory + ": " + why +
                        (damaged && !names_table ? unreadable_table(directory) : "")},
                       damaged});
    }
    impl->opened = true;
    impl->reclaimer = std::make_unique<Reclaimer>(*impl);
    return std::unique_ptr<Store>(new Store(std::move(impl)));
}

Store::Store(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}

Store::~Store() { stop_waiting(); }

std::unique_ptr<state::Kv> Store::kv(GroupId group) { return make_kv(*impl_, group); }

void Store::erase_group(GroupId group) {
    rocksdb::WriteBatch batch;
    impl_->erase_range(batch, group_prefix(group, Part::kMeta), group_prefix(group, Part::kEnd));
    // When leaving, what is not erased now is erased by whoever asks for it again.
    (void)impl_->write(batch);
    impl_->generations.await_freeing();  // Generation 0 is the set's table again.
}

Result<> Store::free_group(GroupId group) {
    impl_->generations.remove_files_of(group);
    erase_group(group);
    if (impl_->stopping) {
        return fail("the store is being closed");
    }
    if (auto flushed = flush(); !flushed) {
        return flushed;
    }
    // What has to wait is left to the reclaimer.
    {
        const std::lock_guard lock(impl_->sweep_mutex);
        empty_segments(*impl_, find_wasted_segments(*impl_, Sweep::kThorough));
    }
    if (impl_->has_snapshots() || !compact_group(*impl_, group)) {
        impl_->reclaimer->note_unused_generation();
    }
    return {};
}

Result<> Store::shrink_group(GroupId group, std::uint32_t slots) {
    using Properties = rocksdb::DB::Properties;
    const std::string key = group_prefix(group, Part::kMeta) + "shrunk";
    if (impl_->number({}, key) == slots) {
        return {};
    }
    rocksdb::DB& db = *impl_->db;
    std::unique_lock guarded(impl_->mutex);
    const std::uint64_t asked_at =
        impl_->shrink_asked_at.try_emplace({group, slots}, db.GetLatestSequenceNumber())
            .first->second;
    guarded.unlock();
    if (impl_->stopping || (property(db, Properties::kNumSnapshots) != 0 &&
                            property(db, Properties::kOldestSnapshotSequence) < asked_at)) {
        return fail("a snapshot or a backup still reads the rows");
    }
    if (const std::lock_guard lock(impl_->sweep_mutex);
        !empty_segments(*impl_, find_wasted_segments(*impl_, Sweep::kThorough))) {
        return fail("a segment waits for space or for a reader");
    }
    return flush().and_then([&] { return compact_group(*impl_, group); }).map([&] {
        std::string value;
        ByteWriter(value).u64(slots);
        rocksdb::WriteBatch batch;
        impl_->require(batch.Put(key, value), "a put");
        (void)impl_->write(batch);  // If it is lost, the next start shrinks the set again.
    });
}

std::map<GroupId, std::uint64_t> Store::group_bytes() const {
    std::map<GroupId, std::uint64_t> in_segments = sample_live_bytes(*impl_);
    std::map<GroupId, std::uint64_t> all;
    rocksdb::SizeApproximationOptions how;
    how.include_memtables = true;
    for (const GroupId group : groups()) {
        const std::string first = table_prefix(group, impl_->number({}, generation_key(group)));
        const std::string end = end_of(first);
        const rocksdb::Range range(first, end);
        std::uint64_t bytes = 0;
        (void)impl_->db->GetApproximateSizes(how, impl_->db->DefaultColumnFamily(), &range, 1,
                                             &bytes);
        all[group] = bytes + in_segments[group];
    }
    return all;
}

Result<> Store::rewrite_files() {
    const auto kept = [] { return fail("a snapshot or a backup still reads the store's files"); };
    if (impl_->stopping || impl_->has_snapshots()) {
        return kept();
    }
    auto done = flush();
    std::set<std::string> before = live_table_files(*impl_->db);
    const auto is_old = [&before](const std::string& path) { return before.contains(path); };
    const auto has_old = [&] { return std::ranges::any_of(live_table_files(*impl_->db), is_old); };
    for (int tries = 0; done && has_old(); ++tries) {
        if (tries == kCompactionAttempts) {
            return kept();
        }
        done = compact_range(*impl_, nullptr, nullptr);
    }
    done = done.and_then([&] { return replace_manifest(*impl_, before); });
    // RocksDB removes a file a moment after its last reader has let go of it.
    const auto is_there = [](const std::string& path) {
        std::error_code ignored;
        return std::filesystem::exists(path, ignored);
    };
    for (int looks = 0; done && std::ranges::any_of(before, is_there); ++looks) {
        if (looks == kFlushAttempts || impl_->stopping) {
            return kept();
        }
        std::this_thread::sleep_for(kFlushRetry);
    }
    return done;
}

std::unique_ptr<state::SnapshotReader> Store::snapshot_reader(GroupId group) {
    return make_snapshot_reader(*impl_, group);
}

std::unique_ptr<state::SnapshotInstaller> Store::snapshot_installer(GroupId group) {
    return make_snapshot_installer(*impl_, group);
}

std::string Store::snapshot_meta(GroupId group) const {
    std::string meta;
    const auto status = impl_->db->Get({}, snapshot_key(group), &meta);
    if (status.IsNotFound()) {
        return {};
    }
    impl_->require(status, "a read");
    return meta;
}

void Store::stop_waiting() { impl_->stopping = true; }

Result<> Store::flush() { return impl_->flush(); }

// While RocksDB recovers from a full disk its Flush may return ok for a memtable that is not
// written yet, so what was flushed is taken from its flush events. No flush is asked for while
// writes are stopped: RocksDB 9 takes a second to refuse each, and recovers only when none waits.
Result<> Store::Impl::flush() {
    const std::uint64_t target = db->GetLatestSequenceNumber();
    for (int attempt = 0; attempt < kFlushAttempts; ++attempt) {
        if (space.commits_wait && !resume()) {
            return fail("the store has no space to flush");
        }
        const rocksdb::Status status = db->Flush(rocksdb::FlushOptions());
        if (is_no_space(status)) {
            if (!resume()) {
                return fail("the store has no space to flush: " + status.ToString());
            }
            continue;
        }
        require(status, "a flush");
        if (flushed_seq >= target) {
            return {};
        }
        if (stopping) {
            break;
        }
        std::this_thread::sleep_for(kFlushRetry);
    }
    return fail("the store has not recovered from a full disk yet");
}

void Store::flush_async() {
    if (impl_->space.commits_wait) {
        return;  // RocksDB's recovery flushes all that was committed.
    }
    rocksdb::FlushOptions options;
    options.wait = false;
    options.allow_write_stall = true;
    const rocksdb::Status status = impl_->db->Flush(options);
    if (!status.ok() && !is_no_space(status) && !status.IsTryAgain()) {
        impl_->die("a flush", status);
    }
}

Index Store::flushed_applied(GroupId group) const {
    rocksdb::ReadOptions persisted;
    persisted.read_tier = rocksdb::kPersistedTier;
    return Index(impl_->number(persisted, applied_key(group)));
}

bool Store::commits_wait() const { return impl_->space.commits_wait || impl_->space.appends_wait; }

std::uint64_t Store::pulse() {
    if ((impl_->space.lacking || impl_->space.commits_wait) &&
        FileActivity::Clock::now() - impl_->files.last_at.load() < kRecoveryPauseMax) {
        ++impl_->beats;
    }
    return impl_->beats + impl_->files.operations;
}

StoreStatus Store::status() const {
    rocksdb::DB& db = *impl_->db;
    return StoreStatus{
        .out_of_space = impl_->space.lacking || impl_->space.appends_wait,
        .unflushed_bytes = property(db, rocksdb::DB::Properties::kCurSizeAllMemTables),
        .files_bytes = property(db, rocksdb::DB::Properties::kTotalSstFilesSize) +
                       impl_->segments.total_bytes(),
        .flushes = impl_->flushes,
        .cache_bytes = property(db, rocksdb::DB::Properties::kBlockCacheUsage),
        .reader_bytes = property(db, rocksdb::DB::Properties::kEstimateTableReadersMem),
        .compacting = property(db, rocksdb::DB::Properties::kCompactionPending) != 0 ||
                      property(db, rocksdb::DB::Properties::kNumRunningCompactions) != 0};
}

}  // namespace causeway::store
