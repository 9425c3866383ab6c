#include "cluster/node/current_sets.h"

#include <algorithm>
#include <vector>

namespace causeway::node {

CurrentSets::CurrentSets(std::uint32_t founding_sets, std::size_t lanes)
    : founding_slots_(std::make_shared<const SlotMap>(SlotMap::even(GroupId(1), founding_sets))),
      lane_count_(lanes) {
    for (std::uint32_t set = 1; set <= founding_sets; ++set) {
        (void)lane_of(GroupId(set));
    }
}

void CurrentSets::update_from(const std::shared_ptr<const control::Model>& model) {
    if (const std::lock_guard lock(mutex_); model->growth.splits >= model_->growth.splits) {
        if (model->growth.splits > model_->growth.splits) {
            current_slots_ = std::make_shared<const SlotMap>(model->slots);
        }
        model_ = model;
    }
    for (const GroupId set : slots()->sets()) {
        (void)lane_of(set);
    }
}

std::shared_ptr<const SlotMap> CurrentSets::slots() const {
    const std::lock_guard lock(mutex_);
    return current_slots_;
}

bool CurrentSets::is_mirror(GroupId set) const {
    const std::lock_guard lock(mutex_);
    return control::is_mirror(*model_, set);
}

bool CurrentSets::is_growing() const {
    const std::lock_guard lock(mutex_);
    return control::is_growing(*model_);
}

std::size_t CurrentSets::lane_of(GroupId set) const {
    if (!set || set.value() >= lane_by_set_.size()) {
        return 0;
    }
    std::atomic<std::uint16_t>& picked = lane_by_set_[set.value()];
    if (picked != 0) {
        return picked - 1U;
    }
    const std::lock_guard lock(mutex_);
    if (picked == 0) {
        std::vector<std::size_t> counts(lane_count_);
        for (std::uint32_t id = 1; id < lane_by_set_.size(); ++id) {
            if (lane_by_set_[id] != 0 && !control::is_abandoned(*model_, GroupId(id))) {
                ++counts[lane_by_set_[id] - 1U];
            }
        }
        picked = static_cast<std::uint16_t>(std::ranges::min_element(counts) - counts.begin() + 1);
    }
    return picked - 1U;
}

}  // namespace causeway::node
