// A device's commands as the job executions of AWS IoT: their order, their topics and their JSON
// (docs/internals/device-commands.md). Pure; any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <tuple>

#include "core/shadow/texts.h"
#include "core/shadow/topics.h"

namespace causeway::shadow {

// AWS's $aws/things/DEVICE/jobs/… is PRODUCT/DEVICE/$commands/$jobs/…. No command has this id.
inline constexpr std::string_view kExecutionsLevel = "$jobs";
inline constexpr std::string_view kNotifyLevel = "notify";
inline constexpr std::string_view kNotifyNextLevel = "notify-next";
// On the topic of a notification, this payload makes the device's connection ask its set what it
// may write. With kWakeUp there, the connection only says that it is present. No client gets these.
inline constexpr std::string_view kExecutionsChanged = R"({"changed":true})";

// What follows kExecutionsLevel and its slash; nullopt: the address is not below that level.
[[nodiscard]] std::optional<std::string_view> execution_topic_in(const Address& address);

[[nodiscard]] bool is_execution_notification(const Address& address);

// Whether the device sees the command among its pending executions. A pause hides no running one,
// because the device would take that for a cancellation.
[[nodiscard]] inline bool is_pending_execution(const CommandRow& row) {
    return row.state == State::kRunning || (row.state == State::kPending && !row.held);
}
// The next execution has the lowest rank.
[[nodiscard]] inline std::tuple<bool, SetMs, std::uint64_t> execution_rank(const CommandRow& row) {
    return {row.state != State::kRunning, row.made_at, row.timer};
}
[[nodiscard]] inline std::uint64_t execution_version(const CommandRow& row) {
    return row.progress.updates + 1;
}

struct ShownExecution {
    std::string_view device;  // the device's key
    std::string_view id;      // the command's
    const CommandRow* row = nullptr;
};

// Each function returns a whole message. Lists of executions are in the order of their ranks.
struct ExecutionTexts {
    const Calendar& calendar;
    Stamp stamp;

    [[nodiscard]] std::string pending(std::span<const ShownExecution> all) const;
    // It has the first ten executions.
    [[nodiscard]] std::string notification(std::span<const ShownExecution> all) const;
    // With a null `one` the message says that there is no execution.
    [[nodiscard]] std::string described(const ShownExecution* one, bool with_document) const;
    [[nodiscard]] std::string updated(const CommandRow& row, const Execution& asked) const;
    // Unless `row` is null, the error includes the state of the execution.
    [[nodiscard]] std::string error(std::string_view code, std::string_view why,
                                    const CommandRow* row = nullptr) const;
};

}  // namespace causeway::shadow
