// A node's part in having a second campus (docs/decisions/0052-second-campus.md). It routes each
// request to its node, and owns the Coordinator while this node leads the control group.
//
// Deterministic; core loop only.
#pragma once

#include <optional>
#include <string>

#include "cluster/campus/coordinator.h"
#include "cluster/campus/source.h"

namespace causeway::campus {

class Campus {
public:
    // `core`, `control` and `ports` must outlive this object.
    Campus(Options options, node::Core& core, node::Control& control, Ports& ports);

    // Handles a request of an operator, a node or the other campus. It may answer at once.
    void handle_request(Request request, Answered answered);
    // Call every 10 ms on a node that holds replicas.
    void on_tick();

private:
    void ask(Request request, MonoMs limit_ms, Answered answered);
    void start_or_stop_coordinator();

    Options options_;
    Random random_;
    Site site_;
    Source source_{site_};
    std::optional<Coordinator> coordinator_;
    Term term_;  // the term in which `coordinator_` was created
    control::Campus logged_state_;
};

// Returns what the gateway loops need to know: whether clients are served here, or else where.
[[nodiscard]] node::ClientRedirect client_redirect_of(const control::Campus& campus);

}  // namespace causeway::campus
