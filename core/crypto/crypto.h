// Digests, MACs and random bytes from libcrypto. Any thread. An empty result means that libcrypto
// failed (no memory, or an algorithm that its configuration forbids), and never equals anything.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace causeway::crypto {

enum class Digest : std::uint8_t { kMd5, kSha1, kSha256, kSha224, kSha384, kSha512 };

[[nodiscard]] std::string hash(Digest digest, std::string_view bytes);
[[nodiscard]] std::string sha256(std::string_view bytes);
[[nodiscard]] std::string hmac(Digest digest, std::string_view key, std::string_view message);
// «RFC 8018» §5.2, with the length of the digest.
[[nodiscard]] std::string pbkdf2(std::string_view password, std::string_view salt,
                                 std::uint32_t iterations, Digest digest = Digest::kSha256);
// AWS's Signature Version 4 of a canonical request, in hexadecimal. `time` is like
// 20260105T093002Z, and `scope` like 20260105/eu-west-1/s3/aws4_request.
[[nodiscard]] std::string sigv4(std::string_view secret, std::string_view time,
                                std::string_view scope, std::string_view request);

// Compares in a time that depends only on the sizes. False if both are empty.
[[nodiscard]] bool equal_secrets(std::string_view a, std::string_view b);

// Random bytes and numbers fit for secrets. Pure modules take randomness as an argument instead.
[[nodiscard]] std::string random_bytes(std::size_t count);
[[nodiscard]] std::uint64_t random_number();

}  // namespace causeway::crypto
