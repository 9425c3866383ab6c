// Says in the program's log that acknowledged messages are lost: at once, and then in one line
// every ten seconds with the sum of what came meanwhile. Pure; each lane has its own.
#pragma once

#include <optional>
#include <string>

#include "core/base/time.h"
#include "core/message/losses.h"

namespace causeway::node {

class LostMessageLog {
public:
    void add(const Losses& losses) { unreported_losses_.add(losses); }
    std::optional<std::string> take_line_if_due(MonoMs now);
    std::optional<std::string> take_line_now();

private:
    Losses unreported_losses_;
    std::optional<MonoMs> last_line_at_;
};

}  // namespace causeway::node
