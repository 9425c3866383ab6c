// Sets of keys that verify tokens, «RFC 7517, 7518, 8037». Pure but for libcrypto; any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"

struct evp_pkey_st;

namespace causeway::auth {

inline constexpr std::size_t kJwksBytesMax = std::size_t{256} * 1024;
inline constexpr std::size_t kJwksKeysMax = 32;

enum class JwtAlgorithm : std::uint8_t {
    kHs256,
    kRs256,
    kRs384,
    kRs512,
    kPs256,
    kPs384,
    kPs512,
    kEs256,
    kEs384,
    kEs512,
    kEdDsa
};
// The algorithm with a name such as "RS256"; nullopt: it is not supported.
[[nodiscard]] std::optional<JwtAlgorithm> jwt_algorithm_of(std::string_view name);

// A JSON Web Key Set. Immutable.
class Jwks {
public:
    // Takes at most kJwksBytesMax, and kJwksKeysMax usable keys: "oct" of 32 to 128 bytes, "RSA" of
    // 2048 to 4096 bits, "EC" on P-256, P-384 or P-521, "OKP" on Ed25519. Others, such as keys for
    // encryption, are skipped; it is an error if none is left. No message shows a key.
    static Result<std::shared_ptr<const Jwks>> parse(std::string_view json);

    struct Key {
        std::string id;                    // "kid"; may be empty
        JwtAlgorithm algorithm{};          // its "alg", or the first of its kind
        bool names_algorithm = false;      // It has an "alg".
        std::string secret;                // kHs256
        std::shared_ptr<evp_pkey_st> key;  // for all algorithms but kHs256
        std::string mark;                  // a short digest of the key, equal in every file
        std::string json;                  // the members that were read

        // A key without "alg" is for every algorithm of its type and curve.
        [[nodiscard]] bool is_for(JwtAlgorithm used) const;
        // Precondition: is_for(used).
        [[nodiscard]] bool has_signed(JwtAlgorithm used, std::string_view input,
                                      std::string_view signature) const;
    };
    [[nodiscard]] const std::vector<Key>& keys() const { return keys_; }
    // A text for each of the first kJwksKeysMax keys that were passed over: which, and why.
    [[nodiscard]] const std::vector<std::string>& passed_over() const { return passed_over_; }
    // Whether the file has keys that can also sign, and so must be kept secret.
    [[nodiscard]] bool holds_secrets() const;
    // Whether the set has a key with this Key::mark.
    [[nodiscard]] bool holds(std::string_view mark) const;
    // For a newer key set that cannot be taken, but withdraws what it leaves out: those of these
    // keys that it still lists as usable. Null: that is all of them, or `json` is no key set.
    [[nodiscard]] std::shared_ptr<const Jwks> without_withdrawn(std::string_view json) const;
    // A key set with the usable keys, including their secrets.
    [[nodiscard]] std::string to_json() const;

private:
    std::vector<Key> keys_;
    std::vector<std::string> passed_over_;
};

// Whether `json` is a well-formed key set without keys: {"keys": []}.
[[nodiscard]] bool is_empty_jwks(std::string_view json);

}  // namespace causeway::auth
