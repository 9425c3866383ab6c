#include "gateway/access/tokens/tencent_registration.h"

#include <algorithm>
#include <array>

#include <nlohmann/json.hpp>

#include "core/base/concat.h"
#include "core/base/digits.h"
#include "core/crypto/aes.h"
#include "core/crypto/crypto.h"

namespace causeway::access {
namespace {

// The Python SDK signs this name, whichever host it posts to.
constexpr std::string_view kTencentHost = "ap-guangzhou.gateway.tencentdevices.com";
constexpr std::size_t kSecretTagBytes = 8;

// A string or a number of the request's body, as text; empty: it has none.
std::string registration_field(const nlohmann::json& body, const char* key) {
    const auto found = body.find(key);
    if (found == body.end() || found->is_structured()) {
        return {};
    }
    return found->is_string() ? found->get<std::string>() : found->dump();
}

crypto::Digest digest_named(std::string_view algorithm) {
    return algorithm == "hmacsha1" ? crypto::Digest::kSha1 : crypto::Digest::kSha256;
}

}  // namespace

TencentRegistration::TencentRegistration(const SignedRequest& request)
    : is_older_(request.uri == kOlderPath), host_(request.host), algorithm_(request.algorithm) {
    const auto body = nlohmann::json::parse(request.body, nullptr, false);
    product_ = registration_field(body, is_older_ ? "productId" : "ProductId");
    device_name_ = registration_field(body, is_older_ ? "deviceName" : "DeviceName");
    if (is_older_) {
        signed_text_ =
            concat("deviceName=", device_name_, "&nonce=", registration_field(body, "nonce"),
                   "&productId=", product_, "&timestamp=", registration_field(body, "timestamp"));
        signature_ = from_base64(registration_field(body, "signature")).value_or("");
    } else {
        signed_text_ = concat("\n", request.uri, "\n", request.query, "\n", request.algorithm, "\n",
                              request.timestamp, "\n", request.nonce, "\n",
                              to_hex(crypto::hash(digest_named(algorithm_), request.body)));
        signature_ = from_base64(request.signature).value_or("");
    }
}

bool TencentRegistration::is_signed_with(std::string_view product_secret) const {
    if (is_older_) {
        return crypto::equal_secrets(
            to_hex(crypto::hmac(crypto::Digest::kSha1, product_secret, signed_text_)), signature_);
    }
    // The Java SDK signs the host without its port.
    const std::string_view host = host_;
    const std::array hosts{host, host.substr(0, host.rfind(':')), kTencentHost};
    return std::ranges::any_of(hosts, [&](std::string_view one) {
        return crypto::equal_secrets(crypto::hmac(digest_named(algorithm_), product_secret,
                                                  concat("POST\n", one, signed_text_)),
                                     signature_);
    });
}

bool TencentRegistration::verify(const auth::Product& product, std::uint64_t now_s) {
    for (const auth::Credential& secret : product.registration.secrets) {
        if (is_signed_with(secret.value) && secret.live(now_s)) {
            product_secret_ = secret.value;
        }
    }
    return !product_secret_.empty();
}

std::string TencentRegistration::make_secret(std::string_view random,
                                             std::uint64_t last_seen_s) const {
    const std::string tag =
        crypto::hmac(crypto::Digest::kSha256, product_secret_,
                     concat("registered\n", device_name_, "\n", last_seen_s, "\n", random));
    return to_base64(concat(random, tag.substr(0, kSecretTagBytes)));
}

bool TencentRegistration::has_made(std::string_view secret, std::uint64_t last_seen_s) const {
    const std::string bytes = from_base64(secret).value_or("");
    return crypto::equal_secrets(make_secret(bytes.substr(0, kRandomBytes), last_seen_s), secret);
}

std::string TencentRegistration::answer(std::string_view secret) const {
    using crypto::kAesBlockBytes;
    // The SDKs expect zeros as padding, and the C SDK needs one to end its string.
    std::string text = concat(R"({"encryptionType":2,"psk":")", secret, "\"}");
    const std::size_t size = text.size();
    text.resize(((size / kAesBlockBytes) + 1) * kAesBlockBytes, '\0');
    const std::string key = product_secret_.substr(0, kAesBlockBytes);
    const std::string iv(kAesBlockBytes, '0');
    const std::string payload = to_base64(crypto::encrypt({.key = key, .iv = iv}, text));
    return is_older_
               ? concat(R"({"code":0,"message":"","len":)", size, R"(,"payload":")", payload, "\"}")
               : concat(R"({"Response":{"Len":)", size, R"(,"Payload":")", payload, "\"}}");
}

std::string TencentRegistration::refusal(int status, std::string_view why) const {
    const std::string message = nlohmann::json(why).dump();
    return is_older_ ? concat(R"({"code":)", status, R"(,"message":)", message, "}")
                     : concat(R"({"Response":{"Error":{"Code":")", status, R"(","Message":)",
                              message, "}}}");
}

}  // namespace causeway::access
