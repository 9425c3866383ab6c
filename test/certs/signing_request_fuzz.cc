// Signing requests as strangers send them: a refusal is one short line, what is taken has a good
// key, and nothing stays in OpenSSL's queue of errors.
#include <openssl/err.h>

#include <cstdint>
#include <string_view>

#include "certs/authority.h"
#include "certs/issuer.h"
#include "core/base/check.h"
#include "core/base/digits.h"

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer asks for this name.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    using causeway::certs::key_fault;
    using causeway::certs::kSigningRequestBytesMax;
    using causeway::certs::read_signing_request;
    const std::string_view bytes(reinterpret_cast<const char*>(data), size);
    const auto request = read_signing_request(bytes);
    CW_CHECK(ERR_peek_error() == 0);
    if (!request) {
        CW_CHECK(request.error().message.size() < 256);
        CW_CHECK(request.error().message.find('\n') == std::string::npos);
        return 0;
    }
    CW_CHECK(key_fault(request->key.get()).empty() && request->key_hash.size() == 32);
    if (bytes.starts_with('0') && size <= kSigningRequestBytesMax / 2) {
        const auto again = read_signing_request(causeway::to_base64(bytes));
        CW_CHECK(again.has_value() && again->key_hash == request->key_hash);
    }
    return 0;
}
