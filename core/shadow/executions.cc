#include "core/shadow/executions.h"

#include <algorithm>
#include <array>

#include "core/base/concat.h"

namespace causeway::shadow {
namespace {

// Returns the message that has these members, each of which ends with a comma.
std::string execution_message(std::string_view members, const Stamp& stamp) {
    return concat("{", members, R"("timestamp":)", stamp.time_s,
                  stamp.token.empty() ? "" : concat(R"(,"clientToken":")", stamp.token, "\""), "}");
}

std::string execution_state_members(const CommandRow& row) {
    constexpr std::array<std::string_view, kStateNames.size()> kStatuses = {
        "QUEUED", "QUEUED",    "IN_PROGRESS", "SUCCEEDED",
        "FAILED", "TIMED_OUT", "TIMED_OUT",   "CANCELED"};
    const bool has_details = row.result.starts_with('{');
    return concat(
        R"("status":")",
        row.progress.rejected ? "REJECTED" : kStatuses.at(static_cast<std::size_t>(row.state)),
        has_details ? concat(R"(","statusDetails":)", row.result) : "\"");
}

std::string execution_state_member(const CommandRow& row) {
    return concat(R"("executionState":{)", execution_state_members(row), R"(,"versionNumber":)",
                  execution_version(row), "},");
}

// AWS's documents are objects.
std::string execution_document_member(const Order& order) {
    return order.payload.starts_with('{')
               ? concat(R"("jobDocument":)", order.payload, ",")
               : concat(R"("jobDocument":{"operation":")", escaped(order.name),
                        order.payload.empty() ? "\"" : R"(","payload":)", order.payload, "},");
}

std::string execution_summary_members(const ShownExecution& one, const Calendar& calendar) {
    const CommandRow& row = *one.row;
    const Progress& progress = row.progress;
    const auto seconds = [&calendar](SetMs at) { return calendar.date(at) / 1000; };
    return concat(
        R"("jobId":")", escaped(row.job.empty() ? one.id : row.job), R"(","queuedAt":)",
        seconds(row.made_at),
        progress.started_at == 0 ? "" : concat(R"(,"startedAt":)", seconds(progress.started_at)),
        R"(,"lastUpdatedAt":)", seconds(std::max(row.made_at, progress.updated_at)),
        R"(,"versionNumber":)", execution_version(row), R"(,"executionNumber":1)");
}

// Returns the items of a list with the summaries of the executions in this state.
std::string execution_summaries(std::span<const ShownExecution> all, State state,
                                const Calendar& calendar) {
    std::string items;
    for (const ShownExecution& one : all) {
        if (one.row->state == state) {
            append_all(items, items.empty() ? "{" : ",{", execution_summary_members(one, calendar),
                       "}");
        }
    }
    return items;
}

}  // namespace

std::optional<std::string_view> execution_topic_in(const Address& address) {
    const std::size_t slash = address.rest.find('/');
    return address.area == Area::kCommands && slash != std::string_view::npos &&
                   address.rest.substr(0, slash) == kExecutionsLevel
               ? std::optional(address.rest.substr(slash + 1))
               : std::nullopt;
}

bool is_execution_notification(const Address& address) {
    const auto topic = execution_topic_in(address);
    return topic == kNotifyLevel || topic == kNotifyNextLevel;
}

std::string ExecutionTexts::pending(std::span<const ShownExecution> all) const {
    return execution_message(
        concat(R"("inProgressJobs":[)", execution_summaries(all, State::kRunning, calendar),
               R"(],"queuedJobs":[)", execution_summaries(all, State::kPending, calendar), "],"),
        stamp);
}

std::string ExecutionTexts::notification(std::span<const ShownExecution> all) const {
    constexpr std::size_t kListedMax = 10;
    all = all.first(std::min(all.size(), kListedMax));
    std::string lists;
    for (const State state : {State::kRunning, State::kPending}) {
        if (const std::string items = execution_summaries(all, state, calendar); !items.empty()) {
            append_all(lists, lists.empty() ? "" : ",",
                       state == State::kRunning ? R"("IN_PROGRESS":[)" : R"("QUEUED":[)", items,
                       "]");
        }
    }
    return execution_message(concat(R"("jobs":{)", lists, "},"), stamp);
}

std::string ExecutionTexts::described(const ShownExecution* one, bool with_document) const {
    if (one == nullptr) {
        return execution_message({}, stamp);
    }
    return execution_message(
        concat(R"("execution":{)", execution_summary_members(*one, calendar), R"(,"thingName":")",
               escaped(one->device.substr(one->device.find('/') + 1)), "\",",
               with_document ? execution_document_member(one->row->order) : "",
               execution_state_members(*one->row), "},"),
        stamp);
}

std::string ExecutionTexts::updated(const CommandRow& row, const Execution& asked) const {
    return execution_message(
        concat(asked.with_state ? execution_state_member(row) : "",
               asked.with_document ? execution_document_member(row.order) : ""),
        stamp);
}

std::string ExecutionTexts::error(std::string_view code, std::string_view why,
                                  const CommandRow* row) const {
    return execution_message(concat(R"("code":")", code, R"(","message":")", escaped(why), "\",",
                                    row == nullptr ? "" : execution_state_member(*row)),
                             stamp);
}

}  // namespace causeway::shadow
