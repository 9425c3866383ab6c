#include "gateway/admin/backup/restore_sets.h"

#include <chrono>
#include <filesystem>
#include <thread>

#include "cluster/node/backup_parts.h"
#include "cluster/node/disk_layers.h"
#include "core/base/encoding.h"
#include "core/replica/snapshot_install.h"
#include "core/wal/posix_disk.h"
#include "gateway/admin/backup/files.h"

namespace causeway::backup {
namespace {

// The store is not safe on a disk without a byte left, and has three buffers to write.
constexpr std::uint64_t kBufferBytes = 16U << 20;
constexpr std::uint64_t kFreeBytesMin = 4 * kBufferBytes;
// More numbers than the old cluster can have given out in one queue after the backup.
constexpr std::uint64_t kSkippedNumbers = 1'000'000'000'000;

GroupId group_of(const node::CutSet& set) { return GroupId(static_cast<std::uint32_t>(set.set)); }

// Skipping numbers is a step of its own.
std::uint64_t restored_index(const node::CutSet& set) { return set.index + 1; }

}  // namespace

std::string origin_at(std::uint64_t index, std::size_t nodes) {
    raft::SnapshotMeta meta{Index(index), Term(1), {}};
    for (std::uint64_t id = 1; id <= nodes; ++id) {
        meta.configuration.voters.emplace_back(id);
    }
    return replica::encode(meta);
}

Result<> SetsRestorer::open(const std::function<void(const std::string& line)>& fatal) {
    auto ready = wal::make_directory(directory_).map_error(error_of).and_then([this] {
        return check_space();
    });
    if (!ready) {
        return ready;
    }
    store::StoreOptions options;
    options.write_buffer_bytes = kBufferBytes;
    options.flush_on_close = false;
    options.fatal = fatal;
    options.layer = node::disk_layers().store;
    auto store = store::Store::open(directory_, options);
    if (!store) {
        return fail(store.error().message);
    }
    store_ = std::move(*store);
    store_->stop_waiting();
    return {};
}

Result<> SetsRestorer::add(const node::CutSet& set, std::string_view piece, bool last) {
    auto done = check_space();
    if (done && set.since != 0 && !machine_) {
        done = load(set);
    }
    if (done) {
        done = set.since == 0 ? add_state(set, piece, last) : add_log(piece);
    }
    if (last) {
        installer_.reset();
        machine_.reset();
        kv_.reset();
    }
    power_may_fail();
    return done.map_error(
        [&set](const Error& error) { return Error{node::part_of(set) + ": " + error.message}; });
}

Result<> SetsRestorer::add_state(const node::CutSet& set, std::string_view piece, bool last) {
    if (!installer_) {
        installer_ = store_->snapshot_installer(group_of(set));
    }
    if (auto added = installer_->add(piece); !added) {
        return store_->status().out_of_space ? full() : added;
    }
    if (last) {
        // It need not be durable yet, and finish() finds out whether it is in place.
        (void)installer_->finish(Index(set.index),
                                 origin_at(restored_index(last_.sets[set.set]), nodes_));
    }
    return store_->status().out_of_space ? full() : Result<>();
}

Result<> SetsRestorer::add_log(std::string_view piece) {
    state::Outputs outputs;  // were sent when the entries were new
    for (ByteReader in(piece); !in.at_end(); outputs.clear()) {
        const Index index(in.varint());
        const std::string_view entry = in.string();
        if (in.failed() || index != machine_->applied().next()) {
            return fail("the log does not go on behind entry " +
                        std::to_string(machine_->applied().value()) + ": take an earlier backup");
        }
        machine_->apply(index, SharedBytes::copy(entry), outputs);
    }
    return commit();
}

Result<> SetsRestorer::load(const node::CutSet& set) {
    machine_.reset();
    kv_ = store_->kv(group_of(set));
    machine_ = std::make_unique<state::Machine>(*kv_);
    return machine_->load();
}

Result<> SetsRestorer::commit() {
    machine_->commit();
    return kv_->applied() == machine_->applied() ? Result<>() : full();
}

Result<> SetsRestorer::finish() {
    for (auto set = last_.sets.begin() + 1; set != last_.sets.end(); ++set) {
        if (auto loaded = load(*set); !loaded) {
            return loaded;
        }
        if (machine_->applied() != Index(set->index) ||
            node::content_of(*machine_) != set->content) {
            return fail("set " + std::to_string(set->set) + " does not hold what backup " +
                        last_.id + " says of it: take an earlier backup");
        }
        machine_->skip_numbers(Index(restored_index(*set)), kSkippedNumbers);
        if (auto committed = commit(); !committed) {
            return committed;
        }
    }
    power_may_fail();
    return flush().map(power_may_fail);
}

// A store that does not wait for space does not wait for word of a flush either.
Result<> SetsRestorer::flush() {
    constexpr int kTries = 1'000;
    for (int i = 0; i < kTries && !store_->status().out_of_space; ++i) {
        if (store_->flush()) {
            return {};
        }
        std::this_thread::sleep_for(std::chrono::milliseconds(10));
    }
    return full();
}

Result<> SetsRestorer::check_space() const {
    std::error_code unknown;
    const std::uint64_t free_bytes = std::filesystem::space(directory_, unknown).available;
    return unknown || free_bytes >= kFreeBytesMin ? Result<>() : full();
}

tl::unexpected<Error> SetsRestorer::full() const {
    return fail("the disk is full: " + directory_ + " needs room for the backup and " +
                std::to_string(kFreeBytesMin >> 20) + " MiB more; free some space and try again");
}

}  // namespace causeway::backup
