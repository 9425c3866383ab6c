// The hashes of passwords as text: our own, and those that people bring from other brokers.
// docs/devices/passwords.md lists the forms and their limits. OpenSSL, libargon2 and libxcrypt
// compute them. Pure; any thread. Making or verifying one may take seconds and 256 MiB, so a loop
// does that only if the hash is_quick().
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/result.h"

namespace causeway::auth {

inline constexpr std::size_t kPasswordBytesMax = 1024;  // of one that the hub is asked to hash
inline constexpr std::size_t kPasswordSaltBytes = 16;
inline constexpr std::size_t kGeneratedPasswordRandomBytes = 24;

struct PasswordHash {
    enum class Kind : std::uint8_t {
        kScrypt,
        kGenerated,  // SHA-256 of a password that looks_generated()
        kSaltFirst,  // one digest of the salt and the password
        kSaltLast,   // one digest of the password and the salt
        kPbkdf2,
        kBcrypt,
        kArgon2i,
        kArgon2id,
    };
    Kind kind = Kind::kScrypt;
    const char* digest = "";   // OpenSSL's name; static
    std::uint64_t rounds = 0;  // iterations or passes; of scrypt and bcrypt their logarithm
    std::uint64_t memory = 0;  // scrypt's r, or Argon2's KiB
    std::uint64_t lanes = 0;   // p of scrypt and Argon2
    std::string salt;          // of bcrypt, the text up to the hash
    std::string hash;          // of bcrypt, as text

    // Verifying takes well below a millisecond.
    [[nodiscard]] bool is_quick() const;
    // About how long verifying takes on one core of a server; 0 if it is_quick().
    [[nodiscard]] std::uint64_t verify_us() const;
};

// Errors: the text has none of the forms, or costs more than a login may. The message gives cause
// and remedy, reads on from "passwords[0]: ", and never holds the text.
[[nodiscard]] Result<PasswordHash> parse_password_hash(std::string_view text);

// Compares in constant time. False also when there is no memory for it.
[[nodiscard]] bool verify_password(const PasswordHash& hash, std::string_view password);

// What a hash that we make costs.
enum class PasswordCost : std::uint8_t {
    kFull,   // scrypt with 16 MiB
    kLight,  // scrypt with 1 MiB, in a sixteenth of the time
    kNone,   // salted SHA-256, for passwords that are long and random
};
// "full", "light" or "none".
[[nodiscard]] std::optional<PasswordCost> password_cost_of(std::string_view name);
[[nodiscard]] bool has_cost(const PasswordHash& hash, PasswordCost cost);
// The verify_us() of a hash that is made at this cost.
[[nodiscard]] std::uint64_t verify_us_of(PasswordCost cost);
// `salt`: kPasswordSaltBytes random bytes.
[[nodiscard]] std::string hash_password(std::string_view password, std::string_view salt,
                                        PasswordCost cost = PasswordCost::kFull);

// A password that nobody can guess, made of kGeneratedPasswordRandomBytes random bytes, and its
// hash, which is quick.
[[nodiscard]] std::string generated_password(std::string_view random);
[[nodiscard]] std::string hash_generated_password(std::string_view password);
[[nodiscard]] bool looks_generated(std::string_view password);

// The texts for hashes that another broker keeps in parts, as EMQX does. `digest` is md5, sha1 (or
// sha), sha224, sha256, sha384, sha512 or ripemd160. `salt` and `hash` are bytes, and the salt may
// be empty. parse_password_hash() says whether the result is usable.
enum class SaltPosition : std::uint8_t { kPrefix, kSuffix };
[[nodiscard]] std::string salted_hash_text(std::string_view digest, SaltPosition position,
                                           std::string_view salt, std::string_view hash);
[[nodiscard]] std::string pbkdf2_hash_text(std::string_view digest, std::uint64_t iterations,
                                           std::string_view salt, std::string_view hash);

}  // namespace causeway::auth
