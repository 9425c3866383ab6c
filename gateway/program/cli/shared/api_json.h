// A request to the HTTP API that answers in JSON, for the subcommands.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include <nlohmann/json.hpp>
#include <tl/expected.hpp>

#include "gateway/program/cli/shared/http_client.h"

namespace causeway::root {

inline constexpr const char* kDefaultApi = "http://127.0.0.1:8080";

// At an error stderr says why. The exit code is 1 for a conflict, and else 2.
tl::expected<nlohmann::json, int> json_or_exit_code(const HttpAnswer& answer);

// Null when it failed, and stderr says why.
inline nlohmann::json json_or_null(const HttpAnswer& answer) {
    return nlohmann::json::parse(good(answer).value_or("null"));
}
inline nlohmann::json ask_api(const std::string& method, const std::string& url,
                              const std::optional<std::string>& body = std::nullopt) {
    return json_or_null(send_request(method, url, body));
}

// To stdout; the exit code, 2 for null.
int print_answer(const nlohmann::json& answer);

// To stderr; the exit code, 2.
int print_error(const std::string& line);
inline int print_error(const Error& error) { return print_error(error.message); }

// The options every client of the API has.
void add_api(CLI::App* command, std::string& api, bool& json);

// For a path or a query.
std::string escape_url(const std::string& text);
// The address of the device PRODUCT/DEVICE in the API at `api`.
std::string device_url(const std::string& api, const std::string& key);

}  // namespace causeway::root
