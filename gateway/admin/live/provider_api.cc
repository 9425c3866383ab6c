#include "gateway/admin/live/provider_api.h"

#include <initializer_list>
#include <memory>
#include <utility>

#include "core/base/digits.h"
#include "core/base/one_line.h"
#include "core/crypto/crypto.h"
#include "core/curl/url.h"
#include "core/message/level.h"
#include "gateway/access/auth/jwt.h"
#include "gateway/admin/api/documents/sweep.h"
#include "gateway/admin/live/answers.h"
#include "gateway/http/system.h"

namespace causeway::live {
namespace {

constexpr std::string_view kAttemptCookie = "causeway-oidc";
constexpr std::uint64_t kAttemptS = 1'800;
constexpr std::size_t kProviderBodyBytesMax = 8'192;  // anybody may send it
constexpr std::size_t kExchangesMax = 16;
constexpr const char* kTooManyExchanges = "too many sign-ins wait for the provider: try again";
constexpr MonoMs kLookForTokenMs = 20;
constexpr MonoMs kAwaitTokenMs = 5'000;

std::string form_of(std::initializer_list<std::pair<std::string_view, std::string_view>> fields) {
    std::string form;
    for (const auto& [key, value] : fields) {
        form.append(form.empty() ? "" : "&").append(key).append("=").append(curl::escape(value));
    }
    return form;
}

// «RFC 6749» §5.2
access::OidcRefusal refusal_by_provider(const curl::Reply& reply) {
    constexpr std::size_t kShownBytesMax = 200;
    if (reply.fault != curl::Fault::kNone || reply.status >= 500) {
        return {503,
                "the provider does not answer: " +
                    (reply.error.empty() ? "HTTP " + std::to_string(reply.status) : reply.error)};
    }
    const Json body = api::parse_json(reply.body);
    const std::string said =
        text_under(body, "error") + " " + text_under(body, "error_description");
    return {401, "the provider refuses the sign-in with HTTP " + std::to_string(reply.status) +
                     ": " + first_words(said, kShownBytesMax) +
                     "; try again, or check api.oidc.client_id and its secret"};
}

}  // namespace

ProviderApi::ProviderApi(io::Loop& loop, node::Node& node, api::Guard& guard, SessionApi& sessions)
    : loop_(loop),
      node_(node),
      guard_(guard),
      policy_(guard.options().oidc),
      issuer_(guard.options().issuer),
      sessions_(sessions),
      timer_(loop, [this] { answer_granted(); }) {
    if (issuer_ != nullptr) {
        curl::Options options;
        options.ca_file = issuer_->options().ca_file;
        // An answer may have an ID token, an access token and a refresh token.
        options.reply_bytes_max = options.reply_bytes_kept = 4 * auth::kJwtBytesMax;
        client_ = std::make_unique<curl::Client>(loop, options, kExchangesMax);
    }
}

void ProviderApi::show(api::Call& call) {
    call.responder.respond(api::ok({{"issuer", policy_.issuer}}));
}

std::string ProviderApi::redirect_of(api::Call& call, const Json& body) {
    const std::string origin(call.request.header("Origin").value_or(""));
    std::string redirect = text_under(body, "redirect_uri");
    if (issuer_ == nullptr) {
        call.responder.respond(api::error(409, "this node has no api.oidc in its configuration"));
    } else if (origin.empty() || !redirect.starts_with(origin + "/")) {
        call.responder.respond(api::error(400, "redirect_uri must be a page of the Origin"));
    } else if (issuer_->endpoints().token.empty()) {
        call.responder.respond(api::error(
            503, policy_.issuer + " has not answered yet: see the log, or sign in with a token"));
    } else {
        return redirect;
    }
    return "";
}

void ProviderApi::begin(api::Call& call) {
    const std::string redirect =
        redirect_of(call, api::parse_json(call.request.body.substr(0, kProviderBodyBytesMax)));
    if (redirect.empty()) {
        return;
    }
    const std::string secret = to_base64url(crypto::random_bytes(access::kTokenSecretBytes));
    const access::OidcAttempt attempt(secret);
    const std::string& endpoint = issuer_->endpoints().authorization;
    const std::string query = form_of({{"response_type", "code"},
                                       {"client_id", policy_.client_id},
                                       {"redirect_uri", redirect},
                                       {"scope", policy_.scope},
                                       {"state", attempt.state},
                                       {"nonce", attempt.nonce},
                                       {"code_challenge", attempt.challenge},
                                       {"code_challenge_method", "S256"}});
    const char* joint = endpoint.find('?') == std::string::npos ? "?" : "&";
    io::HttpResponse response = api::ok({{"url", endpoint + joint + query}});
    response.headers.emplace_back(
        "Set-Cookie",
        access::set_cookie(secret, kAttemptS, sessions_.is_secure(call.request), kAttemptCookie));
    call.responder.respond(std::move(response));
}

void ProviderApi::finish(api::Call& call) {
    const Json body = api::parse_json(call.request.body.substr(0, kProviderBodyBytesMax));
    const std::string redirect = redirect_of(call, body);
    if (redirect.empty()) {
        return;
    }
    const std::string_view secret =
        access::cookie_in(call.request.header("Cookie").value_or(""),
                          sessions_.is_secure(call.request), kAttemptCookie);
    const access::OidcAttempt attempt(secret);
    if (secret.empty() || !crypto::equal_secrets(text_under(body, "state"), attempt.state)) {
        refuse(call, {401, "the state is not that of this browser's last sign-in: try again"});
        return;
    }
    curl::Call request{issuer_->endpoints().token,
                       "POST",
                       {{"Content-Type", "application/x-www-form-urlencoded"}}};
    const auto exchange = std::make_shared<Exchange>(Exchange{std::move(call), attempt});
    exchange->form = form_of({{"grant_type", "authorization_code"},
                              {"code", text_under(body, "code")},
                              {"redirect_uri", redirect},
                              {"code_verifier", attempt.verifier}});
    // The client is named in one place only («RFC 6749» §2.3), or Okta refuses the request.
    if (policy_.client_secret.empty()) {
        exchange->form += "&" + form_of({{"client_id", policy_.client_id}});
    } else if (issuer_->endpoints().secret_in_form) {
        exchange->form += "&" + form_of({{"client_id", policy_.client_id},
                                         {"client_secret", policy_.client_secret}});
    } else {
        request.headers.emplace_back("Authorization",
                                     "Basic " + to_base64(curl::escape(policy_.client_id) + ":" +
                                                          curl::escape(policy_.client_secret)));
    }
    const auto take = [this, exchange](const curl::Reply& reply) {
        if (reply.fault == curl::Fault::kNone && reply.status == 200) {
            exchange->tokens = reply.body;
            judge(exchange);
        } else {
            refuse(exchange->call, refusal_by_provider(reply));
        }
    };
    if (!client_->start(request, exchange->form, take)) {
        refuse(exchange->call, {503, kTooManyExchanges});
    }
}

void ProviderApi::judge(const std::shared_ptr<Exchange>& exchange) {
    const access::Vouched who =
        access::signed_in_by(exchange->tokens, exchange->userinfo, exchange->attempt,
                             issuer_->keys().get(), policy_, api::now_s());
    if (who) {
        make_token(std::move(exchange->call), *who);
    } else if (who.error().lacks_key && !std::exchange(exchange->awaited_keys, true)) {
        issuer_->await_keys(loop_, [this, exchange](bool) { judge(exchange); });
    } else if (!who.error().access_token.empty() && !issuer_->endpoints().userinfo.empty()) {
        ask_userinfo(exchange, who.error());
    } else {
        refuse(exchange->call, who.error());
    }
}

void ProviderApi::ask_userinfo(const std::shared_ptr<Exchange>& exchange,
                               access::OidcRefusal refusal) {
    const curl::Call request{
        issuer_->endpoints().userinfo,
        "GET",
        {{"Accept", "application/json"}, {"Authorization", "Bearer " + refusal.access_token}}};
    auto take = [this, exchange, no_role = std::move(refusal)](const curl::Reply& reply) mutable {
        if (reply.fault != curl::Fault::kNone || reply.status >= 500) {
            refuse(exchange->call, refusal_by_provider(reply));
        } else if (reply.status != 200 || reply.body.empty()) {
            no_role.text +=
                "; the UserInfo endpoint tells nothing, with HTTP " + std::to_string(reply.status);
            refuse(exchange->call, no_role);
        } else {
            exchange->userinfo = reply.body;
            judge(exchange);
        }
    };
    if (!client_->start(request, {}, std::move(take))) {
        refuse(exchange->call, {503, kTooManyExchanges});
    }
}

void ProviderApi::make_token(api::Call call, const access::Principal& who) {
    const std::string no_leader = "the sign-in cannot be stored, so sign in with a token: ";
    if (!guard_.directory().documents()) {
        refuse(call, {503, no_leader + "the control group has not spoken yet", who.id});
        return;
    }
    if (!who.scope.empty() && guard_.directory().level() < access::kLevelOfScopes) {
        refuse(call, {403, needs_level("a scope"), who.id});
        return;
    }
    access::Token token = access::token_like(who);
    token.id = to_hex(crypto::random_bytes(access::kTokenIdBytes / 2));
    std::string text =
        access::token_text(token.id, crypto::random_bytes(access::kTokenSecretBytes));
    token.user = who.id.substr(who.id.find(':') + 1);
    token.description = "sign-in of " + token.user;
    token.sha256 = access::hash_of(text);
    token.created_s = api::now_s();
    token.expires_s = token.created_s + policy_.sign_in_s;
    api::sweep(loop_, node_, guard_.directory(), token.user);
    node_.propose(
        loop_,
        control::PutDocument{std::string(access::kTokenDocuments), token.id, 0,
                             access::to_json(token, true)},
        [this, no_leader, one = Granted{std::move(call), std::move(text), token.expires_s}](
            const node::Answer& done) mutable {
            if (!done.ok) {
                refuse(one.call, {503, no_leader + done.message});
                return;
            }
            one.give_up_at = loop_.now_ms() + kAwaitTokenMs;
            granted_.push_back(std::move(one));
            answer_granted();
        });
}

void ProviderApi::answer_granted() {
    for (auto at = granted_.begin(); at != granted_.end();) {
        if (guard_.directory().tokens().find(at->token, api::now_s()) != nullptr ||
            loop_.now_ms() >= at->give_up_at) {
            sessions_.begin(at->call, at->token, at->ends_s);
            at = granted_.erase(at);
        } else {
            ++at;
        }
    }
    if (!granted_.empty()) {
        timer_.start(kLookForTokenMs);
    }
}

void ProviderApi::refuse(api::Call& call, const access::OidcRefusal& refusal) {
    if (refusal.status != 403) {
        guard_.turn_away(call.request, call.responder, call.peer, refusal.status, refusal.text);
        return;
    }
    access::Principal who;
    who.id = refusal.who;
    guard_.note_forbidden(call.request, who, call.peer, refusal.text);
    call.responder.respond(api::error(403, refusal.text));
}

}  // namespace causeway::live
