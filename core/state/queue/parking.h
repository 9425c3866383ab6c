// Fills the parking queues of a set, and drops their oldest messages when their share of the disk
// is full (docs/decisions/0066-parking.md). Apply thread only.
#pragma once

#include <cstdint>
#include <string_view>

#include "core/state/queue/messages.h"

namespace causeway::state {

struct ParkingDiskUsage {
    std::uint64_t bytes = 0;  // the size of all parking queues, with overhead
    QueuePart* largest_queue = nullptr;
};
[[nodiscard]] ParkingDiskUsage parking_disk_usage(QueueParts& parts);

class ParkingQueues {
public:
    ParkingQueues(Context& context, QueueParts& parts, DueLists& due_lists, Blocks& blocks,
                  QueueMessages& messages)
        : context_(context),
          queue_parts_(parts),
          due_lists_(due_lists),
          blocks_(blocks),
          queue_messages_(messages) {}

    // These park a delivery that a sink has given up, and the messages on which rules have failed.
    void park_sink_delivery(std::string_view sink, const Item& item, std::string_view reason);
    void park_failures(std::string_view outputs, const ItemMessage& message);

    // It evicts from the largest parking queue. Precondition: nothing is staged.
    void evict_oldest_beyond_share();

private:
    Context& context_;
    QueueParts& queue_parts_;
    DueLists& due_lists_;
    Blocks& blocks_;
    QueueMessages& queue_messages_;
};

}  // namespace causeway::state
