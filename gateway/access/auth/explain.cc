#include "gateway/access/auth/explain.h"

#include <algorithm>
#include <array>
#include <utility>

namespace causeway::auth {

std::string_view explain_missing(const Presented& presented, SchemeSet schemes,
                                 const Naming& naming) {
    const std::string_view user = presented.user_name.value_or(std::string_view{});
    if (!schemes.has(Scheme::kPassword) || user.empty()) {
        return {};
    }
    return naming.product.empty() && !parse_device_key(user) ? kWhyPlainUserName : kWhyNoPassword;
}

std::string_view explain_password(Denial denial, SchemeSet of_listener, const Product* product,
                                  const Device* device) {
    const bool of_credentials = denial == Denial::kUnknownDevice ||
                                denial == Denial::kBadCredentials ||
                                denial == Denial::kSchemeNotAllowed;
    if (!of_credentials || product == nullptr || !product->auth.has(Scheme::kHttp)) {
        return {};
    }
    // A device that lacks a record which it needs would be refused after the service's answer too.
    if (device == nullptr && !product->outside_logins) {
        return {};
    }
    const bool has_password = device != nullptr && !device->passwords.empty();
    return !product->auth.has(Scheme::kPassword) ||
                   (of_listener.has(Scheme::kHttp) && !has_password)
               ? kWhyServiceNotAsked
               : std::string_view{};
}

std::string_view explain(Denial denial) {
    constexpr std::array<std::string_view, kDenials> kTexts = {
        "",
        "it shows nothing that its listener takes (listeners[].auth)",
        "its listener does not offer this way to authenticate (SCRAM-SHA-256, with scram in "
        "listeners[].auth)",
        "its password, secret, certificate or token is not the device's; causeway device rotate "
        "makes new ones",
        "its credentials have ended; causeway device rotate makes new ones",
        "there is no such device; causeway device add makes it",
        "the device or its product is disabled; causeway device enable, causeway product enable",
        "its product does not allow this scheme (`auth` of the product)",
        "its client id is not one of the device's own; a product with `any_client_id` and without "
        "`bind_client_ids` allows others",
        "a value for its permissions is missing or holds a wildcard",
        "it is banned (causeway ban list)",
        "it failed too often and is kept out for a while (auth.failure_out_s)",
        "it comes too often and is kept out for a while (auth.flapping_max)",
        "its product has as many connections as it may (`connections_max` of the product, or its "
        "quota)",
        "its device has too many connections beside its own",
        "the node is nearly full, and its owner has most of the connections "
        "(limits.connections_max)",
        "too many passwords wait to be checked (auth.password_threads)",
        "the device's record or auth.http_url gives no answer",
    };
    return kTexts[static_cast<std::size_t>(denial)];
}

std::string_view explain(JwtFault fault) {
    constexpr std::array<std::string_view, kJwtFaults> kTexts = {
        "its token cannot be read",
        "its token is larger than 32 KiB",
        "its token's `alg` is not supported, or is not that of its key",
        "no key of auth.jwks_file or jwks_url has its token's `kid`",
        "its token's signature fits no key of auth.jwks_file or jwks_url",
        "its token has ended, or has no `exp`",
        "its token is good for longer than auth.jwt_lifetime_max_s",
        "its token is not good yet (`nbf`); compare the clocks",
        "its token's `iss` is not auth.jwt_issuer",
        "its token's `aud` is not auth.jwt_audience",
        "the provider has not verified the claim that auth.jwt_claim names",
        "auth.jwt_claim gives no PRODUCT/NAME, nor a user's name",
    };
    return kTexts[static_cast<std::size_t>(fault)];
}

std::string_view tls_remedy(std::string_view reason) {
    constexpr std::pair<std::string_view, std::string_view> kRemedies[] = {
        {"certificate revoked", "it needs a new certificate"},
        {"certificate has expired", "it needs a new certificate"},
        {"certificate is not yet valid", "compare the clocks"},
        {"CRL", "listeners[].crl_required asks for a list in time of each CA; causeway cert crl"},
        {"local issuer",
         "its CA is not in listeners[].client_ca, or it does not send those between"},
        {"self-signed", "its CA is not in listeners[].client_ca"},
        {"self signed", "its CA is not in listeners[].client_ca"},
        {"did not return a certificate", "listeners[].verify asks for one"},
        {"unknown ca", "it does not trust the CA of listeners[].certificate"},
        {"alert bad certificate", "it does not take the certificate of listeners[].certificate"},
        {"alert certificate", "it does not take the certificate of listeners[].certificate"},
        {"http request", "it speaks HTTP without TLS"},
        {"wrong version number", "it does not speak TLS"},
        {"unsupported protocol", "it speaks only what is older than listeners[].tls_min"},
        {"needs an RSA certificate",
         "add one to listeners[].certificates; see docs/reference/configuration.md, \"Older "
         "devices\""},
        {"named no key", "if it has none, put the PSK suites last in listeners[].ciphers"},
        {"needs an EC", "add one to listeners[].certificates; causeway cert issue-server"},
        {"only pre-shared keys",
         "it needs listeners[].psk_file or psk in listeners[].auth, and one of its suites in "
         "listeners[].ciphers"},
        {"no shared curve",
         "it needs X25519, P-256, P-384 or P-521, the curve of listeners[].certificate, and "
         "signatures with SHA-256 or better"},
        {"no suitable key share", "it needs X25519, P-256, P-384 or P-521"},
        {"no shared signature algorithms", "it needs signatures with SHA-256 or better"},
        {"no suitable signature algorithm",
         "no certificate of its listener has a kind of key that it takes; add one to "
         "listeners[].certificates"},
        {"no shared cipher (of TLS 1.3)", "add one of its suites to listeners[].ciphersuites"},
        {"no shared cipher", "add one of its suites to listeners[].ciphers"},
    };
    const auto* found = std::find_if(
        std::begin(kRemedies), std::end(kRemedies),
        [&](const auto& one) { return reason.find(one.first) != std::string_view::npos; });
    return found == std::end(kRemedies) ? std::string_view{} : found->second;
}

}  // namespace causeway::auth
