// How large and how busy the replicas of this node were when they were last measured. The threads
// that measure write here, so that a report waits for none of them. Any thread.
#pragma once

#include <cstdint>
#include <map>
#include <mutex>

#include "core/base/tagged.h"
#include "core/base/time.h"

namespace causeway::node {

struct SetGauge {
    std::uint64_t bytes = 0;
    std::uint32_t lane_permille = 0;  // the recent load, in thousandths of a thread
    std::uint32_t apply_permille = 0;
    bool copy_lacks_capacity = false;  // A mirror's copy ran out of disk; reset by erasing it.
    MonoMs last_late_at = 0;           // when the set last marked a message as late; 0: never
};

class SetGauges {
public:
    [[nodiscard]] SetGauge of(GroupId set) const {
        const std::lock_guard lock(mutex_);
        const auto found = sets_.find(set);
        return found == sets_.end() ? SetGauge{} : found->second;
    }
    template <typename Change>
    void change(GroupId set, const Change& how) {
        const std::lock_guard lock(mutex_);
        how(sets_[set]);
    }

private:
    mutable std::mutex mutex_;
    std::map<GroupId, SetGauge> sets_;
};

}  // namespace causeway::node
