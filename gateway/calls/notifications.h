// Waits on one loop for notifications from the sets' leaders, such as streaming::news_of(). They
// can be lost or late, so a waiter must also check again after a time. Callbacks: set_client.h.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <absl/functional/any_invocable.h>

namespace causeway::partitions {

class Notifications {
public:
    // Effect: `heard` is called once, at the first notification for any of the names. Call this
    // before reading the state, or one may be missed. Returns a number for cancel(), never 0.
    std::uint64_t await(std::vector<std::string> names, absl::AnyInvocable<void()> heard);
    void cancel(std::uint64_t wait);

    // waiters() and wake() serve Node::watch_queues(). wake() without names wakes every waiter.
    [[nodiscard]] std::shared_ptr<const std::atomic<std::size_t>> waiters() const { return count_; }
    void wake(const std::vector<std::string>& names);

private:
    struct Wait {
        std::vector<std::string> names;
        absl::AnyInvocable<void()> heard;
    };

    std::uint64_t last_ = 0;
    std::map<std::uint64_t, Wait> waits_;
    std::set<std::pair<std::string, std::uint64_t>> by_name_;
    std::shared_ptr<std::atomic<std::size_t>> count_ = std::make_shared<std::atomic<std::size_t>>();
};

}  // namespace causeway::partitions
