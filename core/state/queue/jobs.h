// Runs redrives, rewinds and purges by filter. A job is stored and advances in steps, so it
// outlives its leader, and no message is moved twice. Apply thread only.
#pragma once

#include <cstdint>

#include "core/state/queue/sending.h"
#include "core/state/table/queues.h"

namespace causeway::state {

class QueueJobs {
public:
    QueueJobs(Context& context, DueLists& due_lists, Blocks& blocks, QueueMessages& messages,
              Enqueuer& enqueuer, Queues& outboxes)
        : context_(context),
          due_lists_(due_lists),
          blocks_(blocks),
          queue_messages_(messages),
          enqueuer_(enqueuer),
          outboxes_(outboxes) {}

    mq::Fault start_job(QueuePart& part, const mq::JobOrder& order);
    mq::Fault cancel_job(QueuePart& part, std::uint64_t id);
    // Advances the part's job while `budget` is above 0 and the job's rate allows.
    void advance_active_job(QueuePart& part, std::int64_t& budget);
    [[nodiscard]] static SetMs next_due_at(const QueuePart& part);
    // Counts a rerun's outcome for its job, and calls `apply` unless the job discards the message.
    // `part` is the redriven queue, or null if it is gone.
    void end_rerun(QueuePart* part, const Item& item, std::string_view outputs,
                   absl::FunctionRef<void()> apply);
    // A split calls it, as the reruns may now be in the other half.
    void stop_waiting_for_reruns(QueuePart& part);

private:
    enum class MessageOutcome : std::uint8_t { kDone, kSkipped, kTargetFull };

    // Returns false if the job has to wait before it can finish the block.
    bool process_block(QueuePart& part, MessageBlock& block, mq::Job& job);
    MessageOutcome process_message(const MessageRef& ref, mq::Job& job);
    MessageOutcome redrive_message(const MessageRef& ref, mq::Job& job);
    // Queues the message for the leader to run its rule again. Returns false under backpressure.
    bool submit_for_rule_rerun(const mq::Message& message, const QueuePart& part, mq::Job& job);

    Context& context_;
    DueLists& due_lists_;
    Blocks& blocks_;
    QueueMessages& queue_messages_;
    Enqueuer& enqueuer_;
    Queues& outboxes_;
};

}  // namespace causeway::state
