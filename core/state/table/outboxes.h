// How deliveries leave the outboxes of a set: they are delivered, given up, or parked to make space
// for newer ones. The class has no state, and is made where it is needed. Apply thread only.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/state/table/queues.h"

namespace causeway::state {

class Outboxes {
public:
    explicit Outboxes(Queues& queues) : queues_(queues), context_(queues.context_) {}

    ResultCode done(const OutboxDone& command);
    // Effect: when the sink's outbox is full, deliveries that are `age_s` old are parked to make
    // space; 0: none is. Some are parked at once if they are due.
    void give_way_after(std::string_view sink, std::uint32_t age_s);
    // Effect: parks up to `budget` old deliveries of a full outbox, and sets the next timer.
    void give_way(Queue& outbox, std::uint32_t budget);

    // These keep the order of each sink when a prefix is spread.
    // For the owner: the sinks that have deliveries. Then bequeath() them to all other sets.
    [[nodiscard]] std::vector<std::string> with_backlog() const;
    // Effect: each of `sets` gets a kOutboxClear when what a sink has now is ended.
    void bequeath(const std::vector<GroupId>& sets);
    // Effect: the sink is not called here until the owner's kOutboxClear.
    void await(std::string_view sink, GroupId owner);
    // Effect: exactly these sinks await the owner.
    void await_only(const std::vector<std::string>& sinks, GroupId owner);
    // A sink that waits for another set; empty: there is none.
    [[nodiscard]] std::string_view one_that_awaits() const;

private:
    ResultCode take_delivered(Queue& outbox, std::uint64_t first, std::uint64_t following);
    void take_out(Queue& outbox, std::uint64_t n, const Item& item);
    void give_up(Queue& outbox, Item item, const OutboxDone& command);
    void let_overtake(Queue& outbox, std::uint64_t n);
    [[nodiscard]] bool is_full(const Queue& outbox) const;

    Queues& queues_;
    Context& context_;
};

}  // namespace causeway::state
