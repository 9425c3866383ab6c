#include "gateway/access/auth/jwt.h"

#include <algorithm>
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
        if (!key.is_for(*algorithm)) {
            fault = fault == JwtFault::kKey ? JwtFault::kAlgorithm : fault;
            continue;
        }
        if (key.has_signed(*algorithm, parts.input, *signature)) {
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

bool has_audience(const Json& claims, const JwtPolicy& policy) {
    const std::string& ours = policy.audience;
    if (policy.audience_rule == AudienceRule::kAny) {
        return true;
    }
    const auto found = claims.find("aud");
    if (found == claims.end()) {
        return policy.audience_rule == AudienceRule::kAccessToken &&
               (ours.empty() || text_of(claims, "client_id") == ours);
    }
    // A single value is its own list.
    return !ours.empty() && !found->is_object() &&
           std::find(found->begin(), found->end(), ours) != found->end();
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
    if (!has_audience(claims, policy)) {
        return JwtFault::kAudience;
    }
    if (claims.contains(policy.claim) && is_unverified(claims, policy.claim)) {
        return JwtFault::kUnverified;
    }
    out.device_key = text_of(claims, policy.claim.c_str());
    out.expires_s = *expires;
    return std::nullopt;
}

// Empty: the claim names no device.
std::string key_named(const std::string& claim, const Naming& naming) {
    if (naming.product.empty()) {
        return parse_device_key(claim) ? claim : std::string();
    }
    return naming.key_of(claim);
}

// "12 s ago" or "12 s ahead".
std::string shown_time(const Json& claims, const char* key, std::uint64_t now_s) {
    const auto time = time_of(claims, key);
    if (!time) {
        return "missing, or no time in seconds";
    }
    return *time > now_s ? std::to_string(*time - now_s) + " s ahead"
                         : std::to_string(now_s - *time) + " s ago";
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
    if (token.size() > kJwtBytesMax) {
        return tl::unexpected(JwtFault::kTooLarge);
    }
    const auto parts = split(token);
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

std::string found_in_refused(std::string_view token, JwtFault fault, const JwtPolicy& policy,
                             std::uint64_t now_s) {
    const auto parts = fault <= JwtFault::kTooLarge ? std::nullopt : split(token);
    const Json header = (parts ? object_of(parts->header) : std::nullopt).value_or(Json::object());
    const Json claims = (parts ? object_of(parts->claims) : std::nullopt).value_or(Json::object());
    const auto of = [](const Json& object, const std::string& name) {
        const auto found = object.find(name);
        return shown_claim(found == object.end() ? nullptr : &*found);
    };
    switch (fault) {
        case JwtFault::kMalformed:
        case JwtFault::kTooLarge:
            return "it has " + std::to_string(token.size()) + " bytes";
        case JwtFault::kAlgorithm:
            return "it has " + of(header, "alg") + ", and the `kid` " + of(header, "kid");
        case JwtFault::kKey:
        case JwtFault::kSignature:
            return "it has `kid` " + of(header, "kid") + " and `iss` " + of(claims, "iss");
        case JwtFault::kExpired:
        case JwtFault::kLifetime:
            return "`exp` is " + shown_time(claims, "exp", now_s);
        case JwtFault::kNotYet:
            return "`nbf` is " + shown_time(claims, "nbf", now_s);
        case JwtFault::kIssuer:
            return "it has " + of(claims, "iss");
        case JwtFault::kAudience:
            return claims.contains("aud") || !claims.contains("client_id")
                       ? "it has " + of(claims, "aud")
                       : "it has only the `client_id` " + of(claims, "client_id");
        case JwtFault::kUnverified:
            return "`" + policy.claim + "_verified` is not true";
        case JwtFault::kDevice:
            return "`" + policy.claim + "` has " + of(claims, policy.claim);
    }
    return {};
}

}  // namespace causeway::auth
