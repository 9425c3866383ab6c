// Receiving a queue's messages, and settling them by receipt (INV-one-lease). Apply thread only.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/state/queue/sending.h"
#include "core/state/table/queues.h"

namespace causeway::state {

class Consuming {
public:
    // `events` holds the set's channel to itself, which takes events for the rules.
    Consuming(Context& context, DueLists& due_lists, Blocks& blocks, QueueMessages& messages,
              Sending& sending, Queues& events)
        : context_(context),
          due_lists_(due_lists),
          blocks_(blocks),
          messages_(messages),
          sending_(sending),
          events_(events) {}

    // The messages in the answer of receive() or settle() are valid until the next call.
    void receive(Part& part, const mq::Receive& command, mq::Answer& answer);
    void settle(Part& part, const mq::Settle& command, mq::Answer& answer);
    void end_entry() { entry_bytes_ = 0; }

private:
    struct ReceiveState;

    std::uint64_t next_block(Part& part, ReceiveState& progress);
    [[nodiscard]] bool wants_more(const ReceiveState& progress) const;
    void try_lease(const MessageRef& place, ReceiveState& progress);
    void lease_to_consumer(const MessageRef& place, ReceiveState& progress);
    void make_dead_letter(const MessageRef& place, std::string_view reason);
    mq::Fault check_receipt(const Part& part, const std::optional<MessageRef>& place,
                            const mq::Receipt& receipt) const;
    bool check_all(Part& part, const mq::Settle& command, mq::Answer& answer);
    void apply(const MessageRef& place, const mq::Receipt& receipt);
    void release(const MessageRef& place, const mq::Receipt& receipt);

    Context& context_;
    DueLists& due_lists_;
    Blocks& blocks_;
    QueueMessages& messages_;
    Sending& sending_;
    Queues& events_;
    std::string leased_;
    std::size_t entry_bytes_ = 0;  // returned by the receives of the current entry
};

}  // namespace causeway::state
