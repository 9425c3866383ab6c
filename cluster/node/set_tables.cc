#include "cluster/node/set_tables.h"

#include <chrono>
#include <thread>
#include <utility>

#include "core/replica/snapshot_install.h"

namespace causeway::node {

Result<std::unique_ptr<state::Machine>> SetTables::load(GroupId set) {
    return load(set, held_[set]);
}

Result<std::unique_ptr<state::Machine>> SetTables::load(GroupId set, Held& held) {
    held.kv.reset();
    held.kv = data_.store().kv(set);
    auto machine = std::make_unique<state::Machine>(*held.kv);
    if (auto loaded = machine->load(); !loaded) {
        return fail("set " + std::to_string(set.value()) + ": " + loaded.error().message);
    }
    return machine;
}

const replica::WalReader& SetTables::keep(GroupId set, std::unique_ptr<replica::WalReader> reader) {
    return *(held_.at(set).reader = std::move(reader));
}

// What is queued for the apply thread and the loader refers to the Held, so that ends behind it.
void SetTables::close(GroupId set) {
    awaited_.erase(set);
    closing_[set] = [] {};
    apply_.lend(set, [this, set,
                      held = held_.extract(set)](std::unique_ptr<replica::SetState> lent) mutable {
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

void SetTables::shrink(const Lane& lane) {
    for (const auto& [id, own] : lane.sets()) {
        const SplitStatus& split = own->split();
        if (!own->is_mirror() && split.child &&
            std::exchange(held_.at(id).shrunk_in, split.sets) != split.sets) {
            apply_.ask(id, [this, set = id](replica::SetState& state) { shrink(set, state); });
        }
    }
}

// Apply thread.
void SetTables::shrink(GroupId set, replica::SetState& state) {
    const auto again = [this, set](Lane&) {
        if (const auto held = held_.find(set); held != held_.end()) {
            held->second.shrunk_in = 0;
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
        // The half that stays is written anew before the old files go.
        const bool fits = data_.log_disk().free_bytes().value_or(UINT64_MAX) > bytes / 2;
        // The set may split again, and the copies need the processor and the disk.
        constexpr std::uint64_t kAmpleCopies = 16;
        const bool can_wait = sets_.is_growing() && data_.has_room_for(kAmpleCopies * bytes);
        if (!fits || can_wait || !data_.store().shrink_group(set, slots)) {
            to_lane_(again);
        }
    });
}

// --- snapshots ---------------------------------------------------------------------------------

template <typename Tell>
void SetTables::tell_exchange(GroupId set, Tell tell) {
    to_lane_([set, tell = std::move(tell)](Lane& lane) {
        if (SetReplica* held = lane.find_set(set)) {
            tell(held->snapshots());
        }
    });
}

template <typename Task>
void SetTables::on_loader(GroupId set, Task task) {
    apply_.ask(set, [this, task, &held = held_.at(set)](replica::SetState&) {
        loader_.run([task, &held] { task(held); });
    });
}

void SetTables::open_snapshot(GroupId group) {
    apply_.ask(group, [](replica::SetState& state) { state.store(); });
    open_parent_snapshot(group, group);
}

void SetTables::open_parent_snapshot(GroupId child, GroupId parent) {
    on_loader(child, [this, child, parent](Held& held) {
        held.snapshot = data_.store().snapshot_reader(parent);
        tell_exchange(child, [applied = held.snapshot->applied()](SnapshotExchange& exchange) {
            exchange.on_opened(applied);
        });
    });
}

void SetTables::close_snapshot(GroupId group) {
    on_loader(group, [](Held& held) { held.snapshot.reset(); });
}

void SetTables::read_snapshot(GroupId group, NodeId to, replica::TransferId transfer,
                              const replica::SnapshotRead& read) {
    // Small, so that heartbeats do not wait behind it.
    static constexpr std::size_t kPieceBytes = 256U << 10;
    on_loader(group, [this, group, to, transfer, read](Held& held) {
        if (held.snapshot) {
            tell_exchange(
                group,
                [to, transfer, pieces = replica::read_pieces(*held.snapshot, read, kPieceBytes)](
                    SnapshotExchange& exchange) { exchange.on_pieces(to, transfer, pieces); });
        }
    });
}

void SetTables::take_snapshot(GroupId group, bool begin) {
    on_loader(group, [this, group, begin](Held& held) {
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
    on_loader(group, [this, group, transfer, number, bytes](Held& held) {
        const bool added = held.installer && add(group, held, bytes.view());
        tell_exchange(group, [transfer, number, added](SnapshotExchange& exchange) {
            exchange.on_added(transfer, number, added);
        });
    });
}

// Nobody needs a mirror yet, so no publish shall be refused for its sake.
bool SetTables::add(GroupId set, Held& held, std::string_view chunk) {
    if (sets_.is_mirror(set)) {
        if (gauges_.of(set).copy_lacks_room) {
            return false;
        }
        if (!data_.has_room_for(chunk.size() + data_.options().disk_reserve_bytes / 4)) {
            gauges_.change(set, [](SetGauge& gauge) { gauge.copy_lacks_room = true; });
            data_.note("the copy for the new set " + std::to_string(set.value()) +
                       " stops before it reaches store.disk_reserve_bytes: free some space");
            return false;
        }
    }
    return held.installer->add(chunk).has_value();
}

void SetTables::install_snapshot(GroupId group, const raft::SnapshotMeta& meta) {
    apply_.lend(group, [this, group, meta,
                        &held = held_.at(group)](std::unique_ptr<replica::SetState> lent) {
        loader_.run([this, group, meta, &held, state = std::move(lent)]() mutable {
            install(held, std::move(state), group, meta);
        });
    });
}

// Until it is done this replica has no state to go on with: it waits for space.
void SetTables::install(Held& held, std::unique_ptr<replica::SetState> state, GroupId set,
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
        data_.end(machine.error().message);
        return;
    }
    state->replace(std::move(*machine));
    tell_exchange(set, [](SnapshotExchange& exchange) { exchange.on_installed(); });
    apply_.adopt(set, std::move(state));
}

// --- flushes -----------------------------------------------------------------------------------

void SetTables::await_flush(Lane& lane, const std::shared_ptr<void>& token) {
    for (const auto& [set, held] : lane.sets()) {
        awaited_[set] = Awaited{held->replica().applied(), token};
    }
}

void SetTables::look_for_flush(const std::function<void(Lane&, GroupId)>& flushed) {
    for (const auto& item : awaited_) {
        // Reading the store may block, so the apply thread does it.
        apply_.ask(item.first, [this, set = item.first, flushed](replica::SetState&) {
            to_lane_(
                [this, set, flushed, durable = data_.store().flushed_applied(set)](Lane& lane) {
                    const auto awaited = awaited_.find(set);
                    if (awaited != awaited_.end() && durable >= awaited->second.applied) {
                        awaited_.erase(awaited);
                        held_.at(set).flushed = durable;
                        flushed(lane, set);
                    }
                });
        });
    }
}

}  // namespace causeway::node
