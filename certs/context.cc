// TLS contexts from certificate files; see the header.
#include "certs/context.h"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <utility>

#include "certs/issue.h"
#include "certs/lean_library.h"
#include "certs/openssl.h"
#include "certs/tickets.h"
#include "certs/trust.h"

namespace causeway::certs {
namespace {

constexpr char kTls12Ciphers[] = "ECDHE+AESGCM:ECDHE+CHACHA20";
// Those of OpenSSL, the smallest first: SHA-256 keeps less per session than SHA-384.
constexpr char kTls13Ciphers[] =
    "TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256";
constexpr char kGroups[] = "X25519:P-256:P-384:P-521";
constexpr long kSessionLifetimeS = 12L * 3600;
constexpr unsigned char kSessionIdContext[] = "causeway";

using Context = std::shared_ptr<SslContext>;

// X25519MLKEM768 comes first where OpenSSL has it, which is from 3.5 on. A server takes the first
// group for which the client has sent a key, so older clients need no second hello. A client sends
// keys for the groups with a star, so older servers need none either.
bool set_groups(SSL_CTX* context, const char* groups) {
    if (SSL_CTX_set1_groups_list(context, (std::string("*X25519MLKEM768:*") + groups).c_str()) ==
        1) {
        return true;
    }
    ERR_clear_error();
    return SSL_CTX_set1_groups_list(context, groups) == 1;
}

// From 3.2 on, OpenSSL rates the CCM_8 suites by their 64-bit tag, which only security level 0
// allows. CoAP requires them («RFC 7252» §9.1.3), so here they are rated by their key, as before.
void rate_ccm8_by_its_key(SSL_CTX* context) {
    static const auto kDefault = SSL_CTX_get_security_callback(context);
    SSL_CTX_set_security_callback(context, [](const SSL* ssl, const SSL_CTX* of, int operation,
                                              int bits, int nid, void* subject, void* extra) {
        if ((operation & SSL_SECOP_OTHER_TYPE) == SSL_SECOP_OTHER_CIPHER) {
            const auto* suite = static_cast<const SSL_CIPHER*>(subject);
            const int cipher = SSL_CIPHER_get_cipher_nid(suite);
            if (cipher == NID_aes_128_ccm || cipher == NID_aes_256_ccm) {
                SSL_CIPHER_get_bits(suite, &bits);
            }
        }
        return kDefault(ssl, of, operation, bits, nid, subject, extra);
    });
}

Result<Context> new_context(const SSL_METHOD* method, TlsVersion min_version,
                            OSSL_LIB_CTX* library = nullptr) {
    const int version = min_version == TlsVersion::kDtls12  ? DTLS1_2_VERSION
                        : min_version == TlsVersion::kTls13 ? TLS1_3_VERSION
                                                            : TLS1_2_VERSION;
    ERR_clear_error();
    Context context(SSL_CTX_new_ex(library, nullptr, method), SSL_CTX_free);
    SSL_CTX* raw = context.get();
    if (raw == nullptr || SSL_CTX_set_min_proto_version(raw, version) != 1 ||
        SSL_CTX_set_cipher_list(raw, kTls12Ciphers) != 1 ||
        SSL_CTX_set_ciphersuites(raw, kTls13Ciphers) != 1 || !set_groups(raw, kGroups)) {
        return fail("cannot set up TLS: " + openssl_reason());
    }
    rate_ccm8_by_its_key(raw);
    // CHACHA20 first for a client that lists it first: it has no AES instructions.
    SSL_CTX_set_options(raw, SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_COMPRESSION |
                                 SSL_OP_CIPHER_SERVER_PREFERENCE | SSL_OP_PRIORITIZE_CHACHA);
    SSL_CTX_set_mode(raw, SSL_MODE_RELEASE_BUFFERS);
    // Tickets need no cache, and a cache would hold a session per device.
    SSL_CTX_set_session_cache_mode(raw, SSL_SESS_CACHE_OFF);
    return context;
}

// For those that make no certificates: without a round of ECDHE a stolen key opens what was
// recorded, so those with it come first.
constexpr char kPskCiphers[] =
    "ECDHE-PSK-CHACHA20-POLY1305:PSK-AES128-GCM-SHA256:PSK-AES256-GCM-SHA384:"
    "PSK-CHACHA20-POLY1305:PSK-AES128-CCM8:PSK-AES128-CCM";
constexpr char kTencentPskCiphers[] = "PSK-AES128-CBC-SHA:PSK-AES256-CBC-SHA";
// wolfSSL 5.5 offers X25519, and fails with it under ECDHE_PSK.
constexpr char kPskGroups[] = "P-256:X25519:P-384:P-521";

Result<> choose_ciphers(SSL_CTX* context, const ServerTlsConfig& config) {
    std::string ciphers = config.ciphers;
    if (ciphers.empty()) {
        ciphers = kTls12Ciphers;
        if (config.psk && config.for_tencent) {
            // With a key its SDK offers nothing else. Without one, it offers PSK suites too.
            ciphers += std::string(":") + kPskCiphers + ":" + kTencentPskCiphers;
        } else if (config.psk) {
            // Most clients with a key offer the suites with certificates too, and cannot use them.
            ciphers = std::string(kPskCiphers) + ":" + ciphers;
        }
        if (config.min_version == TlsVersion::kDtls12) {
            ciphers += ":ECDHE-ECDSA-AES128-CCM8";  // «RFC 7252» §9.1.3.3
        }
    }
    if (config.psk && !set_groups(context, kPskGroups)) {
        return fail("cannot set up TLS: " + openssl_reason());
    }
    SSL_CTX_set_dh_auto(context, 1);  // Without a group OpenSSL passes over the DHE suites.
    if (SSL_CTX_set_cipher_list(context, ciphers.c_str()) != 1) {
        return fail("no cipher for TLS 1.2 in \"" + ciphers + "\": " + openssl_reason());
    }
    if (!config.ciphersuites.empty() &&
        SSL_CTX_set_ciphersuites(context, config.ciphersuites.c_str()) != 1) {
        return fail("no cipher suite for TLS 1.3 in \"" + config.ciphersuites +
                    "\": " + openssl_reason());
    }
    return {};
}

// wolfSSL with its OpenSSL layer offers all that it was built with, so its hello is the same with a
// key and without one. Its suites without any authentication give such an offer away.
bool offers_everything(SSL* ssl) {
    constexpr int kAnonymousAes128Sha = 0x0034;
    constexpr int kAnonymousAes256Gcm = 0x00A7;
    const unsigned char* suites = nullptr;
    const long size = SSL_get0_raw_cipherlist(ssl, &suites);
    for (long at = 0; at + 2 <= size; at += 2) {
        const int suite = suites[at] << 8 | suites[at + 1];
        if (suite == kAnonymousAes128Sha || suite == kAnonymousAes256Gcm) {
            return true;
        }
    }
    return false;
}

int choose_key_or_certificates(SSL* ssl, void* extra) {
    if (SSL_version(ssl) == TLS1_2_VERSION && offers_everything(ssl)) {
        SSL_set_cipher_list(ssl, (std::string(kTls12Ciphers) + ":" + kPskCiphers).c_str());
    }
    return choose_certificates(ssl, extra);
}

Result<> verify_clients(SSL_CTX* context, const ServerTlsConfig& config,
                        const Revocations& revocations, ClusterRules cluster) {
    if (config.client_ca.empty()) {
        return fail("to verify client certificates, name the CA file that signed them");
    }
    // Many clients show no certificate whose CA the server has not announced.
    if (auto trusted = trust(context, {config.client_ca, revocations.in_force(config.crls),
                                       config.crl_required, !config.admits_unknown_cas, std::move(cluster),
                                       config.admits_ended_enrolled, config.admits_unknown_cas});
        !trusted) {
        return trusted;
    }
    verify_peers(context, config.verify == Verify::kRequired
                              ? SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT
                              : SSL_VERIFY_PEER);
    return {};
}

}  // namespace

std::span<const std::string> list_files_of(const ServerTlsConfig& config) {
    const bool verifies = config.verify != Verify::kNone && !config.client_ca.empty();
    return std::span(config.crls).first(verifies ? config.crls.size() : 0);
}

std::span<const std::string> list_files_of(const PeerTlsConfig& config) {
    return {&config.crl, config.crl.empty() ? 0U : 1U};
}

std::vector<CertificateFiles> own_files(const ServerTlsConfig& config) {
    if (config.certificate.empty() && config.psk && config.more.empty()) {
        return {};
    }
    std::vector<CertificateFiles> files{{config.certificate, config.private_key}};
    files.insert(files.end(), config.more.begin(), config.more.end());
    return files;
}

Result<std::shared_ptr<SslContext>> make_server_context(const ServerTlsConfig& config) {
    const auto shown = read_shown(own_files(config), config.ended_too, {});
    if (!shown) {
        return tl::unexpected(shown.error());
    }
    Revocations revocations;
    return revocations.load(list_files_of(config), config.client_ca).and_then([&] {
        return make_server_context(config, *shown, revocations);
    });
}

namespace {

Result<Context> server_context(const ServerTlsConfig& config, const Shown& shown,
                               const Revocations& revocations, ClusterRules cluster) {
    auto context = new_context(
        config.min_version == TlsVersion::kDtls12 ? DTLS_server_method() : TLS_server_method(),
        config.min_version, config.verify != Verify::kNone ? lean_library() : nullptr);
    if (!context) {
        return context;
    }
    SSL_CTX* raw = context->get();
    auto made = choose_ciphers(raw, config);
    if (made && !shown.all.empty()) {
        made = show_by_name(raw, shown, config.certificate);
        if (config.psk && config.ciphers.empty() && extra_of(raw) != nullptr) {
            SSL_CTX_set_cert_cb(raw, choose_key_or_certificates, extra_of(raw));
        }
    }
    if (made && config.verify != Verify::kNone) {
        made = verify_clients(raw, config, revocations, std::move(cluster));
    }
    if (!made) {
        return tl::unexpected(made.error());
    }
    SSL_CTX_set_num_tickets(raw, config.tickets ? 1 : 0);
    SSL_CTX_set_options(raw, config.tickets ? 0 : SSL_OP_NO_TICKET);
    SSL_CTX_set_timeout(raw, kSessionLifetimeS);
    SSL_CTX_set_session_id_context(raw, kSessionIdContext, sizeof(kSessionIdContext) - 1);
    limit_resumption(raw);
    return context;
}

Result<Context> client_context(const ClientTlsConfig& config, const Shown& shown,
                               const Revocations& revocations, ClusterRules cluster = {}) {
    auto context = new_context(TLS_client_method(), config.min_version);
    if (!context) {
        return context;
    }
    SSL_CTX* raw = context->get();
    if (!shown.all.empty()) {
        if (auto made = show(raw, *shown.all.front(), config.certificate); !made) {
            return tl::unexpected(made.error());
        }
    }
    if (!config.ca.empty()) {
        if (auto trusted = trust(raw, {.ca = config.ca,
                                       .lists = revocations.in_force(config.crls),
                                       .cluster = std::move(cluster)});
            !trusted) {
            return tl::unexpected(trusted.error());
        }
    } else if (SSL_CTX_set_default_verify_paths(raw) != 1) {
        return fail("cannot use the system's CAs: " + openssl_reason());
    }
    verify_peers(raw, config.insecure ? SSL_VERIFY_NONE : SSL_VERIFY_PEER);
    return context;
}

ClusterRules rules_of_links(const Identity& own, const Revocations& revocations) {
    std::vector<X509*> chain{own.certificate.get()};
    for (int i = 0; i < sk_X509_num(own.chain); ++i) {
        chain.push_back(sk_X509_value(own.chain, i));
    }
    return {revocations.cluster_trust(), Peers::kNodes, chain};
}

}  // namespace

Result<std::shared_ptr<SslContext>> make_server_context(const ServerTlsConfig& config,
                                                        const Shown& shown,
                                                        const Revocations& revocations) {
    const Peers peers = config.for_devices ? Peers::kDevices : Peers::kOperators;
    return server_context(config, shown, revocations, {revocations.cluster_trust(), peers});
}

Result<std::shared_ptr<SslContext>> make_client_context(const ClientTlsConfig& config) {
    if (config.certificate.empty() != config.private_key.empty()) {
        return fail("a client certificate needs its private key, and the key its certificate");
    }
    std::vector<CertificateFiles> files;
    if (!config.certificate.empty()) {
        files.push_back({config.certificate, config.private_key});
    }
    const auto shown = read_shown(files, config.ended_too, {});
    if (!shown) {
        return tl::unexpected(shown.error());
    }
    Revocations revocations;
    const auto loaded = config.ca.empty() ? Result<>() : revocations.load(config.crls, config.ca);
    return loaded.and_then([&] { return client_context(config, *shown, revocations); });
}

Result<Shown> read_shown(const PeerTlsConfig& config, const Shown& before) {
    if (config.certificate.empty() || config.private_key.empty() || config.ca.empty()) {
        return fail(
            "nodes need a certificate, its private key and the CA file; make them with: "
            "causeway cert issue-node");
    }
    return read_shown({{config.certificate, config.private_key}}, config.ended_too, before);
}

Result<PeerContexts> make_peer_contexts(const PeerTlsConfig& config) {
    const auto shown = read_shown(config, {});
    if (!shown) {
        return tl::unexpected(shown.error());
    }
    Revocations revocations;
    return revocations.load(list_files_of(config), config.ca).and_then([&] {
        return make_peer_contexts(config, *shown, revocations);
    });
}

Result<PeerContexts> make_peer_contexts(const PeerTlsConfig& config, const Shown& shown,
                                        const Revocations& revocations) {
    ServerTlsConfig server{config.certificate, config.private_key, config.ca, Verify::kRequired,
                           TlsVersion::kTls13};
    if (!config.crl.empty()) {
        server.crls.push_back(config.crl);
    }
    server.tickets = false;  // A resumed session's certificate would not be looked at again.
    ClientTlsConfig client{config.ca, config.certificate, config.private_key, TlsVersion::kTls13};
    client.crls = server.crls;
    const Identity& own = *shown.all.front();
    auto accepting = server_context(server, shown, revocations, rules_of_links(own, revocations));
    if (!accepting) {
        return tl::unexpected(accepting.error());
    }
    auto dialing = client_context(client, shown, revocations, rules_of_links(own, revocations));
    if (!dialing) {
        return tl::unexpected(dialing.error());
    }
    if (SSL_CTX_set_purpose(accepting->get(), X509_PURPOSE_SSL_SERVER) != 1) {
        return fail("cannot set up TLS between nodes: " + openssl_reason());
    }
    return PeerContexts{std::move(*accepting), std::move(*dialing)};
}

Result<std::string> node_name_of(const std::string& certificate_path) {
    const auto chain = read_certificates(certificate_path, "certificate");
    if (!chain) {
        return tl::unexpected(chain.error());
    }
    char name[128] = {};
    const int size = X509_NAME_get_text_by_NID(X509_get_subject_name(chain->front().get()),
                                               NID_commonName, name, sizeof(name));
    const std::string_view text(name, size < 0 ? 0 : static_cast<std::size_t>(size));
    if (!text.starts_with(kNodePrefix) || text.size() == kNodePrefix.size()) {
        return fail("certificate " + certificate_path +
                    " is not a node's; make one with: causeway cert issue-node");
    }
    return std::string(text.substr(kNodePrefix.size()));
}

}  // namespace causeway::certs
