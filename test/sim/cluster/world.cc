#include "test/sim/cluster/world.h"

namespace causeway::sim {

void World::after(TimeUs delay, Action&& action, Life* life) {
    if (free_.empty()) {
        free_.push_back(slots_.size());
        slots_.emplace_back();
    }
    const Due due{now_ + delay, free_.back()};
    free_.pop_back();
    Event& event = slots_[due.slot];
    event.action = std::move(action);
    event.life = life;
    event.incarnation = life == nullptr ? 0 : life->incarnation;
    // Most events are due before nearly all others, so this is shorter than the way through a heap.
    std::size_t place = queue_.size();
    queue_.emplace_back();
    for (; place > 0 && queue_[place - 1].at <= due.at; --place) {
        queue_[place] = queue_[place - 1];
    }
    queue_[place] = due;
}

void World::run_until(TimeUs end) {
    while (failure.empty() && !queue_.empty() && queue_.back().at <= end) {
        const Due due = queue_.back();
        queue_.pop_back();
        Event event = std::move(slots_[due.slot]);
        free_.push_back(due.slot);
        now_ = due.at;
        ++events_;
        if (event.life != nullptr && event.life->incarnation != event.incarnation) {
            continue;
        }
        if (event.life != nullptr && event.life->frozen) {
            event.life->deferred.push_back(std::move(event.action));
        } else {
            event.action();
        }
    }
    now_ = now_ < end && failure.empty() ? end : now_;
}

}  // namespace causeway::sim
