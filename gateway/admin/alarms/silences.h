// Alarms that an operator has silenced for a time (docs/reference/alarms.md). Each silence is a
// document of the control group (docs/formats/control.md). The admin loop.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "gateway/admin/alarms/alarm.h"

namespace causeway::control {
class Documents;
}

namespace causeway::alarms {

inline constexpr const char* kSilenceDocuments = "silence";

struct Silence {
    std::string alarm;  // its id
    // An alarm that becomes worse than this is no longer silenced.
    Severity severity = Severity::kCritical;
    std::uint64_t until_ms = 0;
    std::string reason{};
    std::string by{};
};

using Silences = std::map<std::string, Silence>;  // by the alarm's id

// Returns the silences that have not ended at `now_ms`.
[[nodiscard]] Silences silences_in(const control::Documents& documents, std::uint64_t now_ms);
// Returns null if the alarm is not silenced.
[[nodiscard]] const Silence* silence_of(const Silences& silences, const Finding& alarm);
// Returns the JSON that is stored, and that the API shows.
[[nodiscard]] std::string text_of(const Silence& silence);
[[nodiscard]] std::string silence_document_name(const std::string& alarm);

}  // namespace causeway::alarms
