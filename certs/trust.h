// Whom a context trusts and what it shows, kept beside it for as long as it lives. Internal to the
// module.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include <absl/container/flat_hash_map.h>

#include "certs/cluster_rules.h"
#include "certs/context.h"
#include "certs/openssl.h"
#include "certs/revocation_list.h"
#include "certs/revocations.h"

namespace causeway::certs {

// A certificate with its key and what is sent behind it.
struct Identity {
    CertificatePtr certificate;
    KeyPtr key;
    STACK_OF(X509) * chain = nullptr;

    Identity() = default;
    Identity(Identity&& other) noexcept;
    Identity& operator=(Identity&&) = delete;
    ~Identity();

    // OpenSSL's EVP_PKEY_RSA, EVP_PKEY_EC and so on.
    [[nodiscard]] int kind() const { return EVP_PKEY_get_base_id(key.get()); }
    // Whether a server can prove itself with this kind of key under that suite of TLS 1.2.
    [[nodiscard]] bool serves(const SSL_CIPHER* suite) const;
};
// Whether the client encrypts a secret to the server's RSA key under that suite, where others have
// the server sign.
bool encrypts_to_the_key(const SSL_CIPHER* suite);
// In lower case.
std::vector<std::string> dns_names_of(const X509* certificate);

// Our own certificates, in the order of their files.
struct Shown {
    std::vector<std::shared_ptr<const Identity>> all;
    // Why one of them is still that of before, and not its file's; empty: none is.
    std::string fault;
    bool fresh = false;  // one is another than before

    // Whether this machine's clock is behind the beginning of one of them.
    [[nodiscard]] bool is_early() const;
};
// Effect: reads them. In the place of one that is not good or has ended stays that of `before`, if
// there is one: our own certificates must not hold up whom we trust. One that has not begun is
// taken if there was no other before, since the clock may be wrong and peers go by their own.
Result<Shown> read_shown(const std::vector<CertificateFiles>& files, bool ended_too,
                         const Shown& before);
// The same of a node.
Result<Shown> read_shown(const PeerTlsConfig& config, const Shown& before);
std::vector<CertificateFiles> own_files(const ServerTlsConfig& config);
// The files of revocation lists that count.
std::span<const std::string> list_files_of(const ServerTlsConfig& config);
std::span<const std::string> list_files_of(const PeerTlsConfig& config);
// As the functions without `shown` and `revocations`, which read them. `revocations` has loaded
// list_files_of(config).
Result<std::shared_ptr<SslContext>> make_server_context(const ServerTlsConfig& config,
                                                        const Shown& shown,
                                                        const Revocations& revocations);
Result<PeerContexts> make_peer_contexts(const PeerTlsConfig& config, const Shown& shown,
                                        const Revocations& revocations);

// Effect: the context shows it to who names no other.
Result<> show(SSL_CTX* context, const Identity& identity, const std::string& path);
// Effect: the session shows it, in the place of one with the same kind of key.
bool show(SSL* session, const Identity& identity);

// One of a CA file, as the lists had it when the context was made.
struct Trusted {
    CertificatePtr certificate;
    Fingerprint fingerprint{};
    bool root = false;
    std::int64_t listed_until_s = 0;  // its own list should be made anew then; 0: it has none
    // The lists of those above it in the file should; 0: one is missing.
    std::int64_t vouched_until_s = 0;
};

struct ContextExtra {
    std::uint64_t id = 0;                    // no other context of the process has had it
    std::vector<Trusted> trusted;            // without the revoked
    std::vector<std::string> revoked_names;  // of CAs, or of CAs that only such a one has signed
    std::vector<ListInForce> lists;
    bool crl_required = false;
    ClusterRules cluster;
    bool admits_ended_enrolled = false;
    bool admits_unknown_cas = false;
    // The chains that were verified: those of the cluster's issuers, and those that clients have
    // sent. Their signatures are not checked again, and sessions that are resumed need them: a
    // ticket holds only the client's own certificate.
    mutable std::mutex sent_mutex;
    std::vector<Issuers> sent;
    std::vector<std::shared_ptr<const Identity>> identities;
    // Lower case, «*.example» for a wildcard; places in `identities`.
    absl::flat_hash_map<std::string, std::vector<std::size_t>> names;
    std::vector<std::size_t> nameless;  // the places of those without a DNS name
    // All places: 0, those that share a name with it, and then the others.
    std::vector<std::size_t> for_anybody;
    std::vector<TicketKeys> ticket_keys;  // see use_ticket_keys()
    std::int64_t ahead_s = 0;             // the clock that ServerTls goes by, of the system's
    // See refuse_tickets_of(): hashes of certificates, each at its place. One may push out another.
    std::array<std::atomic<std::uint64_t>, 1024> not_resumed{};
};
// Of a context made here; made on first use and freed with it. Null: no memory.
ContextExtra* extra_of(SSL_CTX* context);

// Those of a verified chain.
Issuers issuers_in(const STACK_OF(X509) * chain);
// Returns the CAs above a certificate that was verified before, which are none if it is trusted
// itself. Nothing: neither the CA file nor a chain that a client has sent has its issuer.
std::optional<Issuers> issuers_of(const ContextExtra& extra, X509* certificate);

// Effect: the context knows the chain of each of the cluster's issuers that the CAs in `store`
// vouch for. Returns those issuers, but for the ones that are in `store` themselves.
std::vector<X509*> learn_cluster_issuers(ContextExtra& extra, X509_STORE* store);

// Whether one of the context's revocation lists bears the name of the certificate's issuer.
bool has_list_of_issuer(const ContextExtra& extra, const X509* certificate);

// What the cluster or a revocation list has against a certificate whose chain is good.
Objection judge_peer(const ContextExtra& extra, X509* certificate, const Issuers& issuers);

struct TrustRules {
    std::string ca;  // the file
    std::vector<ListInForce> lists;
    bool crl_required = false;  // see ServerTlsConfig
    bool announce = false;      // a server names its CAs when it asks for a certificate
    ClusterRules cluster{};
    bool admits_ended_enrolled = false;  // see ServerTlsConfig
    bool admits_unknown_cas = false;     // likewise
};
// Effect: the context trusts every certificate of the CA file, but those that the lists revoke and
// those that only such a one has signed. Once for a context, with verify_peers().
Result<> trust(SSL_CTX* context, TrustRules rules);
// `mode`: OpenSSL's SSL_VERIFY_….
void verify_peers(SSL_CTX* context, int mode);
// Effect: a line for each CA of the context that is revoked, or whose revocation list is late or
// not there. `now_s`: seconds since 1970.
void append_lists_due(SSL_CTX* context, std::int64_t now_s, std::vector<std::string>& lines);
// Effect: a client that asks for a name is shown the certificates with that name, and any other the
// first of all. If it cannot use their keys, it gets the first that it can use: for a name, of
// those with its wildcard or without any name; else of all, beginning with the first one's names.
Result<> show_by_name(SSL_CTX* context, const Shown& shown, const std::string& path);
// The certificate callback by which show_by_name() does that. `argument`: the context's extra.
int choose_certificates(SSL* ssl, void* argument);

}  // namespace causeway::certs
