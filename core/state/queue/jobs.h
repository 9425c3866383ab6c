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
    // Effect: the job goes on while `budget` is above 0 and its rate allows.
    void pass_time(Part& part, std::int64_t& budget);
    [[nodiscard]] static SetMs next_due(const Part& part);
    // See OperatorQueues::end_rerun(). `part` is the redriven queue, or null if it is gone.
    void end_rerun(Part* part, const Item& item, std::string_view outputs,
                   absl::FunctionRef<void()> perform);
    // At a split. Effect: no job waits for the rules, since its messages may be in the other half.
    void divide(Part& part);

private:
    enum class Handled : std::uint8_t { kDone, kSkipped, kNoRoom };

    // False: the job has to wait before it can finish the block.
    bool go_through(Part& part, Block& block, mq::Job& job);
    Handled handle(const Place& place, mq::Job& job);
    Handled redrive(const Place& place, mq::Job& job);
    // Effect: the message waits for the leader to run its rule again. False: backpressure.
    bool give_to_rule(const mq::Message& message, const Part& part, mq::Job& job);

    Context& context_;
    DueLists& due_lists_;
    Blocks& blocks_;
    QueueMessages& messages_;
    Sending& sending_;
    Queues& outboxes_;
};

}  // namespace causeway::state
