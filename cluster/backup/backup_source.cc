#include "cluster/backup/backup_source.h"

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <mutex>
#include <utility>

#include "cluster/members/whole_file.h"
#include "core/base/encoding.h"

namespace causeway::node {
namespace {

constexpr auto kPauseMax = std::chrono::milliseconds(500);
constexpr std::size_t kReaderTasksMax = 16;
constexpr std::string_view kMarkFile = "backup-mark";

CutSet describe_led_set(const replica::Replica& replica) {
    CutSet set;
    set.set = replica.group().value();
    set.node = replica.raft().id().value();
    set.term = replica.term().value();
    for (const NodeId voter : replica.raft().configuration().voters) {
        set.voters.push_back(voter.value());
    }
    return set;
}

}  // namespace

// The apply threads wait here during a cut. It times out, so no other node can stall this one.
struct BackupSource::PauseGate {
    void wait() {
        std::unique_lock lock(mutex);
        opened.wait_for(lock, kPauseMax, [this] { return is_open; });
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

// A kHold request that waits until every lane has paused its apply thread.
struct BackupSource::PendingHold {
    std::shared_ptr<PauseGate> gate;
    std::shared_ptr<CutParts> parts;
    bool incremental = false;
    // Only the core loop uses the following members.
    std::size_t lanes_pending = 0;
    Cut own;
    CutCallback answered;
};

// An unreadable mark file costs one full copy. The backup itself checks that a mark is right.
BackupSource::BackupSource(Dependencies node) : node_(std::move(node)) {
    const auto kept = read_whole(node_.files, kMarkFile);
    if (!kept || !*kept || !decode(**kept, backup_mark_)) {
        backup_mark_ = {};
    }
    reader_.start("backup-reader");
}

void BackupSource::handle_request(const CutRequest& request, CutCallback answered) {
    if (request.step == CutStep::kOpen) {
        open_cut(request, std::move(answered));
        return;
    }
    if (request.step == CutStep::kEnd) {
        request.keep_log ? save_backup_mark(request, std::move(answered)) : answered(std::string());
        drop_cut(request.id);  // The mark is set first, so no lane compacts in between.
        return;
    }
    const auto found = open_cuts_.find(request.id);
    if (found == open_cuts_.end()) {
        answered(fail("it was restarted during the backup, or gave it up as idle"));
        return;
    }
    OpenCut& share = found->second;
    share.used_at = node_.core.clock().mono_ms();
    switch (request.step) {
        case CutStep::kHold:
            return pause_sets(share, std::move(answered));
        case CutStep::kRelease:
            return answered(resume_sets(share));
        case CutStep::kRead:
            return read_piece(share, request, std::move(answered));
        case CutStep::kTouch:
            return answered(std::string());
        default:
            return answered(fail("its program is too old for this backup: upgrade it"));
    }
}

void BackupSource::open_cut(const CutRequest& request, CutCallback answered) {
    if (open_cuts_.size() >= kCutsMax) {
        answered(fail("too many backups are under way; one that was broken off ends after " +
                      std::to_string(kCutIdleMs / 1000) + " s"));
        return;
    }
    OpenCut& share = open_cuts_[request.id];
    share.opened = request;
    update_mark_expected();
    share.used_at = node_.core.clock().mono_ms();
    run_on_reader(
        [parts = share.parts, files = files_, name = node_.name,
         self = node_.core.options().self]() -> Result<std::string> {
            auto found = file_parts(files, name);
            if (!found) {
                return tl::unexpected(found.error());
            }
            Cut own;
            for (const auto& part : *found) {
                own.files.push_back({self.value(), part.first});
            }
            parts->merge(*found);
            return encode(own);
        },
        std::move(answered));
}

void BackupSource::pause_sets(OpenCut& share, CutCallback answered) {
    share.gate = std::make_shared<PauseGate>();
    const auto holding =
        std::make_shared<PendingHold>(PendingHold{share.gate,
                                                  share.parts,
                                                  share.opened.base == backup_mark_.id,
                                                  node_.core.options().lanes,
                                                  {},
                                                  std::move(answered)});
    node_.core.tell_lanes([this, holding](Lane& lane) { pause_lane(lane, holding); });
}

// Only the lane queues entries for its apply thread, so none is applied before the gate opens.
void BackupSource::pause_lane(Lane& lane, const std::shared_ptr<PendingHold>& holding) {
    auto sets = std::make_shared<std::vector<CutSet>>();
    const auto report = [this, holding, sets] {
        node_.loop.post([holding, sets] {
            std::vector<CutSet>& all = holding->own.sets;
            all.insert(all.end(), sets->begin(), sets->end());
            if (--holding->lanes_pending == 0) {
                std::sort(all.begin(), all.end(),
                          [](const CutSet& a, const CutSet& b) { return a.set < b.set; });
                std::exchange(holding->answered, nullptr)(encode(holding->own));
            }
        });
    };
    if (lane.sets().empty()) {
        report();
        return;
    }
    replica::ApplyThread& apply = node_.apply_thread_of(lane.sets().begin()->first);
    for (const auto& [id, held] : lane.sets()) {
        if (!held->serving()) {
            continue;
        }
        CutSet set = describe_led_set(held->replica());
        set.since = holding->incremental ? last_backup_index(*held) : 0;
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
            set.layout = split.sets;
            add_part(std::move(parts), part_name_of(set),
                     set.since == 0 ? state_part(node_.store.snapshot_reader(id))
                                    : log_part(node_.log, set));
            sets->push_back(std::move(set));
        });
    }
    apply.run_there([holding, report] {
        report();
        holding->gate->wait();
    });
}

// The control state is captured after the sets, so it has every product and level that they use.
Result<std::string> BackupSource::resume_sets(OpenCut& share) {
    if (share.gate && !share.gate->open()) {
        return fail("it could not wait any longer for a slower node");
    }
    Cut own;
    if (ControlGroup& group = node_.control.group(); group.serving()) {
        CutSet& set = own.sets.emplace_back(describe_led_set(*group.replica()));
        set.index = group.model().applied.value();
        set.content.level = group.model().level_required;
        add_part(share.parts, part_name_of(set), text_part(group.newest().snapshot()));
    }
    return encode(own);
}

void BackupSource::read_piece(const OpenCut& share, const CutRequest& request,
                              CutCallback answered) {
    run_on_reader(
        [parts = share.parts, name = request.part, at = request.at]() -> Result<std::string> {
            const auto part = parts->find(name);
            if (part == parts->end()) {
                return fail("it has no part " + name);
            }
            return part->second(at).map([](const CutPiece& piece) {
                std::string answer;
                ByteWriter(answer).u64(piece.next);
                answer += piece.bytes;
                return answer;
            });
        },
        std::move(answered));
}

void BackupSource::save_backup_mark(const CutRequest& request, CutCallback answered) {
    {
        const std::lock_guard lock(mutex_);
        backup_mark_ = request;
    }
    run_on_reader(
        [this, bytes = encode(request)] {
            return write_whole(node_.files, kMarkFile, bytes).map([] { return std::string(); });
        },
        std::move(answered));
}

void BackupSource::drop_cut(const std::string& id) {
    if (auto share = open_cuts_.extract(id)) {
        if (share.mapped().gate) {
            share.mapped().gate->open();
        }
        reader_.run_there([parts = std::move(share.mapped().parts)] { parts->clear(); });
    }
    update_mark_expected();
}

void BackupSource::update_mark_expected() {
    const std::lock_guard lock(mutex_);
    mark_expected_ = std::any_of(open_cuts_.begin(), open_cuts_.end(),
                                 [](const auto& share) { return share.second.opened.keep_log; });
}

void BackupSource::on_tick() {
    const MonoMs now = node_.core.clock().mono_ms();
    const auto idle = std::find_if(open_cuts_.begin(), open_cuts_.end(), [now](const auto& share) {
        return now - share.second.used_at >= kCutIdleMs;
    });
    if (idle != open_cuts_.end()) {
        drop_cut(idle->first);
    }
}

// Any thread may call this.
void BackupSource::add_part(std::shared_ptr<CutParts> parts, std::string name, CutPart part) {
    reader_.run_there([parts = std::move(parts), name = std::move(name),
                       part = std::move(part)]() mutable { (*parts)[name] = std::move(part); });
}

void BackupSource::run_on_reader(absl::AnyInvocable<Result<std::string>()> task,
                                 CutCallback answered) {
    if (reader_tasks_ >= kReaderTasksMax) {
        answered(fail("too many requests of backups wait for its disk"));
        return;
    }
    ++reader_tasks_;
    reader_.run_there([this, task = std::move(task), answered = std::move(answered)]() mutable {
        node_.loop.post([this, answer = task(), answered = std::move(answered)]() mutable {
            --reader_tasks_;
            answered(std::move(answer));
        });
    });
}

std::uint64_t BackupSource::last_backup_index(const SetReplica& held) const {
    const std::lock_guard lock(mutex_);
    const std::size_t set = held.id().value();
    const std::uint64_t index = set < backup_mark_.indexes.size() ? backup_mark_.indexes[set] : 0;
    return held.replica().raft().log().compacted().value() <= index ? index : 0;
}

Index BackupSource::compaction_limit(const SetReplica& held, bool disk_low) const {
    const Index all = held.replica().applied();
    if (disk_low || node_.log.status().used_bytes > node_.kept_bytes_max) {
        return all;
    }
    if (const std::lock_guard lock(mutex_); mark_expected_) {
        return Index{};
    }
    const auto or_all = [all](Index index) { return index ? index : all; };
    return std::min(or_all(Index(last_backup_index(held))), or_all(held.kept_for_campus()));
}

}  // namespace causeway::node
