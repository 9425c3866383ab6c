// The ciphers and key derivations that TLS records need, all of them libcrypto's. A cipher's
// context takes about 1 KiB, so the connections of a thread share one Crypto, and each call brings
// its key. One thread at a time.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>

struct evp_cipher_ctx_st;

namespace causeway::tlsrecord {

enum class Aead : std::uint8_t { kAes128Gcm, kAes256Gcm, kChaCha20Poly1305 };
enum class Hash : std::uint8_t { kSha256, kSha384 };

inline constexpr std::size_t kKeyBytesMax = 32;
inline constexpr std::size_t kHashBytesMax = 48;
inline constexpr std::size_t kNonceBytes = 12;
inline constexpr std::size_t kTagBytes = 16;

constexpr std::size_t key_bytes(Aead aead) { return aead == Aead::kAes128Gcm ? 16 : 32; }
constexpr std::size_t hash_bytes(Hash hash) { return hash == Hash::kSha256 ? 32 : 48; }

// Effect: overwrites the bytes with zeros, in a way that no compiler leaves out.
void wipe(std::span<char> bytes);

// A buffer for a secret. It cannot be copied by accident, and is wiped when destroyed.
template <std::size_t Size>
class Secret {
public:
    Secret() = default;
    ~Secret() { wipe(bytes_); }
    Secret(const Secret&) = delete;
    Secret& operator=(const Secret&) = delete;

    // Precondition of room() and view(): size <= Size.
    [[nodiscard]] std::span<char> room(std::size_t size) { return {bytes_.data(), size}; }
    [[nodiscard]] std::string_view view(std::size_t size) const { return {bytes_.data(), size}; }

private:
    std::array<char, Size> bytes_{};
};

// Effect: fills `out` by HKDF-Expand («RFC 5869» §2.3). False: libcrypto has failed, or `out` is
// longer than 255 hashes.
[[nodiscard]] bool hkdf_expand(Hash hash, std::string_view secret, std::string_view info,
                               std::span<char> out);
// Effect: fills `out` by the PRF of TLS 1.2 («RFC 5246» §5); `seed` begins with the label. False:
// libcrypto has failed.
[[nodiscard]] bool tls12_prf(Hash hash, std::string_view secret, std::string_view seed,
                             std::span<char> out);

// The AEAD parameters with which one text is encrypted or decrypted.
struct Sealing {
    Aead aead;
    std::string_view key;    // key_bytes(aead)
    std::string_view nonce;  // kNonceBytes
    std::string_view associated;
};

class Crypto {
public:
    Crypto();
    ~Crypto();
    Crypto(const Crypto&) = delete;
    Crypto& operator=(const Crypto&) = delete;

    // False: libcrypto does not offer the cipher, as in FIPS mode, or had no memory.
    [[nodiscard]] bool has(Aead aead) const { return context(aead) != nullptr; }
    // Effect: encrypts `text` in place, but for its last kTagBytes, which get the tag. False:
    // libcrypto has failed, and `text` is wiped.
    [[nodiscard]] bool seal(const Sealing& with, std::span<char> text);
    // Effect: decrypts `sealed`, which ends in its tag, into `plain`, which is kTagBytes shorter.
    // False: it is not authentic or libcrypto has failed, and `plain` is wiped.
    [[nodiscard]] bool open(const Sealing& with, std::string_view sealed, std::span<char> plain);
    // Effect: overwrites the key of the last call, which the cipher's context still holds.
    void forget_key(Aead aead);

private:
    [[nodiscard]] evp_cipher_ctx_st* context(Aead aead) const {
        return contexts_[static_cast<std::size_t>(aead)];
    }
    // Null: libcrypto has failed.
    evp_cipher_ctx_st* begin(const Sealing& with, bool encrypt);

    std::array<evp_cipher_ctx_st*, 3> contexts_{};  // owned; in the order of Aead
};

}  // namespace causeway::tlsrecord
