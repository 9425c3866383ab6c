// The address of the HTTP API as people write it on the command line.
#pragma once

#include <string>

#include "core/base/result.h"

namespace CLI {
class App;
}

namespace causeway::root {

// What paths of the API are put behind: without a slash at its end, an IPv6 address in brackets. A
// path before the API's own, as behind a proxy, stays. Where no scheme stands it is http on
// loopback; elsewhere the address begins with "//", and HttpClient finds out which of the two is
// spoken there. Errors, one line: it is no address, or has a query or a fragment.
[[nodiscard]] Result<std::string> api_url(std::string text);

// CAUSEWAY_API as it is written, or else the address that the variables of the configuration give
// the API; empty: neither is set.
[[nodiscard]] std::string api_of_environment();

// Effect: the command takes --api, or else api_of_environment(), which sets `api` to what api_url()
// makes of it.
void add_api_option(CLI::App& command, std::string& api,
                    const std::string& description = "Where the HTTP API is");

}  // namespace causeway::root
