#include "gateway/program/cli/shared/api_url.h"

#include <algorithm>
#include <cstdlib>
#include <string_view>
#include <utility>

#include <CLI/CLI.hpp>

#include "core/curl/url.h"
#include "core/io/loopback.h"
#include "gateway/program/config/config.h"
#include "gateway/program/config/variables.h"

namespace causeway::root {
namespace {

// Without the brackets that a URL asks for.
bool is_bare_ipv6(const std::string& text) {
    return std::count(text.begin(), text.end(), ':') > 1 &&
           text.find_first_not_of("0123456789abcdefABCDEF:.") == std::string::npos;
}

bool is_here(std::string_view host) {
    return io::is_loopback(host.starts_with('[') ? host.substr(1, host.size() - 2) : host);
}

// Where a hub with the variables of this process serves its API; empty: they do not say.
std::string api_of_config_variables() {
    const ConfigVariables variables(config_variables());
    const std::string bind = variables.text_of("api.bind");
    const bool certified = !variables.text_of("api.certificate").empty();
    auto address = parse_endpoint(bind.empty() && certified ? "127.0.0.1:8080" : bind);
    if (!address || address->port == 0) {
        return "";
    }
    if (address->host == "0.0.0.0" || address->host == "::") {
        address->host = "localhost";
    }
    const char* ca = std::getenv("CAUSEWAY_API_CA");  // the certificate may be named in a file
    return (certified || (ca != nullptr && *ca != '\0') ? "https://" : "http://") + address->text();
}

}  // namespace

Result<std::string> api_url(std::string text) {
    constexpr const char* kBlanks = " \t\r\n";
    text.erase(0, std::min(text.find_first_not_of(kBlanks), text.size()));
    text.erase(text.find_last_not_of(kBlanks) + 1);
    const bool has_scheme = text.find("://") != std::string::npos;
    if (!has_scheme) {
        text = is_bare_ipv6(text) ? "//[" + text + "]" : "//" + text;
    }
    const auto url = curl::parse_url(has_scheme ? text : "http:" + text);
    if (!url || url->has_query || url->has_fragment) {
        return fail("'" + text + "' is not the address of an HTTP API: write http://HOST:8080");
    }
    if (!has_scheme && is_here(url->host)) {
        text.insert(0, "http:");
    }
    text.erase(text.find_last_not_of('/') + 1);
    return text;
}

std::string api_host(const std::string& url) {
    const std::string host =
        curl::parse_url(url.starts_with("//") ? "http:" + url : url).value_or(curl::Url()).host;
    return host.starts_with('[') ? host.substr(1, host.size() - 2) : host;
}

std::string api_of_environment() {
    const char* given = std::getenv("CAUSEWAY_API");
    return given == nullptr || *given == '\0' ? api_of_config_variables() : given;
}

void add_api_option(CLI::App& command, std::string& api, const std::string& description) {
    const CLI::Validator normal(
        [](std::string& text) {
            auto url = api_url(text);
            if (!url) {
                return (text == api_of_environment() ? "CAUSEWAY_API: " : "") + url.error().message;
            }
            text = std::move(*url);
            return std::string();
        },
        "");
    CLI::Option* option =
        command.add_option("--api", api, description + " [CAUSEWAY_API, or http://127.0.0.1:8080]")
            ->transform(normal);
    // Not envname(): CLI11 applies that also to the subcommands that were not named, and those
    // share `api` with this one.
    command.preparse_callback([option](std::size_t) {
        if (const std::string given = api_of_environment(); !given.empty()) {
            option->default_str(given)->force_callback();
        }
    });
}

}  // namespace causeway::root
