// Does the background jobs of the sets that this node leads: publishing, backfills and compaction.
// All progress is in the sets, and two keepers that both believe they lead do no harm. It sets no
// alarm while nothing is to do. Deterministic; the thread of a loop that may be kept busy.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "gateway/streams/jobs/jobs.h"
#include "gateway/streams/jobs/task.h"

namespace causeway::upkeep {

class Keeper {
public:
    // The keeper must live while `client` has events.
    Keeper(partitions::Client& client, Options options);

    // For Records::watch(). Also call it, without keys, when Options::leads changes for the set.
    void on_changed(GroupId set, const std::vector<std::string>& keys);
    // Call it when the results of Options::rule_of may have changed.
    void on_rules();

private:
    using Tasks = std::map<cursor::JobId, std::shared_ptr<Task>>;

    void take(GroupId set, std::vector<cursor::Job> jobs);

    partitions::Client& client_;
    Options options_;
    Turns feeds_;
    Turns compactions_;
    std::map<GroupId, Tasks> tasks_;
    JobWatcher watcher_;
};

}  // namespace causeway::upkeep
