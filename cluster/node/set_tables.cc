#include "cluster/node/set_tables.h"

#include <chrono>
#include <thread>
#include <utility>

#include "core/replica/snapshot_install.h"

namespace causeway::node {

Result<std::unique_ptr<state::Machine>> SetTables::load(GroupId set) {
    return load(set, tables_[set]);
}

Result<std::unique_ptr<state::Machine>> SetTables::load(GroupId set, OpenTable& held) {
    held.kv.reset();
    held.kv = data_.store().kv(set);
    auto machine = std::make_unique<state::Machine>(*held.kv);
    if (auto loaded = machine->load(); !loaded) {
        return fail("set " + std::to_string(set.value()) + ": " + loaded.error().message);
    }
    return machine;
}

const replica::WalReader& SetTables::keep_reader(GroupId set,
                                                 std::unique_ptr<replica::WalReader> reader) {
    return *(tables_.at(set).reader = std::move(reader));
}

// Tasks on the apply thread and the loader refer to the OpenTable, so it is destroyed after them.
void SetTables::close(GroupId set) {
    awaited_.erase(set);
    closing_[set] = [] {};
    apply_.lend(set, [this, set, held = tables_.extract(set)](
                         std::unique_ptr<replica::SetState> lent) mutable {
        loader_.run([this, set, table = std::move(held), state = std::move(lent)]() mutable {
            state.reset();
            table = {};
            gauges_.change(set, [](SetGauge& gauge) { gauge = {}; });
            to_lane_([this, set](Lane&) { closing_.extract(set).mapped()(); });
        });
    });
}

void SetTables::when_closed(GroupId set, io::Task then) {
    if (const auto closing = closing_.find(set); closing != closing_.end()) {
        closing->second = std::move(then);
    } else {
        then();
    }
}

void SetTables::reclaim_split_space(const Lane& lane) {
    for (const auto& [id, own] : lane.sets()) {
        const SplitStatus& split = own->split();
        if (!own->is_mirror() && split.child &&
            std::exchange(tables_.at(id).reclaimed_at, split.sets) != split.sets) {
            apply_.ask(id, [this, set = id](replica::SetState& state) {
                reclaim_split_space(set, state);
            });
        }
    }
}

// This overload runs on the apply thread.
void SetTables::reclaim_split_space(GroupId set, replica::SetState& state) {
    const auto again = [this, set](Lane&) {
        if (const auto held = tables_.find(set); held != tables_.end()) {
            held->second.reclaimed_at = 0;
        }
    };
    const SetLayout* layout = state.machine().layout();
    if (layout == nullptr || layout->slots.count(set) == sets_.founding_slots().count(set)) {
        return;
    }
    if (state.machine().split().stage == SplitStage::kHalf) {
        to_lane_(again);
        return;
    }
    state.store();
    data_.run_on_eraser([this, set, again, slots = layout->slots.count(set)] {
        const std::uint64_t bytes = gauges_.of(set).bytes;
        // The remaining half of the rows is rewritten before the old files are deleted.
        const bool fits = data_.log_disk().free_bytes().value_or(UINT64_MAX) > bytes / 2;
        // During growth this can wait, because further copies need the processor and the disk.
        constexpr std::uint64_t kAmpleCopies = 16;
        const bool can_wait = sets_.is_growing() && data_.has_capacity_for(kAmpleCopies * bytes);
        if (!fits || can_wait || !data_.store().shrink_group(set, slots)) {
            to_lane_(again);
        }
    });
}

// --- snapshots ---------------------------------------------------------------------------------

template <typename Notify>
void SetTables::post_to_exchange(GroupId set, Notify notify) {
    to_lane_([set, notify = std::move(notify)](Lane& lane) {
        if (SetReplica* held = lane.find_set(set)) {
            notify(held->snapshots());
        }
    });
}

template <typename Task>
void SetTables::run_on_loader(GroupId set, Task task) {
    apply_.ask(set, [this, task, &held = tables_.at(set)](replica::SetState&) {
        loader_.run([task, &held] { task(held); });
    });
}

void SetTables::open_snapshot(GroupId group) {
    apply_.ask(group, [](replica::SetState& state) { state.store(); });
    open_parent_snapshot(group, group);
}

void SetTables::open_parent_snapshot(GroupId child, GroupId parent) {
    run_on_loader(child, [this, child, parent](OpenTable& held) {
        held.snapshot = data_.store().snapshot_reader(parent);
        post_to_exchange(child, [applied = held.snapshot->applied()](SnapshotExchange& exchange) {
            exchange.on_opened(applied);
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
            post_to_exchange(
                group,
                [to, transfer, pieces = replica::read_pieces(*held.snapshot, read, kPieceBytes)](
                    SnapshotExchange& exchange) { exchange.on_pieces(to, transfer, pieces); });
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
            held.installer = data_.store().snapshot_installer(group);
        }
    });
}

void SetTables::add_snapshot(GroupId group, replica::TransferId transfer, std::uint64_t number,
                             const SharedBytes& bytes) {
    run_on_loader(group, [this, group, transfer, number, bytes](OpenTable& held) {
        const bool added = held.installer && add_chunk(group, held, bytes.view());
        post_to_exchange(group, [transfer, number, added](SnapshotExchange& exchange) {
            exchange.on_added(transfer, number, added);
        });
    });
}

// No client needs a mirror yet, so its copy stops before low disk space would refuse publishes.
bool SetTables::add_chunk(GroupId set, OpenTable& held, std::string_view chunk) {
    if (sets_.is_mirror(set)) {
        if (gauges_.of(set).copy_lacks_capacity) {
            return false;
        }
        if (!data_.has_capacity_for(chunk.size() + data_.options().disk_reserve_bytes / 4)) {
            gauges_.change(set, [](SetGauge& gauge) { gauge.copy_lacks_capacity = true; });
            data_.log_line("the copy for the new set " + std::to_string(set.value()) +
                           " stops before it reaches store.disk_reserve_bytes: free some space");
            return false;
        }
    }
    return held.installer->add(chunk).has_value();
}

void SetTables::install_snapshot(GroupId group, const raft::SnapshotMeta& meta) {
    apply_.lend(group, [this, group, meta,
                        &held = tables_.at(group)](std::unique_ptr<replica::SetState> lent) {
        loader_.run([this, group, meta, &held, state = std::move(lent)]() mutable {
            install(held, std::move(state), group, meta);
        });
    });
}

// The replica has no usable state until the installation ends, so it retries until there is space.
void SetTables::install(OpenTable& held, std::unique_ptr<replica::SetState> state, GroupId set,
                        const raft::SnapshotMeta& meta) {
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
    auto machine = load(set, held);
    if (!machine) {
        data_.exit_as_damaged(machine.error().message);
        return;
    }
    state->replace(std::move(*machine));
    post_to_exchange(set, [](SnapshotExchange& exchange) { exchange.on_installed(); });
    apply_.adopt(set, std::move(state));
}

// --- flushes -----------------------------------------------------------------------------------

void SetTables::await_flush(Lane& lane, const std::shared_ptr<void>& token) {
    for (const auto& [set, held] : lane.sets()) {
        awaited_[set] = AwaitedFlush{held->replica().applied(), token};
    }
}

void SetTables::poll_flush(const std::function<void(Lane&, GroupId)>& flushed) {
    for (const auto& item : awaited_) {
        // Reading the store may block, so the apply thread does it.
        apply_.ask(item.first, [this, set = item.first, flushed](replica::SetState&) {
            to_lane_(
                [this, set, flushed, durable = data_.store().flushed_applied(set)](Lane& lane) {
                    const auto awaited = awaited_.find(set);
                    if (awaited != awaited_.end() && durable >= awaited->second.applied) {
                        awaited_.erase(awaited);
                        tables_.at(set).flushed = durable;
                        flushed(lane, set);
                    }
                });
        });
    }
}

}  // namespace causeway::node
