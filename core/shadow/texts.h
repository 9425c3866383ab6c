// The JSON that sets say of shadows, commands and jobs. Apply stores some of it in inboxes, so a
// change here needs a new level. A shadow has the form of AWS IoT. Pure; any thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/base/calendar.h"
#include "core/shadow/model.h"

namespace causeway::shadow {

// UTF-8 as it stands between the quotes in JSON.
[[nodiscard]] std::string escaped(std::string_view text);

// What every answer ends with.
struct Stamp {
    std::uint64_t time_s = 0;
    std::string_view token;
};

// The state with its delta, and when each value was written.
[[nodiscard]] std::string shadow_json(const ShadowRow& shadow, const Stamp& stamp);
[[nodiscard]] std::string accepted_json(std::string_view change, std::uint64_t version,
                                        const Stamp& stamp);
[[nodiscard]] std::string delta_json(std::string_view delta, std::uint64_t version,
                                     const Stamp& stamp);
[[nodiscard]] std::string deleted_json(std::uint64_t version, const Stamp& stamp);
// "previous" and "current", as far as they exist.
[[nodiscard]] std::string documents_json(const Request& request, const ShadowRow& before,
                                         const ShadowRow& after, const Stamp& stamp);
// Unless `shadow` is null, the rejection includes its version and state.
[[nodiscard]] Answer rejection(std::uint16_t status, std::string_view why, const Stamp& stamp,
                               const ShadowRow* shadow = nullptr);

// The JSON of a command's request, as the device gets it.
[[nodiscard]] std::string request_json(std::string_view id, const CommandRow& command,
                                       const Calendar& calendar = {});
[[nodiscard]] std::string command_json(std::string_view device, std::string_view id,
                                       const CommandRow& command, const Calendar& calendar = {});
// Whether a text that command_json() has made is that of a command with an outcome.
[[nodiscard]] bool tells_outcome(std::string_view command);
struct JobForm {
    bool with_payload = false;
    bool with_silent = false;
    bool tells_stopping = false;
};
[[nodiscard]] std::string job_json(std::string_view name, const JobRow& job, const JobForm& form);

}  // namespace causeway::shadow
