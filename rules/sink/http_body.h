// The bytes that an HTTP sink sends: a body that is compressed and signed as the sink says.
// Pure but for the time that is given. Internal to rules/sink.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/base/result.h"
#include "core/crypto/crypto.h"

namespace causeway::rules {

// RFC 1952. Errors: zlib has no memory.
[[nodiscard]] Result<std::string> gzip(std::string_view bytes);

using SignatureDigest = crypto::Digest;  // SHA-1, SHA-256 or SHA-512

// "t=<seconds>,<digest>=<hex>": the HMAC of "<seconds>.<body>" as it is sent, so that a receiver
// that checks the time refuses a request that was recorded and sent again. Errors: the digest is
// not available in this OpenSSL.
[[nodiscard]] Result<std::string> signature(SignatureDigest digest, std::string_view key,
                                            std::uint64_t now_s, std::string_view body);

}  // namespace causeway::rules
