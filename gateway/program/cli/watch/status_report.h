// Makes the report of `causeway status` from the answers of the API, and its text. Pure.
#pragma once

#include <array>
#include <cstddef>
#include <string>

#include <nlohmann/json_fwd.hpp>

namespace causeway::root {

// There is no report without the answer to this request.
inline constexpr const char* kStatusMainPath = "/v1/overview";
inline constexpr std::array kStatusOtherPaths = {
    "/healthz",      "/v1/cluster", "/v1/cluster/resources",
    "/v1/listeners", "/v1/alarms",  "/v1/rules",
    "/v1/queues",    "/v1/sinks"};

// Returns what --json prints. `answers` has a member for each path: the body, or a string that says
// why there is none. A path that the hub is too old for is left out.
[[nodiscard]] nlohmann::json status_report(const nlohmann::json& answers);

// Formats the report without its verdict. `columns` is the terminal's width, or 0 for a pipe.
[[nodiscard]] std::string status_text(const nlohmann::json& report, std::size_t columns);

}  // namespace causeway::root
