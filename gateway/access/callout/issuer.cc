#include "gateway/access/callout/issuer.h"

#include <algorithm>
#include <utility>

#include <nlohmann/json.hpp>

#include "core/curl/client.h"
#include "core/curl/url.h"
#include "core/io/loopback.h"
#include "gateway/access/auth/json_reader.h"

namespace causeway::callout {
namespace {

curl::Options issuer_client_options(const IssuerOptions& options) {
    curl::Options made;
    made.ca_file = options.ca_file;
    made.timeout_ms = options.timeout_ms;
    made.reply_bytes_max = made.reply_bytes_kept = auth::kJwksBytesMax;
    return made;
}

std::string why_no_document(const curl::Reply& reply) {
    if (reply.fault != curl::Fault::kNone) {
        return reply.error;
    }
    if (reply.status == 200) {
        return "";
    }
    return "HTTP " + std::to_string(reply.status) +
           (reply.location.empty() ? ""
                                   : "; redirects are not followed, and this one leads to " +
                                         curl::shown_url(reply.location));
}

// Whether the provider takes the client's secret only in the form. Basic is the default.
bool wants_secret_in_form(const nlohmann::json& discovery) {
    const auto* methods = auth::claim_at(discovery, "token_endpoint_auth_methods_supported");
    const auto offers = [methods](const char* method) {
        return methods != nullptr &&
               std::find(methods->begin(), methods->end(), method) != methods->end();
    };
    return offers("client_secret_post") && !offers("client_secret_basic");
}

// Equal for sets with the same keys in any order.
std::string fingerprint_of(const auth::Jwks& keys) {
    std::vector<std::string> each;
    for (const auth::Jwks::Key& key : keys.keys()) {
        each.push_back(key.json);
    }
    std::sort(each.begin(), each.end());
    return nlohmann::json(each).dump();
}

}  // namespace

bool is_protected_url(const std::string& url) {
    const auto parsed = curl::parse_url(url);
    if (!parsed) {
        return false;
    }
    const std::string& host = parsed->host;
    return parsed->scheme == "https" ||
           io::is_loopback(host.starts_with('[') ? host.substr(1, host.size() - 2) : host);
}

Issuer::Issuer(io::Loop& loop, IssuerOptions options, std::string_view kept, Events events)
    : loop_(loop),
      options_(std::move(options)),
      events_(std::move(events)),
      timer_(loop, [this] { fetch(); }),
      client_(std::make_unique<curl::Client>(loop, issuer_client_options(options_), 2)) {
    const auto json = nlohmann::json::parse(kept, nullptr, false);
    if (json.is_object() && auth::text_of(json, "source") == options_.source()) {
        keys_ = auth::Jwks::parse(auth::text_of(json, "jwks")).value_or(nullptr);
    }
    timer_.start(0);
}

Issuer::~Issuer() = default;

std::shared_ptr<const auth::Jwks> Issuer::keys() const {
    const std::lock_guard lock(mutex_);
    return keys_;
}

void Issuer::Waiter::release(bool answered) {
    loop->post([then = std::move(done), answered]() mutable { then(answered); });
}

void Issuer::await_keys(io::Loop& loop, Done done) {
    loop_.post([this, waiter = Waiter{&loop, std::move(done)}]() mutable {
        if (!fault_.empty() || waiting_.size() >= kWaitersMax) {
            waiter.release(false);
            return;
        }
        waiting_.push_back(std::move(waiter));
        if (waiting_.size() == 1 && !fetching_) {
            fetch_soon();
        }
    });
}

void Issuer::fetch_soon() {
    timer_.start(options_.pause_ms - std::min(options_.pause_ms, loop_.now_ms() - fetched_at_));
}

void Issuer::fetch() {
    fetching_ = true;
    fetched_at_ = loop_.now_ms();
    served_ = std::exchange(waiting_, {});
    if (const std::string& issuer = options_.issuer; issuer.empty()) {
        get(options_.jwks_url, &Issuer::take_keys);
    } else {
        get(issuer + (issuer.ends_with('/') ? "" : "/") + ".well-known/openid-configuration",
            &Issuer::take_discovery);
    }
}

void Issuer::get(const std::string& url, Take take) {
    const std::string place = curl::shown_url(url) + ": ";
    const auto done = [this, place, take](const curl::Reply& reply) {
        std::string fault = why_no_document(reply);
        fault = fault.empty() ? (this->*take)(reply.body) : fault;
        if (!fault.empty() || take == &Issuer::take_keys) {
            end_fetch(fault.empty() ? "" : place + fault);
        }
    };
    if (!client_->start({url, "GET", {{"Accept", "application/json"}}}, {}, done)) {
        end_fetch(place + "the request cannot be made");
    }
}

std::string Issuer::take_discovery(const std::string& body) {
    const auto json = nlohmann::json::parse(body, nullptr, false);
    if (!json.is_object()) {
        return "is no JSON object";
    }
    if (auth::text_of(json, "issuer") != options_.issuer) {
        return "names the issuer " + auth::shown_claim(auth::claim_at(json, "issuer")) +
               ", and both must be spelled alike";
    }
    for (const char* key : {"jwks_uri", "authorization_endpoint", "token_endpoint"}) {
        if (!is_protected_url(auth::text_of(json, key))) {
            return std::string(key) + ": must begin with https://, and is " +
                   auth::shown_claim(auth::claim_at(json, key));
        }
    }
    const std::string userinfo = auth::text_of(json, "userinfo_endpoint");
    endpoints_ = {auth::text_of(json, "authorization_endpoint"),
                  auth::text_of(json, "token_endpoint"), is_protected_url(userinfo) ? userinfo : "",
                  wants_secret_in_form(json)};
    get(auth::text_of(json, "jwks_uri"), &Issuer::take_keys);
    return "";
}

std::string Issuer::take_keys(const std::string& body) {
    auto parsed = auth::Jwks::parse(body);
    if (parsed && (*parsed)->holds_secrets()) {
        parsed = fail("has a shared secret, with which anybody who reads it could sign");
    }
    auto keys = parsed.value_or(nullptr);
    if (keys == nullptr && keys_ != nullptr) {
        keys = keys_->without_withdrawn(body);
    }
    if (keys != nullptr && (keys_ == nullptr || fingerprint_of(*keys) != fingerprint_of(*keys_))) {
        {
            const std::lock_guard lock(mutex_);
            keys_ = keys;
        }
        events_.changed(
            nlohmann::json{{"source", options_.source()}, {"jwks", keys->to_json()}}.dump(
                -1, ' ', false, nlohmann::json::error_handler_t::replace));
    }
    return parsed ? "" : parsed.error().message;
}

void Issuer::end_fetch(std::string fault) {
    fetching_ = false;
    constexpr MonoMs kTellEveryMs = 60'000;
    fault_ = std::move(fault);
    if (fault_.empty() != told_fault_.empty() ||
        (fault_ != told_fault_ && loop_.now_ms() - told_at_ >= kTellEveryMs)) {
        told_fault_ = fault_;
        told_at_ = loop_.now_ms();
        events_.fault_changed();
    }
    const auto release = [this](std::vector<Waiter>& all) {
        for (Waiter& one : std::exchange(all, {})) {
            one.release(fault_.empty());
        }
    };
    release(served_);
    if (!fault_.empty()) {
        release(waiting_);
        timer_.start(options_.retry_ms);
    } else if (waiting_.empty()) {
        timer_.start(options_.refresh_ms);
    } else {
        fetch_soon();
    }
}

}  // namespace causeway::callout
