#include "cluster/backup/backup_source.h"

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <utility>

#include "cluster/members/whole_file.h"
#include "core/base/encoding.h"

namespace causeway::node {
namespace {

constexpr auto kApplyPauseMax = std::chrono::milliseconds(500);
constexpr std::size_t kReaderTasksMax = 16;
constexpr std::string_view kBackupEndFile = "backup-mark";

SetInBackupCut describe_led_set(const replica::Replica& replica) {
    SetInBackupCut set;
    set.set = replica.group().value();
    set.leader_node = replica.raft().id().value();
    set.term = replica.term().value();
    for (const NodeId voter : replica.raft().configuration().voters) {
        set.voters.push_back(voter.value());
    }
    return set;
}

}  // namespace

// The apply threads wait here during a cut. It times out, so no other node can stall this one.
struct BackupSource::ApplyPauseGate {
    void wait() {
        std::unique_lock lock(mutex);
        opened.wait_for(lock, kApplyPauseMax, [this] { return is_open; });
        is_open = true;
        opened.notify_all();
    }
    // Opens the gate. Returns false if it was open already.
    bool open() {
        const std::lock_guard lock(mutex);
        opened.notify_all();
        return !std::exchange(is_open, true);
    }

    std::mutex mutex;
    std::condition_variable opened;
    bool is_open = false;
};

// A kPause request that waits until every lane has paused its apply thread.
struct BackupSource::PendingApplyPause {
    std::shared_ptr<ApplyPauseGate> pause_gate;
    std::shared_ptr<PartReadersByName> parts;
    bool incremental = false;
    // Only the core loop uses the following members.
    std::size_t lanes_pending = 0;
    BackupCut own;
    CutReplyCallback answered;
};

// If the file with the last backup's end is unreadable, the next backup is a full one.
BackupSource::BackupSource(Dependencies node) : dependencies_(std::move(node)) {
    const auto kept = read_whole(dependencies_.data_directory, kBackupEndFile);
    if (!kept || !*kept || !decode(**kept, incremental_base_request_)) {
        incremental_base_request_ = {};
    }
    reader_thread_.start("backup-reader");
}

void BackupSource::handle_request(const CutRequest& request, CutReplyCallback answered) {
    if (request.kind == CutRequestKind::kOpen) {
        open_cut(request, std::move(answered));
        return;
    }
    if (request.kind == CutRequestKind::kEnd) {
        request.keep_log_for_incremental ? save_incremental_base(request, std::move(answered))
                                         : answered(std::string());
        discard_open_cut(request.cut_id);  // The end is recorded first, so no log is compacted.
        return;
    }
    const auto found = open_cuts_.find(request.cut_id);
    if (found == open_cuts_.end()) {
        answered(fail("it was restarted during the backup, or gave it up as idle"));
        return;
    }
    OpenCut& share = found->second;
    share.last_used_at = dependencies_.core.clock().mono_ms();
    switch (request.kind) {
        case CutRequestKind::kPause:
            return pause_apply_of_led_sets(share, std::move(answered));
        case CutRequestKind::kResume:
            return answered(capture_control_and_resume_apply(share));
        case CutRequestKind::kRead:
            return read_piece(share, request, std::move(answered));
        case CutRequestKind::kKeepAlive:
            return answered(std::string());
        default:
            return answered(fail("its program is too old for this backup: upgrade it"));
    }
}

void BackupSource::open_cut(const CutRequest& request, CutReplyCallback answered) {
    if (open_cuts_.size() >= kOpenCutsMax) {
        answered(fail("too many backups are under way; one that was broken off ends after " +
                      std::to_string(kCutIdleTimeoutMs / 1000) + " s"));
        return;
    }
    OpenCut& share = open_cuts_[request.cut_id];
    share.open_request = request;
    update_incremental_backup_expected();
    share.last_used_at = dependencies_.core.clock().mono_ms();
    run_on_reader_thread(
        [parts = share.parts, files = backup_files_, name = dependencies_.node_name,
         self = dependencies_.core.options().self]() -> Result<std::string> {
            auto found = make_file_parts(files, name);
            if (!found) {
                return tl::unexpected(found.error());
            }
            BackupCut own;
            for (const auto& part : *found) {
                own.files.push_back({self.value(), part.first});
            }
            parts->merge(*found);
            return encode(own);
        },
        std::move(answered));
}

void BackupSource::pause_apply_of_led_sets(OpenCut& share, CutReplyCallback answered) {
    share.pause_gate = std::make_shared<ApplyPauseGate>();
    const auto holding = std::make_shared<PendingApplyPause>(
        PendingApplyPause{share.pause_gate,
                          share.parts,
                          share.open_request.base_backup_id == incremental_base_request_.cut_id,
                          dependencies_.core.options().lanes,
                          {},
                          std::move(answered)});
    dependencies_.core.tell_lanes(
        [this, holding](Lane& lane) { pause_apply_on_lane(lane, holding); });
}

// Only the lane queues entries for its apply thread, so none is applied before the gate opens.
void BackupSource::pause_apply_on_lane(Lane& lane,
                                       const std::shared_ptr<PendingApplyPause>& holding) {
    auto sets = std::make_shared<std::vector<SetInBackupCut>>();
    const auto report = [this, holding, sets] {
        dependencies_.loop.post([holding, sets] {
            std::vector<SetInBackupCut>& all = holding->own.sets;
            all.insert(all.end(), sets->begin(), sets->end());
            if (--holding->lanes_pending == 0) {
                std::ranges::sort(all, {}, &SetInBackupCut::set);
                std::exchange(holding->answered, nullptr)(encode(holding->own));
            }
        });
    };
    if (lane.sets().empty()) {
        report();
        return;
    }
    replica::ApplyThread& apply = dependencies_.apply_thread_of(lane.sets().begin()->first);
    for (const auto& [id, held] : lane.sets()) {
        if (!held->serving()) {
            continue;
        }
        SetInBackupCut set = describe_led_set(held->replica());
        set.incremental_base_index = holding->incremental ? last_backup_index(*held) : 0;
        apply.ask(id, [this, id = id, sets, set,
                       parts = holding->parts](replica::SetState& state) mutable {
            state.finish();
            const SplitStatus split = state.machine().split();
            if (split.stage == SplitStage::kMirror) {
                return;
            }
            state.store();
            set.index = state.machine().applied().value();
            set.content = count_content(state.machine());
            set.set_count = split.sets;
            add_part(std::move(parts), part_name_of(set),
                     set.incremental_base_index == 0
                         ? make_state_part(dependencies_.store.snapshot_reader(id))
                         : make_log_part(dependencies_.log, set));
            sets->push_back(std::move(set));
        });
    }
    apply.run_there([holding, report] {
        report();
        holding->pause_gate->wait();
    });
}

// The control state is captured after the sets, so it has every product and level that they use.
Result<std::string> BackupSource::capture_control_and_resume_apply(OpenCut& share) {
    if (share.pause_gate && !share.pause_gate->open()) {
        return fail("it could not wait any longer for a slower node");
    }
    BackupCut own;
    if (ControlGroup& group = dependencies_.control.group(); group.serving()) {
        SetInBackupCut& set = own.sets.emplace_back(describe_led_set(*group.replica()));
        set.index = group.model().applied.value();
        set.content.format_level = group.model().level_required;
        add_part(share.parts, part_name_of(set), make_text_part(group.newest().snapshot()));
    }
    return encode(own);
}

void BackupSource::read_piece(const OpenCut& share, const CutRequest& request,
                              CutReplyCallback answered) {
    run_on_reader_thread(
        [parts = share.parts, name = request.part_name,
         at = request.piece_position]() -> Result<std::string> {
            const auto part = parts->find(name);
            if (part == parts->end()) {
                return fail("it has no part " + name);
            }
            return part->second(at).map([](const BackupPartPiece& piece) {
                std::string answer;
                ByteWriter(answer).u64(piece.next_position);
                answer += piece.bytes;
                return answer;
            });
        },
        std::move(answered));
}

void BackupSource::save_incremental_base(const CutRequest& request, CutReplyCallback answered) {
    {
        const std::lock_guard lock(mutex_);
        incremental_base_request_ = request;
    }
    run_on_reader_thread(
        [this, bytes = encode(request)] {
            return write_whole(dependencies_.data_directory, kBackupEndFile, bytes).map([] {
                return std::string();
            });
        },
        std::move(answered));
}

void BackupSource::discard_open_cut(const std::string& id) {
    if (auto share = open_cuts_.extract(id)) {
        if (share.mapped().pause_gate) {
            share.mapped().pause_gate->open();
        }
        reader_thread_.run_there([parts = std::move(share.mapped().parts)] { parts->clear(); });
    }
    update_incremental_backup_expected();
}

void BackupSource::update_incremental_backup_expected() {
    const std::lock_guard lock(mutex_);
    incremental_backup_expected_ = std::ranges::any_of(open_cuts_, [](const auto& share) {
        return share.second.open_request.keep_log_for_incremental;
    });
}

void BackupSource::on_tick() {
    const MonoMs now = dependencies_.core.clock().mono_ms();
    const auto idle = std::ranges::find_if(open_cuts_, [now](const auto& share) {
        return now - share.second.last_used_at >= kCutIdleTimeoutMs;
    });
    if (idle != open_cuts_.end()) {
        discard_open_cut(idle->first);
    }
}

// Any thread may call this.
void BackupSource::add_part(std::shared_ptr<PartReadersByName> parts, std::string name,
                            BackupPartReader part) {
    reader_thread_.run_there(
        [parts = std::move(parts), name = std::move(name), part = std::move(part)]() mutable {
            (*parts)[name] = std::move(part);
        });
}

void BackupSource::run_on_reader_thread(absl::AnyInvocable<Result<std::string>()> task,
                                        CutReplyCallback answered) {
    if (pending_reader_tasks_ >= kReaderTasksMax) {
        answered(fail("too many requests of backups wait for its disk"));
        return;
    }
    ++pending_reader_tasks_;
    reader_thread_.run_there([this, task = std::move(task),
                              answered = std::move(answered)]() mutable {
        dependencies_.loop.post([this, answer = task(), answered = std::move(answered)]() mutable {
            --pending_reader_tasks_;
            answered(std::move(answer));
        });
    });
}

std::uint64_t BackupSource::last_backup_index(const SetReplica& held) const {
    const std::lock_guard lock(mutex_);
    const std::size_t set = held.id().value();
    const std::uint64_t index = set < incremental_base_request_.last_index_by_set.size()
                                    ? incremental_base_request_.last_index_by_set[set]
                                    : 0;
    return held.replica().raft().log().compacted().value() <= index ? index : 0;
}

Index BackupSource::compaction_limit_for_backups(const SetReplica& held, bool disk_low) const {
    const Index all = held.replica().applied();
    if (disk_low || dependencies_.log.status().used_bytes > dependencies_.retained_log_bytes_max) {
        return all;
    }
    if (const std::lock_guard lock(mutex_); incremental_backup_expected_) {
        return Index{};
    }
    const auto or_all = [all](Index index) { return index ? index : all; };
    return std::min(or_all(Index(last_backup_index(held))), or_all(held.kept_for_campus()));
}

}  // namespace causeway::node
