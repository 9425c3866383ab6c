#include "gateway/program/serve/api/listeners_api.h"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <string>

#include "certs/server_name.h"
#include "core/base/concat.h"
#include "gateway/http/json_body.h"
#include "gateway/program/serve/api/descriptions.h"
#include "gateway/program/serve/api/resources.h"

namespace causeway::root {
namespace {

constexpr const char* kListenersQuestion = "listeners";
constexpr const char* kAuthoritiesQuestion = "listener-authorities";

std::string advertised_host(const Config& config, const ListenerConfig& listener) {
    const bool any = listener.bind.host == "0.0.0.0" || listener.bind.host == "::";
    if (any && config.tls.link.certificate.empty()) {
        std::array<char, 256> machine{};
        ::gethostname(machine.data(), machine.size() - 1);
        return listener.tls ? certs::certified_name(listener.certificate, machine.data())
                            : machine.data();
    }
    const Endpoint known{any ? config.node.host : listener.bind.host};
    const Endpoint certified{listener.tls ? certs::certified_name(listener.certificate, known.host)
                                          : known.host};
    return certified.is_loopback() == known.is_loopback() ? certified.host : known.host;
}

api::Json listener_json(const Config& config, const ListenerConfig& listener, std::uint16_t port) {
    constexpr std::array kVerifyWords = {"none", "optional", "required"};
    api::Json schemes = api::Json::array();
    for (std::size_t i = 0; i < auth::kSchemes; ++i) {
        const auto scheme = static_cast<auth::Scheme>(i);
        if (listener.policy.schemes.has(scheme) ||
            (scheme == auth::Scheme::kPsk && listener.takes_psk())) {
            schemes.push_back(auth::name(scheme));
        }
    }
    if (listener.kafka) {
        schemes.push_back("token");
    }
    const std::string protocol = listener.kafka ? "kafka" : listener.translated;
    const Endpoint advertised = advertised_endpoint(config, listener, port);
    return {
        {"protocol", protocol.empty() ? "mqtt" : protocol},
        {"type", transport::type_of_listener(listener.tls, listener.websocket, listener.datagrams)},
        {"bind", Endpoint{listener.bind.host, port}.text()},
        {"host", advertised.host},
        {"port", advertised.port},
        {"auth", schemes},
        {"anonymous", listener.policy.anonymous},
        {"product", listener.policy.product},
        {"client_certificate", kVerifyWords.at(static_cast<std::size_t>(listener.verify))},
        {"proxy_protocol", listener.proxy_protocol}};
}

// The files are read for each request, because a renewal needs no restart.
std::string authorities_text(const std::vector<ListenerConfig>& listeners) {
    api::Json all = api::Json::array();
    for (const ListenerConfig& listener : listeners) {
        const std::string beside =
            std::filesystem::path(listener.certificate).replace_filename("ca.crt").string();
        all.push_back(
            listener.certificate.empty()
                ? ""
                : certs::root_authority_pem(listener.certificate, {beside, listener.client_ca}));
    }
    return api::compact_json(api::Json{{"authorities", all}});
}

// Higher is better, and 0 means that the listener cannot serve a client of HTTP.
int fitness_for_downloads(const ListenerConfig& listener) {
    if (listener.kafka || listener.websocket || listener.datagrams ||
        (listener.tls && listener.certificate.empty())) {
        return 0;
    }
    return 1 + (listener.bind.is_loopback() ? 0 : 8) + (listener.tls ? 4 : 0) +
           (listener.verify == Verify::kRequired ? 0 : 2) + (listener.translated == "http" ? 1 : 0);
}

}  // namespace

DownloadAddress download_address(const Config& config, const std::vector<std::uint16_t>& ports) {
    if (!config.gateway.downloads.url.empty()) {
        return {config.gateway.downloads.url, ""};
    }
    const auto best = std::ranges::max_element(config.listeners, {}, fitness_for_downloads);
    if (best == config.listeners.end() || fitness_for_downloads(*best) == 0) {
        return {"",
                "no listener of this node can serve files by HTTP: add one with \"protocol\": "
                "\"http\", or set downloads.url to the address of a node that has one"};
    }
    const std::uint16_t port = ports.at(static_cast<std::size_t>(best - config.listeners.begin()));
    const Endpoint endpoint = advertised_endpoint(config, *best, port);
    const std::string url = (best->tls ? "https://" : "http://") + endpoint.text();
    const bool is_clustered = !config.tls.link.certificate.empty();
    const std::string_view flaw = best->proxy_protocol ? "which bypasses the load balancer"
                                  : is_clustered       ? "which fails while this node is down"
                                  : endpoint.is_loopback() && !best->bind.is_loopback()
                                      ? "which only this machine reaches"
                                      : "";
    if (!flaw.empty()) {
        return {url, concat("devices are told to download from ", url, ", ", flaw,
                            ": set downloads.url to the address at which they reach the hub")};
    }
    if (best->verify == Verify::kRequired) {
        return {url, concat("devices must show their certificate to download from ", url,
                            ": if they cannot, add a listener with \"protocol\": \"http\"")};
    }
    return {url, ""};
}

Endpoint advertised_endpoint(const Config& config, const ListenerConfig& listener,
                             std::uint16_t port) {
    return listener.advertise.port != 0 ? listener.advertise
                                        : Endpoint{advertised_host(config, listener), port};
}

void add_listeners_route(const Config& config, const std::vector<std::uint16_t>& ports,
                         api::Routes& routes, api::Questions& questions) {
    api::Json own{{"listeners", api::Json::array()}};
    for (std::size_t i = 0; i < config.listeners.size(); ++i) {
        own["listeners"].push_back(listener_json(config, config.listeners[i], ports[i]));
    }
    questions.add(kListenersQuestion,
                  [text = api::compact_json(own)](std::string_view, api::Questions::Reply reply) {
                      reply(text);
                  });
    questions.add(kAuthoritiesQuestion,
                  [listeners = config.listeners](std::string_view, api::Questions::Reply reply) {
                      reply(authorities_text(listeners));
                  });
    routes.describe(kListenerDescriptions);
    routes.add("reference/cluster-api.md",
               {{"GET /v1/listeners?limit", api::kReader,
                 answers_of_all_nodes(questions, kListenersQuestion), "List listeners",
                 "{nodes!:[{name! listeners!:[{protocol! type! bind! host! port!:int auth!:[text] "
                 "anonymous!:bool product! client_certificate! proxy_protocol!:bool}]}] "
                 "missing_nodes!:[text]}"},
                {"GET /v1/listeners/authorities", api::kReader,
                 answers_of_all_nodes(questions, kAuthoritiesQuestion), "Get the CAs of listeners",
                 "{nodes!:[{name! authorities!:[text]}] missing_nodes!:[text]}"}});
}

}  // namespace causeway::root
