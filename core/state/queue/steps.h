// Records the trace steps of messages in queues. Apply thread only.
#pragma once

#include <string_view>

#include "core/state/queue/messages.h"
#include "core/state/table/steps.h"

namespace causeway::state::steps {

// Notes the trace step kApplied for each message of the command.
void trace_send_outcomes(const Context& context, const mq::Command& command,
                         const mq::Answer& answer);
void trace_queued(const Context& context, const QueuePart& part, const mq::Message& message);
void trace_leased(const Context& context, const MessageRef& ref);
void trace_released(const Context& context, const MessageRef& ref, mq::Attempt::End end,
                    std::string_view remark);
void trace_removed(const Context& context, const MessageRef& ref, QueueMessages::RemovalReason why);
// Call these two before the rows are erased. `key` and `row` are those of a block.
void trace_rolled_back(const Context& context, const QueuePart& part, std::uint64_t transaction);
void trace_purged(const Context& context, std::string_view name, std::string_view key,
                  std::string_view row);

}  // namespace causeway::state::steps
