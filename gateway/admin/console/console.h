// Serves the web console (docs/operate/console.md): the page at / and its files below /console.
// They hold no data and need no login. Admin loop.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include <absl/functional/any_invocable.h>

namespace causeway::api {
class Routes;
}

namespace causeway::console {

// Calls back once with the origins of the other nodes' APIs, which the page may ask whether they
// are alive. They must be safe in a header.
using Origins = std::function<void(absl::AnyInvocable<void(std::vector<std::string>)>)>;

// Also adds the routes of the manual. Call before the loop runs.
void add_routes(api::Routes& routes, Origins origins);

// Whether the value of an Accept-Encoding header allows gzip.
[[nodiscard]] bool takes_gzip(std::string_view accepted);

}  // namespace causeway::console
