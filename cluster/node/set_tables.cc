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
        return fail(loaded.error().message);
    }
    return machine;
}

const replica::WalReader& SetTables::keep(GroupId set, std::unique_ptr<replica::WalReader> reader) {
    return *(held_.at(set).reader = std::move(reader));
}

// What is queued for the apply thread refers to the Held, so that ends there, behind it.
void SetTables::close(GroupId set) {
    awaited_.erase(set);
    apply_.release(set);
    apply_.run_there([held = held_.extract(set)]() mutable { held = {}; });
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

void SetTables::open_snapshot(GroupId group) {
    apply_.ask(group, [this, group, &held = held_.at(group)](replica::SetState& state) {
        state.store();
        held.snapshot = data_.store().snapshot_reader(group);
        tell_exchange(group, [applied = held.snapshot->applied()](SnapshotExchange& exchange) {
            exchange.on_opened(applied);
        });
    });
}

void SetTables::close_snapshot(GroupId group) {
    apply_.ask(group, [&held = held_.at(group)](replica::SetState&) { held.snapshot.reset(); });
}

void SetTables::read_snapshot(GroupId group, NodeId to, replica::TransferId transfer,
                              const replica::SnapshotRead& read) {
    // Small, so that heartbeats do not wait behind it.
    static constexpr std::size_t kPieceBytes = 256U << 10;
    apply_.ask(
        group, [this, group, to, transfer, read, &held = held_.at(group)](replica::SetState&) {
            if (held.snapshot) {
                auto pieces = replica::read_pieces(*held.snapshot, read, kPieceBytes);
                tell_exchange(
                    group, [to, transfer, pieces = std::move(pieces)](SnapshotExchange& exchange) {
                        exchange.on_pieces(to, transfer, pieces);
                    });
            }
        });
}

void SetTables::take_snapshot(GroupId group, bool begin) {
    apply_.ask(group, [this, group, begin, &held = held_.at(group)](replica::SetState&) {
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
    apply_.ask(
        group, [this, group, transfer, number, bytes, &held = held_.at(group)](replica::SetState&) {
            const bool added = held.installer && held.installer->add(bytes.view()).has_value();
            tell_exchange(group, [transfer, number, added](SnapshotExchange& exchange) {
                exchange.on_added(transfer, number, added);
            });
        });
}

void SetTables::install_snapshot(GroupId group, const raft::SnapshotMeta& meta) {
    apply_.ask(group, [this, group, meta, &held = held_.at(group)](replica::SetState& state) {
        install(held, state, group, meta);
    });
}

// Apply thread. Until it is done this replica has no state to go on with: it waits for space.
void SetTables::install(Held& held, replica::SetState& state, GroupId set,
                        const raft::SnapshotMeta& meta) {
    constexpr auto kAgain = std::chrono::milliseconds(100);
    state.finish();
    state.store();
    while (!held.installer->finish(meta.index, replica::encode(meta))) {
        if (stopping_) {
            return;
        }
        std::this_thread::sleep_for(kAgain);
    }
    held.installer.reset();
    held.snapshot.reset();
    state.drop();
    auto machine = load(set, held);
    if (!machine) {
        data_.end(machine.error().message);
        return;
    }
    state.replace(std::move(*machine));
    tell_exchange(set, [](SnapshotExchange& exchange) { exchange.on_installed(); });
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
