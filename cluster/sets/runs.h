// What the leader makes of a run (core/message/run.h) before it is logged. Deterministic; a lane's
// loop only.
#pragma once

#include <cstddef>
#include <string>

#include "core/message/router.h"
#include "core/message/run.h"

namespace causeway::node {

// Cuts a run into the commands for the log: without the router's context, and with the outputs of
// the rules. That is one command, unless the outputs are large.
class RunRouter {
public:
    // `router` and the bytes that `run` views outlive it.
    RunRouter(Router& router, const CommandHeader& header, const PublishRun& run)
        : router_(router), run_(run), reader_(header, run) {}

    [[nodiscard]] bool done() const { return reader_.rest().empty(); }
    // Effect: evaluates the rules for the next part. Returns how many messages it has; 0: the rest
    // are no messages.
    // `outputs` is scratch.
    std::size_t route_part(SetMs now, std::string& outputs);
    // Effect: appends the command of that part.
    void append_part(std::string& out) const { encode(header_, part_, out); }

private:
    Router& router_;
    PublishRun run_;
    RunReader reader_;
    CommandHeader header_;
    PublishRun part_;
    std::string routed_;
    bool interested_ = false;  // in the topic of the last message
};

}  // namespace causeway::node
