// Proposes the coordinator's changes of control::Campus one at a time, so that each edits the state
// that the previous one has left. Core loop of the control group's leader.
#pragma once

#include <deque>
#include <optional>

#include "cluster/campus/ports.h"

namespace causeway::campus {

class StateChanges {
public:
    // An Edit changes the campus state in place, or returns an error to refuse the change.
    using Edit = absl::AnyInvocable<Result<>(control::Campus&)>;
    using Done = absl::AnyInvocable<void(Result<>)>;

    explicit StateChanges(const Site& site) : site_(site) {}
    // Calls `done` of each waiting change with an error that says that its outcome is unknown.
    ~StateChanges();
    StateChanges(const StateChanges&) = delete;
    StateChanges& operator=(const StateChanges&) = delete;

    // `done`, unless it is empty, is called from tick() once the model has the change.
    void add(Edit edit, Done done = nullptr);
    [[nodiscard]] bool idle() const { return waiting_.empty(); }
    void tick();

private:
    struct Change {
        Edit edit;
        Done done;
    };
    void propose_first();

    const Site& site_;
    std::deque<Change> waiting_;
    bool proposed_ = false;            // the first of `waiting_` has been proposed
    std::optional<Result<>> outcome_;  // the outcome of the proposed change
    CallbackGuard guard_;
};

}  // namespace causeway::campus
