#include "gateway/admin/backup/recover.h"

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <utility>

#include "cluster/members/address.h"
#include "cluster/members/control.h"
#include "cluster/members/control_image.h"
#include "cluster/members/identity.h"
#include "cluster/members/level_mark.h"
#include "core/replica/snapshot_install.h"
#include "core/state/broken_split.h"
#include "gateway/admin/backup/files.h"
#include "gateway/admin/backup/replacement.h"
#include "gateway/admin/backup/standby_sets.h"
#include "gateway/admin/backup/survivors.h"

namespace causeway::backup {
namespace {

// More nodes than can have joined the old cluster without this one hearing of it.
constexpr std::uint64_t kSkippedNodes = 100;
constexpr std::string_view kWithoutSets =
    ": name the data directories of the other survivors with --with, or restore a backup; with "
    "--empty-missing-sets the cluster goes on without the sessions, messages and "
    "devices that were there";

std::string names_of(const std::vector<NodeId>& ids, const control::Model& model) {
    std::string names;
    for (const NodeId id : ids) {
        if (const auto node = model.nodes.find(id); node != model.nodes.end()) {
            names += (names.empty() ? "" : ", ") + node->second.name;
        }
    }
    return names;
}

Result<> check_alone(const control::Model& model, const node::NodeOptions& node) {
    if (!control::was_always_alone(model)) {
        return fail(node.data_dir +
                    " has been in a cluster with other nodes, which grows by `causeway cluster "
                    "join`; if they are lost for good, see `causeway cluster recover --help`");
    }
    if (node.sets != control::founding_sets(model)) {
        return fail("cluster.sets is " + std::to_string(node.sets) +
                    ", but it must stay what the hub began with: set it to " +
                    std::to_string(control::founding_sets(model)));
    }
    return {};
}

Result<> check_campus(const control::Campus& campus, const RecoverOptions& options) {
    if (control::serves(campus) || (campus.cut.generation != 0 && options.other_is_down)) {
        return {};
    }
    return fail(options.node.data_dir + " belongs to a campus that does not serve" +
                (campus.cut.generation == 0 ? ", and has no whole copy yet" : "") +
                ": found that campus anew in empty directories, and let it follow " + campus.other +
                (campus.cut.generation == 0
                     ? ""
                     : "; only if that is down, promote this copy with `causeway cluster recover "
                       "--other-is-down`"));
}

std::string survivors_lack(const RecoverOptions& options) {
    return options.survivors.empty() ? options.node.name + " has no replica of "
                                     : "no survivor has a replica of ";
}

Result<> check_sets(const Survivors& survivors, const RecoverOptions& options) {
    const control::Model& model = survivors.model();
    std::string missing;
    std::uint32_t held = 0;
    for (const auto& [set, members] : model.groups) {
        if (set == control::kControlGroup || model.slots.count(set) == 0) {
            continue;
        }
        if (survivors.of_set(set) != nullptr) {
            ++held;
            continue;
        }
        const std::string holders = names_of(members.voters, model);
        missing += (missing.empty() ? "set " : ", set ") + std::to_string(set.value()) +
                   (holders.empty() ? "" : " (it was on " + holders + ")");
    }
    if (held == 0 || !options.node.core) {
        return fail(options.node.name + " holds no set: take another node that is left, or " +
                    "restore a backup");
    }
    if (!missing.empty() && !options.empty_missing_sets) {
        return fail(survivors_lack(options) + missing + std::string(kWithoutSets));
    }
    return {};
}

// Writes the data of the new cluster's only node into an empty folder.
class Refounder {
public:
    Refounder(const Survivors& survivors, const RecoverOptions& options, std::string folder)
        : survivors_(survivors),
          options_(options),
          folder_(std::move(folder)),
          store_(folder_ + "/store", "a copy of the data") {}

    Result<Findings> run() {
        const control::Model& old = survivors_.model();
        for (const auto& [id, node] : old.nodes) {
            if (id != own_id_) {
                findings_.others.push_back(node.name);
            }
            if (node.roles.core && !survivors_.includes(node)) {
                findings_.absent.push_back(node.name);
            }
        }
        findings_.control_last = old.applied;
        findings_.active_rules = old.active_rules;
        findings_.control_may_have_left = old.nodes.size() > old.voters_per_set;
        findings_.control_whole = survivors_.are_majority_of(control::kControlGroup);
        if (!control::serves(old.campus)) {
            findings_.other_campus = old.campus.other;
            promotion_ = {old.campus.cut, options_.node.random | 1U,
                          options_.now_ms + options_.node.campus.grace_ms};
        }
        return store_.open(options_.fatal)
            .and_then([this] { return take_sets(); })
            .and_then([this] { return judge_sets(); })
            .and_then([this] { return finish_sets(); })
            .and_then([this] { return open_folder(folder_); })
            .and_then([this](const auto& files) { return write_node(*files); })
            .map(power_may_fail)
            .map([this] { return std::move(findings_); });
    }

private:
    struct Set {
        std::unique_ptr<state::Kv> kv;
        std::unique_ptr<state::Machine> machine;
    };

    // The newest layout that the control state or any set has is the one that holds.
    Result<> take_sets() {
        std::vector<GroupId> ids = slots_.sets();
        for (std::size_t i = 0; i < ids.size(); ++i) {
            if (auto taken = take_set(ids[i]).map(power_may_fail); !taken) {
                return taken;
            }
            const state::Machine& machine = *sets_.at(ids[i]).machine;
            if (machine.split().sets > slots_.sets().size()) {
                slots_ = machine.layout()->slots;
            }
            std::vector<GroupId> named = slots_.sets();
            named.push_back(machine.split().child);
            named.push_back(survivors_.model().growth.split.child);
            for (const GroupId id : named) {
                if (id && std::ranges::count(ids, id) == 0) {
                    ids.push_back(id);
                }
            }
        }
        last_id_ = std::ranges::max(ids);
        for (const GroupId id : ids) {
            if (slots_.count(id) == 0) {
                drop_set(id);  // a child that never got its slots
            }
        }
        return {};
    }

    void drop_set(GroupId id) {
        sets_.erase(id);
        store_->erase_group(id);
    }

    Result<> load_set(GroupId id) {
        Set& set = sets_[id];
        set.kv = store_->kv(id);
        set.machine = std::make_unique<state::Machine>(*set.kv);
        return set.machine->load();
    }

    [[nodiscard]] bool has_grown() const {
        return slots_.sets().size() > control::founding_sets(survivors_.model());
    }

    Result<> judge_sets() {
        const auto& groups = survivors_.model().groups;
        for (const GroupId id : slots_.sets()) {
            if (has_grown() && !state::can_finish_split_to_layout(*sets_.at(id).machine, slots_)) {
                if (!options_.empty_missing_sets) {
                    return fail(survivors_lack(options_) + "set " + std::to_string(id.value()) +
                                " that has followed the last splits" + std::string(kWithoutSets));
                }
                drop_set(id);
                CW_CHECK(load_set(id).has_value(), "an empty table cannot be damaged");
            }
            const std::vector<NodeId> voters =
                groups.contains(id) ? groups.at(id).voters : std::vector<NodeId>();
            const Survivor* source = survivors_.of_set(id);
            const NodeId from = source == nullptr ? NodeId{} : survivors_.id_of(*source);
            const bool left_out = !voters.empty() && std::ranges::count(voters, from) == 0;
            const state::Machine& machine = *sets_.at(id).machine;
            findings_.sets.push_back(
                {id, machine.applied(), machine.calendar().date(machine.time()), left_out,
                 survivors_.count() == 1 ? "" : names_of({from}, survivors_.model()),
                 !promotion_ && survivors_.are_majority_of(id)});
        }
        return {};
    }

    Result<> take_set(GroupId id) {
        const Survivor* source = survivors_.of_set(id);
        if (auto copied = source != nullptr ? source->copy_table(id, store_) : Result<>();
            !copied) {
            return copied;
        }
        auto done = load_set(id);
        const Set& set = sets_.at(id);
        if (done && source != nullptr) {
            done = source->perform_log(id, *set.machine, *set.kv, store_).and_then([&] {
                const GroupId parent = set.machine->split().parent;
                const Survivor* of_parent = parent ? survivors_.of_set(parent) : nullptr;
                return (of_parent != nullptr ? of_parent : source)
                    ->follow_parent(*set.machine, *set.kv, store_);
            });
        }
        if (done && promotion_) {
            done = promote(id);
        }
        level_ = std::max(level_, sets_.at(id).machine->limits().level);
        if (done && level_ > options_.node.level) {
            return fail(node::program_too_old_message("the data in " + options_.node.data_dir,
                                                      level_, options_.node.level));
        }
        return done;
    }

    // A replica may have no whole table yet, and its set then counts as missing.
    Result<> promote(GroupId id) {
        const Set& set = sets_.at(id);
        const auto commit = [&] {
            return store_.check_space().and_then(
                [&] { return store_.commit(*set.machine, *set.kv); });
        };
        auto done = promote_offline(id, *set.machine, *promotion_, commit);
        if (done && set.machine->campus().standby) {
            if (slots_.count(id) != 0 && !options_.empty_missing_sets) {
                return fail(survivors_lack(options_) + "set " + std::to_string(id.value()) +
                            " that has its whole copy" + std::string(kWithoutSets));
            }
            drop_set(id);
            return load_set(id);
        }
        return done;
    }

    // The sets of a hub that was alone are of one moment, and nobody else has given out numbers.
    Result<> finish_sets() {
        if (!options_.grow) {
            std::vector<state::Machine*> machines;
            machines.reserve(sets_.size());
            for (const auto& [id, set] : sets_) {
                machines.push_back(set.machine.get());
            }
            findings_.missed = state::reconcile_recovered_sets(
                machines, state::kSkippedNumbers, has_grown() ? &slots_ : nullptr, options_.now_ms);
        }
        for (const auto& [id, set] : sets_) {
            if (auto committed = store_.commit(*set.machine, *set.kv); !committed) {
                return committed;
            }
        }
        return store_.flush();
    }

    [[nodiscard]] control::Machine new_control(const node::Identity& identity) const {
        const node::NodeOptions& own = options_.node;
        control::Machine machine = survivors_.of_control().control();
        control::Refounding how;
        how.id = own_id_;
        if (promotion_) {
            how.promoted_to = promotion_->cut;
            how.era = promotion_->era;
        }
        how.node = {node::uuid_text(identity.id), own.name, node::address_text(own.host, own.port),
                    control::Roles{own.gateway, own.core}, ""};
        how.cluster = own.cluster;
        how.voters_per_set = options_.grow ? own.voters_per_set : machine.model().voters_per_set;
        how.level = level_;
        how.skipped_nodes = options_.grow ? 0 : kSkippedNodes;
        how.skipped_revisions = options_.grow ? 0 : state::kSkippedNumbers;
        machine.take_layout(slots_, last_id_);
        machine.refound(how);
        return machine;
    }

    // The node counts as one that joined: it founds nothing, whatever cluster.nodes lists.
    Result<> write_node(wal::Disk& files) const {
        const auto identity = node::load_identity(files, folder_, options_.node.random);
        if (!identity) {
            return tl::unexpected(identity.error());
        }
        const control::Machine machine = new_control(*identity);
        const node::ControlImage image{true, machine.model().applied, "", machine.snapshot()};
        return node::store_control(files, node::encode(image))
            .and_then([&] { return node::store_membership(files, {own_id_, true}); })
            .and_then([this] { return open_folder(folder_ + "/wal"); })
            .and_then([&](const auto& disk) { return write_log(*disk, *identity, image.applied); });
    }

    // Each group begins behind a snapshot, so that those who join are sent its whole state.
    Result<> write_log(wal::Disk& disk, const node::Identity& identity, Index control_at) const {
        wal::LogOptions options = options_.node.log;
        options.log_id = identity.id;
        const auto log = wal::Log::open(disk, options);
        auto done = log.map([](const auto&) {});
        std::vector<GroupId> groups = slots_.sets();
        groups.insert(groups.begin(), control::kControlGroup);
        for (auto group = groups.begin(); done && group != groups.end(); ++group) {
            raft::SnapshotMeta meta{
                *group ? sets_.at(*group).machine->applied() : control_at, Term(1), {}};
            meta.configuration.voters.push_back(own_id_);
            const auto batch =
                replica::unrecorded_snapshot(*group, std::nullopt, replica::encode(meta));
            done = (*log)->stage(**batch).map([](wal::Epoch) {});
        }
        return done.and_then([&log] { return (*log)->commit(); })
            .map_error([this](const wal::LogError& error) {
                return error.fault == wal::LogFault::kNoSpace
                           ? store_.full().value()
                           : Error{folder_ + "/wal cannot be written: " + error.text()};
            });
    }

    const Survivors& survivors_;
    NodeId own_id_ = survivors_.own().id();
    const RecoverOptions& options_;
    std::string folder_;
    NewStore store_;
    std::map<GroupId, Set> sets_;
    SlotMap slots_ = survivors_.model().slots;
    std::optional<OfflinePromotion> promotion_;
    GroupId last_id_;          // that any split has used
    std::uint32_t level_ = 0;  // The highest of the sets: the control state may be behind them.
    Findings findings_;
};

Result<Findings> build(wal::Disk& files, const RecoverOptions& options, const std::string& folder) {
    // Opening the old store writes to it, too.
    const auto survivors = NewStore(folder, "a copy of the data").check_space().and_then([&] {
        return Survivors::open(files, options.node, options.survivors, options.fatal);
    });
    if (!survivors) {
        return tl::unexpected(survivors.error());
    }
    const control::Model& model = survivors->model();
    return (options.grow ? check_alone(model, options.node) : Result<>())
        .and_then([&] { return check_campus(model.campus, options); })
        .and_then([&] { return check_sets(*survivors, options); })
        .and_then([&] { return Refounder(*survivors, options, folder).run(); });
}

}  // namespace

Result<Recovered> recover(const RecoverOptions& options) {
    const auto files = lock_data(options.node.data_dir);
    if (!files) {
        return tl::unexpected(files.error());
    }
    Replacement replacement(options.node.data_dir, **files);
    if (replacement.is_committed()) {
        return replacement.finish().map([] { return Recovered::kResumed; });
    }
    const auto findings = replacement.begin().and_then(
        [&](const std::string& folder) { return build(**files, options, folder); });
    if (!findings || !options.agrees(*findings)) {
        replacement.abandon();
        return findings.map([](const Findings&) { return Recovered::kDeclined; });
    }
    return replacement.commit().and_then([&] { return replacement.finish(); }).map([] {
        return Recovered::kDone;
    });
}

}  // namespace causeway::backup
