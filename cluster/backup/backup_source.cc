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

constexpr auto kStandStillMax = std::chrono::milliseconds(500);
constexpr std::size_t kReaderTasksMax = 16;
constexpr std::string_view kMarkFile = "backup-mark";

CutSet led_set(const replica::Replica& replica) {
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

// Where the apply threads wait. It opens by itself, so that no other node can keep this one still.
struct BackupSource::Gate {
    void wait() {
        std::unique_lock lock(mutex);
        opened.wait_for(lock, kStandStillMax, [this] { return is_open; });
        is_open = true;
        opened.notify_all();
    }
    // False: it was open already.
    bool open() {
        const std::lock_guard lock(mutex);
        opened.notify_all();
        return !std::exchange(is_open, true);
    }

    std::mutex mutex;
    std::condition_variable opened;
    bool is_open = false;
};

// The lanes on their way to a gate.
struct BackupSource::Holding {
    std::shared_ptr<Gate> gate;
    std::shared_ptr<CutParts> parts;
    bool incremental = false;
    // The core loop's.
    std::size_t missing = 0;
    Cut own;
    CutAnswered answered;
};

// A mark that cannot be read costs one full copy. Whether a mark is right, the backup checks.
BackupSource::BackupSource(Of node) : node_(std::move(node)) {
    const auto kept = read_whole(node_.files, kMarkFile);
    if (!kept || !*kept || !decode(**kept, mark_)) {
        mark_ = {};
    }
    reader_.start("backup-reader");
}

void BackupSource::take(const CutRequest& request, CutAnswered answered) {
    if (request.step == CutStep::kOpen) {
        open(request, std::move(answered));
        return;
    }
    if (request.step == CutStep::kEnd) {
        request.keep_log ? mark(request, std::move(answered)) : answered(std::string());
        drop(request.id);  // Behind the mark, so that no lane compacts in between.
        return;
    }
    const auto found = shares_.find(request.id);
    if (found == shares_.end()) {
        answered(fail("it was restarted during the backup, or gave it up as idle"));
        return;
    }
    Share& share = found->second;
    share.used_at = node_.core.clock().mono_ms();
    switch (request.step) {
        case CutStep::kHold:
            return hold(share, std::move(answered));
        case CutStep::kRelease:
            return answered(release(share));
        case CutStep::kRead:
            return read(share, request, std::move(answered));
        case CutStep::kTouch:
            return answered(std::string());
        default:
            return answered(fail("its program is too old for this backup: upgrade it"));
    }
}

void BackupSource::open(const CutRequest& request, CutAnswered answered) {
    if (shares_.size() >= kCutsMax) {
        answered(fail("too many backups are under way; one that was broken off ends after " +
                      std::to_string(kCutIdleMs / 1000) + " s"));
        return;
    }
    Share& share = shares_[request.id];
    share.opened = request;
    note_shares();
    share.used_at = node_.core.clock().mono_ms();
    on_reader(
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

void BackupSource::hold(Share& share, CutAnswered answered) {
    share.gate = std::make_shared<Gate>();
    const auto holding = std::make_shared<Holding>(Holding{share.gate,
                                                           share.parts,
                                                           share.opened.base == mark_.id,
                                                           node_.core.options().lanes,
                                                           {},
                                                           std::move(answered)});
    node_.core.tell_lanes([this, holding](Lane& lane) { hold_lane(lane, holding); });
}

// Only the lane gives its apply thread entries, so none comes between the first set and the gate.
void BackupSource::hold_lane(Lane& lane, const std::shared_ptr<Holding>& holding) {
    auto sets = std::make_shared<std::vector<CutSet>>();
    const auto tell = [this, holding, sets] {
        node_.loop.post([holding, sets] {
            std::vector<CutSet>& all = holding->own.sets;
            all.insert(all.end(), sets->begin(), sets->end());
            if (--holding->missing == 0) {
                std::sort(all.begin(), all.end(),
                          [](const CutSet& a, const CutSet& b) { return a.set < b.set; });
                std::exchange(holding->answered, nullptr)(encode(holding->own));
            }
        });
    };
    if (lane.sets().empty()) {
        tell();
        return;
    }
    replica::ApplyThread& apply = node_.apply_of(lane.sets().begin()->first);
    for (const auto& [id, held] : lane.sets()) {
        if (!held->serving()) {
            continue;
        }
        CutSet set = led_set(held->replica());
        set.since = holding->incremental ? marked(*held) : 0;
        apply.ask(id, [this, id = id, sets, set,
                       parts = holding->parts](replica::SetState& state) mutable {
            state.finish();
            const SplitStatus split = state.machine().split();
            if (split.stage == SplitStage::kMirror) {
                return;
            }
            state.store();
            set.index = state.machine().applied().value();
            set.content = content_of(state.machine());
            set.layout = set.content.level < kLevelOfSplits ? 0 : split.sets;
            add_part(std::move(parts), part_of(set),
                     set.since == 0 ? state_part(node_.store.snapshot_reader(id))
                                    : log_part(node_.log, set));
            sets->push_back(std::move(set));
        });
    }
    apply.run_there([holding, tell] {
        tell();
        holding->gate->wait();
    });
}

// The control group is taken behind the sets: it has every product and level that they rely on.
Result<std::string> BackupSource::release(Share& share) {
    if (share.gate && !share.gate->open()) {
        return fail("it could not wait any longer for a slower node");
    }
    Cut own;
    if (ControlGroup& group = node_.control.group(); group.serving()) {
        CutSet& set = own.sets.emplace_back(led_set(*group.replica()));
        set.index = group.model().applied.value();
        set.content.level = group.model().level_required;
        add_part(share.parts, part_of(set), text_part(group.newest().snapshot()));
    }
    return encode(own);
}

void BackupSource::read(const Share& share, const CutRequest& request, CutAnswered answered) {
    on_reader(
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

void BackupSource::mark(const CutRequest& request, CutAnswered answered) {
    {
        const std::lock_guard lock(mutex_);
        mark_ = request;
    }
    on_reader(
        [this, bytes = encode(request)] {
            return write_whole(node_.files, kMarkFile, bytes).map([] { return std::string(); });
        },
        std::move(answered));
}

void BackupSource::drop(const std::string& id) {
    if (auto share = shares_.extract(id)) {
        if (share.mapped().gate) {
            share.mapped().gate->open();
        }
        reader_.run_there([parts = std::move(share.mapped().parts)] { parts->clear(); });
    }
    note_shares();
}

void BackupSource::note_shares() {
    const std::lock_guard lock(mutex_);
    mark_comes_ = std::any_of(shares_.begin(), shares_.end(),
                              [](const auto& share) { return share.second.opened.keep_log; });
}

void BackupSource::on_tick() {
    const MonoMs now = node_.core.clock().mono_ms();
    const auto idle = std::find_if(shares_.begin(), shares_.end(), [now](const auto& share) {
        return now - share.second.used_at >= kCutIdleMs;
    });
    if (idle != shares_.end()) {
        drop(idle->first);
    }
}

// Any thread.
void BackupSource::add_part(std::shared_ptr<CutParts> parts, std::string name, CutPart part) {
    reader_.run_there([parts = std::move(parts), name = std::move(name),
                       part = std::move(part)]() mutable { (*parts)[name] = std::move(part); });
}

void BackupSource::on_reader(absl::AnyInvocable<Result<std::string>()> task, CutAnswered answered) {
    if (tasks_ >= kReaderTasksMax) {
        answered(fail("too many requests of backups wait for its disk"));
        return;
    }
    ++tasks_;
    reader_.run_there([this, task = std::move(task), answered = std::move(answered)]() mutable {
        node_.loop.post([this, answer = task(), answered = std::move(answered)]() mutable {
            --tasks_;
            answered(std::move(answer));
        });
    });
}

std::uint64_t BackupSource::marked(const SetReplica& held) const {
    const std::lock_guard lock(mutex_);
    const std::size_t set = held.id().value();
    const std::uint64_t index = set < mark_.indexes.size() ? mark_.indexes[set] : 0;
    return held.replica().raft().log().compacted().value() <= index ? index : 0;
}

Index BackupSource::compaction_limit(const SetReplica& held, bool disk_low) const {
    const Index all = held.replica().applied();
    if (disk_low || node_.log.status().used_bytes > node_.kept_bytes_max) {
        return all;
    }
    if (const std::lock_guard lock(mutex_); mark_comes_) {
        return Index{};
    }
    const auto or_all = [all](Index index) { return index ? index : all; };
    return std::min(or_all(Index(marked(held))), or_all(held.kept_for_campus()));
}

}  // namespace causeway::node
