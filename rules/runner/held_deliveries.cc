#include "rules/runner/held_deliveries.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace causeway::rules {

HeldDelivery& HeldDeliveries::hold(OwedDelivery owed, SetMs set_now, MonoMs now, bool by_key) {
    const auto age = static_cast<std::int64_t>(set_now > owed.sent_at ? set_now - owed.sent_at : 0);
    const std::uint64_t n = owed.n;
    HeldDelivery& item = items_.try_emplace(items_.end(), n)->second;
    item.key = std::move(owed.key);
    item.request = std::move(owed.request);
    item.born = static_cast<std::int64_t>(now) - age;
    bytes_ += item.bytes();
    join_line(n, item, by_key);
    return item;
}

void HeldDeliveries::line_up(bool by_key) {
    for (auto& [n, item] : items_) {
        leave_line(n, item);
    }
    for (auto& [n, item] : items_) {
        join_line(n, item, by_key);
    }
}

std::size_t HeldDeliveries::delayed_after(std::uint32_t attempts) const {
    return static_cast<std::size_t>(
        std::count_if(delayed_.begin(), delayed_.end(),
                      [&](const auto& one) { return items_.at(one.second).attempts >= attempts; }));
}

void HeldDeliveries::promote(MonoMs now) {
    while (!delayed_.empty() && delayed_.begin()->first <= now) {
        const std::uint64_t n = delayed_.begin()->second;
        delayed_.erase(delayed_.begin());
        find(n)->second.not_before = 0;
        startable_.insert(n);
    }
}

void HeldDeliveries::start(At at) {
    auto& [n, item] = *at;
    unwait(n, item);
    item.in_flight = true;
    if (item.lined) {
        ++lines_[item.key].in_flight;
        update_head(lines_[item.key]);
    }
    ++in_flight_;
    in_flight_bytes_ += item.bytes();
}

void HeldDeliveries::land(At at) {
    HeldDelivery& item = at->second;
    item.in_flight = false;
    --in_flight_;
    in_flight_bytes_ -= item.bytes();
    if (item.lined) {
        --lines_[item.key].in_flight;
    }
}

HeldDeliveries::At HeldDeliveries::release(At at) {
    leave_line(at->first, at->second);
    bytes_ -= at->second.bytes();
    return items_.erase(at);
}

void HeldDeliveries::release_waiting() {
    for (auto at = items_.begin(); at != items_.end();) {
        at = at->second.in_flight ? std::next(at) : release(at);
    }
}

// Effect: the item is in the line of its key, if it has one, and waits unless it is in flight.
void HeldDeliveries::join_line(std::uint64_t n, HeldDelivery& item, bool by_key) {
    item.lined = by_key && !item.key.empty();
    if (!item.in_flight) {
        wait(n, item);
    } else if (item.lined) {
        Line& line = lines_[item.key];
        ++line.in_flight;
        update_head(line);
    }
}

// Effect: neither waits nor stands in a line.
void HeldDeliveries::leave_line(std::uint64_t n, HeldDelivery& item) {
    if (!item.in_flight) {
        unwait(n, item);
    }
    if (std::exchange(item.lined, false)) {
        Line& line = lines_[item.key];
        line.in_flight -= item.in_flight ? 1 : 0;
        update_head(line);
        if (line.in_flight == 0 && line.waiting.empty()) {
            lines_.erase(item.key);
        }
    }
}

void HeldDeliveries::wait(std::uint64_t n, HeldDelivery& item) {
    if (!item.lined) {
        offer(n);
        return;
    }
    Line& line = lines_[item.key];
    line.waiting.insert(n);
    update_head(line);
}

void HeldDeliveries::unwait(std::uint64_t n, HeldDelivery& item) {
    if (!item.lined) {
        withdraw(n);
        return;
    }
    Line& line = lines_[item.key];
    line.waiting.erase(n);
    update_head(line);
}

void HeldDeliveries::update_head(Line& line) {
    const bool none = line.in_flight > 0 || line.waiting.empty();
    const std::uint64_t head = none ? 0 : *line.waiting.begin();
    if (head == line.head) {
        return;
    }
    if (line.head != 0) {
        withdraw(line.head);
    }
    if (head != 0) {
        offer(head);
    }
    line.head = head;
}

void HeldDeliveries::offer(std::uint64_t n) {
    const MonoMs not_before = find(n)->second.not_before;
    if (not_before == 0) {
        startable_.insert(startable_.end(), n);
    } else {
        delayed_.emplace(not_before, n);
    }
}

void HeldDeliveries::withdraw(std::uint64_t n) {
    startable_.erase(n);
    if (const MonoMs not_before = find(n)->second.not_before; not_before != 0) {
        delayed_.erase({not_before, n});
    }
}

}  // namespace causeway::rules
