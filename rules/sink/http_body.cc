#include "rules/sink/http_body.h"

#include "core/base/digits.h"
#include "core/base/gzip.h"

namespace causeway::rules {

Result<std::string> gzip(std::string_view bytes) {
    auto out = deflated(bytes, Deflate::kGzip);
    return out ? Result<std::string>(std::move(*out)) : fail("gzip: out of memory");
}

Result<std::string> signature(SignatureDigest digest, std::string_view key, std::uint64_t now_s,
                              std::string_view body) {
    const std::string name = digest == SignatureDigest::kSha1     ? "sha1"
                             : digest == SignatureDigest::kSha256 ? "sha256"
                                                                  : "sha512";
    const std::string time = std::to_string(now_s);
    const std::string mac = crypto::hmac(digest, key, std::string(time).append(".").append(body));
    if (mac.empty()) {
        return fail("signature: " + name + " is not available");
    }
    return "t=" + time + "," + name + "=" + to_hex(mac);
}

}  // namespace causeway::rules
