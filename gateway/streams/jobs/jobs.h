// Commands and reads of the sets' jobs, and noticing when they change. For callbacks see
// gateway/streams/client/calls.h. Deterministic; any one loop.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "gateway/streams/client/calls.h"
#include "gateway/streams/jobs/options.h"

namespace causeway::upkeep {

using streaming::Fault;

inline constexpr MonoMs kRetryMs = 500;

void call(partitions::Calls& calls, GroupId set, const cursor::Command& command,
          absl::AnyInvocable<void(cursor::Answer answer)> done);
void read_jobs(partitions::Calls& calls, GroupId set, const cursor::Query& query,
               absl::AnyInvocable<void(Fault fault, std::vector<cursor::Job> jobs)> seen);

// Reads the running jobs of a set whenever they may have changed.
class JobWatcher {
public:
    using Cares = std::function<bool(GroupId set)>;
    // A set for which `Cares` returns false is not read, and is reported as having no jobs.
    using Seen = std::function<void(GroupId set, std::vector<cursor::Job> jobs)>;

    // Effect: reads all sets soon. The watcher must live while `calls` has events.
    JobWatcher(partitions::Calls& calls, Cares cares, Seen seen);
    JobWatcher(const JobWatcher&) = delete;
    JobWatcher& operator=(const JobWatcher&) = delete;

    // For Records::watch().
    void on_changed(GroupId set, const std::vector<std::string>& keys);

private:
    void look(GroupId set);

    partitions::Calls& calls_;
    Cares cares_;
    Seen seen_;
    std::map<GroupId, bool> looking_;  // True: the set has changed since the look began.
};

}  // namespace causeway::upkeep
