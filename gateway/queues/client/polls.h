// Receives that ask one set after the other, and wait if none has anything. A question is a command
// in the log, and thousands may wait for one queue. So of those that wait for the same, one looks
// when there is news, and two more whenever one leaves something behind. SetClient has the rules
// for callbacks.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <absl/container/node_hash_map.h>

#include "gateway/queues/client/calls.h"

namespace causeway::queues {

class Polls {
public:
    // An empty answer has a fault only if no set could be asked, and never kNotFound.
    using Done = absl::AnyInvocable<void(GroupId set, const mq::Answer& answer)>;

    explicit Polls(Calls& calls) : calls_(calls) {}

    // Both return a number for cancel().
    std::uint64_t receive(std::string_view queue, const mq::Receive& receive, MonoMs wait_ms,
                          Done done);
    std::uint64_t take_checks(std::string_view queue, std::uint32_t max, MonoMs wait_ms, Done done);
    // Effect: it waits no longer. `done` is still called, perhaps with what was on its way.
    void cancel(std::uint64_t poll);
    void cancel_all();

    // Both for Node::watch_queues().
    [[nodiscard]] const std::shared_ptr<std::atomic<std::size_t>>& waiters() const {
        return waiters_;
    }
    void wake(const std::vector<std::string>& queues);

private:
    // Those who would take the same messages, by the name that wakes them and what they ask for.
    struct Peers {
        std::size_t polls = 0;
        std::set<std::uint64_t> waiting;
        std::uint64_t news = 0;  // counts the wakes
        SetClient::Alarm look_again;
    };
    using Groups = std::map<std::pair<std::string, std::string>, Peers>;
    struct Poll {
        Groups::iterator group;
        std::string command;
        std::vector<GroupId> sets;
        MonoMs until = 0;
        Done done;
        std::string checks_of{};  // only the home of this queue is asked; empty: all sets are
        SetClient::Alarm end{};
        // Of the round under way.
        std::size_t asked = 0;
        std::uint64_t news = 0;
        bool reached = false;
    };

    std::uint64_t add(Poll poll);
    void take_new_sets(Poll& poll);
    void begin_round(std::uint64_t id);
    void ask(std::uint64_t id);
    void on_answer(std::uint64_t id, GroupId set, const mq::Answer& answer);
    void wait(std::uint64_t id);
    void conclude(std::uint64_t id, GroupId set, const mq::Answer& answer);
    void wake_one(Peers& peers);
    void look_again(Peers& peers, MonoMs in_ms);

    Calls& calls_;
    std::uint64_t last_id_ = 0;
    absl::node_hash_map<std::uint64_t, Poll> polls_;
    Groups groups_;
    std::shared_ptr<std::atomic<std::size_t>> waiters_ =
        std::make_shared<std::atomic<std::size_t>>(0);
};

}  // namespace causeway::queues
