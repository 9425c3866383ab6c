#include "gateway/program/cli/shared/issuer_warning.h"

#include <iostream>

#include <nlohmann/json.hpp>

#include "gateway/program/cli/shared/http_client.h"

namespace causeway::root {

void warn_without_issuer(const std::string& api) {
    const auto read = [&api](const char* path) {
        return nlohmann::json::parse(send_request("GET", api + path).body, nullptr, false);
    };
    // A caller with a scope would be refused the list, and the audit log would show that.
    if (const auto caller = read("/v1/session");
        caller.contains("scope") && !caller["scope"].is_null()) {
        return;
    }
    const auto listed = read("/v1/issuers");
    if (listed.contains("issuers") && listed["issuers"].empty()) {
        std::cerr << "But no device can enrol yet, because the hub has no issuer. `causeway issuer "
                     "list` says what to do.\n";
    }
}

}  // namespace causeway::root
