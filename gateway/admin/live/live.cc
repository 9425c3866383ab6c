#include "gateway/admin/live/live.h"

#include <functional>
#include <utility>

#include "gateway/admin/live/figures.h"
#include "gateway/admin/live/log_page.h"
#include "gateway/admin/live/meter.h"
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

class Live::Served final : public api::LivePart {
public:
    Served(Own& own, api::Api& api)
        : own_(own),
          api_(api),
          relay_(own.loop, own.node, own.questions, api.guard().sign_outs()),
          sessions_(api.guard(), own.peers, relay_),
          streams_(own.loop, own.node.clock(), api, own.peers) {}

    void handle(io::HttpRequest request, io::HttpResponder responder,
                std::string_view peer) override;
    SubmitterEvents& events() override { return streams_.taps(); }
    SignOutRelay& relay() { return relay_; }
    // For those whom the guard has let in.
    void show(const io::HttpRequest& request, io::HttpResponder responder,
              const access::Principal& who);

private:
    using Said = std::vector<api::NodeSays>;

    void overview(io::HttpResponder responder, const access::Principal& who);

    Own& own_;
    api::Api& api_;
    SignOutRelay relay_;
    SessionApi sessions_;
    StreamApi streams_;
};

void Live::Served::handle(io::HttpRequest request, io::HttpResponder responder,
                          std::string_view peer) {
    if (api::is_from_other_page(request)) {
        api_.guard().turn_away(
            request, responder, peer, 403,
            "from a page of another origin; a proxy must pass the Host header on");
    } else if (request.path == "/v1/session") {
        sessions_.handle(std::move(request), std::move(responder), peer);
    } else {
        streams_.handle(std::move(request), std::move(responder), peer);
    }
}

void Live::Served::show(const io::HttpRequest& request, io::HttpResponder responder,
                        const access::Principal& who) {
    if (request.method != "GET") {
        responder.respond(api::not_allowed(request, "GET"));
    } else if (request.path == "/v1/overview") {
        overview(std::move(responder), who);
    } else if (request.path == "/v1/overview/samples") {
        own_.questions.ask_all("live-samples", "",
                               [now_ms = own_.node.clock().wall_ms(),
                                to = std::move(responder)](const Said& said) mutable {
                                   to.respond(api::ok(charts_of(Answers(said), now_ms)));
                               });
    } else if (request.path != "/v1/log") {
        responder.respond(api::error(404, "use /v1/overview, /v1/overview/samples or /v1/log"));
    } else if (const auto question = log_question(request)) {
        own_.questions.ask_all(
            "live-log", compact_json(*question),
            [asked = *question, to = std::move(responder)](const Said& said) mutable {
                to.respond(log_page(asked, Answers(said)));
            });
    } else {
        responder.respond(api::error(400, question.error().message));
    }
}

void Live::Served::overview(io::HttpResponder responder, const access::Principal& who) {
    struct Gathered {
        io::HttpResponder responder;
        Json bodies = Json::object();
        Said figures{};
        int missing = 3;
    };
    const auto all = std::make_shared<Gathered>(Gathered{std::move(responder)});
    const auto one_less = [this, all] {
        if (--all->missing == 0) {
            Json body = overview_of(all->bodies["/v1/cluster"], all->bodies["/v1/alarms"],
                                    Answers(all->figures));
            body["time_ms"] = own_.node.clock().wall_ms();
            body["node"] = own_.peers.name();
            all->responder.respond(api::ok(body));
        }
    };
    for (const char* path : {"/v1/cluster", "/v1/alarms"}) {
        auto take =
            io::HttpResponder::local([all, one_less, path](const io::HttpResponse& response) {
                all->bodies[path] = api::parse_json(response.body);
                one_less();
            });
        api_.handle(get_of(path), std::move(take), who);
    }
    own_.questions.ask_all("live-figures", "", [all, one_less](Said said) {
        all->figures = std::move(said);
        one_less();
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
    served_ = std::make_unique<Served>(*own_, api);
    api.set_live(*served_);
    for (const char* root : {"/v1/overview", "/v1/log"}) {
        routes.add(root, std::bind_front(&Served::show, served_.get()));
    }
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
