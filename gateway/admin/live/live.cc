#include "gateway/admin/live/live.h"

#include <utility>

#include "core/base/gather.h"
#include "gateway/admin/live/descriptions.h"
#include "gateway/admin/live/figures.h"
#include "gateway/admin/live/log_page.h"
#include "gateway/admin/live/meter.h"
#include "gateway/admin/live/provider_api.h"
#include "gateway/admin/live/session_api.h"
#include "gateway/admin/live/stream_api.h"

namespace causeway::live {

// What a node has with or without an API.
struct Live::Own {
    io::Loop& loop;
    node::Node& node;
    api::Questions& questions;
    Peers peers;
    Meter meter;
};

class Live::Served {
public:
    Served(Own& own, api::Api& api, api::Routes& routes);

    SignOutRelay& relay() { return relay_; }

private:
    using Said = std::vector<api::NodeSays>;

    void overview(api::Call& call);
    void samples(io::HttpResponder responder);
    void log(const io::HttpRequest& request, io::HttpResponder responder);

    Own& own_;
    api::Api& api_;
    SignOutRelay relay_;
    SessionApi sessions_;
    ProviderApi provider_;
    StreamApi streams_;
};

Live::Served::Served(Own& own, api::Api& api, api::Routes& routes)
    : own_(own),
      api_(api),
      relay_(own.loop, own.node, own.questions, api.guard().sign_outs()),
      sessions_(api.guard(), own.peers, relay_),
      provider_(own.loop, own.node, api.guard(), sessions_),
      streams_(own.loop, own.node.clock(), api, own.peers) {
    api.set_live(streams_.taps());
    constexpr api::Right kKnown{.need = access::Need::kKnown, .own_page = true};
    constexpr api::Right kStranger{.need = access::Need::kNothing, .own_page = true};
    // clang-format off
    routes.describe(kLiveDescriptions);
    routes.add("reference/access-api.md", {
        {"GET /v1/session", kKnown, api::by(&sessions_, &SessionApi::show), "Show who asks",
         "{who! by! role! may!:{} node!}"},
        {"POST /v1/session", kStranger, api::by(&sessions_, &SessionApi::sign_in), "Sign in",
         "{who!}", "{token ticket ...}"},
        {"DELETE /v1/session", kStranger, api::by(&sessions_, &SessionApi::sign_out), "Sign out",
         "{signed_out!:bool}"},
        {"GET /v1/session/provider", kStranger, api::by(&provider_, &ProviderApi::show),
         "Show the identity provider", "{issuer!}"},
        {"POST /v1/session/provider", kStranger, api::by(&provider_, &ProviderApi::begin),
         "Begin a sign-in at the identity provider", "{url!}", "{redirect_uri! ...}"},
        {"PUT /v1/session/provider", kStranger, api::by(&provider_, &ProviderApi::finish),
         "Finish a sign-in at the identity provider", "{who!}", "{redirect_uri! code! state! ...}"},
    });
    routes.add("reference/monitoring-api.md", {
        {"GET /v1/stream?watch:[text] subscribe:[text] retained:bool rate:1..5000 log log_node "
         "log_limit:int log_after", kKnown, api::by(&streams_, &StreamApi::handle), "Watch the hub",
         "text/event-stream"},
        {"GET /v1/overview", api::kReader, api::by(this, &Served::overview), "Show the overview",
         "{time_ms!:int node!}"},
        {"GET /v1/overview/samples", api::kReader, api::by(this, &Served::samples), "Show samples",
         "{every_ms!:int time_ms!:[int] connections!:[any] received!:[any] delivered!:[any]}"},
        {"GET /v1/log?level node limit:int after", api::kReader, api::by(this, &Served::log),
         "Read the log", "{lines!:[{}] next!}"},
    });
    // clang-format on
}

void Live::Served::samples(io::HttpResponder responder) {
    own_.questions.ask_all(
        "live-samples", "",
        [now_ms = own_.node.clock().wall_ms(), to = std::move(responder)](
            const Said& said) mutable { to.respond(api::ok(charts_of(Answers(said), now_ms))); });
}

void Live::Served::log(const io::HttpRequest& request, io::HttpResponder responder) {
    if (const auto question = log_question(request)) {
        own_.questions.ask_all(
            "live-log", compact_json(*question),
            [asked = *question, to = std::move(responder)](const Said& said) mutable {
                to.respond(log_page(asked, Answers(said)));
            });
    } else {
        responder.respond(api::error(400, question.error().message));
    }
}

void Live::Served::overview(api::Call& call) {
    struct Parts {
        Json bodies = Json::object();
        Said figures{};
    };
    const auto all = gather<Parts>(3, [this, to = std::move(call.responder)](Parts parts) mutable {
        Json body = overview_of(parts.bodies["/v1/cluster"], parts.bodies["/v1/alarms"],
                                Answers(parts.figures));
        body["time_ms"] = own_.node.clock().wall_ms();
        body["node"] = own_.peers.name();
        to.respond(api::ok(body));
    });
    for (const char* path : {"/v1/cluster", "/v1/alarms"}) {
        auto take = io::HttpResponder::local([all, path](const io::HttpResponse& response) {
            all->whole.bodies[path] = api::parse_json(response.body);
            all->arrive();
        });
        api_.handle(get_of(path), std::move(take), call.who);
    }
    own_.questions.ask_all("live-figures", "", [all](Said said) {
        all->whole.figures = std::move(said);
        all->arrive();
    });
}

Live::Live(io::Loop& loop, node::Node& node, net::Gateway& gateway, api::Questions& questions,
           const LogRing& log)
    : own_(new Own{loop, node, questions, Peers(questions), Meter(loop, node, gateway)}) {
    using Reply = api::Questions::Reply;
    questions.add("live-figures", [this](std::string_view, Reply reply) {
        own_->meter.read([this, reply = std::move(reply)](Json figures) mutable {
            if (!own_->peers.url().empty()) {
                figures["url"] = own_->peers.url();
            }
            reply(compact_json(figures));
        });
    });
    questions.add("live-samples",
                  [this](std::string_view, Reply reply) { reply(own_->meter.samples()); });
    questions.add("live-log", [this, &log](std::string_view question, Reply reply) {
        reply(compact_json(
            log_part(api::parse_json(question), log, own_->peers.name(), own_->peers.run())));
    });
}

Live::~Live() = default;

void Live::serve(api::Api& api, api::Routes& routes, std::string url) {
    own_->peers.set_url(std::move(url));
    served_ = std::make_unique<Served>(*own_, api, routes);
}

void Live::read(const control::Documents& documents) {
    if (served_) {
        served_->relay().read(documents);
    }
}

void Live::origins(absl::AnyInvocable<void(std::vector<std::string>)> take) {
    own_->peers.find_together([take = std::move(take)](const Peers::Found& found) mutable {
        std::vector<std::string> urls;
        urls.reserve(found.urls.size());
        for (const auto& [name, url] : found.urls) {
            urls.push_back(url);
        }
        take(std::move(urls));
    });
}

}  // namespace causeway::live
