// Redrives, rewinds and purges by filter. A job is part of the state and goes on in steps, so it
// outlives its leader, and no message is moved twice. Apply thread only.
#pragma once

#include <cstdint>

#include "core/state/queue/sending.h"
#include "core/state/table/queues.h"

namespace causeway::state {

class Jobs {
public:
    Jobs(Context& context, DueLists& due_lists, Blocks& blocks, QueueMessages& messages,
         Sending& sending, Queues& outboxes)
        : context_(context),
          due_lists_(due_lists),
          blocks_(blocks),
          messages_(messages),
          sending_(sending),
          outboxes_(outboxes) {}

    mq::Fault start(Part& part, const mq::JobOrder& order);
    mq::Fault cancel(Part& part, std::uint64_t id);
    // Advances the part's job while `budget` is above 0 and the job's rate allows.
    void run_due_work(Part& part, std::int64_t& budget);
    [[nodiscard]] static SetMs next_due(const Part& part);
    // See OperatorQueues::end_rerun(). `part` is the redriven queue, or null if it is gone.
    void end_rerun(Part* part, const Item& item, std::string_view outputs,
                   absl::FunctionRef<void()> apply);
    // At a split, stops jobs from waiting for reruns, which may now be in the other half.
    void apply_split(Part& part);

private:
    enum class Handled : std::uint8_t { kDone, kSkipped, kTargetFull };

    // Returns false if the job has to wait before it can finish the block.
    bool process_block(Part& part, Block& block, mq::Job& job);
    Handled handle(const MessageRef& place, mq::Job& job);
    Handled redrive(const MessageRef& place, mq::Job& job);
    // Queues the message for the leader to run its rule again. Returns false under backpressure.
    bool submit_for_rerun(const mq::Message& message, const Part& part, mq::Job& job);

    Context& context_;
    DueLists& due_lists_;
    Blocks& blocks_;
    QueueMessages& messages_;
    Sending& sending_;
    Queues& outboxes_;
};

}  // namespace causeway::state
