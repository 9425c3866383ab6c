// AWS's Signature Version 4, in the Authorization header or in the query of a presigned URL.
// Pure; any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "gateway/http/aws/problem.h"
#include "gateway/http/aws/text.h"

namespace causeway::sqs {

inline constexpr std::uint64_t kSkewMaxS = 900;
inline constexpr std::uint64_t kPresignedMaxS = 604'800;

// What a request claims. Nothing of it is proven before verify().
struct Signature {
    std::string key_id;
    std::string region;
    std::string time;  // "20260105T093002Z"
    std::uint64_t time_s = 0;
    std::uint64_t life_s = kSkewMaxS;
    std::string headers;  // "host;x-amz-date"
    std::string hex;
};

// None: the request is not signed. Errors: it is, but a part is missing or malformed, or the
// signature is for another service or leaves out the host or the action.
[[nodiscard]] Or<std::optional<Signature>> signature_of(const Http& http);

// The body always counts, whatever the request says of its hash. Errors: the signature was not made
// of this request with `secret`, or it is not valid at `now_s`.
[[nodiscard]] Or<void> verify(const Signature& signature, const Http& http, std::string_view secret,
                              std::uint64_t now_s);

}  // namespace causeway::sqs
