#include "gateway/apps/app_loops.h"

#include <string>
#include <string_view>
#include <utility>

#include "gateway/devices/server/gateway.h"
#include "gateway/http/json_body.h"

namespace causeway::api {

static_assert(net::Guest::has(SetClient::kSlot) && net::Guest::has(MessagesApi::kSlot));

struct AppLoops::OnLoop {
    OnLoop(net::Shard& shard, const AppParts& parts)
        : loop(shard.loop()),
          submitter(*shard.guest().submitter),
          apps(loop, submitter, parts, routes) {
        routes.limit_bodies(parts.body_bytes_max);
        shard.guest().events = &apps;
        shard.guest().streams = &apps.streams();
    }

    // Any thread, for no row is added any more. Only the main thread knows who has signed out.
    [[nodiscard]] bool answers(const io::HttpRequest& request) const {
        return routes.find(request) != nullptr &&
               (request.header("Authorization") || !request.header("Cookie"));
    }

    void serve(Authorizer& authorizer, Call call) {
        if (submitter.elsewhere() == nullptr) {
            routes.serve(authorizer, std::move(call));
            return;
        }
        io::HttpResponse away =
            ok({{"code", "unavailable"},
                {"error", "nothing was done: this campus stands by, so ask the other one"}},
               503);
        away.headers.emplace_back("Retry-After", "1");
        call.responder.respond(std::move(away));
    }

    io::Loop& loop;
    Submitter& submitter;
    Routes routes;
    Apps apps;
    std::unique_ptr<io::HttpServer> server;
};

AppLoops::AppLoops(io::HttpServer& server, net::Gateway& gateway, const AppParts& parts) {
    for (const auto& shard : gateway.shards()) {
        OnLoop& one = *loops_.emplace_back(std::make_unique<OnLoop>(*shard, parts));
        one.server = server.beside(
            one.loop,
            [&one, &authorizer = parts.authorizer](
                io::HttpRequest request, io::HttpResponder responder, std::string_view peer) {
                one.serve(authorizer,
                          {one.loop, std::move(request), std::move(responder), std::string(peer)});
            });
        one.server->pass_on([&one, &server](const io::HttpRequest& request) {
            return one.answers(request) ? nullptr : &server;
        });
    }
    server.pass_on([this](const io::HttpRequest& request) {
        return loops_.front()->answers(request) ? loops_[next_++ % loops_.size()]->server.get()
                                                : nullptr;
    });
}

AppLoops::~AppLoops() = default;

void AppLoops::set_tls(const std::shared_ptr<ssl_ctx_st>& tls) {
    for (const auto& one : loops_) {
        one->loop.post([&server = *one->server, tls] { server.set_tls(tls); });
    }
}

void AppLoops::shut_down() {
    for (const auto& one : loops_) {
        one->loop.post([&there = *one] {
            there.server->end_connections();
            there.apps.end_polls();
        });
    }
}

void AppLoops::add_latencies(io::Loop& loop, const ApiLatencies& sum,
                             absl::AnyInvocable<void(const ApiLatencies&)> take) {
    const auto all = gather<ApiLatencies>(loops_.size(), std::move(take));
    all->whole = sum;
    for (const auto& one : loops_) {
        one->loop.post([&routes = one->routes, &loop, all] {
            loop.post([all, own = routes.latencies()] {
                all->whole.publish.add(own.publish);
                all->whole.queues.add(own.queues);
                all->whole.streams.add(own.streams);
                all->arrive();
            });
        });
    }
}

}  // namespace causeway::api
