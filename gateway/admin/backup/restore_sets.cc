#include "gateway/admin/backup/restore_sets.h"

#include "cluster/backup/backup_parts.h"
#include "core/base/encoding.h"
#include "core/replica/snapshot_install.h"
#include "gateway/admin/backup/files.h"

namespace causeway::backup {
namespace {

GroupId group_of(const node::SetInBackupCut& set) {
    return GroupId(static_cast<std::uint32_t>(set.set));
}

// Skipping numbers is a step of its own.
std::uint64_t restored_index(const node::SetInBackupCut& set) { return set.index + 1; }

}  // namespace

std::string origin_at(std::uint64_t index, std::size_t nodes) {
    raft::SnapshotMeta meta{Index(index), Term(1), {}};
    for (std::uint64_t id = 1; id <= nodes; ++id) {
        meta.configuration.voters.emplace_back(id);
    }
    return replica::encode(meta);
}

Result<> SetsRestorer::add(const node::SetInBackupCut& set, std::string_view piece, bool last) {
    auto done = store_.check_space();
    if (done && set.incremental_base_index != 0 && !machine_) {
        done = load(set);
    }
    if (done) {
        done = set.incremental_base_index == 0 ? add_state(set, piece, last) : add_log(piece);
    }
    if (last) {
        installer_.reset();
        machine_.reset();
        kv_.reset();
    }
    power_may_fail();
    return done.map_error([&set](const Error& error) {
        return Error{node::part_name_of(set) + ": " + error.message};
    });
}

Result<> SetsRestorer::add_state(const node::SetInBackupCut& set, std::string_view piece,
                                 bool last) {
    if (!installer_) {
        installer_ = store_->snapshot_installer(group_of(set));
    }
    if (auto added = installer_->add(piece); !added) {
        return store_->status().out_of_space ? store_.full() : added;
    }
    if (last) {
        // It need not be durable yet, and finish() finds out whether it is in place.
        (void)installer_->finish(
            Index(set.index), origin_at(restored_index(*node::find_set(last_, set.set)), nodes_));
    }
    return store_->status().out_of_space ? store_.full() : Result<>();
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
    return store_.commit(*machine_, *kv_);
}

Result<> SetsRestorer::load(const node::SetInBackupCut& set) {
    machine_.reset();
    kv_ = store_->kv(group_of(set));
    machine_ = std::make_unique<state::Machine>(*kv_);
    return machine_->load();
}

Result<> SetsRestorer::finish(std::optional<std::uint64_t> offset_leap) {
    for (auto set = last_.sets.begin() + 1; set != last_.sets.end(); ++set) {
        if (auto loaded = load(*set); !loaded) {
            return loaded;
        }
        if (machine_->applied() != Index(set->index) ||
            node::count_content(*machine_) != set->content) {
            return fail("set " + std::to_string(set->set) + " does not hold what backup " +
                        last_.id + " says of it: take an earlier backup");
        }
        if (const SetLayout* layout = machine_->layout()) {
            slots_ = layout->slots;
        }
        machine_->skip_numbers(Index(restored_index(*set)), state::kSkippedNumbers, offset_leap);
        if (auto committed = store_.commit(*machine_, *kv_); !committed) {
            return committed;
        }
    }
    power_may_fail();
    return store_.flush().map(power_may_fail);
}

}  // namespace causeway::backup
