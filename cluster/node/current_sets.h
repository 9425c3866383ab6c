// The sets as this node's control state has them, and the lane of each. Any thread.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <mutex>

#include "cluster/control/model.h"

namespace causeway::node {

class CurrentSets {
public:
    CurrentSets(std::uint32_t founding_sets, std::size_t lanes);

    // Only one thread may call this at a time. A model with fewer splits than before is ignored.
    void update_from(const std::shared_ptr<const control::Model>& model);

    [[nodiscard]] std::shared_ptr<const SlotMap> slots() const;
    [[nodiscard]] const SlotMap& founding_slots() const { return *founding_slots_; }
    [[nodiscard]] bool is_mirror(GroupId set) const;
    [[nodiscard]] bool is_growing() const;
    // Returns the set's lane. At the first call a set gets the lane with the fewest sets, and keeps
    // it. The children of abandoned splits do not count.
    [[nodiscard]] std::size_t lane_of(GroupId set) const;

private:
    const std::shared_ptr<const SlotMap> founding_slots_;
    const std::size_t lane_count_;
    // Holds each set's lane plus one, or 0 if it has none yet. It is written under `mutex_`.
    mutable std::array<std::atomic<std::uint16_t>, control::kSetIdMax + 1> lane_by_set_{};
    mutable std::mutex mutex_;  // Guards the rest.
    std::shared_ptr<const control::Model> model_ = std::make_shared<const control::Model>();
    std::shared_ptr<const SlotMap> current_slots_ = founding_slots_;
};

}  // namespace causeway::node
