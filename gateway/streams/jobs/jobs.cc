#include "gateway/streams/jobs/jobs.h"

#include <algorithm>

namespace causeway::upkeep {
namespace {

constexpr MonoMs kGatherChangesMs = 20;

}  // namespace

void call(partitions::Calls& calls, GroupId set, const cursor::Command& command,
          absl::AnyInvocable<void(cursor::Answer answer)> done) {
    std::string bytes;
    cursor::encode(CommandHeader{}, command, bytes);
    calls.call_encoded(set, std::move(bytes), cursor::takes_space(command),
                       [tell = std::move(done)](Fault fault, std::string_view detail) mutable {
                           cursor::Answer answer{fault};
                           if (fault == Fault::kNone && !decode(detail, answer)) {
                               answer = {Fault::kUnknown};
                           }
                           tell(answer);
                       });
}

void read_jobs(partitions::Calls& calls, GroupId set, const cursor::Query& query,
               absl::AnyInvocable<void(Fault fault, std::vector<cursor::Job> jobs)> seen) {
    calls.sets.read_view<cursor::View>(set, cursor::record_key_of(query),
                                       [tell = std::move(seen)](Called<cursor::View> view) mutable {
                                           // An older program has no jobs.
                                           const bool is_known =
                                               view || view.error() == CallError::kUpgrading;
                                           tell(is_known ? Fault::kNone : Fault::kUnavailable,
                                                std::move(view).value_or(cursor::View{}).jobs);
                                       });
}

JobWatcher::JobWatcher(partitions::Calls& calls, Cares cares, Seen seen)
    : calls_(calls), cares_(std::move(cares)), seen_(std::move(seen)) {
    for (const GroupId set : calls_.sets.all()) {
        on_changed(set, {});
    }
}

void JobWatcher::on_changed(GroupId set, const std::vector<std::string>& keys) {
    const auto of_stream = [](const auto& key) {
        return key.starts_with(streaming::kStreamChanged);
    };
    if ((keys.empty() || std::ranges::any_of(keys, of_stream)) &&
        looking_.insert_or_assign(set, true).second) {
        calls_.sets.after(kGatherChangesMs, [this, set] { look(set); });
    }
}

void JobWatcher::look(GroupId set) {
    if (!cares_(set)) {
        looking_.erase(set);
        seen_(set, {});
        return;
    }
    looking_[set] = false;
    read_jobs(calls_, set, {}, [this, set](Fault fault, std::vector<cursor::Job> jobs) {
        if (fault != Fault::kNone) {
            calls_.sets.after(kRetryMs, [this, set] { look(set); });
            return;
        }
        if (looking_.extract(set).mapped()) {
            on_changed(set, {});
        }
        std::erase_if(jobs, [](const auto& job) { return job.state != cursor::State::kRunning; });
        seen_(set, std::move(jobs));
    });
}

}  // namespace causeway::upkeep
