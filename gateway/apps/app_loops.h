// Serves apps on all gateway loops, over the loops' existing command channels. The main thread
// accepts. A connection moves to the next gateway loop with its first request of an app, and back
// with a request of another kind. Main thread; made and destroyed while no loop runs.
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
    // Effect: long polls wait no longer, and connections end after the request in progress.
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
