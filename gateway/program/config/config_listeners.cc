// The listeners of the configuration file.
#include <set>

#include "gateway/access/auth/product.h"
#include "gateway/program/config/config_section.h"

namespace causeway::root {
namespace {

void read_certificates(Section& section, std::vector<CertificateConfig>& out) {
    const Json* array = section.take("certificates");
    if (array == nullptr) {
        return;
    }
    for (std::size_t i = 0; array->is_array() && i < array->size(); ++i) {
        Section one((*array)[i], section.path("certificates[" + std::to_string(i) + "]"));
        CertificateConfig& files = out.emplace_back();
        one.text("certificate", files.certificate);
        one.text("private_key", files.private_key);
        if (files.certificate.empty() || files.private_key.empty()) {
            one.fault("certificate", "needs certificate and private_key (PEM files)");
        }
        section.adopt(one.done());
    }
    if (!array->is_array() || array->empty()) {
        section.fault("certificates", "must be an array of {certificate, private_key}");
    }
}

void read_listener_tls(Section& section, ListenerConfig& out) {
    section.text("certificate", out.certificate);
    section.text("private_key", out.private_key);
    read_certificates(section, out.certificates);
    section.text("client_ca", out.client_ca);
    section.text("crl", out.handshake.crl);
    section.flag("crl_required", out.handshake.crl_required);
    std::size_t tls_min = 0;
    section.word("tls_min", tls_min, {"1.2", "1.3"});
    out.handshake.tls13_only = tls_min == 1;
    section.flag("tls_hand_over", out.handshake.hand_over);
    section.text("ciphers", out.handshake.ciphers);
    section.text("ciphersuites", out.handshake.ciphersuites);
    section.text("psk_file", out.psk_file);
    section.text("ticket_secret", out.handshake.ticket_secret);
    std::size_t verify = 0;
    section.word("verify", verify, {"none", "optional", "required"});
    out.verify = static_cast<Verify>(verify);
}

// With the schemes of the listener known.
void check_listener_tls(Section& section, const ListenerConfig& out) {
    const bool tls_scheme =
        out.policy.schemes.has(auth::Scheme::kX509) || out.policy.schemes.has(auth::Scheme::kPsk);
    if (tls_scheme && !out.tls) {
        section.fault("auth", "x509 and psk belong to a listener of type tls, wss or dtls");
    }
    if (out.policy.schemes.has(auth::Scheme::kX509) && out.verify == Verify::kNone) {
        section.fault("verify", "x509 needs optional or required");
    }
    const bool shown = !out.certificate.empty() && !out.private_key.empty();
    const bool half = out.certificate.empty() != out.private_key.empty();
    if (out.tls && (half || (!shown && (!out.takes_psk() || !out.certificates.empty())))) {
        section.fault("certificate",
                      "a TLS listener needs certificate and private_key (PEM files; "
                      "causeway cert issue-server makes them)");
    }
    if (out.tls && !shown && out.verify != Verify::kNone) {
        section.fault("verify", "who shows no certificate cannot ask for one");
    }
    const bool any = shown || half || !out.client_ca.empty() || !out.handshake.crl.empty() ||
                     out.verify != Verify::kNone || !out.certificates.empty() ||
                     out.handshake.tls13_only || !out.handshake.ciphers.empty() ||
                     !out.handshake.ciphersuites.empty() || !out.psk_file.empty() ||
                     !out.handshake.ticket_secret.empty() || !out.handshake.hand_over;
    if (!out.tls && any) {
        section.fault("type", "certificates belong to a listener of type tls or wss");
    }
    if (out.verify == Verify::kNone && (!out.handshake.crl.empty() || out.handshake.crl_required)) {
        section.fault("crl", "no client certificate is asked for: set verify");
    }
}

void read_listener_output(Section& section, ListenerConfig& out) {
    transport::OutputLimits& limits = out.output;
    section.number("inflight_bytes_max", limits.inflight_bytes_max, 0, 1U << 30U);
    section.number("tls_record_bytes_max", limits.tls_record_bytes_max, 0, 16'384);
    if (!out.tls && limits.tls_record_bytes_max != 0) {
        section.fault("tls_record_bytes_max", "belongs to a listener of type tls or wss");
    } else if (limits.tls_record_bytes_max != 0 && limits.tls_record_bytes_max < 64) {
        section.fault("tls_record_bytes_max", "must be at least 64, or 0 to let the hub choose");
    }
}

void read_listener_users(Section& section, auth::ListenerPolicy& out) {
    section.text("product", out.product);
    section.flag("filter_deliveries", out.filter_deliveries);
    if (!out.product.empty() && !auth::is_name(out.product)) {
        section.fault("product", "must be a product's name, 1 to 64 of A-Z a-z 0-9 _ . : -");
    } else if (!out.product.empty() && out.schemes.empty()) {
        section.fault("product",
                      "needs to know how its users log in: add \"auth\": [\"password\"]");
    }
    if (const Json* permissions = section.take("anonymous_permissions")) {
        auto parsed = auth::parse_permissions(permissions->dump());
        if (!parsed) {
            section.adopt(section.path("anonymous_" + parsed.error().message));
            return;
        }
        out.anonymous_permissions =
            std::make_shared<std::vector<auth::Permission>>(std::move(*parsed));
    }
    if (out.filter_deliveries && out.of_others() == nullptr) {
        section.fault("filter_deliveries",
                      "is for clients that are no device, and needs their permissions or "
                      "anonymous_permissions; for users, set it in their product");
    }
}

void read_listener_auth(Section& section, ListenerConfig& out) {
    if (const Json* schemes = section.take("auth")) {
        for (const Json& one : *schemes) {
            const auto scheme = one.is_string()
                                    ? auth::parse_scheme(one.get_ref<const std::string&>())
                                    : std::nullopt;
            if (!scheme) {
                section.fault("auth",
                              "must be an array of x509, psk, hmac, password, jwt, http, scram");
                return;
            }
            out.policy.schemes.add(*scheme);
        }
        if (!schemes->is_array() || out.policy.schemes.empty()) {
            section.fault("auth", "must be an array that names at least one scheme");
        }
    }
    if (const Json* permissions = section.take("permissions")) {
        auto parsed = auth::parse_permissions(permissions->dump());
        if (!parsed) {
            section.adopt(section.path(parsed.error().message));
            return;
        }
        out.policy.permissions =
            std::make_shared<std::vector<auth::Permission>>(std::move(*parsed));
    }
}

void read_listener_protocol(Section& section, ListenerConfig& out) {
    std::size_t protocol = 0;
    section.word("protocol", protocol, {"mqtt", "kafka", "http", "coap"});
    out.kafka = protocol == 1;
    out.translated = protocol == 2 ? "http" : protocol == 3 ? "coap" : "";
    if (out.datagrams != (out.translated == "coap")) {
        section.fault("type", R"(udp and dtls go with "protocol": "coap", and it with them)");
    }
    if (out.translated == "http") {
        out.bind.port = out.tls ? 8443 : 8081;
        if (out.websocket) {
            section.fault("type", "a listener for HTTP has no WebSocket: use tls or tcp");
        }
    }
    section.endpoint("advertise", out.advertise);
    const std::string& host = out.advertise.host;
    if (!out.kafka) {
        if (!host.empty()) {
            section.fault("advertise", R"(belongs to a listener with "protocol": "kafka")");
        }
        return;
    }
    out.bind.port = out.tls ? 9093 : 9092;
    if (out.websocket) {
        section.fault("type", "Kafka's clients speak no WebSocket: use tls or tcp");
    }
    if (host.empty() != (out.advertise.port == 0) || host == "0.0.0.0" || host == "::" ||
        host.size() > 253 || host.find_first_of("/*, \n") != std::string::npos) {
        section.fault("advertise", "must be the HOST:PORT at which clients reach this listener");
    }
    for (const char* key : {"auth", "permissions", "anonymous_permissions", "product",
                            "filter_deliveries", "inflight_bytes_max", "psk_file"}) {
        if (section.take(key) != nullptr) {
            section.fault(key,
                          "is for MQTT: leave it out, for Kafka's clients log in with a token");
        }
    }
}

void read_listener_datagrams(Section& section, ListenerConfig& out) {
    if (section.take("prove_addresses") != nullptr) {
        section.flag("prove_addresses", out.prove_addresses.emplace(true));
    }
    if (out.prove_addresses == false && (!out.datagrams || out.tls)) {
        section.fault("prove_addresses", "belongs to a listener of type udp");
    }
    for (const char* key :
         {"proxy_protocol", "tls_min", "tls_hand_over", "ciphersuites", "tls_record_bytes_max"}) {
        if (out.datagrams && section.take(key) != nullptr) {
            section.fault(key, "is for TCP: leave it out");
        }
    }
}

std::string read_listener(const Json& json, const std::string& path, ListenerConfig& out) {
    Section section(json, path);
    std::size_t type = 0;
    section.word("type", type, {"tcp", "tls", "ws", "wss", "udp", "dtls"});
    constexpr std::uint16_t kPorts[] = {1883, 8883, 8083, 8084, 5683, 5684};
    out.tls = type % 2 == 1;
    out.websocket = type == 2 || type == 3;
    out.datagrams = type >= 4;
    out.bind.port = kPorts[type];
    read_listener_protocol(section, out);
    section.flag("proxy_protocol", out.proxy_protocol);
    section.endpoint("bind", out.bind);
    section.flag("anonymous", out.policy.anonymous);
    section.flag("plaintext", out.plaintext);
    read_listener_output(section, out);
    read_listener_auth(section, out);
    read_listener_users(section, out.policy);
    read_listener_tls(section, out);
    check_listener_tls(section, out);
    read_listener_datagrams(section, out);
    if (out.verify != Verify::kNone && out.client_ca.empty()) {
        section.fault("client_ca", "verifying clients needs the PEM file of their CA");
    }
    if (!out.tls && !out.bind.is_loopback() && !out.plaintext) {
        section.fault("bind", std::string("plaintext is for loopback: use type ") +
                                  (out.datagrams ? "dtls" : "tls or wss") +
                                  ", or say \"plaintext\": true");
    }
    if (!out.policy.anonymous && out.verify != Verify::kRequired && out.policy.schemes.empty() &&
        out.psk_file.empty() && !out.kafka) {
        section.fault(
            "anonymous",
            "nobody could be told apart here: set verify to required (type tls), "
            "name the schemes of devices (auth), or \"anonymous\": true to let everyone in");
    }
    return section.done();
}

}  // namespace

std::string read_listeners(const Json& json, std::vector<ListenerConfig>& out) {
    if (!json.is_array()) {
        return "listeners: must be an array";
    }
    for (std::size_t i = 0; i < json.size(); ++i) {
        const std::string path = "listeners[" + std::to_string(i) + "]";
        if (std::string fault = read_listener(json[i], path, out.emplace_back()); !fault.empty()) {
            return fault;
        }
    }
    for (ListenerConfig& listener : out) {
        for (const ListenerConfig& other : out) {
            listener.policy.user_products.push_back(other.policy.product);
        }
        std::erase(listener.policy.user_products, "");
    }
    return "";
}

}  // namespace causeway::root
