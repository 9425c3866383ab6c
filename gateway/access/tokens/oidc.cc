#include "gateway/access/tokens/oidc.h"

#include <algorithm>
#include <array>
#include <optional>
#include <utility>

#include <nlohmann/json.hpp>

#include "core/base/digits.h"
#include "core/crypto/crypto.h"
#include "gateway/access/auth/json_reader.h"
#include "gateway/access/auth/jwt.h"

namespace causeway::access {
namespace {

using Claims = nlohmann::json;

struct Verified {
    Claims claims;
    std::uint64_t ends_s = 0;
};

OidcRefusal refusal_of(auth::JwtFault fault, const OidcPolicy& policy,
                       const std::string& audience) {
    const std::array<std::string, auth::kJwtFaults> texts = {
        "the token cannot be read",
        "the token is larger than 32 KiB",
        "the token's algorithm is not that of the issuer's key",
        "no key of " + policy.issuer + " has the token's `kid`",
        "the token's signature fits no key of " + policy.issuer,
        "the token has expired, or has no `exp`",
        "the token is good for too long",
        "the token is not good yet (`nbf`); compare the clocks",
        "the token's issuer is not " + policy.issuer,
        "the token's audience is not " + audience + "; have the provider add it to `aud`",
        "the token's name is not verified",
        "the token names nobody"};
    return {401, texts.at(static_cast<std::size_t>(fault)), {}, fault == auth::JwtFault::kKey};
}

// An empty `audience` stands for any.
tl::expected<Verified, OidcRefusal> verified(std::string_view token, const std::string& audience,
                                             const auth::Jwks* keys, const OidcPolicy& policy,
                                             std::uint64_t now_s) {
    if (keys == nullptr) {
        return tl::unexpected(
            OidcRefusal{503, policy.issuer + " has not given its keys yet; see the log", {}, true});
    }
    auth::JwtPolicy checks{policy.issuer, audience};
    if (audience.empty()) {
        checks.audience_rule = auth::AudienceRule::kAny;
    }
    const auto read = auth::read_jwt(token, *keys, checks, now_s);
    if (!read) {
        return tl::unexpected(refusal_of(read.error(), policy, audience));
    }
    return Verified{Claims::parse(read->json, nullptr, false), read->expires_s + checks.leeway_s};
}

// The highest that the claims give.
std::optional<Role> role_in(const Claims& claims, const OidcPolicy& policy) {
    const Claims* values = auth::claim_at(claims, policy.role_claim);
    std::optional<Role> highest;
    if (values == nullptr || values->is_object()) {
        return highest;
    }
    for (const Claims& value : *values) {  // A single value is its own list.
        const auto role =
            value.is_string() ? policy.roles.find(value.get<std::string>()) : policy.roles.end();
        if (role != policy.roles.end()) {
            highest = std::max(highest.value_or(role->second), role->second);
        }
    }
    return highest;
}

Vouched operator_of(const Verified& token, std::optional<Role> role, const OidcPolicy& policy) {
    const Claims* named = auth::claim_at(token.claims, policy.name_claim);
    const std::string name = named != nullptr && named->is_string()
                                 ? named->get<std::string>()
                                 : auth::text_of(token.claims, "sub");
    const auto is_control = [](char c) { return static_cast<unsigned char>(c) < ' ' || c == 0x7F; };
    if (name.empty() || name.size() > kUserNameBytesMax || std::ranges::any_of(name, is_control)) {
        return tl::unexpected(OidcRefusal{
            401, "the token's claim " + policy.name_claim + " is no name of 1 to 200 bytes"});
    }
    Principal who;
    who.id = "oidc:" + name;
    if (!role) {
        return tl::unexpected(OidcRefusal{403,
                                          name + " has no role here: the claim " +
                                              policy.role_claim +
                                              " has no value that api.oidc.roles names",
                                          who.id});
    }
    who.role = *role;
    who.ends_s = token.ends_s;
    return who;
}

std::string derived(std::string_view secret, std::string_view purpose) {
    return to_base64url(crypto::hmac(crypto::Digest::kSha256, secret, purpose));
}

}  // namespace

Vouched bearer_of(std::string_view token, const auth::Jwks* keys, const OidcPolicy& policy,
                  std::uint64_t now_s) {
    const auto read = verified(token, policy.audience, keys, policy, now_s);
    if (!read) {
        return tl::unexpected(read.error());
    }
    return operator_of(*read, role_in(read->claims, policy), policy);
}

OidcAttempt::OidcAttempt(std::string_view secret)
    : state(derived(secret, "state")),
      nonce(derived(secret, "nonce")),
      verifier(derived(secret, "verifier")),
      challenge(to_base64url(crypto::sha256(verifier))) {}

Vouched signed_in_by(std::string_view answer, const OidcAttempt& attempt, const auth::Jwks* keys,
                     const OidcPolicy& policy, std::uint64_t now_s) {
    const Claims tokens = Claims::parse(answer, nullptr, false);
    if (!tokens.is_object() || auth::text_of(tokens, "id_token").empty()) {
        return tl::unexpected(
            OidcRefusal{401, "the provider gave no ID token: api.oidc.scope must have openid"});
    }
    const auto id =
        verified(auth::text_of(tokens, "id_token"), policy.client_id, keys, policy, now_s);
    if (!id) {
        return tl::unexpected(id.error());
    }
    if (!crypto::equal_secrets(auth::text_of(id->claims, "nonce"), attempt.nonce)) {
        return tl::unexpected(OidcRefusal{401, "the token's nonce is that of another sign-in"});
    }
    std::optional<Role> role = role_in(id->claims, policy);
    if (!role) {
        const auto other = verified(auth::text_of(tokens, "access_token"), "", keys, policy, now_s);
        if (other && auth::text_of(other->claims, "sub") == auth::text_of(id->claims, "sub")) {
            role = role_in(other->claims, policy);
        }
    }
    return operator_of(*id, role, policy);
}

}  // namespace causeway::access
