// The listeners of the configuration file.

#include <algorithm>

#include "core/curl/url.h"
#include "gateway/access/auth/product.h"
#include "gateway/access/tokens/sign_in.h"
#include "gateway/program/config/config_section.h"

namespace causeway::root {
namespace {

void read_certificates(Section& section, std::vector<CertificateConfig>& out) {
    section.under("older devices");
    const Json* array = section.take(
        "certificates", "array of objects",
        "Further server certificates. A client gets [one that "
        "fits](../internals/configuration.md#choosing-a-server-certificate) the name that "
        "it asks for (SNI) and the key types that it supports, and otherwise the first. A "
        "device that supports only RSA needs an RSA certificate from an RSA CA. Run "
        "`causeway cert init --dir rsa --key rsa --name \"RSA CA\"` and `causeway cert "
        "issue-server --dir rsa --key rsa --name hub.example.com`, add that certificate "
        "here, and give the device rsa/ca.crt. Clients that can use an EC certificate for "
        "that name still get it.");
    if (array == nullptr) {
        return;
    }
    for (std::size_t i = 0; array->is_array() && i < array->size(); ++i) {
        Section one((*array)[i], section.path("certificates[" + std::to_string(i) + "]"));
        CertificateConfig& files = out.emplace_back();
        one.under("older devices");
        one.text("certificate", files.certificate,
                 "Required. A PEM file with a further certificate and its intermediates.");
        one.text("private_key", files.private_key,
                 "Required. A PEM file with that certificate's private key.");
        if (files.certificate.empty() || files.private_key.empty()) {
            one.fault("certificate", "needs certificate and private_key (PEM files)");
        }
        section.adopt(one.done());
    }
    if (!array->is_array() || array->empty()) {
        section.fault("certificates", "must be an array of {certificate, private_key}");
    }
}

void read_listener_ciphers(Section& section, ListenerConfig& out) {
    section.under("older devices");
    section.text("ciphers", out.handshake.ciphers,
                 "The cipher suites of TLS 1.2 and DTLS, in OpenSSL's notation and in order of "
                 "preference. By default these are the AEAD suites with pre-shared keys, then "
                 "ECDHE with AES-GCM or ChaCha20, and for DTLS `ECDHE-ECDSA-AES128-CCM8`. A "
                 "value replaces the default, so write for example "
                 "`ECDHE+AESGCM:ECDHE+CHACHA20:AES128-SHA256`. For a device that has only CCM, "
                 "add `ECDHE-ECDSA-AES128-CCM8`. For CBC, add `ECDHE-ECDSA-AES128-SHA256`, "
                 "`ECDHE-RSA-AES128-SHA256` or `PSK-AES128-CBC-SHA256`. For DHE, add "
                 "`DHE-RSA-AES128-GCM-SHA256`, for which OpenSSL chooses a group as strong as "
                 "the certificate's key. For RSA key exchange, add `AES128-GCM-SHA256` or "
                 "`AES128-SHA256`, but whoever later steals the hub's key can then read "
                 "recorded traffic.");
    section.text("ciphersuites", out.handshake.ciphersuites,
                 "The cipher suites of TLS 1.3. A value replaces the default, which is that of "
                 "OpenSSL. For a device that has only CCM, add `TLS_AES_128_CCM_SHA256`. The "
                 "hub warns if this key or `ciphers` names a suite that OpenSSL does not have "
                 "or allow, or whose key type the listener lacks. It also warns if the suites "
                 "exclude a certificate or the pre-shared keys, or prefer a certificate to "
                 "those keys.");
    std::size_t dialect = 0;
    section.word("dialect", dialect, {"none", "tencent"},
                 "With `tencent`, a listener that takes pre-shared keys also has the suites of "
                 "[Tencent's C SDK](../start/from-tencent.md), `PSK-AES128-CBC-SHA` and "
                 "`PSK-AES256-CBC-SHA`. Under TLS 1.2 it then prefers its certificate to a key, "
                 "if a client offers suites for both. A value of `ciphers` replaces this too. "
                 "Topics depend only on the product's `dialect`.");
    out.handshake.for_tencent = dialect == 1;
    section.under("pre-shared keys");
    section.text("psk_file", out.psk_file,
                 "A file with the pre-shared keys (PSK) of clients that are not in the "
                 "registry. Each line is `IDENTITY:KEY`, and `#` begins a comment. An identity "
                 "has 1 to 256 printable characters without spaces, and a key has 32 to 512 "
                 "hexadecimal digits. If the listener also has a certificate, a client that "
                 "offers a PSK suite is asked for a key. If you set `ciphers`, its order alone "
                 "decides that under TLS 1.2, so put the PSK suites first. [Some "
                 "libraries](../internals/configuration.md#handshakes-with-pre-shared-keys) "
                 "offer PSK suites without having a key, and fail with `named no key` in the "
                 "log. Give them a listener without keys, or put the PSK suites last. Under TLS "
                 "1.2 the hub prefers ECDHE_PSK but accepts plain PSK, with which whoever later "
                 "steals the key can read recorded traffic.");
    section.under("resumption");
    section.text("ticket_secret", out.handshake.ticket_secret,
                 "A file with at least 32 secret bytes, by which nodes accept each other's TLS "
                 "session tickets. A ticket saves a returning client the full handshake, and by "
                 "default works only at the node that issued it. Make the file with `openssl "
                 "rand -hex 32`, and guard it like a CA's key, because whoever has it can "
                 "connect as any device. The nodes also need identical `client_ca` and `crl` "
                 "files, and must agree on `verify`, `crl_required` and the use of pre-shared "
                 "keys. A ticket [does not bypass a "
                 "revocation](../internals/configuration.md#when-a-tls-ticket-is-void). A node "
                 "resumes a session under an intermediate CA only if that CA is in `client_ca` or "
                 "is an issuer of the cluster, or a client has sent it to this node.");
}

void read_list_addresses(Section& section, ListenerConfig& out) {
    constexpr std::size_t kAddressesMax = 16;
    const Json* given = section.take(
        "crl_url", "a string, or an array of up to 16",
        "The HTTP or HTTPS addresses from which [further revocation lists are "
        "fetched](../devices/certificates.md#lists-of-other-cas), at the start and at least once "
        "an hour. An answer has up to 64 MiB of PEM or DER, and a CA in `client_ca` must have "
        "signed each list. The last good copy is kept in the data directory, and counts like "
        "`crl`. It needs `verify`.");
    section.text("crl_url_ca", out.handshake.crl_url_ca,
                 "A PEM file with the CAs of the HTTPS servers in `crl_url`. By default the "
                 "system's CAs are trusted.");
    std::vector<std::string>& urls = out.handshake.crl_urls;
    if (given != nullptr) {
        for (const Json& one : given->is_array() ? *given : Json::array({*given})) {
            urls.push_back(one.is_string() ? one.get<std::string>() : "");
        }
    }
    const auto is_address = [](const std::string& url) { return curl::parse_url(url).has_value(); };
    if (urls.size() > kAddressesMax || !std::ranges::all_of(urls, is_address)) {
        section.fault("crl_url", "must be an address such as http://pki.example.com/ca.crl, or an "
                                 "array of up to 16");
    } else if (urls.empty() && !out.handshake.crl_url_ca.empty()) {
        section.fault("crl_url_ca", "is for the servers in crl_url: set that, or leave this out");
    }
}

void read_listener_tls(Section& section, ListenerConfig& out) {
    section.under("certificates");
    section.text("certificate", out.certificate,
                 "A PEM file with the server's certificate and its intermediates. TLS needs it, "
                 "unless the listener uses only pre-shared keys. Changed TLS files apply to new "
                 "connections. The hub warns of a certificate that is not for a server, is too "
                 "weak, is hidden by an earlier one, or lacks keyEncipherment for RSA key "
                 "exchange.");
    section.text("private_key", out.private_key,
                 "A PEM file with the certificate's private key, which must not be encrypted.");
    read_certificates(section, out.certificates);
    section.under("certificates");
    section.text("client_ca", out.client_ca,
                 "The CAs of client certificates, in PEM or DER. `verify` needs it, and the "
                 "hub warns if it is set without `verify`. Every CA in it is trusted, root or "
                 "not, unless `crl` revokes that CA or one above it. Removing an intermediate "
                 "CA does not shut out its devices while its root stays: see [how to replace a "
                 "CA](../operate/security.md#replace-a-ca). "
                 "After a change of this file, `crl` or `psk_file`, the hub closes the "
                 "connections that it no longer trusts within 5 s, with 0x87.");
    section.text(
        "crl", out.handshake.crl,
        "A file of up to 64 MiB with one or more certificate revocation lists, complete or "
        "delta, in PEM or DER. It needs `verify`. What a list revokes is refused [by the "
        "whole node](../operate/security.md#revocation-lists), also after the list has "
        "left the file.");
    read_list_addresses(section, out);
    section.flag(
        "crl_required", out.handshake.crl_required,
        "If true, a client is accepted only if its CA, and each CA above it in "
        "`client_ca`, has a current complete list in `crl` or from `crl_url`. The hub warns if "
        "neither is then set. If false, a missing or overdue list causes only a warning, and an "
        "overdue list still applies.");
    std::size_t tls_min = 0;
    section.word("tls_min", tls_min, {"1.2", "1.3"},
                 "The oldest TLS version that is accepted. With 1.3, the hub warns if `ciphers` "
                 "is set.");
    out.handshake.tls13_only = tls_min == 1;
    section.flag("tls_hand_over", out.handshake.hand_over,
                 "If true, a connection with AES-GCM or ChaCha20 moves from OpenSSL to the "
                 "hub's [own record layer](../operate/security.md#tls-after-the-handshake) "
                 "after its handshake, which [saves memory](../bench/README.md).");
    read_listener_ciphers(section, out);
    std::size_t verify = 0;
    section.under("certificates");
    section.word("verify", verify, {"none", "optional", "required"},
                 "Whether clients present a certificate (mutual TLS). With `required`, a client "
                 "without a valid one fails the handshake, and every other client is accepted "
                 "unless `auth` is set. On a Kafka listener, a certificate grants no rights.");
    out.verify = static_cast<Verify>(verify);
    section.flag("pinned_certificates", out.policy.pinned_certificates,
                 "If true, a certificate whose CA is unknown logs in as the device whose record "
                 "holds its fingerprint, and as nobody else. This is for [certificates that Amazon "
                 "has issued](../start/from-aws.md). A CA that has a list in `crl` never counts as "
                 "unknown. It needs `x509` in `auth`, and excludes `scram` and `anonymous`.");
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
    if (out.policy.pinned_certificates &&
        (!out.policy.schemes.has(auth::Scheme::kX509) || out.policy.anonymous ||
         out.policy.schemes.has(auth::Scheme::kScram))) {
        section.fault("pinned_certificates", "needs x509 in auth, and excludes scram and anonymous");
    }
    const bool shown = !out.certificate.empty() && !out.private_key.empty();
    const bool half = out.certificate.empty() != out.private_key.empty();
    if (out.tls && (half || (!shown && (!out.takes_psk() || !out.certificates.empty())))) {
        section.fault("certificate",
                      "a TLS listener needs certificate and private_key (PEM files; "
                      "causeway cert issue-server makes them)");
    }
    if (out.handshake.for_tencent && out.handshake.tls13_only) {
        section.fault("tls_min", "Tencent's C SDK has only TLS 1.2: leave this or dialect out");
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
    if (out.verify == Verify::kNone && !out.handshake.crl_urls.empty()) {
        section.fault("crl_url", "no client certificate is asked for: set verify");
    }
}

void read_listener_output(Section& section, ListenerConfig& out) {
    transport::OutputLimits& limits = out.output;
    section.under("listeners");
    section.number("inflight_bytes_max", limits.inflight_bytes_max, 0, 1U << 30U,
                   "The bytes of messages that one client may have unacknowledged. Further "
                   "messages wait. With 0, [the hub chooses](../devices/mqtt.md#small-devices).");
    section.number("tls_record_bytes_max", limits.tls_record_bytes_max, 0, 16'384,
                   "The most data in a [TLS record](../devices/mqtt.md#small-devices) that the "
                   "hub sends after the handshake. A client may ask for less. With 0, the hub "
                   "chooses. Any other value must be at least 64.");
    if (!out.tls && limits.tls_record_bytes_max != 0) {
        section.fault("tls_record_bytes_max", "belongs to a listener of type tls or wss");
    } else if (limits.tls_record_bytes_max != 0 && limits.tls_record_bytes_max < 64) {
        section.fault("tls_record_bytes_max", "must be at least 64, or 0 to let the hub choose");
    }
}

void read_listener_users(Section& section, auth::ListenerPolicy& out) {
    section.under("access");
    section.text("product", out.product,
                 "The product whose devices log in here as [users](../devices/users.md), with "
                 "plain names and any client id. It needs `auth`.");
    section.flag("filter_deliveries", out.filter_deliveries,
                 "If true, clients that are not registered devices may subscribe to anything, "
                 "and [receive only what they may "
                 "read](../devices/users.md#filtered-deliveries). It needs `permissions` or "
                 "`anonymous_permissions`.");
    if (!out.product.empty() && !auth::is_name(out.product)) {
        section.fault("product", "must be a product's name, 1 to 64 of A-Z a-z 0-9 _ . : -");
    } else if (!out.product.empty() && out.schemes.empty()) {
        section.fault("product",
                      "needs to know how its users log in: add \"auth\": [\"password\"]");
    }
    if (const Json* permissions = section.take(
            "anonymous_permissions", "array of objects",
            "The permissions that replace `permissions` for clients that are not registered "
            "devices.")) {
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
    section.under("access");
    if (const Json* schemes = section.take(
            "auth", "array of `x509`, `psk`, `hmac`, `password`, `jwt`, `http`, `scram`",
            "The [authentication schemes](../devices/devices.md#how-a-device-proves-itself) by "
            "which clients log in as devices of the registry. `x509` and `psk` need TLS, and "
            "`x509` also needs `verify`.")) {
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
    if (const Json* permissions = section.take(
            "permissions", "array of objects",
            "The [permissions](../devices/devices.md#permissions) (ACL) of every client of this "
            "listener, such as `[{\"effect\": \"allow\", \"action\": \"both\", \"topics\": "
            "[\"#\"]}]`. Without these and `anonymous_permissions`, a client that is not a "
            "registered device may do everything on an anonymous listener, and nothing on any "
            "other. The log warns of the latter case at the start.")) {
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
    section.under("listeners");
    section.word("protocol", protocol, {"mqtt", "kafka", "http", "coap"},
                 "What clients speak: MQTT, [HTTP](../devices/device-http.md) or "
                 "[CoAP](../devices/coap.md) for devices, or [Kafka's "
                 "protocol](#kafka-listeners) for apps. A Kafka listener needs `api.enabled`, "
                 "and rejects `auth`, `permissions`, `anonymous_permissions`, `product`, "
                 "`filter_deliveries`, `inflight_bytes_max` and `psk_file`. Its entry in "
                 "ports.json has `\"protocol\": \"kafka\"`.");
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
    section.under("kafka");
    section.endpoint("advertise", out.advertise,
                     "The host and port to which Kafka clients are told to connect after their "
                     "first request. By default it is the listener's port and [a host that the "
                     "hub chooses](../internals/configuration.md#the-address-of-a-kafka-broker) "
                     "from `bind` and its certificate, and logs at the start. Set it if clients "
                     "cannot reach that, as with a container's mapped port. Behind a load "
                     "balancer, give all nodes the balancer's address. Nodes with the same "
                     "address are one broker, and each of them serves every partition. For "
                     "several networks, give every node its Kafka listeners in the same order: "
                     "clients of a node's second listener learn the second one of each node.");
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
        if (section.find(key) != nullptr) {
            section.fault(key,
                          "is for MQTT: leave it out, for Kafka's clients log in with a token");
        }
    }
}

void read_listener_datagrams(Section& section, ListenerConfig& out) {
    section.under("listeners");
    const Json* proves = section.take(
        "prove_addresses", "`true`, `false`",
        "A `udp` listener requires [proof of the client's "
        "address](../devices/coap.md#addresses-are-proven) for all requests if this is "
        "true, and for none if it is false. By default, publishing needs no proof.");
    if (proves != nullptr) {
        section.flag("prove_addresses", out.prove_addresses.emplace(true), "");
    }
    if (out.prove_addresses == false && (!out.datagrams || out.tls)) {
        section.fault("prove_addresses", "belongs to a listener of type udp");
    }
    for (const char* key :
         {"proxy_protocol", "tls_min", "tls_hand_over", "ciphersuites", "tls_record_bytes_max"}) {
        if (out.datagrams && section.find(key) != nullptr) {
            section.fault(key, "is for TCP: leave it out");
        }
    }
}

// With `bind` and `anonymous` known.
void read_listener_origins(Section& section, ListenerConfig& out) {
    section.under("access");
    const Json* origins = section.take(
        "origins", "array of strings",
        "The web pages that may use a WebSocket or HTTP listener, such as "
        "`[\"https://app.example.com\"]`, or `[\"*\"]` for all. Others get 403. Pages on "
        "localhost and clients that send no `Origin` header are always accepted. By default an "
        "anonymous listener on loopback takes only those, and any other listener takes all.");
    if (origins == nullptr) {
        if (out.policy.anonymous && out.bind.is_loopback()) {
            out.origins.emplace();
        }
        return;
    }
    if (!out.websocket && out.translated != "http") {
        section.fault("origins", "belongs to a listener for WebSocket or HTTP");
    }
    if (*origins == Json::array({"*"})) {
        return;
    }
    out.origins.emplace();
    for (const Json& one : *origins) {
        if (!origins->is_array() || !one.is_string() ||
            !access::is_origin(one.get_ref<const std::string&>())) {
            section.fault("origins",
                          R"(must be ["*"], or an array such as ["https://app.example.com"], )"
                          "without paths");
            return;
        }
        out.origins->push_back(one.get<std::string>());
    }
}

std::string read_listener(const Json& json, const std::string& path, ListenerConfig& out) {
    Section section(json, path);
    std::size_t type = 0;
    section.under("listeners");
    section.word("type", type, {"tcp", "tls", "ws", "wss", "udp", "dtls"},
                 "The transport. `ws` is WebSocket, and `wss` is WebSocket over TLS. HTTP and "
                 "Kafka use `tcp` or `tls`. CoAP uses `udp` or `dtls`, which reject "
                 "`proxy_protocol`, `ciphersuites` and the keys that begin with `tls_`.");
    constexpr std::uint16_t kPorts[] = {1883, 8883, 8083, 8084, 5683, 5684};
    out.tls = type % 2 == 1;
    out.websocket = type == 2 || type == 3;
    out.datagrams = type >= 4;
    out.bind.port = kPorts[type];
    read_listener_protocol(section, out);
    section.under("listeners");
    section.flag("proxy_protocol", out.proxy_protocol,
                 "If true, each connection must begin with a PROXY protocol header of version 1 "
                 "or 2. Anybody who reaches the port can claim any address, so let only the "
                 "load balancer reach it.");
    section.endpoint("bind", out.bind,
                     "The address to listen on. Write IPv6 as `[::1]:1883`. Port 0 means any "
                     "free port. The default port depends on the listener: 8883 for `tls`, 8083 "
                     "for `ws`, 8084 for `wss`, 5683 for `udp` and 5684 for `dtls`. HTTP uses "
                     "8081, or 8443 with TLS, and Kafka uses 9092, or 9093 with TLS.");
    section.under("access");
    section.flag("anonymous", out.policy.anonymous,
                 "If true, clients without credentials are accepted. If `auth` is set too, "
                 "wrong credentials are still refused. Every listener but Kafka's needs this, "
                 "`auth`, `psk_file` or `\"verify\": \"required\"`. On a Kafka listener, a "
                 "client that does not log in may then use all streams and groups.");
    section.under("listeners");
    section.flag("plaintext", out.plaintext,
                 "Must be true to use `tcp`, `ws` or `udp` on an address that is not loopback.");
    read_listener_output(section, out);
    read_listener_auth(section, out);
    read_listener_users(section, out.policy);
    read_listener_origins(section, out);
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
