#include "core/state/shadow/executions.h"

#include <algorithm>
#include <span>
#include <vector>

#include "core/base/concat.h"

namespace causeway::state {
namespace {

using ExecutionVerb = shadow::Execution::Verb;

shadow::Answer answer_with_offer(std::uint16_t status, const shadow::Offer& offer) {
    shadow::Answer answer{status, {}};
    encode(offer, answer.json);
    return answer;
}

// Returns a number, never 0, that changes when an execution joins or leaves these.
std::uint64_t fingerprint_of_executions(std::span<const LoadedCommand> commands) {
    std::uint64_t sum = 0;
    for (const LoadedCommand& one : commands) {
        const std::uint64_t spread = (one.row.timer + 1) * 0x9E37'79B9'7F4A'7C15U;
        sum += spread ^ (spread >> 32U);
    }
    return sum | 1U;
}

}  // namespace

std::string JobExecutions::Asked::topic(std::string_view ending) const {
    return shadow::command_topic(request.subject, shadow::kExecutionsLevel,
                                 concat(execution.topic, ending));
}

shadow::Answer JobExecutions::Asked::accepted(std::string_view json) const {
    return answer_with_offer(200, {0, topic("/accepted"), json});
}

shadow::Answer JobExecutions::Asked::rejected(std::string_view code, std::string_view why,
                                              const shadow::CommandRow* row) const {
    return answer_with_offer(400, {0, topic("/rejected"), texts.error(code, why, row)});
}

shadow::Answer JobExecutions::apply(const shadow::Request& request,
                                    const shadow::Execution& asked) {
    const Asked whole{
        request, asked, {context_.calendar(), {context_.date() / 1000, request.token}}};
    if (asked.verb == ExecutionVerb::kRefuse) {
        return whole.rejected(asked.error_code, asked.why);
    }
    const bool names_one = asked.verb == ExecutionVerb::kUpdate ||
                           (asked.verb == ExecutionVerb::kDescribe && !request.name.empty());
    return names_one ? answer_for_named(whole) : answer_from_pending(whole);
}

shadow::Answer JobExecutions::answer_from_pending(const Asked& asked) {
    const ExecutionVerb verb = asked.execution.verb;
    std::vector<LoadedCommand> pending = commands_.offered_to(asked.request.subject, true);
    std::ranges::sort(pending, {},
                      [](const LoadedCommand& one) { return execution_rank(one.row); });
    std::vector<shadow::ShownExecution> shown;
    shown.reserve(pending.size());
    for (const LoadedCommand& one : pending) {
        shown.push_back({one.device(), one.id(), &one.row});
    }
    LoadedCommand* next = pending.empty() ? nullptr : &pending.front();
    if (verb == ExecutionVerb::kList) {
        return asked.accepted(asked.texts.pending(shown));
    }
    if (verb == ExecutionVerb::kStartNext && next != nullptr) {
        shadow::Execution start = asked.execution;
        const bool has_begun = next->row.state == shadow::State::kRunning;
        start.details = has_begun ? std::string_view() : start.details;
        if (!has_begun || start.step_timeout_s != 0) {
            update(*next, start);
        }
    }
    if (verb == ExecutionVerb::kStartNext || verb == ExecutionVerb::kDescribe) {
        return asked.accepted(describe(asked, next));
    }
    const bool lists = verb == ExecutionVerb::kNotify;
    const std::uint64_t number = fingerprint_of_executions(
        std::span(pending).first(lists || pending.empty() ? pending.size() : 1));
    if (verb == ExecutionVerb::kAppear || asked.execution.version == number) {
        return {204, {}};
    }
    return answer_with_offer(
        200,
        {number, asked.topic({}), lists ? asked.texts.notification(shown) : describe(asked, next)});
}

shadow::Answer JobExecutions::answer_for_named(const Asked& asked) {
    const shadow::Execution& execution = asked.execution;
    const bool updates = execution.verb == ExecutionVerb::kUpdate;
    LoadedCommand command = asked.request.name.empty()
                                ? LoadedCommand{}
                                : stored_.find(asked.request.subject, asked.request.name);
    const shadow::CommandRow& row = command.row;
    if (command.exists && is_outcome(row.state)) {
        return asked.rejected(updates ? "InvalidStateTransition" : "TerminalStateReached",
                              concat("the job execution has ended as ", name(row.state)), &row);
    }
    // A device that got the document before its job was paused may still say what it has done.
    if (!command.exists || !(is_pending_execution(row) || (updates && row.heard_at != 0))) {
        return asked.rejected("ResourceNotFound", "the device has no execution of this job");
    }
    if (!updates) {
        return asked.accepted(describe(asked, &command));
    }
    if (execution.version.value_or(execution_version(row)) != execution_version(row)) {
        return asked.rejected("VersionMismatch",
                              concat("the job execution has the version ", execution_version(row)),
                              &row);
    }
    update(command, execution);
    return asked.accepted(asked.texts.updated(row, execution));
}

std::string JobExecutions::describe(const Asked& asked, LoadedCommand* command) {
    if (command == nullptr) {
        return asked.texts.described(nullptr, false);
    }
    if (asked.execution.with_document) {
        commands_.record_receipt(*command);
    }
    const shadow::ShownExecution shown{command->device(), command->id(), &command->row};
    return asked.texts.described(&shown, asked.execution.with_document);
}

void JobExecutions::update(LoadedCommand& command, const shadow::Execution& asked) {
    const SetMs now = context_.now();
    shadow::Progress progress = command.row.progress;
    ++progress.updates;
    progress.started_at = progress.started_at == 0 ? now : progress.started_at;
    progress.updated_at = now;
    progress.rejected = asked.rejects;
    if (asked.step_timeout_s == shadow::Execution::kNoStepTimeout) {
        progress.step_ends_at = 0;
    } else if (asked.step_timeout_s != 0) {
        progress.step_ends_at = now + SetMs{asked.step_timeout_s} * 1000;
    }
    const std::string details(asked.details.empty() ? command.row.result : asked.details);
    commands_.record_reply(command, {asked.state, details}, progress);
}

}  // namespace causeway::state
