// The address of the HTTP API as people write it on the command line.
#pragma once

#include <string>

#include "core/base/result.h"

namespace CLI {
class App;
}

namespace causeway::root {

// The base URL to which API paths are appended: no trailing slash, an IPv6 address in brackets. A
// path prefix, as behind a proxy, stays. Without a scheme, loopback gets http; any other address
// begins with "//", and HttpClient finds out whether http or https is spoken there. Errors, one
// line: `text` is no address, or has a query or a fragment.
[[nodiscard]] Result<std::string> api_url(std::string text);

// Returns the host of what api_url() has made, an IPv6 address without brackets.
[[nodiscard]] std::string api_host(const std::string& url);

// CAUSEWAY_API as it is written, or else the address that the variables of the configuration give
// the API; empty: neither is set.
[[nodiscard]] std::string api_of_environment();

// Effect: the command takes --api, or else api_of_environment(), which sets `api` to what api_url()
// makes of it.
void add_api_option(CLI::App& command, std::string& api,
                    const std::string& description = "Where the HTTP API is");

}  // namespace causeway::root
