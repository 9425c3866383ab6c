#include "gateway/streams/jobs/keeper.h"

#include "gateway/streams/jobs/compaction.h"
#include "gateway/streams/jobs/feed.h"

namespace causeway::upkeep {
namespace {

constexpr std::size_t kFeedsAtOnce = 4;

}  // namespace

Keeper::Keeper(partitions::Client& client, Options options)
    : client_(client),
      options_(std::move(options)),
      feeds_{kFeedsAtOnce},
      watcher_(client.calls, options_.leads, std::bind_front(&Keeper::take, this)) {
    // The parent's tasks know cursors that have moved, so they are made anew.
    client.sets.submitter.watch_splits([this](GroupId parent, GroupId /*child*/) {
        take(parent, {});
        watcher_.on_changed(parent, {});
    });
}

void Keeper::on_rules() {
    for (const auto& [set, tasks] : tasks_) {
        for (const auto& [id, task] : tasks) {
            if (id.kind == cursor::Kind::kBackfill) {
                task->wake_in(0);
            }
        }
    }
}

// Another node may have led meanwhile, and then the tasks have missed news.
void Keeper::on_changed(GroupId set, const std::vector<std::string>& keys) {
    if (keys.empty()) {
        for (const auto& [id, task] : tasks_[set]) {
            task->wake_in(kRetryMs);
        }
    }
    watcher_.on_changed(set, keys);
}

void Keeper::take(GroupId set, std::vector<cursor::Job> jobs) {
    Tasks before = std::exchange(tasks_[set], {});
    for (cursor::Job& job : jobs) {
        std::shared_ptr<Task>& task = tasks_[set][job.id];
        const auto known = before.find(job.id);
        if (known != before.end() && known->second->job().version == job.version) {
            task = before.extract(known).mapped();
            continue;
        }
        if (job.id.kind == cursor::Kind::kCompaction) {
            task = std::make_shared<Compaction>(Task::Parts{client_, options_, compactions_, set},
                                                std::move(job));
        } else {
            task =
                std::make_shared<Feed>(Task::Parts{client_, options_, feeds_, set}, std::move(job));
        }
        task->wake_in(0);
    }
    for (const auto& [id, task] : before) {
        task->stop();
    }
}

}  // namespace causeway::upkeep
