// Tracing around one evaluation of the rules: the step of each rule, and what their outputs inherit
// from the message. A lane's loop.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "core/trace/context.h"
#include "core/trace/marker.h"
#include "rules/engine/witness.h"

namespace causeway::router {

class RuleSteps {
public:
    void set_recorder(trace::Recorder* recorder);

    // Effect: a traced message gets a rules::Witness. `again`: a rule with memory resumes it.
    void begin(const rules::RuleSet& set, const rules::MessageView& message,
               rules::EvalContext& evaluation, bool again);
    // Effect: records in the trace what each rule did.
    void end();

    // What the body of each output begins with; empty if the message is not traced.
    [[nodiscard]] std::string_view mark() const { return mark_; }
    // The publisher's trace context, as the last properties of what goes to queues and sinks.
    [[nodiscard]] std::string_view carried() const { return carried_; }

private:
    void carry(const rules::MessageView& message);

    trace::Recorder* recorder_ = nullptr;
    trace::Marker selecting_;
    trace::Notes notes_;
    std::optional<rules::Witness> witness_;
    std::string mark_;
    std::string carried_;
};

}  // namespace causeway::router
