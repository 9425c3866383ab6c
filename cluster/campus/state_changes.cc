#include "cluster/campus/state_changes.h"

#include <string>
#include <utility>

namespace causeway::campus {
namespace {

constexpr const char* kNotKnown =
    "the control group has lost its leader, so whether this took effect is not known: see "
    "`causeway campus status`";

}  // namespace

StateChanges::~StateChanges() {
    for (Change& change : waiting_) {
        if (change.done) {
            change.done(fail(kNotKnown));
        }
    }
}

void StateChanges::add(Edit edit, Done done) {
    constexpr std::size_t kWaitingMax = 64;
    if (waiting_.size() < kWaitingMax) {
        waiting_.push_back({std::move(edit), std::move(done)});
    } else if (done) {
        done(fail("too many requests wait for the control group"));
    }
}

void StateChanges::tick() {
    while (!waiting_.empty() && (outcome_ || !proposed_)) {
        if (!outcome_) {
            propose_first();
            continue;
        }
        Done done = std::move(waiting_.front().done);
        waiting_.pop_front();
        proposed_ = false;
        if (const Result<> outcome = *std::exchange(outcome_, std::nullopt); done) {
            done(outcome);
        }
    }
}

void StateChanges::propose_first() {
    proposed_ = true;
    control::Campus wanted = site_.campus();
    if (Result<> edited = waiting_.front().edit(wanted); !edited || wanted == site_.campus()) {
        outcome_ = std::move(edited);
        return;
    }
    site_.control.group().propose(control::SetCampus{std::move(wanted)},
                                  guard_([this](const std::optional<control::Outcome>& outcome) {
                                      if (!outcome) {
                                          outcome_ = fail(kNotKnown);
                                      } else if (outcome->code != control::Code::kOk) {
                                          outcome_ =
                                              fail(std::string(control::text_of(outcome->code)));
                                      } else {
                                          outcome_.emplace();
                                      }
                                  }));
}

}  // namespace causeway::campus
