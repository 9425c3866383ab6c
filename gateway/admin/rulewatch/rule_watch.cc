#include "gateway/admin/rulewatch/rule_watch.h"

#include <algorithm>
#include <atomic>
#include <string_view>
#include <utility>
#include <vector>

#include "cluster/control/paused_sinks.h"
#include "cluster/node/node.h"
#include "gateway/admin/api/documents/documents_api.h"
#include "gateway/admin/rulewatch/canary_keeper.h"
#include "gateway/admin/rulewatch/descriptions.h"
#include "gateway/admin/rulewatch/failures.h"
#include "gateway/admin/rulewatch/sink_kinds.h"
#include "gateway/admin/rulewatch/sink_list.h"
#include "gateway/admin/rulewatch/state_api.h"
#include "gateway/http/routes.h"
#include "gateway/routing/router/rules_router.h"

namespace causeway::rulewatch {
namespace {

using Reply = api::Questions::Reply;
using AllSay = std::vector<api::NodeSays>;

constexpr std::uint32_t kPostedMax = 1'000;  // failures on their way to the admin loop

io::HttpResponse unknown_sink(const std::string& id, const Json& missing_nodes) {
    return api::error(404, (missing_nodes.empty() ? "the active rules have no sink "
                                                  : "no node that answers has a sink ") +
                               id + "; causeway sink list names them all");
}

io::HttpResponse one_sink(const std::string& id, Json whole) {
    for (Json& sink : whole["sinks"]) {
        if (sink["id"] == id) {
            sink["missing_nodes"] = whole["missing_nodes"];
            sink["missing_sets"] = whole["missing_sets"];
            return api::ok(sink);
        }
    }
    return unknown_sink(id, whole["missing_nodes"]);
}

io::HttpResponse retried(const std::string& id, const AllSay& said) {
    Json nodes = Json::array();
    Json missing = Json::array();
    for (const api::NodeSays& node : said) {
        if (node.text != "false") {
            (node.text == "true" ? nodes : missing).push_back(node.node);
        }
    }
    return nodes.empty() ? unknown_sink(id, missing)
                         : api::ok({{"id", id}, {"nodes", nodes}, {"missing_nodes", missing}});
}

}  // namespace

struct RuleWatch::Parts {
    io::Loop& loop;
    causeway::router::RulesRouter& router;
    std::function<void(const std::string&)> warn;
    causeway::node::Node* node = nullptr;
    api::Questions* questions = nullptr;
    OwnSinks sinks{};
    Failures failures{};
    std::atomic<std::uint32_t> posted{0};
    std::optional<CanaryKeeper> canary{};
    std::optional<StateApi> state{};
    node::Node::SharedDocuments documents = std::make_shared<control::Documents>();

    void say_failures(std::string_view details, Reply reply) const;
    void say_sinks(Reply reply);
    void answer_failures(api::Call& call) const;
    void show_sinks(api::Call& call);
    void retry_sink(api::Call& call) const;
    void pause_sink(api::Call& call);
    void resume_sink(api::Call& call);
    void change_sink(api::Call& call, control::Command command);
    void add_routes(api::Routes& routes);
};

void RuleWatch::Parts::say_failures(std::string_view details, Reply reply) const {
    const Json asked = api::parse_json(details);
    const std::string rule = asked.value("rule", "");
    std::vector<std::string> suspended = router.suspended();
    std::erase_if(suspended, [&](const std::string& id) { return !rule.empty() && id != rule; });
    auto failing = router.failing(node->clock().wall_ms());
    std::erase_if(failing, [&](const auto& one) { return !rule.empty() && one.first != rule; });
    reply(api::compact_json(
        {{"failures", failures.newest(rule, asked.value("limit", Failures::kKeptMax))},
         {"suspended", suspended},
         {"failing", failing}}));
}

void RuleWatch::Parts::say_sinks(Reply reply) {
    sinks.health([this, reply = std::move(reply)](std::vector<rules::SinkHealth> healths) mutable {
        node->status(loop, [this, reply = std::move(reply), healths = std::move(healths)](
                               const causeway::node::NodeStatus& status) mutable {
            Json leads = Json::array();
            for (const auto& set : status.sets) {
                if (set.serving) {
                    leads.push_back(set.set.value());
                }
            }
            const auto active = router.active();
            const auto configs = active ? active->sinks() : std::span<const rules::SinkConfig>();
            const Json own =
                own_sinks(configs, healths, status.state.outboxes, node->clock().wall_ms());
            reply(api::compact_json({{"sinks", own}, {"leads", leads}}));
        });
    });
}

void RuleWatch::Parts::answer_failures(api::Call& call) const {
    const std::uint64_t limit = api::number_of(call.request, "limit", 20).value_or(0);
    if (limit == 0 || limit > 1'000) {
        return call.responder.respond(api::error(400, "limit is a number from 1 to 1000"));
    }
    const Json asked{{"rule", call.request.query_value("rule").value_or("")}, {"limit", limit}};
    questions->ask_all("rule-failures", api::compact_json(asked),
                       [limit, strings = access::may_see_rule_files(call.who),
                        to = std::move(call.responder)](const AllSay& said) mutable {
                           to.respond(api::ok(whole_failures(said, limit, strings)));
                       });
}

void RuleWatch::Parts::show_sinks(api::Call& call) {
    questions->ask_all("sinks", "",
                       [this, id = call.names.empty() ? "" : call.names[0],
                        for_operator = access::may_see_rule_files(call.who),
                        to = std::move(call.responder)](const AllSay& said) mutable {
                           const Json whole =
                               whole_sinks(said, node->sets(), *documents, for_operator);
                           to.respond(id.empty() ? api::ok(whole) : one_sink(id, whole));
                       });
}

void RuleWatch::Parts::retry_sink(api::Call& call) const {
    if (control::paused_sinks(*documents).contains(call.names[0])) {
        return call.responder.respond(api::error(
            409, "the sink " + call.names[0] + " is paused, so it tries nothing; resume it first"));
    }
    questions->ask_all("sink-retry", call.names[0],
                       [id = call.names[0], to = std::move(call.responder)](
                           const AllSay& said) mutable { to.respond(retried(id, said)); });
}

void RuleWatch::Parts::pause_sink(api::Call& call) {
    const Json pause{{"by", call.who.id}, {"at_ms", node->clock().wall_ms()}};
    change_sink(call, control::pause_sink_command(call.names[0], api::compact_json(pause)));
}

void RuleWatch::Parts::resume_sink(api::Call& call) {
    change_sink(call, control::DeleteDocument{control::kPauseDocumentKind,
                                              control::pause_document_name(call.names[0])});
}

// The control group answers when the nodes that it hears know of the change.
void RuleWatch::Parts::change_sink(api::Call& call, control::Command command) {
    questions->ask_all(
        "sinks", "",
        [this, id = call.names[0], command = std::move(command),
         to = std::move(call.responder)](const AllSay& said) mutable {
            const Json whole = whole_sinks(said, node->sets(), *documents);
            if (std::ranges::none_of(whole["sinks"],
                                     [&](const Json& sink) { return sink["id"] == id; })) {
                return to.respond(unknown_sink(id, whole["missing_nodes"]));
            }
            const bool pauses = std::holds_alternative<control::PutDocument>(command);
            const bool may_change = pauses || control::paused_sinks(*documents).contains(id);
            Json answer{{"id", id}, {"paused", pauses}, {"missing_nodes", whole["missing_nodes"]}};
            node->propose(
                loop, std::move(command),
                [answer, may_change, to = std::move(to)](const node::Answer& done) mutable {
                    answer["changed"] = may_change && done.ok;
                    // A sink that is paused already keeps by whom and since when.
                    const bool good = done.ok || done.outcome.code == control::Code::kStale;
                    to.respond(good ? api::ok(answer) : api::refusal_of(done));
                });
        });
}

void RuleWatch::Parts::add_routes(api::Routes& routes) {
    using api::by, api::kReader;
    constexpr api::Right kEdit = api::changes(api::Area::kRules);
    // clang-format off
    routes.describe(kWatchDescriptions);
    routes.add("reference/rule-api.md", {
        {"GET /v1/rules/failures?rule limit:1..1000", kReader, by(this, &Parts::answer_failures),
         "List failures of rules", "{failures!:[{}]}"},
        {"GET /v1/rules/state?rule prefix limit:0..1000 after", kReader,
         by(&*state, &StateApi::list), "Show what rules remember", "{rules!:[{}]}"},
        {"DELETE /v1/rules/state?rule! key all:true", kEdit, by(&*state, &StateApi::erase),
         "Make a rule forget", "{forgotten!:int}"},
        {"GET /v1/rules/canary", kReader, by(&*canary, &CanaryKeeper::answer), "Show the canary",
         "{state!}"},
        {"DELETE /v1/rules/canary?version:int", kEdit, by(&*canary, &CanaryKeeper::answer),
         "Withdraw the canary", "{state!}"},
        {"GET /v1/sink-kinds?limit", kReader,
         [](api::Call& call) { call.responder.respond(api::ok(sink_kinds_json())); },
         "List the settings of each kind of sink", "{kinds!:[{type!}]}"},
        {"GET /v1/sinks?limit", kReader, by(this, &Parts::show_sinks), "List sinks", "{sinks!:[{id!}]}"},
        {"GET /v1/sinks/{id}", kReader, by(this, &Parts::show_sinks), "Show a sink",
         "{id! kind state backlog:int delivered:int failed:int in_flight:int breaker}"},
        {"POST /v1/sinks/{id}/retry", kEdit, by(this, &Parts::retry_sink), "Retry a sink", "{id!}"},
        {"POST /v1/sinks/{id}/pause", kEdit, by(this, &Parts::pause_sink), "Pause a sink",
         "{id! paused!:bool}"},
        {"POST /v1/sinks/{id}/resume", kEdit, by(this, &Parts::resume_sink), "Resume a sink",
         "{id! paused!:bool}"},
    });
    // clang-format on
}

RuleWatch::RuleWatch(io::Loop& loop, router::RulesRouter& router,
                     std::function<void(const std::string&)> warn)
    : parts_(new Parts{loop, router, std::move(warn)}) {
    router.on_failure([parts = parts_.get()](router::FailedRule failed) {
        if (parts->posted >= kPostedMax) {
            return;
        }
        ++parts->posted;
        parts->loop.post([parts, failed = std::move(failed)] {
            --parts->posted;
            const std::string line =
                parts->failures.note(failed, parts->loop.now_ms(), parts->node->clock().wall_ms());
            if (!line.empty()) {
                parts->warn(line);
            }
        });
    });
}

RuleWatch::~RuleWatch() = default;

void RuleWatch::activated(std::uint64_t version) { parts_->canary->activated(version); }

void RuleWatch::detach() { parts_->state.reset(); }

void RuleWatch::attach(node::Node& node, std::function<SetClient&()> sets, api::Routes& routes,
                       api::Questions& questions, OwnSinks sinks, TryCanary try_canary) {
    Parts* parts = parts_.get();
    parts->node = &node;
    parts->questions = &questions;
    parts->sinks = std::move(sinks);
    parts->canary.emplace(CanaryKeeper::Uses{parts->loop, node, parts->router, questions,
                                             std::move(try_canary), parts->warn});
    parts->state.emplace(std::move(sets), parts->router);
    node.watch_documents(parts->loop, [parts](node::Node::SharedDocuments documents) {
        parts->documents = std::move(documents);
    });
    parts->add_routes(routes);
    questions.add("rule-failures", [parts](std::string_view details, Reply reply) {
        parts->say_failures(details, std::move(reply));
    });
    questions.add("sinks",
                  [parts](std::string_view, Reply reply) { parts->say_sinks(std::move(reply)); });
    questions.add("sink-retry", [parts](std::string_view id, Reply reply) {
        const auto active = parts->router.active();
        parts->sinks.retry_now(std::string(id));
        reply(active && active->find_sink(id) != nullptr ? "true" : "false");
    });
}

}  // namespace causeway::rulewatch
