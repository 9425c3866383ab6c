// A node's part in having a second campus (docs/decisions/0052-second-campus.md). It routes each
// request to the node that it is for, and owns the Coordinator while this node leads the control
// group.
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

    // Takes a request from an operator, a node of this campus, or the other campus. `answered` may
    // be called before take() returns.
    void take(Request request, Answered answered);
    // Call every 10 ms on a node that holds replicas.
    void on_tick();

private:
    void ask(Request request, MonoMs limit_ms, Answered answered);
    void fit_steward();

    Options options_;
    Random random_;
    Site site_;
    Source source_{site_};
    std::optional<Coordinator> coordinator_;
    Term term_;  // in which `coordinator_` was created
    control::Campus noted_;
};

// Returns what a node tells its gateway loops about whether, or where else, clients are served.
[[nodiscard]] node::Elsewhere elsewhere_of(const control::Campus& campus);

}  // namespace causeway::campus
