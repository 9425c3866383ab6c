#include "gateway/program/cli/shared/http_client.h"

#include "gateway/program/cli/shared/api_json.h"

#include <sys/stat.h>

#include <algorithm>
#include <iostream>
#include <memory>
#include <utility>
#include <vector>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "core/base/secret_file.h"
#include "core/base/text.h"
#include "core/curl/client.h"
#include "core/curl/url.h"
#include "core/io/text_file.h"
#include "gateway/program/cli/shared/api_url.h"
#include "gateway/program/cli/shared/own_token.h"

namespace causeway::root {
namespace {

constexpr std::size_t kTokenFileBytesMax = std::size_t{64} << 10;
constexpr std::uint32_t kTimeoutMs = 60'000;
constexpr std::size_t kAnswerBytesMax = std::size_t{256} << 20;

// What the command line says of who asks; read by every request, written before the first.
struct Access {
    std::string token;  // or @FILE
    std::string ca;
    std::string certificate;
    std::string key;
};
Access& access() {
    static Access given;
    return given;
}

// The token itself, or what went wrong with its file.
Result<std::string> token_text(const std::string& given) {
    if (!given.starts_with('@')) {
        return std::string(without_line_end(given));  // as many keepers of secrets give it
    }
    const std::string path = given.substr(1);
    struct stat file {};
    if (::stat(path.c_str(), &file) != 0) {
        return fail(path + ": the token's file cannot be read");
    }
    if (const std::string fault = secret_file_fault(path, file.st_mode, file.st_uid);
        !fault.empty()) {
        return fail(path + ": " + fault);
    }
    const auto text = io::read_text(path, kTokenFileBytesMax);
    if (!text) {
        return tl::unexpected(text.error());
    }
    std::string token(first_line(*text));
    return token.empty() ? fail(path + ": the token's file is empty") : Result<std::string>(token);
}

// Of an address that was written without a scheme, `url` behind it. Nobody wrote that a secret may
// go in the clear, so it does only where the hub speaks nothing else: that is asked without it.
std::string find_scheme(const std::string& url) {
    constexpr std::uint32_t kAskMs = 10'000;
    const Access& given = access();
    if (!given.ca.empty() || !given.certificate.empty()) {
        return "https:";
    }
    if (given.token.empty()) {
        return "http:";
    }
    curl::Options options;
    options.timeout_ms = kAskMs;
    const std::string api = url.substr(0, std::min(url.find("/v1/"), url.rfind('/')));
    const auto reply = curl::BlockingClient(std::move(options))
                           .request({"http:" + api + "/healthz", "GET", {}}, "");
    // Many who expect TLS say so in the clear: 400, or a redirect.
    if (reply.status != 200 && reply.status != 503) {
        return "https:";
    }
    std::cerr << "warning: " << api.substr(2)
              << " has no certificate, so the token crosses the network in the clear; if it may, "
                 "write --api http:"
              << api << "\n";
    return "http:";
}

std::string with_scheme(const std::string& url) {
    if (!url.starts_with("//")) {
        return url;
    }
    static const std::string scheme = find_scheme(url);  // a command has one --api
    return scheme + url;
}

const char* advice_on(curl::Fault fault) {
    switch (fault) {
        case curl::Fault::kOwnCertificate:
            return "; --api-cert and --api-key name the operator's certificate and its key";
        case curl::Fault::kTls:
            return "; --api-ca names the CA of its certificate";
        case curl::Fault::kTransport:
            return "; is the HTTP API there, and has it a certificate (https://)?";
        default:
            return "; is `causeway serve` running there?";
    }
}

HttpAnswer answer_from(const std::string& to, curl::Reply reply) {
    // What was refused before all of it was sent is refused, however the rest went.
    if (reply.fault != curl::Fault::kNone && reply.status < 300) {
        return {0, {}, {}, to + ": " + reply.error + advice_on(reply.fault)};
    }
    return {static_cast<long>(reply.status), std::move(reply.body), std::move(reply.location), {}};
}

}  // namespace

void add_access_options(CLI::App& app) {
    app.add_option("--token", access().token,
                   "Token for the HTTP API, or @FILE with it (mode 600); better than here in the "
                   "environment, where ps does not show it [on loopback the hub's DATA/api-token, "
                   "if this user may read it]")
        ->envname("CAUSEWAY_TOKEN");
    app.add_option("--api-ca", access().ca, "PEM file of the CA of the API's certificate")
        ->envname("CAUSEWAY_API_CA");
    app.add_option("--api-cert", access().certificate,
                   "PEM file of the operator's certificate to show the API")
        ->envname("CAUSEWAY_API_CERT");
    app.add_option("--api-key", access().key, "PEM file of its key [the .key beside the .crt]")
        ->envname("CAUSEWAY_API_KEY");
}

const std::string& api_ca_file() { return access().ca; }

struct HttpClient::Handle {
    using Send = std::function<curl::Reply(curl::BlockingClient&, const curl::Call&)>;

    explicit Handle(curl::Options given) : options(std::move(given)), client(options) {}
    // Without credentials, a 401 of a hub on this machine is followed by a try with its own token.
    curl::Reply call(const std::string& method, const std::string& url, const Send& send);
    curl::Reply call_once(curl::Call call, const Send& send);

    curl::Options options;
    std::optional<curl::BlockingClient> client;  // never empty
    std::vector<std::pair<std::string, std::string>> headers;
    std::optional<OwnToken> own_token;
    std::string fault;
};

curl::Reply HttpClient::Handle::call_once(curl::Call call, const Send& send) {
    if (auto checked = own_token ? own_token->checked_url(call.url) : std::nullopt) {
        call.url = std::move(*checked);
        call.headers.emplace_back("Authorization", "Bearer " + own_token->text());
    } else {
        own_token.reset();
        call.headers.emplace_back("Causeway-Find-Token", "1");
    }
    return send(*client, call);
}

curl::Reply HttpClient::Handle::call(const std::string& method, const std::string& url,
                                     const Send& send) {
    if (!access().token.empty() || !access().certificate.empty() || !OwnToken::may_apply_to(url)) {
        return send(*client, {url, method, headers});
    }
    curl::Reply reply = call_once({url, method, headers}, send);
    if (reply.status != 401) {
        return reply;
    }
    auto refusal = nlohmann::json::parse(reply.body, nullptr, false);
    if (!refusal.is_object() || !refusal["data_dir"].is_string() || !refusal["error"].is_string()) {
        return reply;
    }
    auto found = OwnToken::read(refusal["data_dir"].get<std::string>(), url);
    if (!found) {
        refusal["error"] = refusal["error"].get<std::string>() + "; " + found.error().message;
        reply.body = refusal.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
        return reply;
    }
    own_token = std::move(*found);
    client.emplace(options);  // The open connection may lead to whoever had the port before.
    return call_once({url, method, headers}, send);
}

HttpClient::HttpClient() {
    const Access& given = access();
    curl::Options options;
    options.timeout_ms = kTimeoutMs;
    options.reply_bytes_max = kAnswerBytesMax;
    options.reply_bytes_kept = kAnswerBytesMax;
    options.ca_file = given.ca;
    options.cert_file = given.certificate;
    options.key_file = given.key;
    if (options.key_file.empty() && !given.certificate.empty()) {
        options.key_file = given.certificate.substr(0, given.certificate.rfind('.')) + ".key";
    }
    handle_ = std::make_unique<Handle>(std::move(options));
    handle_->headers.emplace_back("Content-Type", "application/json");
    if (!given.token.empty()) {
        const auto token = token_text(given.token);
        if (token) {
            handle_->headers.emplace_back("Authorization", "Bearer " + *token);
        } else {
            handle_->fault = token.error().message;
        }
    }
}

HttpClient::~HttpClient() = default;

HttpAnswer HttpClient::request(const std::string& method, const std::string& url,
                               const std::optional<std::string>& body) {
    if (!handle_->fault.empty()) {
        return {0, {}, {}, handle_->fault};
    }
    const std::string to = with_scheme(url);
    return answer_from(to, handle_->call(method, to, [&](auto& client, const curl::Call& call) {
        return client.request(call, body ? std::string_view(*body) : std::string_view(""));
    }));
}

HttpAnswer HttpClient::follow(const std::string& url,
                              const std::function<bool(std::string_view)>& take) {
    if (!handle_->fault.empty()) {
        return {0, {}, {}, handle_->fault};
    }
    const std::string to = with_scheme(url);
    return answer_from(to.substr(0, to.find('?')),
                       handle_->call("GET", to, [&](auto& client, const curl::Call& call) {
                           return client.follow(call, take);
                       }));
}

HttpAnswer send_request(const std::string& method, const std::string& url,
                        const std::optional<std::string>& body) {
    return HttpClient().request(method, url, body);
}

std::string escape_url(const std::string& text) { return curl::escape(text); }

Result<std::string> fetch(const std::string& api, const std::string& path) {
    const auto address = api_url(api);
    if (!address) {
        return tl::unexpected(address.error());
    }
    const std::string url = *address + path;
    HttpAnswer answer = send_request("GET", url);
    if (!answer.error.empty()) {
        return fail(std::move(answer.error));
    }
    if (answer.status != 200) {
        return fail(url + ": HTTP " + std::to_string(answer.status));
    }
    return std::move(answer.body);
}

std::optional<std::string> good(const HttpAnswer& answer) {
    if (!answer.error.empty()) {
        std::cerr << answer.error << "\n";
        return std::nullopt;
    }
    const auto json = nlohmann::json::parse(answer.body, nullptr, false);
    if (answer.status >= 300 || json.is_discarded()) {
        const bool told = json.is_object() && json.contains("error");
        std::cerr << "HTTP " << answer.status << ": "
                  << (told ? json["error"].get<std::string>() : answer.body) << "\n";
        if (!answer.location.empty()) {
            std::cerr << "It has moved: --api must name where " << answer.location << " is\n";
        }
        if (answer.status == 401) {
            std::cerr << "Use --token, CAUSEWAY_TOKEN or --api-cert; root on the hub's own machine "
                         "has --token @DATA/api-token\n";
        }
        return std::nullopt;
    }
    return answer.body;
}

}  // namespace causeway::root
