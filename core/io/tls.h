// TLS 1.2 and 1.3 as a transform: ciphertext in, plaintext out, and back. OpenSSL never sees a
// socket; a TcpStream or a test moves the bytes. The SSL_CTX with its keys and rules is made
// elsewhere (certs).
//
// Memory: the sessions of a thread share one BIO without a buffer, which reads from and writes to
// what the call in progress was given; with SSL_MODE_RELEASE_BUFFERS an idle session holds no
// record buffers (test/bench/io). Where the context allows it (tls_hand_over.h), a server session
// frees OpenSSL's connection at the end of the handshake, and core/tlsrecord does the rest.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include <absl/functional/function_ref.h>

#include "core/base/result.h"
#include "core/io/tls_peer.h"

struct ssl_st;
struct ssl_ctx_st;
struct stack_st_X509;

namespace causeway::io {

class HandOver;
struct PskHandshake;

// The most plaintext that a record can have.
inline constexpr std::size_t kTlsRecordBytes = std::size_t{16} * 1024;

enum class TlsStatus : std::uint8_t {
    kHandshaking,
    kOpen,
    kPeerClosed,  // The peer sent close_notify; writing is still possible.
    kFailed,      // error() says why; an alert for the peer may be in the output.
};

// Belongs to one loop and is made on its thread. Destroyed at any time except from within feed()'s
// sink.
class TlsSession {
public:
    // Effect: a session in server role. Fails only if OpenSSL has no memory.
    static Result<std::unique_ptr<TlsSession>> server(ssl_ctx_st* context);
    // Effect: a session in client role; feed({}) makes its first flight. `server_name` (DNS name or
    // IP address) must be in the server's certificate if the context verifies it; empty: any name.
    static Result<std::unique_ptr<TlsSession>> client(ssl_ctx_st* context,
                                                      std::string_view server_name);
    ~TlsSession();
    TlsSession(const TlsSession&) = delete;
    TlsSession& operator=(const TlsSession&) = delete;

    // Gets plaintext valid until it returns; false stops the feed and drops what is left of it.
    using Sink = absl::FunctionRef<bool(std::string_view plaintext)>;
    // Effect: takes all of `ciphertext`, hands out the plaintext of whole records (each piece <= 16
    // KiB) and appends what the peer must get (handshake, alerts) to `out`. No effect after
    // kFailed.
    TlsStatus feed(std::string_view ciphertext, Sink sink, std::string& out);
    // Effect: appends `plaintext` as records to `out`. False, with nothing appended, unless the
    // handshake is done and the session has neither failed nor been shut down.
    bool write(std::string_view plaintext, std::string& out);
    // Effect: no record that write() makes from now on has more plaintext.
    void limit_records(std::size_t bytes_max);
    // The lowest of that limit, the peer's (tls_record_limit.h) and the 16 KiB of TLS.
    [[nodiscard]] std::size_t record_bytes_max() const { return record_bytes_max_; }
    // Effect: appends close_notify to `out`, once, if the handshake is done.
    void shutdown(std::string& out);

    // Effect: an open session that is not handed over leaves its thread, and is of no use until
    // another takes it in. False: no memory, so drop it.
    void leave_thread();
    [[nodiscard]] bool enter_thread();

    [[nodiscard]] TlsStatus status() const { return status_; }
    // The handshake is done and nothing has failed.
    [[nodiscard]] bool can_write() const;
    // One line with OpenSSL's reason, e.g. «certificate verify failed (self-signed certificate)».
    [[nodiscard]] const std::string& error() const;
    // Nothing until the handshake is done, or if the peer has shown neither a certificate nor a
    // pre-shared key.
    [[nodiscard]] std::optional<TlsPeer> peer() const;
    // The handshake went on from a session before.
    [[nodiscard]] bool resumed() const;
    // For certs, to look again at what the peer has shown. Each lives as long as the session, or
    // until drop_certificate().
    struct Shown {
        x509_st* certificate = nullptr;        // Null: none was accepted, and the rest is null too.
        const stack_st_X509* chain = nullptr;  // As it was verified; null: resumed.
        ssl_ctx_st* context = nullptr;         // Of the handshake.
    };
    [[nodiscard]] Shown shown() const;
    // Effect: a server session frees the peer's certificate and chain, 5 KiB each, and peer() and
    // shown() know of none. No effect where OpenSSL goes on and needs its own session, as under
    // TLS 1.2.
    void drop_certificate();
    [[nodiscard]] bool handed_over() const { return own_ != nullptr; }
    // Null once it is handed over.
    [[nodiscard]] const ssl_st* native() const { return ssl_; }

    // Of a server session whose context takes pre-shared keys (tls_psk.h): the identity whose key
    // the handshake waits for; empty: none. Until give_psk() feed() keeps what comes; more than
    // kHeldBytesMax of it fails the session.
    [[nodiscard]] std::string_view wanted_psk() const;
    // Effect: the handshake goes on with this key; an empty one (there is no such identity) fails
    // as a wrong one does. Otherwise as feed().
    TlsStatus give_psk(std::string_view key, Sink sink, std::string& out);
    static constexpr std::size_t kHeldBytesMax = std::size_t{128} * 1024;
    // E.g. «TLSv1.3» and «TLS_AES_128_GCM_SHA256».
    [[nodiscard]] std::string_view version() const;
    [[nodiscard]] std::string_view cipher() const;

private:
    friend struct TlsBio;
    friend struct RecordSizeLimit;
    struct Own;
    explicit TlsSession(ssl_st* ssl);
    static Result<std::unique_ptr<TlsSession>> make(ssl_ctx_st* context);
    friend PskHandshake* psk_handshake_of(const ssl_st* ssl);
    friend PskHandshake& begin_psk_handshake(ssl_st* ssl);
    bool handshake(std::string& out);
    // False: what came is kept until the key is here, or until more has come.
    bool may_go_on(std::string_view ciphertext);
    void read_all(Sink sink);
    bool write_record(std::string_view plaintext, std::string& out);
    void fail_with(int ssl_error);

    // Exactly one of these two is not null.
    ssl_st* ssl_;
    std::unique_ptr<Own> own_;
    std::unique_ptr<HandOver> hand_over_;       // During a handshake that may end in one.
    std::unique_ptr<const std::string> error_;  // Null: none.
    // Null: no pre-shared key has come up. Kept for its identity if one was used.
    std::unique_ptr<PskHandshake> psk_;
    std::uint16_t record_bytes_max_ = kTlsRecordBytes;
    std::uint16_t peer_bytes_max_ = kTlsRecordBytes;  // what the peer alone has asked for
    TlsStatus status_ = TlsStatus::kHandshaking;
    bool shut_down_ = false;
};

}  // namespace causeway::io
