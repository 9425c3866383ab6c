// One direction of a TLS connection: its key and sequence number, and the form of a protected
// record under TLS 1.3 («RFC 8446» §5.2), and under TLS 1.2 with AES-GCM («RFC 5288» §3) or
// ChaCha20-Poly1305 («RFC 7905» §2). What records mean is RecordLayer's business.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include <tl/expected.hpp>

#include "core/tlsrecord/crypto.h"

namespace causeway::tlsrecord {

enum class Version : std::uint8_t { kTls12, kTls13 };

struct Suite {
    Version version = Version::kTls13;
    Aead aead = Aead::kAes128Gcm;
    Hash hash = Hash::kSha256;
};

// The type of a TLS record. A peer may also send values that are not listed.
enum class ContentType : std::uint8_t { kAlert = 21, kHandshake = 22, kApplicationData = 23 };

// Alerts of «RFC 8446» §6 and «RFC 5246» §7.2. A peer may also send values that are not listed.
enum class Alert : std::uint8_t {
    kCloseNotify = 0,
    kUnexpectedMessage = 10,
    kBadRecordMac = 20,
    kRecordOverflow = 22,
    kIllegalParameter = 47,
    kDecodeError = 50,
    kProtocolVersion = 70,
    kInternalError = 80,
    kUserCanceled = 90,
    kNoRenegotiation = 100,
};

inline constexpr std::size_t kHeaderBytes = 5;
inline constexpr std::size_t kContentBytesMax = std::size_t{16} * 1024;
inline constexpr std::size_t kBodyBytesMax = kContentBytesMax + 256;  // what follows the header

struct Content {
    ContentType type;
    std::string_view bytes;
};

// The size of the whole record that begins with these kHeaderBytes, or why no record may begin so.
[[nodiscard]] tl::expected<std::size_t, Alert> record_bytes(Version version,
                                                            std::string_view header);

class Direction {
public:
    using Room = std::array<char, kBodyBytesMax>;

    // `sequence` numbers the next record. There is no key until set_secret() or set_key().
    Direction(Suite suite, std::uint64_t sequence) : sequence_(sequence), suite_(suite) {}
    // TLS 1.3. Effect: derives key and IV from a traffic secret («RFC 8446» §7.3). False: the
    // secret's size is not that of the hash, or libcrypto has failed.
    [[nodiscard]] bool set_secret(std::string_view secret);
    // TLS 1.2. Precondition: `key` has key_bytes() bytes, and `iv` has iv_bytes().
    void set_key(std::string_view key, std::string_view iv);
    [[nodiscard]] static std::size_t iv_bytes(Suite suite);
    // TLS 1.3. Effect: the next secret replaces this one («RFC 8446» §7.2), and records count from
    // 0 again. False: libcrypto has failed, and nothing more may be sealed or opened.
    [[nodiscard]] bool update();

    // Effect: appends one record. False, with nothing appended: the sequence numbers are used up,
    // or libcrypto has failed. Precondition: at most kContentBytesMax, none of them within `out`.
    [[nodiscard]] bool seal(Crypto& crypto, Content content, std::string& out);
    // Effect: decrypts the next record into `room`. After an error nothing more may be opened.
    // Precondition: `record` has the size that record_bytes() gave.
    [[nodiscard]] tl::expected<Content, Alert> open(Crypto& crypto, std::string_view record,
                                                    Room& room);
    // Effect: counts `record`, which the handshake's library sealed, as the next record, so that
    // seal() reuses neither its number nor its nonce. False: it is not the next record.
    [[nodiscard]] bool follow(Crypto& crypto, std::string_view record);

    [[nodiscard]] Suite suite() const { return suite_; }
    // How much seal() has used the current key: blocks of 16 bytes, plus one for each record.
    [[nodiscard]] std::uint64_t blocks() const { return blocks_; }

private:
    using Nonce = Secret<kNonceBytes>;
    using Associated = std::array<char, 8 + kHeaderBytes>;

    [[nodiscard]] bool derive_key();
    // The part of the nonce that a record carries: 8 bytes or none.
    [[nodiscard]] std::size_t explicit_bytes() const { return kNonceBytes - iv_bytes(suite_); }
    [[nodiscard]] Sealing sealing(std::string_view record, Nonce& nonce,
                                  Associated& associated) const;

    std::uint64_t sequence_;
    std::uint64_t explicit_nonce_ = 0;  // of the next record that is sealed
    std::uint64_t blocks_ = 0;
    Secret<kHashBytesMax> secret_;
    Secret<kKeyBytesMax> key_;
    Secret<kNonceBytes> iv_;
    Suite suite_;
};

}  // namespace causeway::tlsrecord
