// The configuration of `causeway serve`: one JSON object, every key optional, documented in
// docs/reference/configuration.md. Unknown keys, wrong types and values out of bounds are refused
// with the path of the key ("listeners[0].bind"). Read once at start, on the main thread.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "certs/context.h"
#include "cluster/node/node.h"
#include "core/base/result.h"
#include "gateway/access/auth/admit.h"
#include "gateway/access/callout/http_callout.h"
#include "gateway/access/callout/issuer.h"
#include "gateway/access/tokens/oidc.h"
#include "gateway/access/tokens/token.h"
#include "gateway/admin/alarms/options.h"
#include "gateway/admin/audit/log.h"
#include "gateway/admin/tracing/options.h"
#include "gateway/devices/server/options.h"
#include "rules/engine/limits.h"

namespace causeway::root {

struct BootstrapFile;

struct Endpoint {
    std::string host = "127.0.0.1";
    std::uint16_t port = 0;  // 0: any free one

    [[nodiscard]] bool is_loopback() const;
    [[nodiscard]] std::string text() const;
};

enum class Verify : std::uint8_t { kNone, kOptional, kRequired };

enum class LogFormat : std::uint8_t { kText, kJson };

struct CertificateConfig {
    std::string certificate;  // PEM files
    std::string private_key;
};

struct ListenerConfig {
    bool kafka = false;
    std::string translated;  // "http" or "coap"; with neither it is MQTT
    bool datagrams = false;
    std::optional<bool> prove_addresses;
    Endpoint advertise{"", 0};  // to Kafka's clients; without a port the hub chooses
    bool tls = false;
    bool websocket = false;
    bool proxy_protocol = false;  // a load balancer stands in front and says who the client is
    transport::OutputLimits output;
    Endpoint bind;
    bool plaintext = false;   // an unencrypted listener beyond loopback was asked for by name
    std::string certificate;  // PEM files
    std::string private_key;
    std::string client_ca;
    Verify verify = Verify::kNone;
    std::vector<CertificateConfig> certificates;  // further ones, chosen by the name asked for
    struct {
        std::string crl;  // PEM file of revocation lists
        std::vector<std::string> crl_urls;  // from which further lists are fetched
        std::string crl_url_ca;             // of those servers; empty: the system's CAs
        bool crl_required = false;
        bool tls13_only = false;
        bool for_tencent = false;   // with the suites of that dialect's SDKs
        bool hand_over = true;      // from OpenSSL to core/tlsrecord, after the handshake
        std::string ciphers;        // TLS 1.2; empty: ours
        std::string ciphersuites;   // TLS 1.3
        std::string ticket_secret;  // of session tickets that other nodes take, too; empty: none do
    } handshake{};
    std::string psk_file;  // pre-shared keys of devices that are in no registry
    auth::ListenerPolicy policy;
    io::WebOrigins origins;

    [[nodiscard]] bool takes_psk() const {
        return policy.schemes.has(auth::Scheme::kPsk) || !psk_file.empty();
    }
};

struct AuthConfig {
    std::string jwks_file;             // keys of tokens; empty: none are taken
    callout::IssuerOptions issuer;     // in the place of that file; an empty jwks_url: none
    auth::Settings settings;           // without those keys
    callout::HttpCalloutOptions http;  // an empty url: there is no callback
    std::string http_headers_file;
};

// Who may use the HTTP API, and by what certificate it shows itself.
struct ApiAccessConfig {
    bool required = false;    // also who connects from this machine says who it is
    std::string certificate;  // PEM files; empty: in the clear
    std::string private_key;
    std::string client_ca;                          // of operators' certificates
    std::string crl;                                // PEM file of revocation lists
    std::map<std::string, access::Role> operators;  // by name; "*": any other
    access::OidcPolicy oidc;                        // The client's secret is read at the start.
    callout::IssuerOptions issuer;                  // of `oidc`
    std::string client_secret_file;
};

// The listener at which devices ask for credentials.
struct RegistrationConfig {
    bool enabled = false;
    Endpoint bind;
    std::string certificate;  // PEM files
    std::string private_key;
    std::string client_ca;
    std::string crl;
    bool plaintext = false;               // Only answers that are themselves encrypted are given.
    std::string issuer_dir;               // a key of the top level; empty: this node does not sign
    std::uint32_t address_rate_max = 10;  // requests a second of one address; 0: any
};

// Where the sealing keys come from. At most one is not empty.
struct SealingConfig {
    std::string key_file;
    std::string key_env;  // the name of a variable
    std::string key_command;
};

// What rules may do.
struct RulesConfig {
    // What sinks of rules that come by the API may read and write below; empty: nothing.
    std::string secrets_dir;
    std::string output_dir;
    rules::EvalLimits limits;
};

// How a node of a cluster leaves at SIGTERM.
struct LeaveConfig {
    MonoMs within_ms = 0;  // 0: it stops at once
    MonoMs notice_ms = 10'000;
    std::uint32_t clients_per_s = 1'000;
};

// Keys are read straight into the options of the module that uses them. What no key can say, such
// as seeds, callbacks and TLS contexts, is added when the module is opened.
struct Config {
    Config();

    node::NodeOptions node;       // the sections node, cluster, wal and store; limits of the state
    net::GatewayOptions gateway;  // without listeners; 0 loops: io::usable_processors()
    audit::LogOptions audit;
    struct {
        certs::PeerTlsConfig link;
        certs::PeerTlsConfig campus;
    } tls{};
    struct {
        bool keep_last_good =
            true;  // copies of the files it runs with, for a start with broken ones
        bool strict_paths = false;  // no relative path leads from the working directory
        std::string folder;         // of its file, the full path; empty: there is none
    } files{};
    std::vector<ListenerConfig> listeners;
    LeaveConfig leave;
    std::uint32_t kafka_idle_timeout_s = 600;
    struct {
        bool enabled = true;
        Endpoint bind{"127.0.0.1", 8080};
        std::size_t connections_max = 16'384;
        std::string public_url;  // empty: made of the address that it is bound to
        ApiAccessConfig access;
    } api{};
    RegistrationConfig registration;
    struct {
        std::string file;                              // empty: none
        std::shared_ptr<const BootstrapFile> content;  // what load_config() found there, or null
    } bootstrap{};
    SealingConfig sealing;
    std::string rules_dir;  // empty: no rules
    RulesConfig rules;
    struct {
        std::string level = "info";
        LogFormat format = LogFormat::kText;
    } log{};
    std::uint32_t sys_interval_s = 10;  // between messages under $SYS; 0: none
    AuthConfig auth;
    tracing::Options trace;
    alarms::Options alarms;
    std::vector<std::string> warnings;  // for the log, once there is one
};

// What `causeway serve` runs with when no file is given: plaintext and, when `data_dir`/certs holds
// a server certificate, TLS, both on loopback and open to everyone on this machine.
Config default_config(const std::string& data_dir);

// What the node divides among its sets. It asks for the size of the data directory's file system.
node::NodeDiskBudget disk_plan_of(const Config& config);

// The lanes that fit a machine, and so the fewest sets with which a hub makes full use of it.
[[nodiscard]] std::uint32_t lanes_for(unsigned processors);

inline constexpr unsigned kPasswordThreadsMax = 64;
// The threads that check passwords on a machine, unless auth.password_threads is set.
[[nodiscard]] unsigned password_threads_for(unsigned processors, std::uint64_t memory_bytes);
// Returns the options with a number of threads wherever the configuration leaves it to the machine.
[[nodiscard]] net::GatewayOptions sized_for_machine(net::GatewayOptions options,
                                                    unsigned processors,
                                                    std::uint64_t memory_bytes);

// Effect: parses and checks, without the variables that load_config() adds. The error is one line:
// "FILE: path.of.key: what is wrong and what to do".
Result<Config> parse_config(const std::string& file, const std::string& text);

// "127.0.0.1:1883", "[::1]:1883".
Result<Endpoint> parse_endpoint(const std::string& text);

}  // namespace causeway::root
