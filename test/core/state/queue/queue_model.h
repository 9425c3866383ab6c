// What queues must do, said as simply as possible: a queue is a list, and every question is
// answered by going through it. It has no blocks, lanes, lines or timers, and takes from the
// machine only the numbers of leases. It knows no bytes, rates or other sets.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "core/queue/command.h"

namespace causeway::state {

class PlainQueues {
public:
    struct Letter {
        mq::Message message;
        std::uint64_t n = 0;
        SetMs sent_at = 0;
        SetMs hidden_until = 0;
        bool leased = false;
        std::uint64_t lease = 0;
        std::uint32_t receives = 0;
        SetMs acknowledged_at = 0;
        std::string only_for{};
        std::uint64_t leases_upto = 0;  // no later lease was told while it had its own
    };
    struct Deal {
        std::vector<mq::Message> messages;
        SetMs at = 0;
        SetMs asked_at = 0;
        std::uint32_t checks = 0;
    };
    struct List {
        std::string_view name;
        mq::Settings settings;
        std::uint64_t tail = 0;
        std::uint64_t leases_after = 0;  // the earlier ones were given before it was made or purged
        std::map<std::uint64_t, Letter> owed;
        std::map<std::uint64_t, Letter> kept;
        std::map<std::string_view, SetMs> ids;
        std::map<std::string_view, Deal> prepared;
        std::map<std::string_view, std::pair<mq::Fault, SetMs>> decided;
    };

    void pass_to(SetMs now);
    // Effect: performs the command, and fails the test if `got` is not its answer.
    void expect(const mq::Command& command, const mq::Answer& got);
    // `runs`: for a receive of runs without tags.
    [[nodiscard]] bool is_ready(const List& list, const Letter& letter, bool runs) const;

    std::map<std::string_view, List> lists;
    std::map<std::string, int> met;  // how often the rarer things have happened

private:
    static bool has_room(const List& list, std::size_t count);
    bool knows(std::map<std::string_view, SetMs>& ids, const mq::Message& message) const;
    void add(List& list, const mq::Message& message);
    mq::Outcome send(List& list, const mq::Message& message);
    void give_up(List& list, Letter& letter);
    static mq::Fault fault_of(List& list, const mq::Receipt& receipt);
    void settle(List& list, const mq::Receipt& receipt);
    void rewind(List& list, const mq::JobOrder& order);

    void on(List& list, const mq::Define& command);
    void on(List& list, const mq::Delete& command);
    void on(List& list, const mq::Purge& command);
    void on(List& list, const mq::Send& command);
    void on(List& list, const mq::Receive& command);
    void on(List& list, const mq::Settle& command);
    void on(List& list, const mq::Prepare& command);
    void on(List& list, const mq::Decide& command);
    void on(List& list, const mq::TakeChecks& command);
    void on(List& list, const mq::StartJob& command);
    void on(List& list, const mq::CancelJob& command);
    void on(List& list, const mq::DefineTopic& command);
    void on(List& list, const mq::DeleteTopic& command);
    void on(List& list, const mq::FanOut& command);
    void on(List&, const auto&) { answer_.fault = mq::Fault::kInvalid; }

    SetMs now_ = 0;
    std::uint64_t newest_lease_ = 0;
    std::vector<mq::Subscription> subscriptions_;  // of the one topic
    bool job_waits_ = false;
    mq::Answer answer_;
    std::vector<Letter*> received_;
};

}  // namespace causeway::state
