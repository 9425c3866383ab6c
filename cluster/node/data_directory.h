// A node's data directory while it is open: which node it is, its small files, the write-ahead log
// and the store. It is opened on one thread. After that any thread may use it.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>

#include "cluster/members/control_image.h"
#include "cluster/members/identity.h"
#include "cluster/node/node.h"
#include "cluster/node/worker.h"
#include "cluster/sets/recovery.h"

namespace causeway::node {

using OpenResult = tl::expected<void, OpenError>;
tl::unexpected<OpenError> refuse_start(OpenFault fault, std::string line);

class DataDirectory {
public:
    DataDirectory(NodeOptions options, Fatal fatal)
        : options_(std::move(options)), on_fatal_error_(std::move(fatal)) {}

    // Recovers the log and the store, and counts the start.
    OpenResult open();
    // Makes the log refuse appends, and ends all waits for disk space.
    void stop_writing();
    // Waits for the workers, and flushes the store. Call after the apply threads end.
    void close();

    // Returns the options, with the node's id and the counts of sets and loops as they are in use.
    [[nodiscard]] const NodeOptions& options() const { return options_; }
    [[nodiscard]] const Identity& identity() const { return identity_; }
    [[nodiscard]] bool joined_existing_cluster() const { return membership_.joined; }
    [[nodiscard]] bool has_peer_links() const { return options_.link_server != nullptr; }
    [[nodiscard]] std::uint32_t level_on_disk_at_start() const { return level_on_disk_at_start_; }
    [[nodiscard]] wal::Disk& metadata_files() const { return *metadata_files_; }
    [[nodiscard]] wal::Disk& log_disk() const { return *log_disk_; }
    [[nodiscard]] wal::Writer& wal_writer() const { return *log_writer_; }
    [[nodiscard]] store::Store& store() const { return *store_; }  // Call it only after open().

    // Returns what recovers the replicas from the log. Call it before the threads run.
    ReplicaRecovery recovery();
    [[nodiscard]] tl::unexpected<OpenError> open_error_of(const RecoveryError& error) const;
    [[nodiscard]] replica::ReplicaOptions replica_options(GroupId group) const;

    // Appends in order with the caller's other appends. `synced`, unless it is empty, runs
    // on the log's thread once the batch is durable. A failure ends the process.
    // If `wakes_writer` is false, the caller wakes the log's thread later.
    void append(wal::Batch batch, io::Task synced, bool wakes_writer = true);
    [[nodiscard]] std::uint64_t wal_appended_bytes() const { return wal_appended_bytes_; }

    // Runs long work on the store on a thread of its own, which is made when first needed.
    void run_on_eraser_thread(io::Task task) { eraser_thread_.run(std::move(task)); }
    // Writes a small file on a separate thread, so that it never waits for the eraser.
    void run_on_file_writer(io::Task task) { file_writer_thread_.run(std::move(task)); }
    // Returns whether `bytes` more would leave the disk reserve untouched. May wait for the store.
    [[nodiscard]] bool has_disk_space_for(std::uint64_t bytes) const;

    void log_line(const std::string& line) const;
    // Both end the process: the first for damage, the second for an unfit program or configuration.
    void exit_as_damaged(const std::string& line) const { on_fatal_error_(line); }
    void exit_as_misconfigured(const std::string& line) const;

private:
    OpenResult read_level_file();
    OpenResult open_membership();
    OpenResult check_set_count();
    OpenResult open_store();
    OpenResult open_log();
    void append_batch_part(wal::Batch batch, io::Task synced, bool wakes_writer);

    NodeOptions options_;
    Fatal on_fatal_error_;
    Identity identity_;
    Membership membership_;
    std::uint32_t level_on_disk_at_start_ = 0;
    std::shared_ptr<wal::Disk> metadata_files_;
    std::shared_ptr<wal::Disk> owned_log_disk_;
    wal::Disk* log_disk_ = nullptr;
    std::unique_ptr<wal::Writer> log_writer_;
    std::unique_ptr<store::Store> store_;
    std::atomic<std::uint64_t> wal_appended_bytes_{0};
    WorkerThread eraser_thread_{"eraser"};
    WorkerThread file_writer_thread_{"small-files"};
};

}  // namespace causeway::node
