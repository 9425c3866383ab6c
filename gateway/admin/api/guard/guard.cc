#include "gateway/admin/api/guard/guard.h"

#include <algorithm>
#include <utility>

#include <absl/strings/ascii.h>
#include <absl/strings/str_split.h>

#include "core/crypto/crypto.h"
#include "core/io/loopback.h"
#include "core/message/level.h"
#include "gateway/access/auth/jwt.h"
#include "gateway/http/json_body.h"
#include "gateway/http/system.h"

namespace causeway::api {
namespace {

constexpr std::string_view kBearer = "Bearer ";
constexpr std::string_view kOperator = "operator:";

// "host:port" or "[host]:port" -> host; without a port, all of it.
std::string_view host_of(std::string_view authority) {
    if (authority.starts_with('[')) {
        const std::size_t end = authority.find(']');
        return end == std::string_view::npos ? authority : authority.substr(1, end - 1);
    }
    return authority.substr(0, authority.rfind(':'));
}

// From a page of elsewhere, which a browser lets send what it shows for its user.
bool is_cross_origin(const io::HttpRequest& request) {
    const auto origin = request.header("Origin");
    if (!origin) {
        return false;
    }
    const auto host = request.header("Host");
    const std::size_t scheme = origin->find("://");
    return scheme == std::string_view::npos || !host || origin->substr(scheme + 3) != *host;
}

// A page from elsewhere in a browser of this machine reaches loopback too: by its own name that
// resolves to it, or with its own origin.
bool is_foreign(const io::HttpRequest& request) {
    const auto host = request.header("Host");
    const bool by_other_name = host && !host->empty() && !io::is_loopback(host_of(*host));
    return by_other_name || is_cross_origin(request);
}

// Whether the browser says that a page of another origin has made the request.
bool is_from_other_page(const io::HttpRequest& request) {
    const std::string_view site = request.header("Sec-Fetch-Site").value_or("none");
    return is_cross_origin(request) || (site != "none" && site != "same-origin");
}

// Whether a proxy has passed the request on, so that the socket's user is not who asks.
bool is_forwarded(const io::HttpRequest& request) {
    const auto names_a_proxy = [](const auto& header) {
        const std::string name = absl::AsciiStrToLower(header.first);
        return name.starts_with("x-forwarded") || name.starts_with("forwarded") || name == "via" ||
               name.ends_with("-ip");  // X-Real-IP, True-Client-IP, CF-Connecting-IP
    };
    // A plain proxy_pass of nginx adds no such header, but closes what HTTP/1.0 closes anyway.
    return std::ranges::any_of(request.headers, names_a_proxy) ||
           (request.http_1_0 &&
            io::equals_ignoring_case(request.header("Connection").value_or(""), "close"));
}

// The command line has no credentials, and asks where DATA/api-token is.
bool asks_for_data_dir(const io::HttpRequest& request, std::string_view peer) {
    return request.header("Causeway-Find-Token") && !request.header("Authorization") &&
           !request.header("Cookie") && io::is_loopback(host_of(peer)) && !is_foreign(request) &&
           !is_forwarded(request);
}

const auth::Quota* quota_of_caller(const auth::Catalogue& catalogue, const access::Principal& who) {
    return catalogue.quotas.empty() ? nullptr : catalogue.quota(owner_for_caller(who.id));
}

sqs::Or<access::Principal> by_signature(const registry::Directory& directory, const io::HttpRequest& request,
                                               const sqs::Signature& signature) {
    const auto tokens = directory.shared_tokens();
    const access::Token* token = tokens->signer(signature.key_id, now_s());
    if (token == nullptr) {
        return sqs::refuse(sqs::kInvalidKey, "the token ", signature.key_id,
                           " is not known, revoked, expired or made without --sqs");
    }
    const sqs::Http http{request.method, request.path, request.query, request.headers,
                         request.body};
    if (const auto good = sqs::verify(signature, http, token->sqs_secret, now_s()); !good) {
        return tl::unexpected(good.error());
    }
    return access::principal_of(*token);
}

tl::expected<access::Principal, Guard::Refusal> by_loopback(const AccessOptions& options, const io::HttpRequest& request,
                                                                   std::string_view peer) {
    if (options.required || !io::is_loopback(host_of(peer))) {
        return tl::unexpected(
            Guard::Refusal{401, "say who you are: a token, or an operator's certificate", ""});
    }
    if (is_foreign(request)) {
        return tl::unexpected(Guard::Refusal{
            403, "from a page of another origin, or by another name than localhost", "", true});
    }
    // The hub itself, at the word of whoever wrote a rule: an operator, perhaps of another node.
    if (request.header("Causeway-Delivery")) {
        return tl::unexpected(Guard::Refusal{403, "a delivery of a rule has no rights here", "", true});
    }
    const bool forwarded = is_forwarded(request);
    if (forwarded || !options.is_own_user(peer)) {
        Guard::Refusal refusal{
            401,
            forwarded ? "a request that comes through a proxy needs a token"
                      : "this needs a token: only root and the hub's own user may do without one",
            ""};
        refusal.may_read_metrics = true;
        return tl::unexpected(std::move(refusal));
    }
    return access::Principal{"loopback", access::Role::kAdmin, {}, {}};
}

Guard::Refusal not_yet() { return {503, "the control group has not spoken yet: try again", ""}; }

// The values by which devices are searched are their data, and must not outlast an erasure.
std::string target_without_search_values(const io::HttpRequest& request) {
    if (!request.path.starts_with("/v1/devices") || request.query.empty()) {
        return request.target;
    }
    const auto is_of_name = [](char c) {
        return absl::ascii_isalnum(static_cast<unsigned char>(c)) || c == '_' || c == '.' ||
               c == '-';
    };
    std::string target = request.path;
    const std::vector<std::string> parts = absl::StrSplit(request.query, '&');
    for (const std::string_view part : parts) {
        const std::string_view name = part.substr(0, part.find('=') + 1);
        const std::string_view value = part.substr(name.size());
        target.append(target.size() == request.path.size() ? "?" : "&").append(name);
        if (name == "tag=" || name == "reported=" || name == "desired=") {
            const std::string_view::const_iterator end = std::ranges::find_if_not(value, is_of_name);
            target.append(value.begin(), end).append(end == value.end() ? "" : "*");
        } else {
            target.append(name == "search=" ? "*" : value);
        }
    }
    return target;
}

audit::Event event_of(const io::HttpRequest& request, std::string who, std::string_view peer) {
    audit::Event event;
    event.who = std::move(who);
    event.from = peer;
    // The query of some requests names what is changed; none holds a secret.
    event.action = request.method + " " + target_without_search_values(request);
    return event;
}

// An answer whose record failed is given all the same: the announcement is in the log, and the
// change is made. What the log's thread holds is moved on, so that it ends on its loop.
void record_answer(audit::Log& log, audit::Event event, Call& call) {
    call.responder.filter([&log, &loop = call.loop, event = std::move(event)](
                              io::HttpResponse response, io::HttpResponder responder) mutable {
        event.status = response.status;
        event.details = std::move(response.notes);
        io::Task answer = [response = std::move(response), to = std::move(responder)]() mutable {
            to.respond(std::move(response));
        };
        log.append(std::move(event), [&loop, answer = std::move(answer)](std::uint64_t) mutable {
            loop.post(std::move(answer));
        });
    });
}

}  // namespace

Guard::Guard(io::Loop& loop, AccessOptions options, const registry::Directory& directory,
             audit::Log* log, CallerShares shares, std::optional<scopes::Hub> hub)
    : loop_(loop),
      options_(std::move(options)),
      directory_(directory),
      log_(log),
      shares_(shares),
      hub_(std::move(hub)),
      refusals_timer_(loop, [this] { record_refusals(loop_.now_ms()); }) {}

// What was counted is not lost with the process.
Guard::~Guard() { record_refusals(loop_.now_ms() + Refusals::kEveryMs); }

tl::expected<access::Principal, Guard::Refusal> Guard::by_certificate(
    const io::HttpRequest& request) const {
    const std::string known = request.client_name.substr(kOperator.size());
    if (is_cross_origin(request)) {
        return tl::unexpected(Refusal{403, "from a page of another origin", "cert:" + known, true});
    }
    auto role = options_.operators.find(known);
    if (role == options_.operators.end()) {
        role = options_.operators.find("*");
    }
    if (role == options_.operators.end()) {
        return tl::unexpected(
            Refusal{403, "this operator has no role here: api.operators in the configuration",
                    "cert:" + known});
    }
    return access::Principal{"cert:" + known, role->second, {}, {}};
}

tl::expected<access::Principal, Guard::Refusal> Guard::by_token(std::string_view text) const {
    if (!options_.local_token_sha256.empty() &&
        crypto::equal_secrets(access::hash_of(text), options_.local_token_sha256)) {
        return access::Principal{"local", access::Role::kAdmin, {}, {}};
    }
    if (options_.issuer != nullptr && auth::looks_like_jwt(text)) {
        return access::bearer_of(text, options_.issuer->keys().get(), options_.oidc, now_s())
            .map_error([](const access::OidcRefusal& why) {
                return Refusal{why.status, why.text, why.who, false, why.lacks_key};
            });
    }
    const auto tokens = directory_.shared_tokens();
    if (tokens == nullptr) {
        return tl::unexpected(not_yet());
    }
    if (const access::Token* token = tokens->find(text, now_s())) {
        return access::principal_of(*token);
    }
    return tl::unexpected(Refusal{401, "the token is not known, revoked or expired", ""});
}

tl::expected<access::Principal, Guard::Refusal> Guard::identify(const io::HttpRequest& request,
                                                                std::string_view peer) const {
    // What is shown counts, also where nothing would have to be.
    if (const auto header = request.header("Authorization")) {
        if (header->size() > kBearer.size() &&
            io::equals_ignoring_case(header->substr(0, kBearer.size()), kBearer)) {
            return by_token(header->substr(kBearer.size()));
        }
        return tl::unexpected(Refusal{401, "use Authorization: Bearer TOKEN", ""});
    }
    if (request.client_name.starts_with(kOperator)) {
        return by_certificate(request);
    }
    if (const auto sign_in = sign_in_of(request)) {
        // SameSite lets pages of other ports and of neighbouring hosts send the cookie.
        if (is_from_other_page(request) || (request.method != "GET" && !request.header("Origin"))) {
            return tl::unexpected(
                Refusal{403, "the cookie counts only with the console's own Origin", "", true});
        }
        return by_token(sign_in->token);
    }
    if (request.header("Cookie") && directory_.is_provisional()) {  // A 401 would sign it out.
        return tl::unexpected(not_yet());
    }
    return by_loopback(options_, request, peer);
}

std::optional<access::Principal> Guard::who_is(const io::HttpRequest& request,
                                               std::string_view peer) const {
    auto who = identify(request, peer);
    return who ? std::optional(std::move(*who)) : std::nullopt;
}

std::optional<access::SignIn> Guard::unseal(std::string_view sealed) const {
    const auto& tokens = directory_.tokens().all();
    const auto token = tokens.find(std::string(sealed.substr(0, access::kTokenIdBytes)));
    auto sign_in = access::unseal(
        sealed, token == tokens.end() ? options_.local_token_sha256 : token->second->sha256,
        now_s());
    return sign_in && by_token(sign_in->token) && !sign_outs_.has(*sign_in) ? sign_in
                                                                            : std::nullopt;
}

std::optional<access::SignIn> Guard::sign_in_of(const io::HttpRequest& request) const {
    const auto cookies = request.header("Cookie");
    if (!cookies || request.header("Authorization") || request.client_name.starts_with(kOperator)) {
        return std::nullopt;
    }
    // A proxy in front of a plain API may speak TLS.
    auto sign_in = unseal(access::cookie_in(*cookies, true));
    if (!sign_in && !options_.tls) {
        sign_in = unseal(access::cookie_in(*cookies, false));
    }
    return sign_in && sign_in->issuer.empty() ? sign_in : std::nullopt;
}

std::optional<access::Principal> Guard::recognize(const io::HttpRequest& request,
                                                  io::HttpResponder& responder,
                                                  std::string_view peer) {
    auto who = identify(request, peer);
    if (!who) {
        refuse(who.error(), request, responder, peer);
        return std::nullopt;
    }
    return std::move(*who);
}

sqs::Or<access::Principal> Guard::recognize_signed(
    const io::HttpRequest& request, const sqs::Or<std::optional<sqs::Signature>>& signature,
    std::string_view peer) {
    const std::string key = signature && *signature ? (*signature)->key_id : std::string();
    if (!signature || (access::is_token_id(key) && key != sqs::kAccount)) {
        if (!directory_.shared_tokens()) {  // an SDK would not try an unknown key again
            return sqs::refuse(sqs::kUnavailable,
                               "the control group has not spoken yet: try again");
        }
        auto signer =
            signature ? by_signature(directory_, request, **signature) : tl::unexpected(signature.error());
        if (!signer) {
            note({401, signer.error().text, ""}, request, peer);
        }
        return signer;
    }
    // SDKs cannot do without keys, so made-up ones count as none.
    tl::expected<access::Principal, Refusal> who;
    if (!*signature) {
        who = identify(request, peer);
    } else {
        who = request.client_name.starts_with(kOperator) ? by_certificate(request)
                                                         : by_loopback(options_, request, peer);
    }
    // Here a GET changes things, and any web page can have a browser send one without an Origin.
    if (who && request.method != "POST" && !request.header("Authorization")) {
        who = tl::unexpected(
            Refusal{403, "a GET needs the keys of a token: sign it, or use POST", "", true});
    }
    if (who) {
        return std::move(*who);
    }
    note(who.error(), request, peer);
    if (who.error().status == 401) {
        return sqs::refuse(
            sqs::kInvalidKey,
            "sign with the keys of a token, which causeway token create --sqs makes");
    }
    return sqs::refuse(who.error().status == 503 ? sqs::kUnavailable : sqs::kAccessDenied,
                       who.error().text);
}

void Guard::admit(Call call, const Right& right, Handler go) {
    if (right.own_page && is_from_other_page(call.request)) {
        turn_away(call.request, call.responder, call.peer, 403,
                  "from a page of another origin; a proxy must pass the Host header on");
        return;
    }
    if (right.need == access::Need::kNothing) {
        go(call);
        return;
    }
    auto known = identify(call.request, call.peer);
    if (!known && known.error().may_read_metrics && call.request.path == "/metrics") {
        known = access::Principal{"loopback", access::Role::kReadOnly, {}, {}};
    }
    if (known || !known.error().lacks_key) {
        admit_as(std::move(known), std::move(call), right, std::move(go));
        return;
    }
    io::Loop& loop = call.loop;
    options_.issuer->await_keys(
        loop, [this, waited = std::move(call), right, then = std::move(go)](bool answered) mutable {
            auto now_known = identify(waited.request, waited.peer);
            if (!answered && !now_known && now_known.error().lacks_key) {
                now_known.error() = {503, "the token's key is not known, and its issuer gives no keys just now; see the log", ""};
            }
            admit_as(std::move(now_known), std::move(waited), right, std::move(then));
        });
}

void Guard::admit_as(tl::expected<access::Principal, Refusal> known, Call call, const Right& right,
                     Handler go) {
    if (!known) {
        refuse(known.error(), call.request, call.responder, call.peer);
        return;
    }
    const access::Principal& who = call.who = std::move(*known);
    const bool left_to_handler = right.held != 0 && call.route != nullptr;
    const std::string_view queue = call.names.empty() ? std::string_view() : call.names.front();
    std::string why;
    if (!who.scope.empty() && directory_.shared_catalogue()->level < access::kLevelOfScopes) {
        why = needs_level("a scope");
    } else if (!who.scope.empty() && !(hub_ && scopes::confine(*hub_, call, go))) {
        why = "a caller with a scope may not do this: ask whoever runs the hub";
    } else if (!left_to_handler && !access::may(who, {right.need, queue, right.area})) {
        why.append("the role ")
            .append(access::name(who.own_role()))
            .append(who.areas.empty() || !who.scope.empty() ? "" : " in this token's areas")
            .append(" may not do this");
    } else if (right.secrets && !options_.required && who.id != "local" &&
               !who.id.starts_with("cert:")) {
        why =
            "unless api.auth is required, backups are only for the token in the data "
            "directory and for certificates of operators";
    }
    if (!why.empty()) {
        refuse({403, std::move(why), who.id}, call.request, call.responder, call.peer);
    } else if (const auto full = take_place(call.loop, call.responder, who)) {
        io::HttpResponse response = full->response(1);
        response.close = true;
        call.responder.respond(std::move(response));
    } else if (right.change) {
        change(std::move(call), std::move(go));
    } else {
        go(call);
    }
}

void Guard::change(Call call, Handler go) {
    if (log_ == nullptr) {
        go(call);
        return;
    }
    audit::Event event = event_of(call.request, call.who.id, call.peer);
    event.scope = call.who.scope.text();
    io::Loop& loop = call.loop;
    auto then = [log = log_, result = event, call = std::move(call),
                 go = std::move(go)](std::uint64_t seq) mutable {
        if (seq == 0) {
            call.responder.respond(error(503, "nothing was done: the audit log cannot be written"));
            return;
        }
        result.of = seq;
        record_answer(*log, std::move(result), call);
        go(call);
    };
    log_->append(event, [&loop, then = std::move(then)](std::uint64_t seq) mutable {
        loop.post([then = std::move(then), seq]() mutable { then(seq); });
    });
}

void Guard::end_with_token(io::HttpResponder& responder, const access::Principal& who) {
    if (who.token.empty() && who.ends_s == 0) {
        return;
    }
    responder.unless([this, id = who.token, ends_s = who.ends_s] {
        const bool lasts = id.empty() ? now_s() < ends_s
                                      : directory_.shared_tokens()->live(id, now_s()) != nullptr;
        return lasts ? std::nullopt
                     : std::optional(error(401, "the token was revoked or has expired meanwhile"));
    });
}

// What the main thread answers has the spare connections.
std::optional<Error> Guard::take_place(io::Loop& loop, io::HttpResponder& responder,
                                       const access::Principal& who) {
    io::HttpKept* kept = shares_.counts == nullptr ? nullptr : responder.kept();
    if (kept == nullptr) {
        return std::nullopt;
    }
    if (auto full = &loop == &loop_ ? std::nullopt : shares_.count_connection(who.id, *kept)) {
        return full;
    }
    const auto catalogue = directory_.shared_catalogue();
    return shares_.count_request(quota_of_caller(*catalogue, who), *kept);
}

std::uint64_t Guard::pay(io::Loop& loop, const access::Principal& who, auth::Traffic sent) {
    const auto catalogue = directory_.shared_catalogue();
    const auth::Quota* quota = quota_of_caller(*catalogue, who);
    if (quota == nullptr || shares_.rates == nullptr) {
        return 0;
    }
    const MonoMs wait_ms = shares_.rates->pay_within(quota, {}, loop.now_ms());
    if (wait_ms == 0) {
        shares_.rates->pay_within(quota, sent, loop.now_ms());
    } else {
        shares_.rates->count_hit(quota->owner);
    }
    return (wait_ms + 999) / 1000;
}

std::string Guard::quota_in_words(const access::Principal& who) const {
    const auto catalogue = directory_.shared_catalogue();
    std::string limits;
    if (const auth::Quota* quota = quota_of_caller(*catalogue, who)) {
        for (const causeway::Allowance& one : quota->budgets) {
            if (one.max != kNoLimit) {
                limits.append(limits.empty() ? "" : ", ").append(causeway::name(one.budget));
                limits.append(" ").append(std::to_string(one.max));
            }
        }
    }
    return who.id + (limits.empty() ? " has no quota of what is stored" : " has a quota of " + limits);
}

std::string Guard::holder_for(const access::Principal& who) const {
    return owner_for_caller(who.id);
}

RefusedCounters Guard::refused() const {
    const std::lock_guard lock(mutex_);
    return refused_;
}

void Guard::note_forbidden(const io::HttpRequest& request, const access::Principal& who,
                           std::string_view peer, std::string why) {
    note({403, std::move(why), who.id}, request, peer);
}

void Guard::turn_away(const io::HttpRequest& request, io::HttpResponder& responder,
                      std::string_view peer, int status, std::string why) {
    refuse({status, std::move(why), "", true}, request, responder, peer);
}

void Guard::note(const Refusal& refusal, const io::HttpRequest& request, std::string_view peer) {
    if (refusal.status == 503 && directory_.is_provisional()) {
        return;  // It says nothing about the caller.
    }
    const std::lock_guard lock(mutex_);
    ++(refusal.status != 403 ? refused_.unknown
                             : (refusal.foreign ? refused_.foreign : refused_.forbidden));
    if (log_ != nullptr) {
        audit::Event event = event_of(request, refusal.who, peer);
        event.status = refusal.status;
        event.details.emplace_back("refused", refusal.text);
        record_sparingly(std::move(event));
    }
}

void Guard::note_session(const io::HttpRequest& request, const access::Principal& who,
                         std::string_view peer, const access::SignIn& sign_in) {
    if (log_ != nullptr) {
        audit::Event event = event_of(request, who.id, peer);
        event.status = 200;
        event.scope = who.scope.text();
        event.details.emplace_back("session", sign_in.id);
        const std::lock_guard lock(mutex_);
        record_sparingly(std::move(event));
    }
}

void Guard::record_sparingly(audit::Event event) {
    if (refusals_.empty()) {
        loop_.post([this] { refusals_timer_.start(Refusals::kEveryMs, Refusals::kEveryMs); });
    }
    if (auto first = refusals_.note(std::move(event), loop_.now_ms())) {
        log_->append(std::move(*first), [](std::uint64_t) {});
    }
}

void Guard::refuse(const Refusal& refusal, const io::HttpRequest& request,
                   io::HttpResponder& responder, std::string_view peer) {
    io::HttpResponse response = error(refusal.status, refusal.text);
    if (refusal.status == 401 && asks_for_data_dir(request, peer)) {
        // Every command begins so, and has tried no credentials: that is no refusal to record.
        Json body = parse_json(response.body);
        body["data_dir"] = options_.data_dir;
        response = ok(body, refusal.status);
    } else {
        note(refusal, request, peer);
    }
    if (refusal.status == 401) {
        response.headers.emplace_back("WWW-Authenticate", "Bearer realm=\"causeway\"");
    }
    responder.respond(std::move(response));
}

void Guard::record_refusals(MonoMs now) {
    const std::lock_guard lock(mutex_);
    for (audit::Event& event : refusals_.due(now)) {
        log_->append(std::move(event), [](std::uint64_t) {});
    }
    if (refusals_.empty()) {
        refusals_timer_.stop();
    }
}

}  // namespace causeway::api
