// Proposes the coordinator's changes of control::Campus one at a time, so that each edits the state
// that the previous one has left. Core loop of the control group's leader.
#pragma once

#include <deque>
#include <optional>

#include "cluster/campus/ports.h"

namespace causeway::campus {

class CampusStateProposer {
public:
    // An Edit changes the campus state in place, or returns an error to refuse the change.
    using Edit = absl::AnyInvocable<Result<>(control::Campus&)>;
    using Done = absl::AnyInvocable<void(Result<>)>;

    explicit CampusStateProposer(const CampusContext& context) : context_(context) {}
    // Calls `done` of each waiting change with an error that says that its outcome is unknown.
    ~CampusStateProposer();
    CampusStateProposer(const CampusStateProposer&) = delete;
    CampusStateProposer& operator=(const CampusStateProposer&) = delete;

    // `done`, unless it is empty, is called from tick() once the model has the change.
    void enqueue_change(Edit edit, Done done = nullptr);
    [[nodiscard]] bool has_no_pending_changes() const { return pending_changes_.empty(); }
    void tick();

private:
    struct Change {
        Edit edit;
        Done done;
    };
    void propose_oldest_change();

    const CampusContext& context_;
    std::deque<Change> pending_changes_;
    bool oldest_change_is_proposed_ = false;
    std::optional<Result<>> proposal_outcome_;
    CallbackGuard callback_guard_;
};

}  // namespace causeway::campus
