// Long polls: receives that ask one set after the other, and wait if none has a message. Each ask
// is a command in the log, and thousands may wait for one queue. So a notification wakes only one
// of the polls that wait for the same messages, and a poll that leaves messages behind wakes up to
// two more. SetClient has the rules for callbacks.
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

    // receive() and take_checks() return a number for cancel().
    std::uint64_t receive(std::string_view queue, const mq::Receive& receive, MonoMs wait_ms,
                          Done done);
    std::uint64_t take_checks(std::string_view queue, std::uint32_t max, MonoMs wait_ms, Done done);
    // Effect: the poll stops waiting. Its `done` is still called, perhaps with an answer in flight.
    void cancel(std::uint64_t poll);
    void cancel_all();

    // waiters() and wake() are for Node::watch_queues().
    [[nodiscard]] const std::shared_ptr<std::atomic<std::size_t>>& waiters() const {
        return waiters_;
    }
    void wake(const std::vector<std::string>& queues);

private:
    // The polls that would take the same messages. Keyed by the name that wakes them and their ask.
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
        // The state of the round in progress.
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
