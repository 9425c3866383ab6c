#include "cluster/campus/state_changes.h"

#include <string>
#include <utility>

namespace causeway::campus {
namespace {

constexpr const char* kOutcomeUnknownMessage =
    "the control group has lost its leader, so whether this took effect is not known: see "
    "`causeway campus status`";

}  // namespace

CampusStateProposer::~CampusStateProposer() {
    for (Change& change : pending_changes_) {
        if (change.done) {
            change.done(fail(kOutcomeUnknownMessage));
        }
    }
}

void CampusStateProposer::enqueue_change(Edit edit, Done done) {
    constexpr std::size_t kWaitingMax = 64;
    if (pending_changes_.size() < kWaitingMax) {
        pending_changes_.push_back({std::move(edit), std::move(done)});
    } else if (done) {
        done(fail("too many requests wait for the control group"));
    }
}

void CampusStateProposer::tick() {
    while (!pending_changes_.empty() && (proposal_outcome_ || !oldest_change_is_proposed_)) {
        if (!proposal_outcome_) {
            propose_oldest_change();
            continue;
        }
        Done done = std::move(pending_changes_.front().done);
        pending_changes_.pop_front();
        oldest_change_is_proposed_ = false;
        if (const Result<> outcome = *std::exchange(proposal_outcome_, std::nullopt); done) {
            done(outcome);
        }
    }
}

void CampusStateProposer::propose_oldest_change() {
    oldest_change_is_proposed_ = true;
    control::Campus wanted = context_.campus();
    if (Result<> edited = pending_changes_.front().edit(wanted);
        !edited || wanted == context_.campus()) {
        proposal_outcome_ = std::move(edited);
        return;
    }
    context_.control.group().propose(
        control::SetCampus{std::move(wanted)},
        callback_guard_([this](const std::optional<control::Outcome>& outcome) {
            if (!outcome) {
                proposal_outcome_ = fail(kOutcomeUnknownMessage);
            } else if (outcome->code != control::Code::kOk) {
                proposal_outcome_ = fail(std::string(control::text_of(outcome->code)));
            } else {
                proposal_outcome_.emplace();
            }
        }));
}

}  // namespace causeway::campus
