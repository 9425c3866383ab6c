#include "cluster/node/data_directory.h"

#include <algorithm>
#include <future>
#include <utility>

#include "cluster/members/admission.h"
#include "cluster/members/level_mark.h"
#include "cluster/members/replica_eraser.h"
#include "cluster/members/whole_file.h"
#include "cluster/node/data_fit.h"
#include "cluster/node/disk_layers.h"

namespace causeway::node {
namespace {

// The store reserves 4 MiB for its manifest and writes a few small files.
constexpr std::uint64_t kFreeBytesToStart = 8U << 20;
constexpr std::uint64_t kFilesPerDiskMin = 256;
constexpr std::uint64_t kFileBytesMin = 4U << 20;

OpenFault fault_of(wal::LogFault fault) {
    return fault == wal::LogFault::kNoSpace   ? OpenFault::kNotNow
           : fault == wal::LogFault::kForeign ? OpenFault::kConfiguration
                                              : OpenFault::kDamage;
}

template <typename Outcome>
OpenResult ok_or_refuse(const Outcome& outcome, OpenFault fault) {
    return outcome ? OpenResult{} : refuse_start(fault, outcome.error().message);
}

// Returns how many sets the log holds or records as moved away.
std::uint32_t count_logged_sets(const wal::Log& log) {
    std::uint32_t logged = 0;
    for (std::uint32_t set = 1; set <= control::kSetsMax; ++set) {
        const bool moved =
            replica::knows(log, ReplicaEraser::erasure_record_group_of(GroupId(set)));
        logged += moved || replica::knows(log, GroupId(set)) ? 1U : 0U;
    }
    return logged;
}

}  // namespace

tl::unexpected<OpenError> refuse_start(OpenFault fault, std::string line) {
    return tl::unexpected(OpenError{{std::move(line)}, fault});
}

OpenResult DataDirectory::open() {
    auto files = open_disk_with_test_layer(options_.data_dir);
    if (!files) {
        return refuse_start(OpenFault::kNotNow, files.error().message);
    }
    metadata_files_ = std::move(*files);
    if (auto read = read_level_file(); !read) {
        return read;
    }
    const auto identity = read_identity(*metadata_files_, options_.data_dir, options_.random);
    if (!identity) {
        return refuse_start(OpenFault::kDamage, identity.error().message);
    }
    identity_ = *identity;
    // The store comes before the log, which takes space for its next segment as soon as it is open.
    return ok_or_refuse(count_boot(*metadata_files_, identity_), OpenFault::kNotNow)
        .and_then([this] { return open_membership(); })
        .and_then([this] { return open_store(); })
        .and_then([this] { return open_log(); })
        .and_then([this] { return check_set_count(); });
}

OpenResult DataDirectory::read_level_file() {
    const auto text = read_whole(*metadata_files_, kLevelFileName);
    if (!text || !*text) {
        return ok_or_refuse(text, OpenFault::kNotNow);
    }
    const auto level = check_level_file(**text, options_.data_dir, options_.level);
    level_on_disk_at_start_ = level.value_or(0);
    return ok_or_refuse(level, OpenFault::kConfiguration);
}

OpenResult DataDirectory::open_membership() {
    const auto known = load_membership(*metadata_files_);
    if (!known) {
        return refuse_start(OpenFault::kDamage, options_.data_dir + ": " + known.error().message);
    }
    if (auto fits = check_membership(options_, *known, has_peer_links(), *metadata_files_); !fits) {
        return refuse_start(OpenFault::kConfiguration, fits.error().message);
    }
    if (!*known) {
        membership_ = Membership{options_.self, false};
        return ok_or_refuse(store_membership(*metadata_files_, membership_), OpenFault::kNotNow);
    }
    membership_ = **known;
    options_.self = membership_.self;
    if (!membership_.joined) {
        return {};
    }
    // A node that joined takes the number of sets from the cluster, not from its configuration.
    options_.members.clear();
    control::Machine machine;
    const auto image = load_control(*metadata_files_);
    if (!image || !*image || !machine.restore((*image)->state) || machine.model().sets == 0) {
        return refuse_start(
            OpenFault::kDamage,
            options_.data_dir + ": what this node learned when it joined is gone: " +
                (image ? "join again with an empty data directory" : image.error().message));
    }
    options_.sets = control::founding_sets(machine.model());
    return {};
}

// With a wrong number of sets, sessions and messages would be looked up in the wrong set. A log
// that has exactly the configured sets was written with that number, whatever the founders had.
OpenResult DataDirectory::check_set_count() {
    const auto machine = read_stored_control_state(*metadata_files_);
    const std::uint32_t stored = machine ? control::founding_sets(machine->model()) : 0;
    const bool split = machine && machine->model().growth.last_child;
    const std::uint32_t logged = split ? stored : count_logged_sets(log_writer_->log());
    if (stored != 0 && options_.sets != stored && options_.sets != logged) {
        return refuse_start(
            OpenFault::kConfiguration,
            "cluster.sets is " + std::to_string(options_.sets) + ", but the data in " +
                options_.data_dir + " was written with another number: set cluster.sets to " +
                std::to_string(stored) +
                (logged > stored ? " (or to " + std::to_string(logged) + ", if it last ran so)"
                                 : "") +
                ", or begin with an empty data directory" + std::string{kChangedSetCountRemedy});
    }
    // A node without replicas has one lane, but its link threads follow the configured lanes.
    constexpr std::uint32_t kLinkLoopsMax = 4;
    const std::uint32_t width = std::max(options_.lanes, 1U);
    options_.lanes = options_.core ? width : 1;
    options_.link_loops = width > 1 ? std::min(width, kLinkLoopsMax) : 0;
    return {};
}

// RocksDB cannot be trusted to open without space: it aborts where a write of its files is cut.
OpenResult DataDirectory::open_store() {
    log_disk_ = options_.disk;
    if (log_disk_ == nullptr) {
        // In a cluster the log uses the page cache, because lanes read it for lagging replicas.
        auto opened = open_disk_with_test_layer(
            options_.data_dir + "/wal",
            has_peer_links() ? wal::Caching::kCached : wal::Caching::kDirect);
        if (!opened) {
            return refuse_start(OpenFault::kNotNow, opened.error().message);
        }
        owned_log_disk_ = std::move(*opened);
        log_disk_ = owned_log_disk_.get();
    }
    if (const auto free_bytes = log_disk_->free_bytes();
        free_bytes && *free_bytes < kFreeBytesToStart) {
        return refuse_start(OpenFault::kNotNow,
                            options_.data_dir + ": no space: " + std::to_string(*free_bytes) +
                                " bytes are free and a start takes " +
                                std::to_string(kFreeBytesToStart) +
                                "; free some on this file system and start again");
    }
    store::StoreOptions store_options;
    store_options.write_buffer_bytes = options_.store_write_buffer_bytes;
    // Compactions and half-erased files need the space of a few files, even on a small disk.
    if (const std::uint64_t part = options_.disk_plan.disk_bytes / kFilesPerDiskMin;
        part != 0 && part < store_options.file_bytes) {
        store_options.file_bytes = std::max(part, kFileBytesMin);
        store_options.write_buffer_bytes =
            std::min(store_options.write_buffer_bytes, store_options.file_bytes);
    }
    store_options.block_cache_bytes = options_.store_cache_bytes;
    store_options.open_files_max = options_.store_files_max;
    store_options.fatal = on_fatal_error_;
    store_options.note = options_.note;
    store_options.layer = test_disk_layers().store_layer;
    const std::string directory = options_.data_dir + "/store";
    if (auto made = wal::make_directory(directory); !made) {
        return refuse_start(OpenFault::kNotNow, made.error().message);
    }
    auto store = store::Store::open(directory, store_options);
    if (!store) {
        return refuse_start(store.error().damaged ? OpenFault::kDamage : OpenFault::kNotNow,
                            store.error().message);
    }
    store_ = std::move(*store);
    return {};
}

OpenResult DataDirectory::open_log() {
    options_.log.log_id = identity_.id;
    auto log = wal::Log::open(*log_disk_, options_.log);
    if (!log) {
        return refuse_start(fault_of(log.error().fault),
                            "the write-ahead log in " + options_.data_dir +
                                "/wal cannot be used: " + log.error().text());
    }
    // Raft bounds what each group has in flight (raft::Options::unapplied_bytes_max), and cannot
    // take an append back. A second limit in the writer could therefore only end the process.
    options_.writer.queue_bytes_max = UINT64_MAX;
    log_writer_ = std::make_unique<wal::Writer>(*log_disk_, std::move(*log), options_.writer);
    return {};
}

void DataDirectory::stop_writing() {
    if (log_writer_) {
        log_writer_->stop();
    }
    if (store_) {
        store_->stop_waiting();  // The log has all that the store could not write.
    }
}

void DataDirectory::close() {
    file_writer_thread_.stop();
    eraser_thread_.stop();
    (void)store_->flush();  // A failure only means more replay at the next start.
}

bool DataDirectory::has_disk_space_for(std::uint64_t bytes) const {
    return log_disk_->free_bytes().value_or(UINT64_MAX) >
           options_.disk_reserve_bytes + store_->status().unflushed_bytes + bytes;
}

ReplicaRecovery DataDirectory::recovery() {
    raft::Configuration founders;
    for (const Member& member : options_.members) {
        founders.voters.push_back(member.id);
    }
    std::sort(founders.voters.begin(), founders.voters.end());
    if (founders.voters.empty() && !membership_.joined) {
        founders.voters.push_back(options_.self);
    }
    const auto append_and_wait = [this](wal::Batch batch) -> Result<> {
        std::promise<bool> written;
        const auto appended = log_writer_->append(std::move(batch), [&](const auto& outcome) {
            written.set_value(outcome.result.has_value());
        });
        if (!appended || !written.get_future().get()) {
            return fail("the write-ahead log in " + options_.data_dir + " cannot be written");
        }
        return {};
    };
    return {log_writer_->log(), std::move(founders), options_.sets, append_and_wait};
}

tl::unexpected<OpenError> DataDirectory::open_error_of(const RecoveryError& error) const {
    if (error.fault == RecoveryFault::kWrittenByNewerVersion) {
        return refuse_start(OpenFault::kConfiguration, options_.data_dir + "/" + error.message);
    }
    const bool damage = error.fault == RecoveryFault::kDamage;
    return refuse_start(damage ? OpenFault::kDamage : OpenFault::kNotNow, error.message);
}

replica::ReplicaOptions DataDirectory::replica_options(GroupId group) const {
    replica::ReplicaOptions options;
    options.group = group;
    options.raft.id = options_.self;
    options.raft.seed = options_.random + group.value();
    return options;
}

// A batch that grew while the log was stalled may exceed the log's limit, and is then split.
void DataDirectory::append(wal::Batch batch, io::Task synced, bool wakes_writer) {
    std::uint64_t bytes = 0;
    for (const wal::Entry& entry : batch.entries) {
        bytes += entry.payload.size();
    }
    wal_appended_bytes_.fetch_add(bytes, std::memory_order_relaxed);
    const std::uint64_t bytes_max = log_writer_->log().batch_bytes_max();
    if (wal::Log::staged_bytes_of(batch) > bytes_max) {
        std::vector<wal::Batch> parts = wal::in_parts(std::move(batch), bytes_max);
        batch = std::move(parts.back());
        parts.pop_back();
        for (wal::Batch& part : parts) {
            append_batch_part(std::move(part), nullptr, wakes_writer);
        }
    }
    append_batch_part(std::move(batch), std::move(synced), wakes_writer);
}

void DataDirectory::append_batch_part(wal::Batch batch, io::Task synced, bool wakes_writer) {
    const auto queued = log_writer_->append(
        std::move(batch),
        [this, synced = std::move(synced)](const auto& outcome) mutable {
            if (!outcome.result) {
                exit_as_damaged("the write-ahead log failed: " + outcome.result.error().text());
            } else if (synced) {
                synced();
            }
        },
        wakes_writer);
    // This node's own limits admit only entries far below half a segment.
    if (!queued && queued.error() == wal::AppendRefusal::kTooLarge) {
        exit_as_misconfigured(
            "a message that another node let in does not fit into half a segment of this node's "
            "log: give this node the largest limits.packet_bytes_max of the cluster, and a "
            "wal.segment_bytes to match");
    }
}

void DataDirectory::log_line(const std::string& line) const {
    if (options_.note) {
        options_.note(line);
    }
}

void DataDirectory::exit_as_misconfigured(const std::string& line) const {
    (options_.too_old ? options_.too_old : on_fatal_error_)(line);
}

}  // namespace causeway::node
