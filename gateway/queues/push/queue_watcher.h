// Finds the queues of one set that have an endpoint, and sees when they have work. It only reads,
// so that idle queues cost the log nothing. Notifications can be lost, so it also lists all queues
// now and then. Deterministic; the loop's thread only.
#pragma once

#include <cstddef>
#include <functional>
#include <set>
#include <string>

#include "gateway/queues/client/calls.h"

namespace causeway::push {

class QueueWatcher {
public:
    // Also called once, without Settings::called, for a queue that is gone or lost its endpoints.
    using Seen = std::function<void(GroupId set, const mq::QueueView& part)>;

    // The watcher must live while `calls` has events.
    QueueWatcher(queues::Calls& calls, GroupId set, Seen seen);
    QueueWatcher(const QueueWatcher&) = delete;
    QueueWatcher& operator=(const QueueWatcher&) = delete;

    void look_at(const std::string& queue);
    void list_soon();

private:
    void look();
    void list_in(MonoMs delay_ms);
    void list(const std::string& after);
    void on_page(const std::string& after, const mq::View& page);
    void report(const mq::QueueView& part);
    void report_gone(const std::string& queue);

    queues::Calls& calls_;
    GroupId set_;
    Seen seen_;
    std::set<std::string> called_;
    std::set<std::string> wanted_;  // queues that are still to be read
    std::string last_;              // the queue read last, so that all have their turn
    std::size_t reads_ = 0;
    bool looking_ = false;  // also during the pause after reading
    bool listing_ = false;
    SetClient::Alarm next_list_;
};

}  // namespace causeway::push
