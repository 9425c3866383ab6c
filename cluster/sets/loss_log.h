// Says in the program's log that acknowledged messages are lost: at once, and then in one line
// every ten seconds with the sum of what came meanwhile. Pure; each lane has its own.
#pragma once

#include <optional>
#include <string>

#include "core/base/time.h"
#include "core/message/losses.h"

namespace causeway::node {

class LossLog {
public:
    void add(const Losses& losses) { unreported_losses_.add(losses); }
    // Returns the line that is due for the program's log now, if any.
    std::optional<std::string> take_due_line(MonoMs now);
    // Returns a line about the losses that were not logged yet, even if it is not due.
    std::optional<std::string> take_line();

private:
    Losses unreported_losses_;
    std::optional<MonoMs> last_line_at_;
};

}  // namespace causeway::node
