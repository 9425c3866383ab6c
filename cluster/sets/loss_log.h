// Says in the program's log that inboxes are full and messages are lost: at once, then one line in
// ten seconds with the sum of what came meanwhile. Pure; core loop.
#pragma once

#include <optional>
#include <string>

#include "core/base/time.h"
#include "core/state/losses.h"

namespace causeway::node {

class LossLog {
public:
    void add(const state::InboxLosses& losses) { losses_.add(losses); }
    // What is to be said now, if anything.
    std::optional<std::string> line(MonoMs now);

private:
    state::InboxLosses losses_;
    std::optional<MonoMs> said_at_;
};

}  // namespace causeway::node
