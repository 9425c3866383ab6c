#include "cluster/node/set_tables.h"

#include <chrono>
#include <thread>
#include <utility>

#include "core/replica/snapshot_install.h"

namespace causeway::node {

Result<std::unique_ptr<state::Machine>> SetTables::load_table(GroupId set) {
    return load_table(set, table_by_set_[set]);
}

Result<std::unique_ptr<state::Machine>> SetTables::load_table(GroupId set, OpenTable& held) {
    held.kv.reset();
    held.kv = data_directory_.store().kv(set);
    auto machine = std::make_unique<state::Machine>(*held.kv);
    if (auto loaded = machine->load(); !loaded) {
        return fail("set " + std::to_string(set.value()) + ": " + loaded.error().message);
    }
    return machine;
}

const replica::WalReader& SetTables::keep_log_reader(GroupId set,
                                                     std::unique_ptr<replica::WalReader> reader) {
    return *(table_by_set_.at(set).log_reader = std::move(reader));
}

// Tasks on the apply thread and the loader refer to the OpenTable, so it is destroyed after them.
void SetTables::close(GroupId set) {
    awaited_flushes_.erase(set);
    task_by_closing_set_[set] = [] {};
    apply_thread_.lend(set, [this, set, held = table_by_set_.extract(set)](
                                std::unique_ptr<replica::SetState> lent) mutable {
        loader_thread_.run([this, set, table = std::move(held), state = std::move(lent)]() mutable {
            state.reset();
            table = {};
            replica_measurements_.update_size_and_load(
                set, [](ReplicaSizeAndLoad& measured) { measured = {}; });
            post_to_lane_([this, set](Lane&) { task_by_closing_set_.extract(set).mapped()(); });
        });
    });
}

void SetTables::run_when_set_closed(GroupId set, io::Task then) {
    if (const auto closing = task_by_closing_set_.find(set);
        closing != task_by_closing_set_.end()) {
        closing->second = std::move(then);
    } else {
        then();
    }
}

void SetTables::reclaim_split_space(const Lane& lane) {
    for (const auto& [id, own] : lane.sets()) {
        const SplitStatus& split = own->split();
        if (!own->is_mirror() && split.child &&
            std::exchange(table_by_set_.at(id).set_count_at_last_space_reclaim, split.sets) !=
                split.sets) {
            apply_thread_.ask(id, [this, set = id](replica::SetState& state) {
                reclaim_on_apply_thread(set, state);
            });
        }
    }
}

void SetTables::reclaim_on_apply_thread(GroupId set, replica::SetState& state) {
    const auto again = [this, set](Lane&) {
        if (const auto held = table_by_set_.find(set); held != table_by_set_.end()) {
            held->second.set_count_at_last_space_reclaim = 0;
        }
    };
    const SetLayout* layout = state.machine().layout();
    if (layout == nullptr ||
        layout->slots.count(set) == current_sets_.founding_slots().count(set)) {
        return;
    }
    if (state.machine().split().stage == SplitStage::kHalf) {
        post_to_lane_(again);
        return;
    }
    state.store();
    data_directory_.run_on_eraser_thread([this, set, again, slots = layout->slots.count(set)] {
        const std::uint64_t bytes = replica_measurements_.size_and_load_of(set).bytes;
        // The remaining half of the rows is rewritten before the old files are deleted.
        const bool fits = data_directory_.log_disk().free_bytes().value_or(UINT64_MAX) > bytes / 2;
        // During growth this can wait, because further copies need the processor and the disk.
        constexpr std::uint64_t kAmpleCopies = 16;
        const bool can_wait =
            current_sets_.is_growing() && data_directory_.has_disk_space_for(kAmpleCopies * bytes);
        if (!fits || can_wait || !data_directory_.store().shrink_group(set, slots)) {
            post_to_lane_(again);
        }
    });
}

// --- snapshots ---------------------------------------------------------------------------------

template <typename Notify>
void SetTables::post_to_snapshots(GroupId set, Notify notify) {
    post_to_lane_([set, notify = std::move(notify)](Lane& lane) {
        if (SetReplica* held = lane.find_set(set)) {
            notify(held->snapshots());
        }
    });
}

template <typename Task>
void SetTables::run_on_loader(GroupId set, Task task) {
    apply_thread_.ask(
        set, [this, task = std::move(task), &held = table_by_set_.at(set)](replica::SetState&) {
            loader_thread_.run([task, &held] { task(held); });
        });
}

void SetTables::open_snapshot(GroupId group) {
    apply_thread_.ask(group, [](replica::SetState& state) { state.store(); });
    open_parent_snapshot(group, group);
}

void SetTables::open_parent_snapshot(GroupId child, GroupId parent) {
    run_on_loader(child, [this, child, parent](OpenTable& held) {
        held.snapshot = data_directory_.store().snapshot_reader(parent);
        post_to_snapshots(child, [applied = held.snapshot->applied()](SnapshotTransfers& exchange) {
            exchange.on_snapshot_reader_opened(applied);
        });
    });
}

void SetTables::close_snapshot(GroupId group) {
    run_on_loader(group, [](OpenTable& held) { held.snapshot.reset(); });
}

void SetTables::read_snapshot(GroupId group, NodeId to, replica::TransferId transfer,
                              const replica::SnapshotRead& read) {
    // A piece is small, so that heartbeats do not wait behind it on a link.
    static constexpr std::size_t kPieceBytes = 256U << 10;
    run_on_loader(group, [this, group, to, transfer, read](OpenTable& held) {
        if (held.snapshot) {
            post_to_snapshots(
                group,
                [to, transfer, pieces = replica::read_pieces(*held.snapshot, read, kPieceBytes)](
                    SnapshotTransfers& exchange) {
                    exchange.on_snapshot_chunks_read(to, transfer, pieces);
                });
        }
    });
}

void SetTables::take_snapshot(GroupId group, bool begin) {
    run_on_loader(group, [this, group, begin](OpenTable& held) {
        if (held.installer) {
            held.installer->abandon();
            held.installer.reset();
        }
        if (begin) {
            held.installer = data_directory_.store().snapshot_installer(group);
        }
    });
}

void SetTables::add_snapshot(GroupId group, replica::TransferId transfer, std::uint64_t number,
                             const SharedBytes& bytes) {
    run_on_loader(group, [this, group, transfer, number, bytes](OpenTable& held) {
        const bool added = held.installer && add_snapshot_chunk(group, held, bytes.view());
        post_to_snapshots(group, [transfer, number, added](SnapshotTransfers& exchange) {
            exchange.on_received_chunk_stored(transfer, number, added);
        });
    });
}

// No client needs a mirror yet, so its copy stops before low disk space would refuse publishes.
bool SetTables::add_snapshot_chunk(GroupId set, OpenTable& held, std::string_view chunk) {
    if (current_sets_.is_mirror(set)) {
        if (replica_measurements_.size_and_load_of(set).mirror_copy_ran_out_of_disk) {
            return false;
        }
        if (!data_directory_.has_disk_space_for(chunk.size() +
                                                data_directory_.options().disk_reserve_bytes / 4)) {
            replica_measurements_.update_size_and_load(set, [](ReplicaSizeAndLoad& measured) {
                measured.mirror_copy_ran_out_of_disk = true;
            });
            data_directory_.log_line(
                "the copy for the new set " + std::to_string(set.value()) +
                " stops before it reaches store.disk_reserve_bytes: free some space");
            return false;
        }
    }
    return held.installer->add(chunk).has_value();
}

void SetTables::install_snapshot(GroupId group, const raft::SnapshotMeta& meta) {
    apply_thread_.lend(group, [this, group, meta, &held = table_by_set_.at(group)](
                                  std::unique_ptr<replica::SetState> lent) {
        loader_thread_.run([this, group, meta, &held, state = std::move(lent)]() mutable {
            install_on_loader(held, std::move(state), group, meta);
        });
    });
}

// The replica has no usable state until the installation ends, so it retries until there is space.
void SetTables::install_on_loader(OpenTable& held, std::unique_ptr<replica::SetState> state,
                                  GroupId set, const raft::SnapshotMeta& meta) {
    constexpr auto kAgain = std::chrono::milliseconds(100);
    while (!held.installer->finish(meta.index, replica::encode(meta))) {
        if (stopping_) {
            return;
        }
        std::this_thread::sleep_for(kAgain);
    }
    held.installer.reset();
    held.snapshot.reset();
    state->drop();
    auto machine = load_table(set, held);
    if (!machine) {
        data_directory_.exit_as_damaged(machine.error().message);
        return;
    }
    state->replace(std::move(*machine));
    post_to_snapshots(set, [](SnapshotTransfers& exchange) { exchange.on_installed(); });
    apply_thread_.adopt(set, std::move(state));
}

// --- flushes -----------------------------------------------------------------------------------

void SetTables::await_flush(Lane& lane, const std::shared_ptr<void>& token) {
    for (const auto& [set, held] : lane.sets()) {
        awaited_flushes_[set] = AwaitedFlush{held->replica().applied(), token};
    }
}

void SetTables::poll_flush(const std::function<void(Lane&, GroupId)>& flushed) {
    for (const auto& item : awaited_flushes_) {
        // Reading the store may block, so the apply thread does it.
        apply_thread_.ask(item.first, [this, set = item.first, flushed](replica::SetState&) {
            post_to_lane_([this, set, flushed,
                           durable = data_directory_.store().flushed_applied(set)](Lane& lane) {
                const auto awaited = awaited_flushes_.find(set);
                if (awaited != awaited_flushes_.end() && durable >= awaited->second.applied_index) {
                    awaited_flushes_.erase(awaited);
                    table_by_set_.at(set).flushed_index = durable;
                    flushed(lane, set);
                }
            });
        });
    }
}

}  // namespace causeway::node
