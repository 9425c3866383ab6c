#include "gateway/access/auth/jwt.h"

#include <algorithm>
#include <array>
#include <optional>
#include <utility>

#include <nlohmann/json.hpp>

#include "core/base/digits.h"
#include "gateway/access/auth/device.h"
#include "gateway/access/auth/json_reader.h"

namespace causeway::auth {

using Json = nlohmann::json;

namespace {

constexpr std::uint64_t kTimeMax = std::uint64_t{1} << 40;

struct Parts {
    std::string_view header;
    std::string_view claims;
    std::string_view signature;
    std::string_view input;  // what is signed
};

std::optional<Parts> split(std::string_view token) {
    const std::size_t first = token.find('.');
    const std::size_t second = first == std::string_view::npos ? first : token.find('.', first + 1);
    if (second == std::string_view::npos || token.find('.', second + 1) != std::string_view::npos) {
        return std::nullopt;
    }
    return Parts{token.substr(0, first), token.substr(first + 1, second - first - 1),
                 token.substr(second + 1), token.substr(0, second)};
}

std::optional<Json> object_of(std::string_view part) {
    const auto decoded = from_base64url(part);
    if (!decoded) {
        return std::nullopt;
    }
    Json json = Json::parse(*decoded, nullptr, false);
    return json.is_object() ? std::optional(std::move(json)) : std::nullopt;
}

// The key that signed it.
tl::expected<const Jwks::Key*, JwtFault> check_signature(const Parts& parts, const Jwks& keys) {
    const auto header = object_of(parts.header);
    const auto signature = from_base64url(parts.signature);
    // "crit": something we must understand and do not.
    if (!header || !signature || header->contains("crit")) {
        return tl::unexpected(JwtFault::kMalformed);
    }
    const auto algorithm = jwt_algorithm_of(text_of(*header, "alg"));
    if (!algorithm) {
        return tl::unexpected(JwtFault::kAlgorithm);
    }
    const bool named = header->contains("kid");
    const std::string id = text_of(*header, "kid");
    JwtFault fault = JwtFault::kKey;
    for (const Jwks::Key& key : keys.keys()) {
        if (named && key.id != id) {
            continue;
        }
        if (key.algorithm != *algorithm) {
            fault = fault == JwtFault::kKey ? JwtFault::kAlgorithm : fault;
            continue;
        }
        if (key.has_signed(parts.input, *signature)) {
            return &key;
        }
        fault = JwtFault::kSignature;
    }
    return tl::unexpected(fault);
}

// Seconds since 1970; a fraction is cut off. nullopt: not there, or no such number.
std::optional<std::uint64_t> time_of(const Json& claims, const char* key) {
    const auto found = claims.find(key);
    if (found == claims.end() || !found->is_number()) {
        return std::nullopt;
    }
    const double value = found->get<double>();
    return value >= 0 && value < static_cast<double>(kTimeMax)
               ? std::optional(static_cast<std::uint64_t>(value))
               : std::nullopt;
}

bool has_audience(const Json& claims, const std::string& audience) {
    const auto found = claims.find("aud");
    if (found == claims.end()) {
        return false;
    }
    if (found->is_string()) {
        return found->get_ref<const std::string&>() == audience;
    }
    return found->is_array() && std::find(found->begin(), found->end(), audience) != found->end();
}

std::optional<JwtFault> check_claims(const Json& claims, const JwtPolicy& policy,
                                     std::uint64_t now_s, JwtClaims& out) {
    const auto expires = time_of(claims, "exp");
    if (!expires || now_s >= *expires + policy.leeway_s) {
        return JwtFault::kExpired;
    }
    if (policy.lifetime_max_s != 0 && *expires > now_s + policy.lifetime_max_s + policy.leeway_s) {
        return JwtFault::kLifetime;
    }
    if (claims.contains("nbf")) {
        const auto not_before = time_of(claims, "nbf");
        if (!not_before || *not_before > now_s + policy.leeway_s) {
            return JwtFault::kNotYet;
        }
    }
    if (!policy.issuer.empty() && text_of(claims, "iss") != policy.issuer) {
        return JwtFault::kIssuer;
    }
    if (!policy.audience.empty() && !has_audience(claims, policy.audience)) {
        return JwtFault::kAudience;
    }
    out.device_key = text_of(claims, policy.claim.c_str());
    out.expires_s = *expires;
    return std::nullopt;
}

// Empty: the claim names no device.
std::string key_named(const std::string& claim, const Naming& naming) {
    if (parse_device_key(claim)) {
        return claim;
    }
    return naming.product.empty() ? std::string() : naming.key_of(claim);
}

}  // namespace

bool looks_like_jwt(std::string_view text) {
    const auto known = [](char c) {
        return (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') ||
               c == '-' || c == '_' || c == '.';
    };
    const auto parts = split(text);
    return parts && text.starts_with("ey") && std::all_of(text.begin(), text.end(), known);
}

tl::expected<JwtClaims, JwtFault> read_jwt(std::string_view token, const Jwks& keys,
                                           const JwtPolicy& policy, std::uint64_t now_s) {
    const auto parts = token.size() > kJwtBytesMax ? std::nullopt : split(token);
    if (!parts) {
        return tl::unexpected(JwtFault::kMalformed);
    }
    const auto key = check_signature(*parts, keys);
    if (!key) {
        return tl::unexpected(key.error());
    }
    const auto claims = object_of(parts->claims);
    if (!claims) {
        return tl::unexpected(JwtFault::kMalformed);
    }
    JwtClaims out;
    out.key = (*key)->mark;
    if (const auto fault = check_claims(*claims, policy, now_s, out)) {
        return tl::unexpected(*fault);
    }
    out.json = from_base64url(parts->claims).value_or("");
    return out;
}

tl::expected<JwtClaims, JwtFault> verify_jwt(std::string_view token, const Jwks& keys,
                                             const JwtPolicy& policy, std::uint64_t now_s,
                                             const Naming& naming) {
    auto claims = read_jwt(token, keys, policy, now_s);
    if (!claims) {
        return claims;
    }
    claims->device_key = key_named(claims->device_key, naming);
    if (claims->device_key.empty()) {
        return tl::unexpected(JwtFault::kDevice);
    }
    return claims;
}

std::string device_of_refused(std::string_view token, JwtFault fault, const JwtPolicy& policy,
                              const Naming& naming) {
    const auto parts = fault < JwtFault::kExpired ? std::nullopt : split(token);
    const auto claims = parts ? object_of(parts->claims) : std::nullopt;
    return claims ? key_named(text_of(*claims, policy.claim.c_str()), naming) : std::string();
}

}  // namespace causeway::auth
