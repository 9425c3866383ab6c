// TLS contexts from certificate files: which certificate we show, whom we trust, which versions and
// ciphers. Called at start-up and on reload (make a new one and use it for new connections; the old
// one lives as long as its sessions). A context may be shared by threads.
//
// Rules for all: TLS 1.2 with ECDHE and AEAD only, TLS 1.3, AES-128-GCM first; groups
// X25519MLKEM768 where OpenSSL has it, X25519, P-256, P-384, P-521; session tickets, no session
// cache, no renegotiation, no compression. Every CA of a CA file is trusted for itself, root or
// not, unless a list says that it, or who signed it, is revoked. Every error is one line that says
// what to fix: a missing file, a key of another certificate, an expired certificate, a key that
// others may read.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "core/base/result.h"

struct ssl_st;
struct x509_st;
struct ssl_ctx_st;
struct stack_st_X509;

namespace causeway::certs {

// What io::TlsSession and io::ConnectOptions take. Opaque: OpenSSL's SSL_CTX.
using SslContext = ssl_ctx_st;

enum class Verify : std::uint8_t {
    kNone,      // No certificate is asked for.
    kOptional,  // Asked for; if one is shown it must be good.
    kRequired,
};

enum class TlsVersion : std::uint8_t { kTls12, kTls13, kDtls12 };  // the last one only for servers

struct CertificateFiles {
    std::string certificate{};  // PEM file: the certificate, then its intermediates.
    std::string private_key{};  // PEM file, unencrypted, mode 0600.
};

struct ServerTlsConfig {
    std::string certificate{};  // As in CertificateFiles; may be none if `psk`.
    std::string private_key{};
    std::string client_ca{};  // File of CAs; needed unless verify is kNone.
    Verify verify = Verify::kNone;
    TlsVersion min_version = TlsVersion::kTls12;
    // Further certificates: a client that names a server (SNI) is shown those that bear the name,
    // else the first of all. Of one name there may be one for each kind of key. A client that
    // cannot use their keys is shown another, if there is one; see show_by_name().
    std::vector<CertificateFiles> more{};
    std::vector<std::string> crls{};  // Files of revocation lists, in PEM or DER.
    // A CA without a list, or with one that should have been made anew, is as good as none. Else
    // such a CA's certificates are taken, as far as what lists there are does not revoke them.
    bool crl_required = false;
    std::string ciphers{};       // TLS 1.2, in OpenSSL's words; empty: see above.
    std::string ciphersuites{};  // TLS 1.3.
    bool psk = false;            // Cipher suites for pre-shared keys, too; see io::accept_psk().
    // With `psk` and without `ciphers`: also the CBC suites that Tencent's C SDK needs for a key.
    bool for_tencent = false;
    // File, mode 0600. Every ServerTls with the same secret, CAs, lists and rules for clients takes
    // the others' session tickets. Empty: the keys are of this one alone.
    std::string ticket_secret{};
    bool ended_too = false;  // Show a certificate whatever its dates say.
    // Its clients are devices, so it accepts the cluster's issuers (certs/cluster_trust.h).
    bool for_devices = false;
    // With `for_devices`: a client's own certificate may have ended, if it has kEnrolledUri and is
    // of an issuer that is not retired. The caller must then look at its end.
    bool admits_ended_enrolled = false;
    // A client's certificate may be of a CA that nobody here knows. Its session then counts as not
    // verified, and the caller must hold its fingerprint against a record.
    bool admits_unknown_cas = false;
    bool tickets = true;  // False: no session is resumed.
};

struct ClientTlsConfig {
    std::string ca{};           // PEM file of CAs; empty: the system's.
    std::string certificate{};  // With private_key: what we show if asked. Both or neither.
    std::string private_key{};
    TlsVersion min_version = TlsVersion::kTls12;
    bool insecure = false;            // Accept any server. For tools, when the user says so.
    bool ended_too = false;           // As in ServerTlsConfig.
    std::vector<std::string> crls{};  // PEM files of revocation lists; with `ca` only.
};

// Between nodes; see issue_node().
struct PeerTlsConfig {
    std::string certificate{};  // PEM file: the certificate, then its intermediates.
    std::string private_key{};  // PEM file, unencrypted.
    std::string ca{};           // PEM file of the CAs of the cluster.
    std::string crl{};          // PEM file of what they have revoked; empty: none.
    bool ended_too = false;     // As in ServerTlsConfig.
};
struct PeerContexts {
    std::shared_ptr<SslContext> server;  // For connections from other nodes.
    std::shared_ptr<SslContext> client;  // For connections to them.
};

Result<std::shared_ptr<SslContext>> make_server_context(const ServerTlsConfig& config);
Result<std::shared_ptr<SslContext>> make_client_context(const ClientTlsConfig& config);
// Effect: TLS 1.3 only, without tickets. Both sides verify, and a node that connects must be good
// for a server, too: no device's certificate is. Who it is must be looked at in its CN.
Result<PeerContexts> make_peer_contexts(const PeerTlsConfig& config);
// The certificate of the session's peer, also if the handshake failed over it; null: none. It lives
// as long as the session.
const x509_st* shown_certificate(const ssl_st* session);

// Keys of session tickets: who has the same ones resumes each other's sessions.
struct TicketKeys {
    unsigned char bytes[80] = {};
};
TicketKeys random_ticket_keys();
// Effect: new tickets have the first of `keys`, one at least. Tickets of the others are taken, and
// replaced.
void use_ticket_keys(SslContext* context, std::vector<TicketKeys> keys);

// The node a certificate was issued to: its CN without «node:».
Result<std::string> node_name_of(const std::string& certificate_path);

}  // namespace causeway::certs
