// While a set is below level 3, plain sends, receives and acknowledgements go by the commands that
// every level has. Below kLevelOfEarlierReceipts, receipts ask for their own lease only. Pure; any
// thread.
#pragma once

#include <string>
#include <string_view>

#include "core/queue/command.h"

namespace causeway::queues {

// Converts a whole command to its form for older levels. Empty: older levels cannot do it.
[[nodiscard]] std::string older_command(std::string_view command);
// Converts the kOk result of an older command. The answer's messages point into `messages`.
[[nodiscard]] mq::Answer answer_of_older(CommandKind kind, std::string_view detail,
                                         std::string& messages);

}  // namespace causeway::queues
