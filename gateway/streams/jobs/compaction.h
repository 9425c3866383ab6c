// Compacts the partitions that one set has of a stream. In a turn it looks at them all, and makes
// one pass.
//
// A tombstone's retention counts from the pass that left it as the only record of its key, and not
// from its append. So a consumer that has read an older value has all that time to reach it.
// Deterministic; the keeper's thread.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <vector>

#include "gateway/streams/jobs/pass.h"
#include "gateway/streams/jobs/task.h"

namespace causeway::upkeep {

class Compaction final : public Task {
public:
    using Task::Task;

private:
    using Statuses = std::vector<streaming::PartitionStatus>;

    void work(const partitions::StreamPtr& stream) override;
    void look(SetMs now);
    void choose(SetMs now, const Statuses& partitions, const std::vector<cursor::Job>& jobs);
    void go_on();
    void take(const streaming::Fetched& fetched);
    void conclude();
    // Effect: the partition rests for `rest_ms`, and the other partitions have their turn.
    void end_pass(MonoMs rest_ms);

    partitions::StreamPtr stream_;
    std::unique_ptr<Pass> pass_;
    bool marks_ = false;  // No older tombstones wait, so this pass sets the cursor.
    std::size_t first_ = 0;
    std::map<std::uint32_t, MonoMs> not_before_;  // by partition
    std::map<std::uint32_t, MonoMs> due_at_;      // by max.compaction.lag.ms; no entry: due now
};

}  // namespace causeway::upkeep
