#include "gateway/routing/router/rule_steps.h"

namespace causeway::router {

void RuleSteps::set_recorder(trace::Recorder* recorder) {
    recorder_ = recorder;
    selecting_ = trace::Marker(recorder);
}

void RuleSteps::begin(const rules::RuleSet& set, const rules::MessageView& message,
                      rules::EvalContext& evaluation, bool again) {
    mark_.clear();
    carried_.clear();
    if (message.event != nullptr) {
        return;
    }
    if (!message.mark.empty()) {
        mark_ = message.mark;
        evaluation.witness = witness_ ? &*witness_ : &witness_.emplace(trace::kStepsOfKindMax);
        witness_->begin(set, message.topic, evaluation.now_ms);
        if (again) {
            witness_->forget_accounts();  // of disabled rules
        }
    }
    if (!message.properties.user.empty() &&
        (!mark_.empty() || selecting_.selection().follow_traceparent)) {
        carry(message);
    }
}

void RuleSteps::carry(const rules::MessageView& message) {
    std::string_view parent;
    std::string_view state;
    for (const rules::UserProperty& property : message.properties.user) {
        parent = property.name == trace::kParentName ? property.value : parent;
        state = property.name == trace::kStateName ? property.value : state;
    }
    trace::append_carried(trace::checked_context(parent, state), carried_);
}

void RuleSteps::end() {
    if (mark_.empty()) {
        return;
    }
    for (const rules::Witness::Account& account : witness_->accounts()) {
        trace::Outcome outcome = trace::Outcome::kSkipped;
        if (account.verdict == rules::Verdict::kFired) {
            outcome = trace::Outcome::kOk;
        } else if (account.verdict == rules::Verdict::kFailed) {
            outcome = trace::Outcome::kFailed;
        }
        notes_.add(trace::read_mark(mark_), trace::StepKind::kRule, {{}, account.rule},
                   account.reason, outcome);
    }
    notes_.give_to(recorder_);
}

}  // namespace causeway::router
