// The routes: each checks its query, and turns its handles into texts.
#include "gateway/admin/sessions/clients_api.h"

#include <algorithm>
#include <utility>
#include <vector>

#include <absl/strings/str_join.h>
#include <absl/strings/str_split.h>

#include "core/base/digits.h"
#include "core/base/one_line.h"
#include "core/message/topic.h"
#include "gateway/admin/api/nodes/questions.h"
#include "gateway/admin/sessions/descriptions.h"
#include "gateway/admin/sessions/request.h"
#include "gateway/http/routes.h"

namespace causeway::sessions {
namespace {

using Operation = void (*)(const SharedRequest&);

constexpr const char* kHandleQuestion = "handle";

// Members of a request that still hold a handle in the place of its text.
using Unresolved = std::vector<std::string*>;

// A misspelled or undecodable filter would otherwise select everything.
std::string fault_of_query(const api::Route& route, const io::HttpRequest& http) {
    const std::vector<std::string> keys(route.query_keys.begin(), route.query_keys.end());
    for (const auto pair : absl::StrSplit(http.query, '&', absl::SkipEmpty())) {
        const std::string key(pair.substr(0, pair.find('=')));
        if (std::find(keys.begin(), keys.end(), key) == keys.end()) {
            return "the query has the unknown key '" + first_words(key, 64) + "'; it takes " +
                   (keys.empty() ? "none" : absl::StrJoin(keys, ", "));
        }
        if (const auto value = http.query_value(key); !value || !valid_utf8(*value)) {
            return key + ": must be percent-encoded UTF-8";
        }
    }
    return {};
}

void resolve_handles(const SharedRequest& request, Operation operation, Unresolved members);

void ask_for_handle(const SharedRequest& request, Operation operation, const Unresolved& members) {
    const auto take = [request, operation, members](const std::vector<api::NodeSays>& all) {
        for (const api::NodeSays& node : all) {
            const api::Json text = api::parse_json(node.text.value_or(""));
            if (text.is_string() &&
                request->context.handles.show(text.get<std::string>()) == *members.back()) {
                resolve_handles(request, operation, members);
                return;
            }
        }
        request->refuse(410, "no node knows this handle or cursor any more: list again");
    };
    request->context.parts.questions.ask_all(kHandleQuestion, *members.back(), take);
}

void resolve_handles(const SharedRequest& request, Operation operation, Unresolved members) {
    for (; !members.empty(); members.pop_back()) {
        auto text = request->context.handles.text_of(*members.back());
        if (!text && is_digest_handle(*members.back())) {
            return ask_for_handle(request, operation, members);
        }
        if (!text || text->empty() || !valid_utf8(*text)) {
            return request->refuse(400, members.back() == &request->page.after
                                            ? "after: must be the `next` of a page"
                                            : "a name in the path must be percent-encoded UTF-8");
        }
        *members.back() = std::move(*text);
    }
    operation(request);
}

void follow_route(const SharedRequest& request, const api::Call& call, Operation operation) {
    if (const std::string fault = fault_of_query(*call.route, request->http); !fault.empty()) {
        return request->refuse(400, fault);
    }
    const auto limit = api::number_of(request->http, "limit", request->page.max);
    if (!limit || *limit == 0 || *limit > session_admin::kPageMax) {
        return request->refuse(400, "limit: must be a number from 1 to 1000");
    }
    request->page.max = static_cast<std::uint32_t>(*limit);
    request->filter = request->query("filter");
    Unresolved members;
    for (const std::string& name : call.names) {
        members.push_back(members.empty() ? &request->name : &request->filter);
        *members.back() = name;
    }
    if (const std::string cursor = request->query("after"); !cursor.empty()) {
        request->page.after = from_base64url(cursor).value_or("");
        members.push_back(&request->page.after);
    }
    resolve_handles(request, operation, std::move(members));
}

void add_client_routes(Context& context) {
    const auto use = [&context](Operation operation) {
        return [&context, operation](api::Call& call) {
            const ViewJson show{context.handles, access::may_see_payloads(call.who)};
            follow_route(std::make_shared<Request>(
                             Request{context, call.request, std::move(call.responder), show}),
                         call, operation);
        };
    };
    using api::kReader;
    constexpr api::Right kSteer = api::changes(api::Area::kDevices);
    constexpr api::Right kClear = api::changes(api::Area::kPublish);
    // clang-format off
    context.parts.routes.describe(kClientDescriptions);
    context.parts.routes.add("reference/client-api.md", {
        {"GET /v1/clients?prefix product node connected:true backlog:true dropped:true "
         "limit:1..1000 after", kReader, use(list_clients), "List clients", "{clients!:[{}] next}"},
        {"GET /v1/clients/{id}", kReader, use(show_client), "Show a client",
         "{client_id! connected!:bool inbox_messages:int subscriptions:[{filter! qos!:int}]}"},
        {"GET /v1/clients/{id}/history?limit", kReader, use(show_history), "Show a client's history",
         "{events!:[{}]}"},
        {"GET /v1/clients/{id}/why", kReader, use(show_why), "Tell why a client is away",
         "{why! cause connected:bool connections:[{}] denial:{} device assigned_id:bool}"},
        {"POST /v1/clients/{id}/kick", kSteer, use(kick_client), "Kick a client", "{kicked!:bool}"},
        {"POST /v1/clients/{id}/ban", api::changes(api::Area::kBans), use(ban_client),
         "Ban a client",
         "{kind! value!}", "{for_s:1..4294967295 reason}"},
        {"DELETE /v1/clients/{id}/session", kSteer, use(end_session), "End a session",
         "{ended!:bool messages:int}"},
        {"DELETE /v1/clients/{id}/inbox", kSteer, use(clear_inbox), "Clear an inbox",
         "{cleared:int left:int}"},
        {"DELETE /v1/clients/{id}/subscriptions?filter!", kSteer, use(unsubscribe),
         "Unsubscribe a client by query",
         "{unsubscribed!:bool}"},
        {"DELETE /v1/clients/{id}/subscriptions/{filter}", kSteer, use(unsubscribe),
         "Unsubscribe a client",
         "{unsubscribed!:bool}"},
        {"GET /v1/refusals?prefix limit:1..1000", kReader, use(list_refusals), "List refusals",
         "{refusals!:[{}]}"},
        {"GET /v1/denials?prefix limit:1..1000", kReader, use(list_denials), "List denials",
         "{denials!:[{}]}"},
        {"GET /v1/subscribers?topic! limit:1..1000 after", kReader, use(list_subscribers),
         "List subscribers", "{subscribers!:[{}] next}"},
        {"GET /v1/retained?filter limit:1..1000 after", kReader, use(list_retained),
         "List retained messages", "{retained!:[{}] next}"},
        {"DELETE /v1/retained?filter! limit:1..1000 after", kClear, use(clear_retained_page),
         "Clear retained messages", "{cleared!:int next}"},
        {"GET /v1/retained/{topic}", kReader, use(show_retained), "Show a retained message",
         "{topic! qos!:int payload encoding payload_bytes:int publisher}"},
        {"DELETE /v1/retained/{topic}", kClear, use(clear_retained), "Clear a retained message",
         "{cleared:int}"},
    });
    context.parts.routes.describe(kLossDescriptions);
    context.parts.routes.add("reference/monitoring-api.md", {
        {"GET /v1/losses?limit", kReader, use(list_losses), "List losses", "{losses!:[{}] count!:int}"},
        {"DELETE /v1/losses?count:0..9007199254740991", kSteer, use(clear_losses), "Clear losses",
         "{losses!:[{}] count!:int left!:int}"},
    });
    // clang-format on
}

}  // namespace

Context::Context(const ClientsApi::Parts& given)
    : parts(given),
      sets(given.sets),
      presence(given.loop, given.questions, given.gateway, given.qos0_refusals, given.sets) {}

ClientsApi::ClientsApi(const Parts& parts) : context_(std::make_unique<Context>(parts)) {
    Context& context = *context_;
    add_client_routes(context);
    parts.questions.add(kHandleQuestion,
                        [&context](std::string_view asked, api::Questions::Reply reply) {
                            const api::Json text = context.handles.text_of(asked).value_or("");
                            reply(api::compact_json(text));
                        });
}

ClientsApi::~ClientsApi() = default;

}  // namespace causeway::sessions
