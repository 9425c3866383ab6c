// Who waits on one loop for news from the sets' leaders, such as streaming::news_of(). News can be
// lost or late, so whoever waits must also look again after a time. See calls.h for callbacks.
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
    // Effect: `heard` is called once, at the first news of any of the names. Begin to wait before
    // looking, or news may fall between. Returns a number for cancel(), which is never 0.
    std::uint64_t await(std::vector<std::string> names, absl::AnyInvocable<void()> heard);
    void cancel(std::uint64_t wait);

    // Both for Node::watch_queues(). Without names, everybody is woken.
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
