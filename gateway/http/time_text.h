// Times for people, in answers of the API and in the output of commands.
#pragma once

#include <cstdint>
#include <string>

namespace causeway::api {

// "2026-03-01T12:00:00Z", with milliseconds if there are any. `at_ms`: since 1970.
[[nodiscard]] std::string time_text(std::uint64_t at_ms);

}  // namespace causeway::api
