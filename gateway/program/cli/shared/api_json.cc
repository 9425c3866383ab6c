#include "gateway/program/cli/shared/api_json.h"

#include <iostream>

#include <CLI/CLI.hpp>

#include "gateway/access/auth/device.h"
#include "gateway/program/cli/shared/api_url.h"

namespace causeway::root {

tl::expected<nlohmann::json, int> json_or_exit_code(const HttpAnswer& answer) {
    if (const auto text = good(answer)) {
        return nlohmann::json::parse(*text);
    }
    return tl::unexpected(answer.status == 409 ? 1 : 2);
}

int print_answer(const nlohmann::json& answer) {
    if (answer.is_null()) {
        return 2;
    }
    std::cout << answer.dump(2) << "\n";
    return 0;
}

int print_error(const std::string& line) {
    std::cerr << line << "\n";
    return 2;
}

std::string device_url(const std::string& api, const std::string& key) {
    const std::size_t slash = key.find('/');
    const std::string name = slash == std::string::npos ? "" : key.substr(slash + 1);
    return api + "/v1/devices/" + escape_url(key.substr(0, slash)) + "/" +
           (auth::is_name(name) ? name : escape_url(name));
}

void add_api(CLI::App* command, std::string& api, bool& json) {
    add_api_option(*command, api);
    command->add_flag("--json", json, "Print JSON");
}

}  // namespace causeway::root
