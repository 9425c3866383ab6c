// A node's part in having a second campus (docs/decisions/0052-second-campus.md). It brings each
// request to the node that it is for, and has the coordinator while this node leads the control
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
    // The other three must outlive it.
    Campus(Options options, node::Core& core, node::Control& control, Ports& ports);

    // From an operator, a node of this campus, or the other campus. The answer may come from
    // within.
    void take(Request request, Answered answered);
    // Every 10 ms on a node that holds replicas.
    void on_tick();

private:
    void ask(Request request, MonoMs limit_ms, Answered answered);
    void fit_steward();

    Options options_;
    Random random_;
    Site site_;
    Source source_{site_};
    std::optional<Coordinator> coordinator_;
    Term term_;  // in which that has begun
    control::Campus noted_;
};

// What the gateway loops of a node with this control state are told.
[[nodiscard]] node::Elsewhere elsewhere_of(const control::Campus& campus);

}  // namespace causeway::campus
