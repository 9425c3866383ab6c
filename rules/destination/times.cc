#include "rules/destination/times.h"

#include <string>

namespace causeway::rules {

std::optional<absl::Time> time_in_text(std::string_view text) {
    constexpr std::size_t kDateSize = 10;
    if (text.size() < kDateSize || text[4] != '-') {
        return std::nullopt;
    }
    std::string strict(text);
    if (strict.size() > kDateSize && strict[kDateSize] == ' ') {
        strict[kDateSize] = 'T';
    }
    for (const char* format : {"%Y-%m-%d%ET%H:%M:%E*S%Ez", "%Y-%m-%d%ET%H:%M:%E*S", "%Y-%m-%d"}) {
        if (absl::Time time; absl::ParseTime(format, strict, &time, nullptr)) {
            return time;
        }
    }
    return std::nullopt;
}

}  // namespace causeway::rules
