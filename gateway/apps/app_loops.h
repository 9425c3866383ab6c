// Serves apps on all gateway loops, by the streams that those have anyway. The main thread accepts.
// A connection goes to the next gateway loop with its first request of an app, and comes back with
// one of another kind. Main thread; made and destroyed while no loop runs.
#pragma once

#include <cstddef>
#include <memory>
#include <vector>

#include "gateway/apps/apps.h"

namespace causeway::net {
class Gateway;
}

namespace causeway::api {

class AppLoops {
public:
    // `server` is the main thread's.
    AppLoops(io::HttpServer& server, net::Gateway& gateway, const AppParts& parts);
    ~AppLoops();

    // Effect: HttpServer::set_tls() on every loop.
    void set_tls(const std::shared_ptr<ssl_ctx_st>& tls);
    // Effect: long polls wait no longer, and connections end with the request under way.
    void shut_down();
    // Effect: `take` is called on `loop` with `sum` and the latencies of all loops.
    void add_latencies(io::Loop& loop, const ApiLatencies& sum,
                       absl::AnyInvocable<void(const ApiLatencies&)> take);

private:
    struct OnLoop;

    std::vector<std::unique_ptr<OnLoop>> loops_;
    std::size_t next_ = 0;
};

}  // namespace causeway::api
