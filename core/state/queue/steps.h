// The steps of traced messages in queues; see core/state/table/steps.h. Apply thread only.
#pragma once

#include <string_view>

#include "core/state/queue/messages.h"
#include "core/state/table/steps.h"

namespace causeway::state::steps {

// Notes the trace step kApplied for each message of the command.
void sent(const Context& context, const mq::Command& command, const mq::Answer& answer);
void queued(const Context& context, const Part& part, const mq::Message& message);
void leased(const Context& context, const MessageRef& place);
void released(const Context& context, const MessageRef& place, mq::Attempt::End end,
              std::string_view remark);
void ended(const Context& context, const MessageRef& place, QueueMessages::End why);
// Call rolled_back() and purged() before the rows are erased. `key` and `row` are a block's.
void rolled_back(const Context& context, const Part& part, std::uint64_t transaction);
void purged(const Context& context, std::string_view name, std::string_view key,
            std::string_view row);

}  // namespace causeway::state::steps
