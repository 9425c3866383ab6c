// Leases a queue's messages to consumers, and settles receipts (INV-one-lease). Apply thread only.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/state/queue/sending.h"
#include "core/state/table/queues.h"

namespace causeway::state {

class ConsumerLeases {
public:
    ConsumerLeases(Context& context, DueLists& due_lists, Blocks& blocks, QueueMessages& messages,
                   Enqueuer& enqueuer, Queues& events)
        : context_(context),
          due_lists_(due_lists),
          blocks_(blocks),
          queue_messages_(messages),
          enqueuer_(enqueuer),
          rule_event_channel_(events) {}

    // The messages in the answer of these two functions are valid until the next call of either.
    void receive_messages(QueuePart& part, const mq::Receive& command, mq::Answer& answer);
    void settle_receipts(QueuePart& part, const mq::Settle& command, mq::Answer& answer);
    void reset_entry_answer_bytes() { returned_message_bytes_in_entry_ = 0; }

private:
    struct ReceiveCommandProgress;

    std::uint64_t next_ready_block(QueuePart& part, ReceiveCommandProgress& progress);
    [[nodiscard]] bool wants_more_messages(const ReceiveCommandProgress& progress) const;
    void lease_if_receivable(const MessageRef& ref, ReceiveCommandProgress& progress);
    void lease_to_consumer(const MessageRef& ref, ReceiveCommandProgress& progress);
    void make_dead_letter(const MessageRef& ref, std::string_view reason);
    mq::Fault check_receipt(const QueuePart& part, const std::optional<MessageRef>& ref,
                            const mq::Receipt& receipt) const;
    bool check_receipts_and_sends(QueuePart& part, const mq::Settle& command, mq::Answer& answer);
    void apply_receipt(const MessageRef& ref, const mq::Receipt& receipt);
    void release_lease(const MessageRef& ref, const mq::Receipt& receipt);

    Context& context_;
    DueLists& due_lists_;
    Blocks& blocks_;
    QueueMessages& queue_messages_;
    Enqueuer& enqueuer_;
    Queues& rule_event_channel_;
    std::string encoded_answer_messages_;
    std::size_t returned_message_bytes_in_entry_ = 0;
};

}  // namespace causeway::state
