#include "cluster/node/control_host.h"

#include <algorithm>
#include <utility>

#include "cluster/members/address.h"
#include "cluster/members/level_mark.h"
#include "cluster/members/sealed_control.h"
#include "cluster/members/whole_file.h"

namespace causeway::node {
namespace {

ControlOptions control_options_of(const DataDirectory& data) {
    // The founders of a cluster hold its sets, so they have both roles.
    constexpr control::Roles kBoth{true, true};
    const NodeOptions& node = data.options();
    ControlOptions options;
    options.self = node.self;
    options.uuid = data.identity().id;
    options.boot = data.identity().boot;
    options.name = node.name;
    options.address = address_text(node.host, node.port);
    options.roles = control::Roles{node.gateway, node.core};
    options.version = node.version;
    options.level = node.level;
    options.finish_upgrade_ms = node.finish_upgrade_ms;
    options.cluster = node.cluster;
    options.sets = node.sets;
    options.voters_per_set = node.voters_per_set;
    options.grow_after_ms = node.growth.after_ms;
    options.hot_load = node.growth.hot_load;
    options.spread_after_ms = node.growth.spread_after_ms;
    options.balance_ms = node.balance_ms;
    options.gateways_leave_ms = node.gateways_leave_ms;
    for (const Member& member : node.members) {
        options.founders.push_back({member.name, address_text(member.host, member.port), kBoth});
    }
    if (node.members.empty() && !data.joined_existing_cluster()) {
        options.founders.push_back({node.name, options.address, kBoth});
    }
    return options;
}

}  // namespace

ControlHost::ControlHost(DataDirectory& data, Clock& clock, io::Loop& loop, GatewayLoops& loops,
                         OutgoingFrames& outgoing, Lanes& lanes)
    : data_directory_(data),
      core_loop_(loop),
      gateway_loops_(loops),
      outgoing_frames_(outgoing),
      lanes_(lanes),
      core_(lanes.options(), clock, *this, lanes),
      control_(control_options_of(data), core_, clock, *this, *this),
      peer_links_(data, core_, control_, outgoing) {
    lanes.attach(core_);
    level_file_.level_on_disk = data.level_on_disk_at_start();
    control_.set_level_marked(level_file_.level_on_disk);
}

OpenResult ControlHost::recover_and_open_links() {
    const auto image = load_control(data_directory_.metadata_files());
    if (!image) {
        return refuse_start(OpenFault::kDamage,
                            data_directory_.options().data_dir + ": " + image.error().message);
    }
    ReplicaRecovery recovery = data_directory_.recovery();
    auto reader = recover_control(recovery, data_directory_.replica_options(control::kControlGroup),
                                  *image, control_.group());
    if (!reader) {
        return data_directory_.open_error_of(reader.error());
    }
    control_log_reader_ = std::move(*reader);
    if (const auto opened = peer_links_.open(core_loop_); !opened) {
        return refuse_start(OpenFault::kNotNow, opened.error().message);
    }
    return {};
}

void ControlHost::watch_model(absl::AnyInvocable<void(const SharedModel&)> watcher) {
    model_watchers_.push_back(std::move(watcher));
    model_watchers_.back()(model_);
}

// --- NodePorts ---------------------------------------------------------------------------------

void ControlHost::append(GroupId, std::uint64_t seq, wal::Batch batch) {
    io::Task synced;
    if (seq != 0) {
        synced = [this, seq] { core_loop_.post([this, seq] { core_.on_appended(seq); }); };
    }
    data_directory_.append(std::move(batch), std::move(synced));
}

void ControlHost::tell_loop(wire::LoopId loop, ToLoop message) {
    gateway_loops_.send_to_loop(loop, std::move(message));
}

void ControlHost::queues_ready(std::vector<std::string> queues) {
    gateway_loops_.queues_ready(std::move(queues));
}

// --- ControlPorts ------------------------------------------------------------------------------

void ControlHost::control_changed(const SharedModel& model) {
    const NodeOptions& options = data_directory_.options();
    // This program was rolled back after the leader checked all versions and before the level rose.
    if (model->level_required > options.level) {
        data_directory_.exit_as_misconfigured(
            program_too_old_message("its cluster", model->level_required, options.level));
    }
    // A key is agreed on only when every member has it, so a node that lacks it has joined or was
    // restarted with other keys. It could not authenticate devices, and must not serve.
    if (const auto followed = options.keys->follow(key_agreement_in(*model)); !followed) {
        data_directory_.exit_as_misconfigured("the cluster " + followed.error().message);
    }
    model_ = model;
    lanes_.sets().update_from(model);
    control_.on_changed();
    if (std::exchange(awaits_level_raise_, control_.awaits_rise()) != control_.awaits_rise()) {
        data_directory_.log_line(awaits_level_raise_ ? std::string(kAwaitsRise)
                                                     : "the control group has upgraded the data");
    }
    update_level_file();
    for (auto& watcher : model_watchers_) {
        watcher(model);
    }
    peer_links_.on_control_state_changed();
}

void ControlHost::open_group(GroupId group, bool to_vote) {
    if (group != control::kControlGroup) {
        core_.tell_lane(group, [&host = lanes_.host_of(group), group, to_vote](Lane&) {
            host.open_empty_replica(group, to_vote);
        });
    } else if (control_.group().replica() == nullptr) {
        control_log_reader_ = std::make_unique<replica::WalReader>(
            data_directory_.wal_writer().log(), group, replica::WalReader::New{});
        control_.group().hold(data_directory_.replica_options(group), {}, *control_log_reader_,
                              control::Machine());
    }
}

void ControlHost::measure(NodeReport& report) {
    report.zone = data_directory_.options().zone;
    const wal::WriterStatus log = data_directory_.wal_writer().status();
    report.log_stalls = log.oldest_pending_ms > 1'000;
    report.log_writes = {log.syncs, log.sync_us};
    report.leaving = data_directory_.options().is_leaving && data_directory_.options().is_leaving();
    if (const auto free_bytes = data_directory_.log_disk().free_bytes()) {
        report.room_bytes =
            *free_bytes - std::min(*free_bytes, data_directory_.options().disk_reserve_bytes);
    }
    for (GroupReport& group : report.groups) {
        const ReplicaSizeAndLoad measured = lanes_.measurements().size_and_load_of(group.group);
        group.bytes = measured.bytes;
        group.load = std::max(measured.loop_load_permille, measured.apply_load_permille);
        if (measured.mirror_copy_ran_out_of_disk && control::is_mirror(*model_, group.group)) {
            report.room_bytes = 0;
        }
    }
}

void ControlHost::reply(std::uint64_t connection, const wire::Reply& reply) {
    peer_links_.reply(connection, reply);
}

// --- the small files ---------------------------------------------------------------------------

// A failed write is only retried, because the log holds the same state.
void ControlHost::save_control(ControlImage image) {
    static constexpr std::uint64_t kSaveAgainMs = 1'000;
    data_directory_.run_on_file_writer([this, image = std::move(image)] {
        const Result<> stored = store_control(data_directory_.metadata_files(), encode(image));
        core_loop_.post([this, stored, image] {
            if (stored) {
                control_.on_saved(image.applied, image.replica);
                return;
            }
            data_directory_.log_line("the control state cannot be saved: " +
                                     stored.error().message);
            save_retry_timer_ =
                std::make_unique<io::Timer>(core_loop_, [this, image] { save_control(image); });
            save_retry_timer_->start(kSaveAgainMs);
        });
    });
}

void ControlHost::update_level_file() {
    const std::uint32_t level = level_for_level_file(
        control_.model(), data_directory_.options().self, level_file_.level_on_disk);
    if (level <= level_file_.level_on_disk || std::exchange(level_file_.write_in_progress, true)) {
        return;
    }
    data_directory_.run_on_file_writer([this, level] {
        const Result<> written =
            write_whole(data_directory_.metadata_files(), kLevelFileName,
                        encode_level_file(level, data_directory_.options().version));
        core_loop_.post([this, level, written] { on_level_file_written(level, written); });
    });
}

void ControlHost::on_level_file_written(std::uint32_t level, const Result<>& written) {
    level_file_.write_in_progress = false;
    level_file_.level_on_disk = written ? level : level_file_.level_on_disk;
    control_.set_level_marked(level_file_.level_on_disk);
    const bool failed_before = std::exchange(level_file_.last_write_failed, !written);
    if (written && data_directory_.identity().boot > 1) {
        data_directory_.log_line("from now on the data needs a program that knows level " +
                                 std::to_string(level));
    } else if (!written && !failed_before) {
        const std::string what = control_.admits_entries()
                                     ? "the upgrade waits"
                                     : "this node neither leads nor follows a set";
        data_directory_.log_line(what + " until " + data_directory_.options().data_dir +
                                 "/level can be written: " + written.error().message);
    }
}

}  // namespace causeway::node
