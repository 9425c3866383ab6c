// Finds what answers a request, checks its query, and turns its handles into texts.
#include "gateway/admin/sessions/clients_api.h"

#include <algorithm>
#include <utility>
#include <vector>

#include <absl/strings/str_join.h>
#include <absl/strings/str_split.h>

#include "core/base/one_line.h"
#include "core/message/topic.h"
#include "gateway/admin/api/questions.h"
#include "gateway/admin/api/routes.h"
#include "gateway/admin/sessions/request.h"
#include "gateway/clients/auth/crypto.h"

namespace causeway::sessions {
namespace {

struct Route {
    const char* method;
    const char* path;  // the first * is Request::name, the second Request::filter
    void (*answer)(const SharedRequest&);
    const char* keys;  // of the query
};

constexpr Route kRoutes[] = {
    {"GET", "/v1/clients", list_clients,
     "prefix product node connected backlog dropped limit after"},
    {"GET", "/v1/clients/*", show_client, ""},
    {"GET", "/v1/clients/*/history", show_history, ""},
    {"GET", "/v1/clients/*/why", show_why, ""},
    {"POST", "/v1/clients/*/kick", kick_client, ""},
    {"POST", "/v1/clients/*/ban", ban_client, ""},
    {"DELETE", "/v1/clients/*/session", end_session, ""},
    {"DELETE", "/v1/clients/*/inbox", clear_inbox, ""},
    {"DELETE", "/v1/clients/*/subscriptions", unsubscribe, "filter"},
    {"DELETE", "/v1/clients/*/subscriptions/*", unsubscribe, ""},
    {"GET", "/v1/refusals", list_refusals, "prefix limit"},
    {"GET", "/v1/subscribers", list_subscribers, "topic limit after"},
    {"GET", "/v1/retained", list_retained, "filter limit after"},
    {"DELETE", "/v1/retained", clear_retained_page, "filter limit after"},
    {"GET", "/v1/retained/*", show_retained, ""},
    {"DELETE", "/v1/retained/*", clear_retained, ""},
};
constexpr const char* kHandleQuestion = "handle";

// Members of a request that still hold a handle in the place of its text.
using Unresolved = std::vector<std::string*>;

// A misspelled or undecodable filter would otherwise select everything.
std::string fault_of_query(const Route& route, const io::HttpRequest& http) {
    const std::vector<std::string> keys = absl::StrSplit(route.keys, ' ', absl::SkipEmpty());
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

void resolve_handles(const SharedRequest& request, const Route& route, Unresolved members);

void ask_for_handle(const SharedRequest& request, const Route& route, const Unresolved& members) {
    const auto take = [request, &route, members](const std::vector<api::NodeSays>& all) {
        for (const api::NodeSays& node : all) {
            const api::Json text = api::parse_json(node.text.value_or(""));
            if (text.is_string() &&
                request->desk.handles.show(text.get<std::string>()) == *members.back()) {
                resolve_handles(request, route, members);
                return;
            }
        }
        request->refuse(410, "no node knows this handle or cursor any more: list again");
    };
    request->desk.parts.questions.ask_all(kHandleQuestion, *members.back(), take);
}

void resolve_handles(const SharedRequest& request, const Route& route, Unresolved members) {
    for (; !members.empty(); members.pop_back()) {
        auto text = request->desk.handles.text_of(*members.back());
        if (!text && is_digest_handle(*members.back())) {
            return ask_for_handle(request, route, members);
        }
        if (!text || text->empty() || !valid_utf8(*text)) {
            return request->refuse(400, members.back() == &request->page.after
                                            ? "after: must be the `next` of a page"
                                            : "a name in the path must be percent-encoded UTF-8");
        }
        *members.back() = std::move(*text);
    }
    route.answer(request);
}

void follow_route(const SharedRequest& request, const Route& route,
                  const std::vector<std::string>& segments) {
    if (const std::string fault = fault_of_query(route, request->http); !fault.empty()) {
        return request->refuse(400, fault);
    }
    const auto limit = api::number_of(request->http, "limit", request->page.max);
    if (!limit || *limit == 0 || *limit > steer::kPageMax) {
        return request->refuse(400, "limit: must be a number from 1 to 1000");
    }
    request->page.max = static_cast<std::uint32_t>(*limit);
    request->filter = request->query("filter");
    Unresolved members;
    const std::vector<std::string> pattern = absl::StrSplit(route.path, '/');
    for (std::size_t i = 0; i < pattern.size(); ++i) {
        if (pattern[i] == "*") {
            members.push_back(members.empty() ? &request->name : &request->filter);
            *members.back() = segments[i];
        }
    }
    if (const std::string cursor = request->query("after"); !cursor.empty()) {
        request->page.after = auth::from_base64url(cursor).value_or("");
        members.push_back(&request->page.after);
    }
    resolve_handles(request, route, std::move(members));
}

void find_route(const SharedRequest& request) {
    const std::vector<std::string> segments = absl::StrSplit(request->http.path, '/');
    const auto fits = [](const std::string& wanted, const std::string& given) {
        return wanted == "*" || wanted == given;
    };
    std::vector<std::string> allowed;
    for (const Route& route : kRoutes) {
        const std::vector<std::string> pattern = absl::StrSplit(route.path, '/');
        if (std::equal(pattern.begin(), pattern.end(), segments.begin(), segments.end(), fits)) {
            if (request->http.method == route.method) {
                return follow_route(request, route, segments);
            }
            allowed.emplace_back(route.method);
        }
    }
    if (allowed.empty()) {
        return request->refuse(404,
                               "no such resource; write a slash in a client id or topic as %2F, "
                               "and see docs/clients.md");
    }
    request->responder.respond(api::not_allowed(request->http, absl::StrJoin(allowed, ", ")));
}

}  // namespace

Desk::Desk(const ClientsApi::Parts& given)
    : parts(given),
      sets(given.loop, given.node),
      presence(given.loop, given.questions, given.gateway) {}

ClientsApi::ClientsApi(const Parts& parts) : desk_(std::make_unique<Desk>(parts)) {
    Desk& desk = *desk_;
    const auto handle = [&desk](const io::HttpRequest& http, io::HttpResponder responder,
                                const access::Principal& who) {
        const ViewJson show{desk.handles, access::may_see_payloads(who)};
        find_route(std::make_shared<Request>(Request{desk, http, std::move(responder), show}));
    };
    for (const char* root : {"/v1/clients", "/v1/refusals", "/v1/subscribers", "/v1/retained"}) {
        parts.routes.add(root, handle);
    }
    parts.questions.add(kHandleQuestion,
                        [&desk](std::string_view asked, api::Questions::Reply reply) {
                            const api::Json text = desk.handles.text_of(asked).value_or("");
                            reply(api::compact_json(text));
                        });
}

ClientsApi::~ClientsApi() = default;

}  // namespace causeway::sessions
