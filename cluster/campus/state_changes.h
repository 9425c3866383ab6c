// The coordinator's changes of control::Campus, one after another, each made of the state that the
// one before has left. Core loop of the control group's leader.
#pragma once

#include <deque>
#include <optional>

#include "cluster/campus/ports.h"

namespace causeway::campus {

class StateChanges {
public:
    // An error refuses the change.
    using Edit = absl::AnyInvocable<Result<>(control::Campus&)>;
    using Done = absl::AnyInvocable<void(Result<>)>;

    explicit StateChanges(const Site& site) : site_(site) {}
    // Effect: those that wait are told that their outcome is not known.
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
    bool proposed_ = false;            // the first
    std::optional<Result<>> outcome_;  // of that
    Guard guard_;
};

}  // namespace causeway::campus
