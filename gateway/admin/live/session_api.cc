#include "gateway/admin/live/session_api.h"

#include <algorithm>
#include <utility>

#include <absl/strings/ascii.h>

#include "core/base/digits.h"
#include "core/crypto/crypto.h"
#include "gateway/access/auth/jwt.h"
#include "gateway/admin/live/answers.h"
#include "gateway/http/system.h"

namespace causeway::live {
namespace {

Json rights_of(const access::Principal& who) {
    using access::Area;
    const auto has = [&who](const api::Right& right) {
        return access::may(who, {right.need, {}, right.area});
    };
    Json may{{"read", has(api::kReader)},
             {"payloads", access::may_see_payloads(who)},
             {"subscribe", !who.subscribe.empty() || access::may_see_payloads(who)},
             {"queues", !who.queues.empty() || has({access::Need::kQueue, Area::kQueues})},
             {"streams", has({access::Need::kStream, Area::kStreams})},
             {"publish", has({access::Need::kPublish, Area::kPublish})},
             {"tokens", has({})}};
    for (const Area area :
         {Area::kRules, Area::kProducts, Area::kDevices, Area::kBans, Area::kCluster}) {
        may[std::string(access::name(area))] = has(api::changes(area));
    }
    may["platform"] = may["read"];
    if (!who.scope.empty()) {
        may["read"] = who.role_in_scope != access::Role::kApp;
        may["devices"] = who.role_in_scope == access::Role::kOperator;
        may["queues"] = !who.queues.empty() && who.role_in_scope != access::Role::kReadOnly;
    }
    return may;
}

Json scope_json(const access::Scope& scope) {
    if (scope.empty()) {
        return nullptr;
    }
    Json json{{"products", scope.products}, {"name_prefix", scope.name_prefix()}};
    if (!scope.tag.empty()) {
        json["tag"] = scope.tag + "=" + scope.value;
    }
    return json;
}

// Effect: answers with 503 while the node cannot tell whether a cookie or a ticket is good.
bool is_too_early(const api::Guard& guard, api::Call& call) {
    const bool early = guard.directory().is_provisional();
    if (early) {
        call.responder.respond(api::error(503, "the control group has not spoken yet: try again"));
    }
    return early;
}

}  // namespace

bool SessionApi::is_secure(const io::HttpRequest& request) const {
    return guard_.tls() || request.header("Origin").value_or("").starts_with("https://");
}

io::HttpResponse SessionApi::describe(const access::Principal& who, std::string_view by,
                                      const std::optional<access::SignIn>& sign_in) const {
    Json areas = Json::array();
    for (const access::Area area : who.areas) {
        areas.push_back(access::name(area));
    }
    io::HttpResponse response =
        api::ok({{"who", who.id},
                 {"by", by},
                 {"role", access::name(who.own_role())},
                 {"scope", scope_json(who.scope)},
                 {"areas", areas},
                 {"queues", who.queues},
                 {"topics", who.topics},
                 {"subscribe", who.subscribe},
                 {"read_streams", who.streams.read},
                 {"write_streams", who.streams.write},
                 {"groups", who.streams.groups},
                 {"may", rights_of(who)},
                 {"expires_ms", sign_in ? Json(sign_in->ends_s * 1000) : Json()},
                 {"node", peers_.name()}});
    response.headers.emplace_back("Cache-Control", "no-store");
    return response;
}

void SessionApi::show(api::Call& call) {
    const auto cookie = guard_.sign_in_of(call.request);
    std::string_view by = cookie ? "cookie" : "token";
    if (call.who.id == "loopback") {
        by = "loopback";
    } else if (call.who.id.starts_with("cert:")) {
        by = "certificate";
    }
    call.responder.respond(describe(call.who, by, cookie));
}

void SessionApi::sign_in(api::Call& call) {
    constexpr std::size_t kBodyBytesMax = auth::kJwtBytesMax + 64;  // anybody may send it
    const Json body = api::parse_json(call.request.body.substr(0, kBodyBytesMax));
    std::string token = text_under(body, "token");
    absl::StripAsciiWhitespace(&token);
    if (token.empty() == text_under(body, "ticket").empty()) {
        call.responder.respond(
            api::error(400, R"(the body must be {"token": "cw_…"} or {"ticket": "…"})"));
        return;
    }
    if (auth::looks_like_jwt(token)) {
        guard_.turn_away(call.request, call.responder, call.peer, 401,
                         "an identity provider's token makes no cookie: sign in there instead");
        return;
    }
    if (!token.empty()) {
        begin(call, token, api::now_s() + access::kSignInS);
        return;
    }
    if (is_too_early(guard_, call)) {
        return;
    }
    auto ticket = guard_.unseal(text_under(body, "ticket"));
    if (!ticket || ticket->issuer.empty()) {
        guard_.turn_away(call.request, call.responder, call.peer, 401,
                         "the ticket is not good any more: sign in with a token");
        return;
    }
    // A script can read a ticket. It must not be a way to the cookie for whoever runs one.
    peers_.find([this, call = std::move(call),
                 ticket = std::move(*ticket)](const Peers::Found& found) mutable {
        if (found.runs.contains(ticket.issuer)) {
            guard_.turn_away(call.request, call.responder, call.peer, 401,
                             "the node that gave the ticket still runs: sign in with a token");
        } else {
            grant(call, {ticket.token, ticket.id, ticket.ends_s});
        }
    });
}

void SessionApi::begin(api::Call& call, const std::string& token, std::uint64_t ends_s) {
    grant(call, {token, to_hex(crypto::random_bytes(access::kSignInIdDigits / 2)), ends_s});
}

void SessionApi::grant(api::Call& call, const access::SignIn& sign_in) {
    const bool secure = is_secure(call.request);
    call.request.headers = {{"Authorization", "Bearer " + sign_in.token}};
    const auto who = guard_.recognize(call.request, call.responder, call.peer);
    if (!who) {
        return;
    }
    guard_.note_session(call.request, *who, call.peer, sign_in);
    io::HttpResponse response = describe(*who, "cookie", sign_in);
    const std::uint64_t left_s = sign_in.ends_s - std::min(sign_in.ends_s, api::now_s());
    response.headers.emplace_back("Set-Cookie",
                                  access::set_cookie(access::seal(sign_in), left_s, secure));
    call.responder.respond(std::move(response));
}

void SessionApi::sign_out(api::Call& call) {
    if (is_too_early(guard_, call)) {
        return;
    }
    io::HttpResponse response = api::ok({{"signed_out", true}});
    response.headers.emplace_back("Set-Cookie", access::set_cookie("", 0, is_secure(call.request)));
    const auto cookie = guard_.sign_in_of(call.request);
    if (!cookie) {
        call.responder.respond(std::move(response));
    } else if (const auto who = guard_.recognize(call.request, call.responder, call.peer)) {
        guard_.note_session(call.request, *who, call.peer, *cookie);
        relay_.sign_out(*cookie,
                        [to = std::move(call.responder), response = std::move(response)]() mutable {
                            to.respond(std::move(response));
                        });
    }
}

}  // namespace causeway::live
