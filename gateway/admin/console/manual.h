// Serves the manual below /docs/, from the site that is installed beside the program. The pages
// hold no data and need no login. Admin loop; a thread of its own reads the files.
#pragma once

namespace causeway::api {
class Routes;
}

namespace causeway::console {

// Call before the loop runs. `routes` must be destroyed before the loop.
void add_manual_routes(api::Routes& routes);

}  // namespace causeway::console
