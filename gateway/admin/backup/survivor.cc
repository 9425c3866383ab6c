#include "gateway/admin/backup/survivor.h"

#include <optional>
#include <utility>

#include "cluster/members/control.h"
#include "cluster/members/control_image.h"
#include "cluster/members/identity.h"
#include "cluster/members/level_mark.h"
#include "cluster/members/replica_eraser.h"
#include "cluster/members/whole_file.h"
#include "core/replica/snapshot_install.h"
#include "core/replica/wal_reader.h"
#include "gateway/admin/backup/files.h"

namespace causeway::backup {
namespace {

constexpr std::size_t kCopiedBytes = 1U << 20;

bool is_command(const wal::Entry& entry) {
    return static_cast<raft::EntryKind>(entry.flags) == raft::EntryKind::kCommand;
}

tl::unexpected<Error> unusable(const std::string& why) {
    return fail(why + "; take another node that is left, or restore a backup");
}

Result<> check_mark(wal::Disk& files, const node::NodeOptions& node) {
    return node::read_whole(files, node::kLevelFileName)
        .and_then([&node](const std::optional<std::string>& text) -> Result<> {
            return text ? node::check_level_file(*text, node.data_dir, node.level).map([](auto) {})
                        : Result<>();
        });
}

}  // namespace

Result<std::unique_ptr<Survivor>> Survivor::open(wal::Disk& files, const node::NodeOptions& node,
                                                 const Fatal& fatal) {
    auto survivor = std::make_unique<Survivor>();
    const auto opened = check_mark(files, node)
                            .and_then([&] { return survivor->open_log(files, node); })
                            .and_then([&] { return survivor->read_control(files); });
    if (!opened) {
        return tl::unexpected(opened.error());
    }
    const control::Model& model = survivor->control_.model();
    if (model.cluster_id.empty()) {
        return fail(node.data_dir + " holds no cluster: its node has never served");
    }
    if (model.level_required > node.level) {
        return fail(node::program_too_old_message("the data in " + node.data_dir,
                                                  model.level_required, node.level));
    }
    auto store = open_store(node.data_dir + "/store", fatal);
    if (!store) {
        return tl::unexpected(store.error());
    }
    survivor->store_ = std::move(*store);
    return survivor;
}

Result<> Survivor::open_log(wal::Disk& files, const node::NodeOptions& node) {
    const auto membership = node::load_membership(files);
    const auto identity = node::read_identity(files, node.data_dir, node.random);
    if (!membership || !identity) {
        return tl::unexpected(membership ? identity.error() : membership.error());
    }
    id_ = membership->value_or(node::Membership{node.self}).self;
    uuid_ = node::uuid_text(identity->id);
    auto folder = open_folder(node.data_dir + "/wal");
    if (!folder) {
        return tl::unexpected(folder.error());
    }
    log_folder_ = std::move(*folder);
    wal::LogOptions options = node.log;
    options.log_id = identity->id;
    auto log = wal::Log::open(*log_folder_, options);
    if (!log) {
        const std::string why = "the write-ahead log in " + node.data_dir +
                                "/wal cannot be used: " + log.error().text();
        return log.error().fault == wal::LogFault::kCorrupt ? unusable(why) : fail(why);
    }
    log_ = std::move(*log);
    return {};
}

// The image is either the state of the node's own replica, or a copy of another node's. Beside a
// copy there may be the log of a replica that has only just begun.
Result<> Survivor::read_control(wal::Disk& files) {
    const auto loaded = node::load_control(files);
    if (!loaded) {
        return tl::unexpected(loaded.error());
    }
    const node::ControlImage image = loaded->value_or(node::ControlImage{});
    if (*loaded && !control_.restore(image.state)) {
        return fail("the file control is of a version that this program cannot read");
    }
    control_origin_ = image.origin;
    control::Machine own = image.replica ? control_ : control::Machine();
    auto done = read_log(control::kControlGroup, own.model().applied, image.origin,
                         [&own](const std::vector<wal::Entry>& entries) {
                             for (const wal::Entry& entry : entries) {
                                 if (is_command(entry)) {
                                     own.apply(entry.index, entry.payload.view());
                                 } else {
                                     own.advance(entry.index);
                                 }
                             }
                             return Result<>();
                         });
    if (own.model().applied > control_.model().applied) {
        control_ = std::move(own);
    }
    return done;
}

Result<> Survivor::read_log(GroupId group, Index applied, std::string_view origin,
                            const TakeEntries& take) const {
    const auto summary = replica::summary_of(*log_, group);
    const auto installed = replica::unrecorded_snapshot(group, summary, origin);
    if (!installed) {
        return tl::unexpected(installed.error());
    }
    if (!summary || *installed) {
        return {};  // A snapshot replaces all entries, also those beyond it.
    }
    for (Index next = applied.next(); next <= summary->last;) {
        const auto entries = log_->read(group, next, kCopiedBytes);
        if (!entries) {
            return unusable("entry " + std::to_string(next.value()) + " of set " +
                            std::to_string(group.value()) +
                            " is not in the stored state and cannot be read from the log: " +
                            entries.error().text());
        }
        if (auto taken = take(*entries); !taken) {
            return taken;
        }
        next = entries->back().index.next();
    }
    return {};
}

// What the store has of a set that the log has forgotten is half erased. A replica that is being
// refilled lacks what it once confirmed.
bool Survivor::holds(GroupId set) const {
    const auto summary = replica::summary_of(*log_, set);
    const auto erased = node::ReplicaEraser::erased_log_end(set, log_->groups());
    return summary && (summary->last || store_->flushed_applied(set)) && erased &&
           end_of(set) >= std::pair(erased->term, erased->index);
}

std::pair<Term, Index> Survivor::end_of(GroupId group) const {
    const auto summary = replica::summary_of(*log_, group);
    const std::string origin = group ? store_->snapshot_meta(group) : control_origin_;
    if (const auto installed = replica::unrecorded_snapshot(group, summary, origin);
        installed && *installed && (*installed)->compaction) {
        return {(*installed)->compaction->term, (*installed)->compaction->index};
    }
    return summary ? std::pair(summary->last_term, summary->last) : std::pair<Term, Index>();
}

Result<> Survivor::copy_table(GroupId set, NewStore& to) const {
    const auto reader = store_->snapshot_reader(set);
    const auto installer = to->snapshot_installer(set);
    std::string chunk;
    for (bool more = true; more;) {
        more = reader->next(chunk, kCopiedBytes);
        if (auto added = to.check_space().and_then([&] { return installer->add(chunk); }); !added) {
            return to->status().out_of_space ? to.full() : added;
        }
    }
    // It need not be durable yet, so only the applied index tells whether it is in place.
    (void)installer->finish(reader->applied(), "");
    const bool whole = !to->status().out_of_space && to->kv(set)->applied() == reader->applied();
    return whole ? Result<>() : to.full();
}

Result<> Survivor::perform_log(GroupId set, state::Machine& machine, const state::Kv& kv,
                               const NewStore& in) const {
    const auto perform = [&](const std::vector<wal::Entry>& entries) {
        state::Outputs outputs;  // Their connections are gone.
        for (const wal::Entry& entry : entries) {
            machine.apply(entry.index, is_command(entry) ? entry.payload : SharedBytes{}, outputs);
            outputs.clear();
        }
        return in.check_space().and_then([&] { return in.commit(machine, kv); });
    };
    return read_log(set, machine.applied(), store_->snapshot_meta(set), perform);
}

Result<> Survivor::follow_parent(state::Machine& mirror, const state::Kv& kv,
                                 const NewStore& in) const {
    for (SplitStatus at = mirror.split(); at.stage == SplitStage::kMirror; at = mirror.split()) {
        const auto entries = log_->read(at.parent, at.followed.next(), kCopiedBytes);
        if (!entries || entries->empty()) {
            break;
        }
        std::string own;
        begin_entry(mirror.time(), own);
        for (const wal::Entry& entry : *entries) {
            std::string command;
            encode(CommandHeader{},
                   Follow{entry.index, is_command(entry) ? entry.payload.view() : ""}, command);
            append_frame(command, own);
        }
        state::Outputs outputs;
        mirror.apply(mirror.applied().next(), SharedBytes::copy(own), outputs);
        if (auto done = in.check_space().and_then([&] { return in.commit(mirror, kv); }); !done) {
            return done;
        }
    }
    return {};
}

}  // namespace causeway::backup
