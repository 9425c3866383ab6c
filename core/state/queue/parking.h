// The parking queues of a set: what enters them, and what is dropped when their share of the disk
// is full (docs/decisions/0066-parking.md). Apply thread only.
#pragma once

#include <cstdint>
#include <string_view>

#include "core/state/queue/messages.h"

namespace causeway::state {

struct ParkingUse {
    std::uint64_t bytes = 0;  // the size of all parking queues, with overhead
    Part* largest = nullptr;
};
[[nodiscard]] ParkingUse parking_use(QueueParts& parts);

class Parking {
public:
    Parking(Context& context, QueueParts& parts, DueLists& due_lists, Blocks& blocks,
            QueueMessages& messages)
        : context_(context),
          parts_(parts),
          due_lists_(due_lists),
          blocks_(blocks),
          messages_(messages) {}

    // See OperatorQueues::park() and OperatorQueues::park_failures().
    void park(std::string_view sink, const Item& item, std::string_view reason);
    void park_failures(std::string_view outputs, const ItemMessage& message);

    // Drops the oldest messages of the largest parking queue while parking exceeds its share.
    // Precondition: nothing is staged.
    void end_entry();

private:
    Context& context_;
    QueueParts& parts_;
    DueLists& due_lists_;
    Blocks& blocks_;
    QueueMessages& messages_;
};

}  // namespace causeway::state
