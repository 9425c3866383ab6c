// Runs replication between campuses on a node (docs/decisions/0052-second-campus.md). It routes
// each request to its node, and owns the Coordinator while this node leads the control group.
//
// Deterministic; core loop only.
#pragma once

#include <optional>

#include "cluster/campus/coordinator.h"
#include "cluster/campus/source.h"

namespace causeway::campus {

class Campus {
public:
    // `core`, `control` and `ports` must outlive this object.
    Campus(Options options, node::Core& core, node::Control& control, Ports& ports);

    // Handles a request of an operator, a node or the other campus. It may answer at once.
    void handle_request(Request request, AnswerCallback answered);
    // Call every 10 ms on a node that holds replicas.
    void on_tick();

private:
    void send_to_node(Request request, MonoMs limit_ms, AnswerCallback answered);
    void start_or_stop_coordinator();

    Options options_;
    Random random_;
    CampusContext context_;
    LocalReplicaServer local_replicas_{context_};
    std::optional<Coordinator> coordinator_;
    Term coordinator_term_;  // the term in which `coordinator_` was created
    control::Campus last_logged_state_;
};

// Returns whether this campus serves clients, and if not, the address to which it redirects them.
[[nodiscard]] node::ClientRedirect client_redirect_of(const control::Campus& campus);

}  // namespace causeway::campus
