// The server's end of a TLS 1.2 or 1.3 connection after a library has done the handshake:
// application data, alerts, close_notify and the key updates of TLS 1.3. It refuses to renegotiate,
// and knows nothing else of TLS. core/io/tls.cc calls it, on the thread of its Crypto. While idle
// it holds no buffer. docs/decisions/0035-own-tls-records.md has the reasons.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include <absl/functional/function_ref.h>

#include "core/tlsrecord/crypto.h"
#include "core/tlsrecord/direction.h"

namespace causeway::tlsrecord {

// What one key of AES-GCM may seal, as Direction::blocks() counts. These are 2^24 full records,
// where «RFC 8446» §5.5 allows 2^24.5. The bound is one on blocks, so small records go further.
inline constexpr std::uint64_t kGcmBlocksMax = std::uint64_t{1} << 34U;
// Empty records, warnings and tries to renegotiate that may come without data between them.
inline constexpr unsigned kIdleRecordsMax = 32;

// The state of a connection after its handshake. RecordLayer::make() keeps no reference to it.
struct Handshake {
    Suite suite;
    // TLS 1.3: the application traffic secrets.
    std::string_view client_secret;
    std::string_view server_secret;
    // TLS 1.2.
    std::string_view master_secret;
    std::string_view client_random;
    std::string_view server_random;
    // Records so far under these keys, such as Finished in TLS 1.2 and tickets in TLS 1.3.
    std::uint64_t received_count = 0;
    std::uint64_t sent_count = 0;
    std::string_view last_sent;                        // the last record sent, whole
    std::size_t content_bytes_max = kContentBytesMax;  // less with «RFC 6066» §4
    std::uint64_t gcm_blocks_max = kGcmBlocksMax;
};

struct Failure {
    Alert alert;
    const char* why;  // static; null: the peer has sent the alert
};

class RecordLayer {
public:
    // Null: the cipher is not offered, a secret has the wrong size, or `last_sent` does not open
    // with the derived key and its number. Whoever did the handshake can then go on.
    static std::unique_ptr<RecordLayer> make(std::shared_ptr<Crypto> crypto,
                                             const Handshake& handshake);
    // Effect: wipes the connection's secrets and keys.
    ~RecordLayer();
    RecordLayer(const RecordLayer&) = delete;
    RecordLayer& operator=(const RecordLayer&) = delete;

    // A callback for authenticated plaintext, which is never empty and is valid during the call. It
    // may call write() and shutdown(). Returning false stops feed() and drops the rest.
    using Sink = absl::FunctionRef<bool(std::string_view plaintext)>;
    // Effect: takes all of `ciphertext`, hands out the data of whole records, keeps the beginning
    // of one, and appends alerts to `out`. No effect after a failure or the peer's close_notify.
    void feed(std::string_view ciphertext, Sink sink, std::string& out);
    // Effect: appends `plaintext` as records, after a KeyUpdate if the peer has asked for one or
    // the key is used up. False, with nothing appended: after shutdown() or a failure. In TLS 1.2 a
    // key that is used up is a failure.
    bool write(std::string_view plaintext, std::string& out);
    // Effect: appends close_notify, once and not after a failure. Nothing is sent afterwards.
    void shutdown(std::string& out);

    [[nodiscard]] bool peer_closed() const { return peer_closed_; }
    // After a failure, nothing more is read or written.
    [[nodiscard]] const std::optional<Failure>& failure() const { return failure_; }

private:
    RecordLayer(std::shared_ptr<Crypto> crypto, const Handshake& handshake);
    bool derive_tls12(const Handshake& handshake);
    [[nodiscard]] bool tls13() const { return from_peer_.suite().version == Version::kTls13; }
    [[nodiscard]] bool reading() const { return !failure_ && !peer_closed_; }

    std::string_view next_record(std::string_view& ciphertext, std::string& joined,
                                 std::string& out);
    std::string_view take_record(std::string_view record, Direction::Room& room, std::string& out);
    void take_alert(std::string_view bytes, std::string& out);
    void take_handshake(std::string_view bytes, std::string& out);
    void begin_message(std::string& out);
    void take_key_update(std::string_view rest, std::string& out);
    void count_idle(std::string& out);

    bool write_record(std::string_view plaintext, std::string& out);
    void send_alert(std::uint8_t level, Alert alert, std::string& out);
    void fail(Alert alert, const char* why, std::string& out);

    std::shared_ptr<Crypto> crypto_;
    Direction from_peer_;
    Direction to_peer_;
    std::string partial_;  // the beginning of a record
    std::optional<Failure> failure_;
    std::uint64_t gcm_blocks_max_;
    // A handshake message may come in several records: its header so far, and what its body lacks.
    std::array<std::uint8_t, 4> message_header_{};
    std::uint32_t message_left_ = 0;
    std::uint8_t message_header_size_ = 0;  // 0: no handshake message is in progress
    std::uint8_t idle_count_ = 0;
    std::uint16_t content_bytes_max_;
    bool update_asked_ = false;
    bool peer_closed_ = false;
    bool shut_down_ = false;
};

}  // namespace causeway::tlsrecord
