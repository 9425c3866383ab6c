// How large and how busy the replicas of this node were when they were last measured. The threads
// that measure write here, so that a report waits for none of them. Any thread.
#pragma once

#include <cstdint>
#include <map>
#include <mutex>

#include "core/base/tagged.h"
#include "core/base/time.h"

namespace causeway::node {

struct ReplicaSizeAndLoad {
    std::uint64_t bytes = 0;
    std::uint32_t loop_load_permille = 0;  // of one thread
    std::uint32_t apply_load_permille = 0;
    bool mirror_copy_ran_out_of_disk = false;  // Erasing the mirror resets this.
    MonoMs last_late_message_at = 0;           // 0: the set has never marked a message as late
};

class ReplicaMeasurements {
public:
    [[nodiscard]] ReplicaSizeAndLoad size_and_load_of(GroupId set) const {
        const std::lock_guard lock(mutex_);
        const auto found = size_and_load_by_set_.find(set);
        return found == size_and_load_by_set_.end() ? ReplicaSizeAndLoad{} : found->second;
    }
    template <typename Change>
    void update_size_and_load(GroupId set, const Change& how) {
        const std::lock_guard lock(mutex_);
        how(size_and_load_by_set_[set]);
    }

private:
    mutable std::mutex mutex_;
    std::map<GroupId, ReplicaSizeAndLoad> size_and_load_by_set_;
};

}  // namespace causeway::node
