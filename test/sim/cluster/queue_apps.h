// Producers, consumers and an administrator that use everything a queue or topic offers. They
// repeat themselves, die in the middle of a batch, and bring receipts that are old or of another
// queue. test/sim/history/queue_check.h judges what they saw.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "test/sim/cluster/queue_requests.h"

namespace causeway::sim {

class QueueApps {
public:
    // Effect: they begin.
    QueueApps(World& world, Fleet& fleet);

    // Effect: from now on they only empty the queues and answer check-backs.
    void finish() { finishing_ = true; }
    // They see no message, transaction or job any more.
    [[nodiscard]] bool idle() const;
    [[nodiscard]] const QueueRequests& requests() const { return requests_; }

private:
    using Op = QueueOperation;
    using Kind = Op::Kind;
    enum Role : std::uint8_t {
        kWork,     // small, with dead letters
        kOrdered,  // the same, and ordered
        kKeeping,  // is rewound
        kBrief,    // its messages and transactions expire
        kPlain,    // never defined
        kScratch,  // is deleted
        kDead,
        kRoles,
    };
    struct Queue {
        std::string name;
        mq::Settings settings;
        bool ready = false;  // every set has had its definition
        bool idle = false;
        std::vector<Op> received;
    };

    void act();
    void look(Queue& queue);
    void on_views(Queue& queue, const std::vector<mq::View>& views);

    void send(Role role);
    void publish();
    void transact(const Queue& queue);
    void decide(const Op& transaction);
    void check_back(const Queue& queue);
    void repeat_later(const QueueRequest& request);

    void receive(Queue& queue);
    void settle(const Queue& queue, std::vector<Op> held);
    [[nodiscard]] Op receipt_for(const Queue& queue, const Op& held, bool acknowledges);

    void administer();
    void define(const Queue& queue, std::uint64_t expected);
    void define_topic(const std::string& topic);
    void change(QueueRequest request);

    [[nodiscard]] std::vector<Op> messages(Kind kind, const std::string& queue);
    [[nodiscard]] std::vector<std::string> maybe_tag();
    [[nodiscard]] Role any_before(Role end) { return static_cast<Role>(random_.below(end)); }
    [[nodiscard]] bool one_in(std::uint64_t n) { return random_.below(n) == 0; }

    World& world_;
    Random& random_;
    Fleet& fleet_;
    QueueRequests requests_;
    std::array<Queue, kRoles> queues_;
    std::string topic_;
    std::string scratch_topic_;                       // is deleted
    std::map<std::string, std::uint64_t> revisions_;  // as last heard
    bool ready_ = false;
    bool finishing_ = false;
};

}  // namespace causeway::sim
