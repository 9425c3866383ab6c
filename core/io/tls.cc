// TLS as a transform over OpenSSL; see the header.
#include "core/io/tls.h"

#include <openssl/bio.h>
#include <openssl/crypto.h>
#include <openssl/err.h>
#include <openssl/rand.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <climits>
#include <cstring>
#include <new>
#include <utility>

#include "core/base/check.h"
#include "core/io/dtls.h"
#include "core/io/tls_hand_over.h"
#include "core/io/tls_mismatch.h"
#include "core/io/tls_open_connections.h"
#include "core/io/tls_psk.h"

namespace causeway::io {

namespace {

// The call into OpenSSL that this thread is in: what it may read, and where it writes.
struct Call {
    std::string_view in;
    std::string* out = nullptr;
};
thread_local Call call;

// Sets the call for a scope; a sink may make another call meanwhile.
class CallScope {
public:
    CallScope(std::string_view in, std::string& out) : outer_(std::exchange(call, {in, &out})) {}
    ~CallScope() { call = outer_; }
    CallScope(const CallScope&) = delete;
    CallScope& operator=(const CallScope&) = delete;

private:
    Call outer_;
};

// What was needed for the handshake goes, and the identity too if it was not proven.
void end_psk(std::unique_ptr<PskHandshake>& psk, SSL* ssl) {
    if (psk == nullptr) {
        return;
    }
    OPENSSL_cleanse(psk->key.data(), psk->key.size());
    if (!used_psk(ssl)) {
        psk.reset();
        return;
    }
    remember_session(ssl);
    psk->key = {};
    psk->held = {};
}

}  // namespace

// The one BIO under all sessions of a thread: unbuffered, over the bytes of the call in progress.
struct TlsBio {
    static int read(BIO* bio, char* to, std::size_t size, std::size_t* done) {
        BIO_clear_retry_flags(bio);
        if (call.in.empty()) {
            BIO_set_retry_read(bio);
            return 0;
        }
        *done = std::min(size, call.in.size());
        std::memcpy(to, call.in.data(), *done);
        call.in.remove_prefix(*done);
        return 1;
    }
    static int write(BIO* bio, const char* from, std::size_t size, std::size_t* done) {
        BIO_clear_retry_flags(bio);
        if (call.out == nullptr) {
            return 0;
        }
        call.out->append(from, size);
        *done = size;
        return 1;
    }
    static long control(BIO*, int command, long, void*) {
        return command == BIO_CTRL_FLUSH ? 1 : 0;
    }

    static BIO_METHOD* method() {
        static BIO_METHOD* const bio_method = [] {
            BIO_METHOD* made = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "causeway");
            CW_CHECK(made != nullptr);
            BIO_meth_set_read_ex(made, read);
            BIO_meth_set_write_ex(made, write);
            BIO_meth_set_ctrl(made, control);
            return made;
        }();
        return bio_method;
    }
    // Null: no memory. The sessions keep it beyond the thread's end.
    static BIO* of_this_thread() {
        struct Free {
            void operator()(BIO* bio) const { BIO_free(bio); }
        };
        thread_local const std::unique_ptr<BIO, Free> shared([] {
            BIO* const made = BIO_new(method());
            if (made != nullptr) {
                BIO_set_init(made, 1);
            }
            return made;
        }());
        return shared.get();
    }
};

namespace {

constexpr std::size_t kUnknownKeyBytes = 32;

// Effect: empties a key of the handshake, which OpenSSL would keep with the session: the traffic
// keys are made, and no renegotiation comes. Drops our reference.
void wipe(EVP_PKEY* key) {
    EVP_PKEY_set_type(key, EVP_PKEY_get_id(key));
    EVP_PKEY_free(key);
}

std::string reason_text(SSL* ssl, int ssl_error) {
    // The oldest error of the queue is the cause; what follows are its consequences.
    const char* seen = "";  // what a verification has found, in the words of certs
    const unsigned long code = ERR_get_error_all(nullptr, nullptr, nullptr, &seen, nullptr);
    if (code == 0) {
        return ssl_error == SSL_ERROR_SYSCALL ? "the connection broke off" : "TLS protocol error";
    }
    const char* reason = ERR_reason_error_string(code);
    std::string text = reason != nullptr ? reason : "TLS error " + std::to_string(code);
    const long verify = SSL_get_verify_result(ssl);
    if (ERR_GET_REASON(code) == SSL_R_CERTIFICATE_VERIFY_FAILED && verify != X509_V_OK) {
        text += std::string(" (") + X509_verify_cert_error_string(verify) + ")";
        text += *seen == '\0' ? "" : std::string(": ") + seen;
    }
    if (ERR_GET_REASON(code) == SSL_R_NO_SHARED_CIPHER) {
        text += suite_mismatch(ssl);
    }
    return text;
}

// As SSL_do_handshake(), for the ClientHello that has followed a HelloVerifyRequest.
int begin_dtls(SSL* ssl) {
    BIO_ADDR* unknown = BIO_ADDR_new();
    const int listened = unknown == nullptr ? -1 : DTLSv1_listen(ssl, unknown);
    BIO_ADDR_free(unknown);
    return listened == 1 ? SSL_do_handshake(ssl) : -1;
}

bool set_expected_name(SSL* ssl, const std::string& name) {
    X509_VERIFY_PARAM* rules = SSL_get0_param(ssl);
    if (X509_VERIFY_PARAM_set1_ip_asc(rules, name.c_str()) == 1) {
        return true;  // An address; RFC 6066 has no server name indication for it.
    }
    return SSL_set_tlsext_host_name(ssl, name.c_str()) == 1 &&
           SSL_set1_host(ssl, name.c_str()) == 1;
}

}  // namespace

// What goes on in OpenSSL's place, and what is still asked about the handshake.
struct TlsSession::Own {
    struct Free {
        void operator()(X509* one) const { X509_free(one); }
        void operator()(STACK_OF(X509) * all) const { sk_X509_pop_free(all, X509_free); }
        void operator()(SSL_CTX* one) const { SSL_CTX_free(one); }
    };

    // Effect: takes the records over from OpenSSL, if the handshake allows it.
    static void take_over(TlsSession& session);
    void tell_status(TlsSession& session) const;
    // False: no memory.
    bool keep_facts(const SSL* ssl) {
        version = SSL_get_version(ssl);
        cipher = SSL_get_cipher_name(ssl);
        resumed = SSL_session_reused(ssl) != 0;
        verified = SSL_get_verify_result(ssl) == X509_V_OK;
        if (SSL_get0_peer_certificate(ssl) == nullptr) {
            return true;
        }
        certificate.reset(SSL_get1_peer_certificate(ssl));
        if (SSL_CTX_up_ref(SSL_get_SSL_CTX(ssl)) == 1) {
            context.reset(SSL_get_SSL_CTX(ssl));
        }
        STACK_OF(X509)* verified_chain = SSL_get0_verified_chain(ssl);
        chain.reset(verified_chain == nullptr ? nullptr : X509_chain_up_ref(verified_chain));
        return certificate != nullptr && context != nullptr &&
               (chain != nullptr || verified_chain == nullptr);
    }

    std::unique_ptr<tlsrecord::RecordLayer> records;
    std::unique_ptr<X509, Free> certificate;
    std::unique_ptr<STACK_OF(X509), Free> chain;
    std::unique_ptr<SSL_CTX, Free> context;  // Held, so that no later one can have its address.
    const char* version = nullptr;           // Static, like the next.
    const char* cipher = nullptr;
    bool resumed = false;
    bool verified = false;
};

void TlsSession::Own::take_over(TlsSession& session) {
    if (session.hand_over_ == nullptr) {
        return;
    }
    auto own = std::make_unique<Own>();
    own->records = session.hand_over_->finish(session.ssl_);
    session.hand_over_.reset();
    if (own->records != nullptr && own->keep_facts(session.ssl_)) {
        session.own_ = std::move(own);
        SSL_free(std::exchange(session.ssl_, nullptr));
    }
}

void TlsSession::Own::tell_status(TlsSession& session) const {
    const std::optional<tlsrecord::Failure>& failure = records->failure();
    if (!failure) {
        session.status_ = records->peer_closed() ? TlsStatus::kPeerClosed : session.status_;
        return;
    }
    const int alert = static_cast<int>(failure->alert);
    const char* why =
        failure->why != nullptr
            ? failure->why
            : ERR_reason_error_string(ERR_PACK(ERR_LIB_SSL, 0, SSL_AD_REASON_OFFSET + alert));
    session.status_ = TlsStatus::kFailed;
    session.error_ = std::make_unique<const std::string>(
        why != nullptr ? why : "the peer sent alert " + std::to_string(alert));
    ERR_clear_error();
}

Result<std::unique_ptr<TlsSession>> TlsSession::make(ssl_ctx_st* context) {
    ERR_clear_error();
    SSL* ssl = SSL_new(context);
    if (ssl == nullptr) {
        return fail("cannot make a TLS session: " + reason_text(ssl, SSL_ERROR_SSL));
    }
    std::unique_ptr<TlsSession> session(new TlsSession(ssl));
    if (!session->enter_thread()) {
        return fail("cannot make a TLS session: out of memory");
    }
    SSL_set_app_data(ssl, session.get());
    SSL_set_mode(ssl, SSL_MODE_RELEASE_BUFFERS);
    return session;
}

Result<std::unique_ptr<TlsSession>> TlsSession::server(ssl_ctx_st* context) {
    auto session = make(context);
    if (session) {
        SSL_set_accept_state((*session)->ssl_);
        if (SSL_is_dtls((*session)->ssl_) != 0) {
            SSL_set_options((*session)->ssl_, SSL_OP_NO_QUERY_MTU);
            SSL_set_mtu((*session)->ssl_, kDatagramBytes);
            // It keeps a buffer of this size.
            SSL_set_max_send_fragment((*session)->ssl_, 2 * kDatagramBytes);
            // Clients repeat their flight after 1 s, and libcoap with GnuTLS does not if ours comes
            // first.
            DTLS_set_timer_cb((*session)->ssl_, [](SSL*, unsigned last_us) {
                return std::clamp(2 * last_us, 2'000'000U, 60'000'000U);
            });
        }
        (*session)->hand_over_ = HandOver::watch((*session)->ssl_);
    }
    return session;
}

Result<std::unique_ptr<TlsSession>> TlsSession::client(ssl_ctx_st* context,
                                                       std::string_view server_name) {
    auto session = make(context);
    if (!session) {
        return session;
    }
    SSL_set_connect_state((*session)->ssl_);
    if (!server_name.empty() && !set_expected_name((*session)->ssl_, std::string(server_name))) {
        return fail("not a name or address a TLS server can have: " + std::string(server_name));
    }
    return session;
}

TlsSession::TlsSession(ssl_st* ssl) : ssl_(ssl) {}

void TlsSession::leave_thread() {
    CW_CHECK(!handed_over());
    SSL_set_bio(ssl_, nullptr, nullptr);
}

bool TlsSession::enter_thread() {
    BIO* bio = TlsBio::of_this_thread();
    if (bio == nullptr || BIO_up_ref(bio) != 1) {
        return false;
    }
    SSL_set_bio(ssl_, bio, bio);  // takes the one reference
    return true;
}

TlsSession::~TlsSession() {
    SSL_free(ssl_);
    if (psk_ != nullptr) {
        OPENSSL_cleanse(psk_->key.data(), psk_->key.size());
    }
}

TlsStatus TlsSession::feed(std::string_view ciphertext, Sink sink, std::string& out) {
    if (status_ == TlsStatus::kFailed || status_ == TlsStatus::kPeerClosed) {
        return status_;
    }
    std::string held;
    if (status_ == TlsStatus::kHandshaking) {
        if (!may_go_on(ciphertext)) {
            return status_;
        }
        if (psk_ != nullptr && !psk_->held.empty()) {
            held = std::exchange(psk_->held, {});
            ciphertext = held;
        }
    }
    const CallScope scope(ciphertext, out);
    if (status_ == TlsStatus::kHandshaking && !handshake(out)) {
        return status_;
    }
    if (own_ != nullptr) {
        own_->records->feed(call.in, sink, out);  // What the handshake has left of it.
        own_->tell_status(*this);
    } else {
        read_all(sink);
    }
    return status_;
}

bool TlsSession::may_go_on(std::string_view ciphertext) {
    if (psk_ == nullptr && expects_psk_identity(ssl_)) {
        begin_psk_handshake(ssl_);
    }
    if (psk_ == nullptr || (psk_->decided && psk_->held.empty())) {
        return true;
    }
    if (SSL_is_dtls(ssl_) != 0 && !psk_->decided) {
        // OpenSSL deals with what is repeated or out of order.
        psk_->identity = dtls_psk_identity(ciphertext).value_or("");
        psk_->waiting = is_psk_identity(psk_->identity);
        psk_->held = psk_->waiting ? ciphertext : std::string_view();
        return !psk_->waiting;
    }
    psk_->held.append(ciphertext);
    if (psk_->held.size() > kHeldBytesMax) {
        status_ = TlsStatus::kFailed;
        error_ = std::make_unique<const std::string>("too much came before the key was known");
        return false;
    }
    if (psk_->decided || psk_->waiting) {
        return psk_->decided;
    }
    KeyExchange read = read_key_exchange(psk_->held);
    if (read.status == KeyExchangeStatus::kFound) {
        psk_->identity = std::move(read.identity);
        psk_->waiting = true;
    }
    psk_->decided = read.status == KeyExchangeStatus::kOther;  // OpenSSL says what is wrong
    return psk_->decided;
}

std::string_view TlsSession::wanted_psk() const {
    return psk_ != nullptr && psk_->waiting && status_ == TlsStatus::kHandshaking
               ? std::string_view{psk_->identity}
               : std::string_view{};
}

TlsStatus TlsSession::give_psk(std::string_view key, Sink sink, std::string& out) {
    CW_CHECK(psk_ != nullptr && psk_->waiting);
    if (const std::string flight = std::exchange(psk_->flight, {}); !flight.empty()) {
        const std::string hello = std::exchange(psk_->held, {});
        if (was_made_with(ssl_, key)) {
            out += flight;
            psk_->resumes = true;
        } else if (const auto fresh = server(SSL_get_SSL_CTX(ssl_))) {
            std::swap(ssl_, (*fresh)->ssl_);
            SSL_set_app_data(ssl_, this);
            resume_nothing(ssl_);
            psk_.reset();
            return feed(hello, sink, out);
        } else {
            fail_with(SSL_ERROR_SSL);
        }
    }
    psk_->key = key.substr(0, kPskKeyBytesMax);
    if (key.empty()) {
        psk_->key.assign(kUnknownKeyBytes, '\0');
        CW_CHECK(RAND_bytes(reinterpret_cast<unsigned char*>(psk_->key.data()),
                            static_cast<int>(psk_->key.size())) == 1);
    }
    psk_->waiting = false;
    psk_->decided = true;
    return feed({}, sink, out);
}

PskHandshake* psk_handshake_of(const ssl_st* ssl) {
    return static_cast<const TlsSession*>(SSL_get_app_data(ssl))->psk_.get();
}

PskHandshake& begin_psk_handshake(ssl_st* ssl) {
    auto* session = static_cast<TlsSession*>(SSL_get_app_data(ssl));
    session->psk_ = std::make_unique<PskHandshake>();
    return *session->psk_;
}

bool TlsSession::handshake(std::string& out) {
    ERR_clear_error();
    const std::size_t sent_before = out.size();
    const bool is_dtls = SSL_is_dtls(ssl_) != 0;
    const bool has_finished = is_dtls && has_dtls_finished(call.in);
    const std::string_view in = call.in;
    const int result =
        is_dtls && SSL_in_before(ssl_) != 0 ? begin_dtls(ssl_) : SSL_do_handshake(ssl_);
    if (hand_over_ != nullptr) {
        hand_over_->note_sent(std::string_view(out).substr(sent_before));
    }
    if (result == 1) {
        status_ = TlsStatus::kOpen;
        EVP_PKEY* key = nullptr;
        if (SSL_get_tmp_key(ssl_, &key) == 1) {
            wipe(key);
        }
        if (SSL_get_peer_tmp_key(ssl_, &key) == 1) {
            wipe(key);
        }
        end_psk(psk_, ssl_);
        Own::take_over(*this);
        if (own_ == nullptr && SSL_get0_peer_certificate(ssl_) == nullptr) {
            OpenConnections::of_this_thread().take_in(ssl_);
        }
        ERR_clear_error();
        return true;
    }
    const int error = SSL_get_error(ssl_, result);
    if (error == SSL_ERROR_WANT_CLIENT_HELLO_CB) {
        psk_->held.assign(call.in);  // what came behind the ClientHello
        return false;
    }
    if (error != SSL_ERROR_WANT_READ) {
        fail_with(error);
    } else if (is_dtls && hold_resumption(ssl_, in, out, sent_before)) {
        return false;
    } else if (has_finished && SSL_get_state(ssl_) == TLS_ST_SR_CHANGE) {
        // DTLS drops what it cannot open, so a wrong key would be neither counted nor told.
        status_ = TlsStatus::kFailed;
        error_ = std::make_unique<const std::string>("decryption failed or bad record mac");
        out.append(dtls_decrypt_error());
    }
    return false;
}

void TlsSession::read_all(Sink sink) {
    ERR_clear_error();
    char plain[kTlsRecordBytes];
    while (true) {
        std::size_t size = 0;
        const int result = SSL_read_ex(ssl_, plain, sizeof(plain), &size);
        if (result == 1) {
            if (!sink({plain, size})) {
                return;
            }
            continue;
        }
        const int error = SSL_get_error(ssl_, result);
        // OpenSSL 3.5 reports a close_notify after user_canceled, as Java sends it, as a failed
        // read.
        if (error == SSL_ERROR_ZERO_RETURN ||
            (error == SSL_ERROR_SYSCALL && (SSL_get_shutdown(ssl_) & SSL_RECEIVED_SHUTDOWN) != 0)) {
            status_ = TlsStatus::kPeerClosed;
        } else if (error != SSL_ERROR_WANT_READ) {
            fail_with(error);
        }
        return;
    }
}

void TlsSession::fail_with(int ssl_error) {
    status_ = TlsStatus::kFailed;
    error_ = std::make_unique<const std::string>(reason_text(ssl_, ssl_error));
    ERR_clear_error();
}

bool TlsSession::can_write() const {
    return !shut_down_ && (status_ == TlsStatus::kOpen || status_ == TlsStatus::kPeerClosed);
}

bool TlsSession::write(std::string_view plaintext, std::string& out) {
    if (!can_write()) {
        return false;
    }
    const std::size_t start = out.size();
    for (std::size_t at = 0; at < plaintext.size(); at += record_bytes_max_) {
        if (!write_record(plaintext.substr(at, record_bytes_max_), out)) {
            out.resize(start);
            return false;
        }
    }
    return true;
}

void TlsSession::limit_records(std::size_t bytes_max) {
    CW_CHECK(bytes_max != 0);
    record_bytes_max_ =
        static_cast<std::uint16_t>(std::min<std::size_t>(bytes_max, peer_bytes_max_));
}

bool TlsSession::write_record(std::string_view plaintext, std::string& out) {
    if (own_ != nullptr) {
        const bool sealed = own_->records->write(plaintext, out);
        own_->tell_status(*this);
        return sealed;
    }
    const CallScope scope({}, out);
    ERR_clear_error();
    std::size_t written = 0;
    const int result = SSL_write_ex(ssl_, plaintext.data(), plaintext.size(), &written);
    if (result != 1) {
        fail_with(SSL_get_error(ssl_, result));
        return false;
    }
    return true;
}

void TlsSession::shutdown(std::string& out) {
    if (!can_write()) {
        return;
    }
    shut_down_ = true;
    if (own_ != nullptr) {
        own_->records->shutdown(out);
        return;
    }
    const CallScope scope({}, out);
    ERR_clear_error();
    SSL_shutdown(ssl_);  // 0: sent, and the peer's is not here yet; we do not wait for it.
    ERR_clear_error();
}

std::optional<TlsPeer> TlsSession::peer() const {
    if (status_ == TlsStatus::kHandshaking) {
        return std::nullopt;
    }
    if (psk_ != nullptr && can_write()) {
        TlsPeer peer;
        peer.psk_identity = psk_->identity;
        return peer;
    }
    const X509* certificate = shown().certificate;
    if (certificate == nullptr) {
        return std::nullopt;
    }
    TlsPeer peer = describe_peer(certificate);
    // With SSL_VERIFY_NONE OpenSSL still records the result for the certificate it was sent.
    peer.verified = own_ != nullptr ? own_->verified : SSL_get_verify_result(ssl_) == X509_V_OK;
    return peer;
}

TlsSession::Shown TlsSession::shown() const {
    if (own_ != nullptr) {
        return {own_->certificate.get(), own_->chain.get(), own_->context.get()};
    }
    X509* certificate = SSL_get0_peer_certificate(ssl_);
    return certificate == nullptr
               ? Shown{}
               : Shown{certificate, SSL_get0_verified_chain(ssl_), SSL_get_SSL_CTX(ssl_)};
}

void TlsSession::drop_certificate() {
    if (own_ != nullptr) {
        own_->certificate.reset();
        own_->chain.reset();
        own_->context.reset();
    } else if (can_write() && SSL_get0_peer_certificate(ssl_) != nullptr) {
        OpenConnections::of_this_thread().take_in(ssl_);
    }
}

bool TlsSession::resumed() const {
    return own_ != nullptr ? own_->resumed : SSL_session_reused(ssl_) != 0;
}

const std::string& TlsSession::error() const {
    static const std::string none;
    return error_ == nullptr ? none : *error_;
}

std::string_view TlsSession::version() const {
    return own_ != nullptr ? own_->version : SSL_get_version(ssl_);
}

std::string_view TlsSession::cipher() const {
    return own_ != nullptr ? own_->cipher : SSL_get_cipher_name(ssl_);
}

}  // namespace causeway::io
