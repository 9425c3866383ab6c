// Removes deliveries from the outboxes of a set: they are delivered, given up, or parked to make
// space for newer ones. The class has no state, and is made where it is needed. Apply thread only.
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

    ResultCode apply_delivery_outcome(const OutboxDone& command);
    // Sets the age from which a full outbox parks deliveries to make space. With 0 it parks none.
    // Some are parked at once if they are due.
    void set_parking_age(std::string_view sink, std::uint32_t age_s);
    // Parks up to `budget` old deliveries of a full outbox, and sets the next timer.
    void park_old_deliveries(Queue& outbox, std::uint32_t budget);

    // The next five functions keep the order of each sink when a prefix is spread. This one returns
    // the sinks that have deliveries.
    [[nodiscard]] std::vector<std::string> sinks_with_backlog() const;
    // Has each of `sets` sent a kOutboxClear when the deliveries that a sink has now are ended.
    void make_sets_await_outbox_backlog(const std::vector<GroupId>& sets);
    // Holds this set's deliveries to the sink until the owner's kOutboxClear arrives.
    void pause_sink_for_prefix_owner(std::string_view sink, GroupId owner);
    // Makes exactly these sinks wait for the owner's kOutboxClear.
    void pause_only_these_sinks(const std::vector<std::string>& sinks, GroupId owner);
    // Returns a sink that waits for another set, or an empty string.
    [[nodiscard]] std::string_view first_sink_paused_for_other_set() const;

private:
    ResultCode remove_delivered(Queue& outbox, std::uint64_t first, std::uint64_t following);
    void remove_delivery(Queue& outbox, std::uint64_t item_number, const Item& item);
    void give_up_delivery(Queue& outbox, Item item, const OutboxDone& command);
    void notify_sets_awaiting_delivery(Queue& outbox, std::uint64_t item_number);
    [[nodiscard]] bool is_full(const Queue& outbox) const;

    Queues& queues_;
    Context& context_;
};

}  // namespace causeway::state
