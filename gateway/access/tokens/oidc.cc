#include "gateway/access/tokens/oidc.h"

#include <algorithm>
#include <array>
#include <optional>
#include <vector>

#include <absl/strings/str_replace.h>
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

OidcRefusal refusal_of(auth::JwtFault fault, std::string_view token, const auth::JwtPolicy& checks,
                       std::uint64_t now_s) {
    const std::array<std::string, auth::kJwtFaults> texts = {
        "the token cannot be read",
        "the token is larger than 32 KiB, so have the provider put fewer groups into it",
        "the token's algorithm is not supported, or is not that of the issuer's key",
        "no key of " + checks.issuer + " has the token's `kid`",
        "the token's signature fits no key of " + checks.issuer,
        "the token has expired, or has no `exp`",
        "the token is good for too long",
        "the token is not good yet, so compare the clocks",
        "the token's issuer is not " + checks.issuer,
        "the token's audience is not " + checks.audience +
            ", so have the provider add that to `aud`",
        "the token's name is not verified",
        "the token names nobody"};
    return {401,
            texts.at(static_cast<std::size_t>(fault)) + "; " +
                auth::found_in_refused(token, fault, checks, now_s),
            {},
            fault == auth::JwtFault::kKey};
}

tl::expected<Verified, OidcRefusal> verified(std::string_view token, auth::AudienceRule rule,
                                             const auth::Jwks* keys, const OidcPolicy& policy,
                                             std::uint64_t now_s) {
    if (keys == nullptr) {
        return tl::unexpected(
            OidcRefusal{503, policy.issuer + " has not given its keys yet; see the log", {}, true});
    }
    const auth::JwtPolicy checks{
        .issuer = policy.issuer,
        .audience = rule == auth::AudienceRule::kIdToken ? policy.client_id : policy.audience,
        .audience_rule = rule};
    const auto read = auth::read_jwt(token, *keys, checks, now_s);
    if (!read) {
        return tl::unexpected(refusal_of(read.error(), token, checks, now_s));
    }
    return Verified{Claims::parse(read->json, nullptr, false), read->expires_s + checks.leeway_s};
}

// Null: it is missing, or is an address or number that anybody may have typed in.
const Claims* proven_claim(const Claims& claims, const std::string& name) {
    return auth::is_unverified(claims, name) ? nullptr : auth::claim_at(claims, name);
}

// Whether a role claim has `wanted`: as itself, in its list, or as a key of its object. Only scopes
// are split at blanks, since the name of a group may hold one.
bool has_value(const Claims& claim, const std::string& wanted, bool of_scopes) {
    if (claim.is_object()) {
        const auto found = claim.find(wanted);
        return found != claim.end() && (found->is_structured() || *found == true);
    }
    if (of_scopes && claim.is_string()) {
        return (" " + claim.get<std::string>() + " ").find(" " + wanted + " ") != std::string::npos;
    }
    return std::find(claim.begin(), claim.end(), wanted) !=
           claim.end();  // A single value is its own list.
}

// The highest that the claims give.
std::optional<Role> role_in(const Claims& claims, const OidcPolicy& policy,
                            const std::map<std::string, Role>& roles) {
    const Claims* claim = proven_claim(claims, policy.role_claim);
    const bool of_scopes = policy.role_claim == "scope" || policy.role_claim == "scp";
    std::optional<Role> highest;
    for (const auto& [value, role] : roles) {
        if (claim != nullptr && has_value(*claim, value, of_scopes)) {
            highest = std::max(highest.value_or(role), role);
        }
    }
    return highest;
}

// What the provider says of one person, in the order in which it counts. The first is a token.
using Sources = std::vector<const Claims*>;

// Entra ID puts a pointer in the place of more than 200 groups.
bool is_left_out(const Claims& token, const OidcPolicy& policy) {
    const Claims* pointers = auth::claim_at(token, "_claim_names");
    return (pointers != nullptr && pointers->contains(policy.role_claim)) ||
           (policy.role_claim == "groups" && token.contains("hasgroups"));
}

std::string why_no_role(const Sources& sources, const OidcPolicy& policy) {
    const std::string the_claim = "the claim " + policy.role_claim;
    if (is_left_out(*sources.front(), policy)) {
        return "the provider has left out " + the_claim +
               " (`_claim_names`), as it does for too many groups; have it send only the groups "
               "that are assigned to this application, or use application roles";
    }
    for (const Claims* claims : sources) {
        if (const Claims* claim = auth::claim_at(*claims, policy.role_claim)) {
            return auth::is_unverified(*claims, policy.role_claim)
                       ? the_claim + " counts only if " + policy.role_claim + "_verified is true"
                       : the_claim + " has no value that api.oidc.roles names; it has " +
                             auth::shown_claim(claim);
        }
    }
    return "the provider does not send " + the_claim +
           ", so check api.oidc.role_claim and api.oidc.scope; the token has " +
           auth::shown_claim(sources.front());
}

std::string name_in(const Sources& sources, const OidcPolicy& policy) {
    for (const Claims* claims : sources) {
        if (const Claims* name = proven_claim(*claims, policy.name_claim);
            name != nullptr && name->is_string()) {
            return name->get<std::string>();
        }
    }
    return auth::text_of(*sources.front(), "sub");
}

// Some providers send every attribute as a list.
std::string scope_value_in(const Claims& claim) {
    const Claims& one = claim.is_array() && claim.size() == 1 ? claim.front() : claim;
    if (one.is_number_unsigned()) {
        return one.dump();
    }
    return one.is_string() ? one.get<std::string>() : "";
}

Vouched held_to_scope(const Principal& person, Role role, const Sources& sources,
                      const ScopedRoles& scoped) {
    const Claims* claim = nullptr;
    for (const Claims* claims : sources) {
        claim = claim != nullptr ? claim : proven_claim(*claims, scoped.claim);
    }
    const std::string no_scope = person.id + " has no scope here: the claim " + scoped.claim;
    if (claim == nullptr) {
        return tl::unexpected(
            OidcRefusal{403, no_scope + " is missing, so have the provider send it", person.id});
    }
    const auto rights = scoped.rights_for(role, scope_value_in(*claim));
    if (!rights) {
        return tl::unexpected(OidcRefusal{
            403, no_scope + " has " + auth::shown_claim(claim) + "; " + rights.error().message,
            person.id});
    }
    Principal who = principal_of(*rights);
    who.id = person.id;
    who.ends_s = person.ends_s;
    return who;
}

// The lists in which kClaimVariable may stand.
auto lists_of(auto& rights) {
    return std::array{&rights.scope.products, &rights.queues,       &rights.topics,
                      &rights.subscribe,      &rights.streams.read, &rights.streams.groups};
}

Vouched operator_of(const Sources& sources, std::uint64_t ends_s, const OidcPolicy& policy) {
    const std::string name = name_in(sources, policy);
    const auto is_control = [](char c) { return static_cast<unsigned char>(c) < ' ' || c == 0x7F; };
    if (name.empty() || name.size() > kUserNameBytesMax || std::ranges::any_of(name, is_control)) {
        const Claims found = name;
        return tl::unexpected(OidcRefusal{401, "the token's claim " + policy.name_claim +
                                                   " is no name of 1 to 200 bytes; it has " +
                                                   auth::shown_claim(&found)});
    }
    Principal who;
    who.id = "oidc:" + name;
    who.ends_s = ends_s;
    // A scope goes first, because a provider may give everybody one of the other roles.
    for (const Claims* claims : sources) {
        if (const auto role = role_in(*claims, policy, policy.scoped.roles)) {
            return held_to_scope(who, *role, sources, policy.scoped);
        }
    }
    for (const Claims* claims : sources) {
        if (const auto role = role_in(*claims, policy, policy.roles)) {
            who.role = *role;
            return who;
        }
    }
    return tl::unexpected(
        OidcRefusal{403, name + " has no role here: " + why_no_role(sources, policy), who.id});
}

// «RFC 6750» §2.1, loosely: nothing that could end a header.
bool fits_a_header(std::string_view token) {
    return std::ranges::all_of(token, [](char c) { return c > ' ' && c < 0x7F; });
}

std::string derived(std::string_view secret, std::string_view purpose) {
    return to_base64url(crypto::hmac(crypto::Digest::kSha256, secret, purpose));
}

}  // namespace

Result<Token> ScopedRoles::rights_for(Role role, std::string_view value) const {
    if (!is_scope_value(value)) {
        return fail("it must be one value of 1 to 40 of A-Z a-z 0-9 _ -");
    }
    const auto fill = [value](std::string& text) {
        absl::StrReplaceAll({{std::string(kClaimVariable), std::string(value)}}, &text);
    };
    Token token = rights;
    token.role = role;
    for (std::vector<std::string>* list : lists_of(token)) {
        std::ranges::for_each(*list, fill);
    }
    fill(token.scope.value);
    std::ranges::sort(token.scope.products);
    if (role == Role::kReadOnly) {
        token.topics.clear();
    }
    const std::string wrong =
        token.scope.fault().empty() ? check_rights(token) : token.scope.fault();
    return wrong.empty() ? Result<Token>(std::move(token)) : fail(wrong);
}

std::string ScopedRoles::fault() const {
    // With "${claim}-*", the customer acme would read what is meant for acme-east.
    for (const std::vector<std::string>* list : lists_of(rights)) {
        for (const std::string& pattern : *list) {
            const std::size_t at = pattern.rfind(kClaimVariable);
            if (at != std::string::npos && pattern.ends_with('*') &&
                pattern.find_first_of(".:/", at) == std::string::npos) {
                return pattern + " would also fit the names of other customers: put a dot behind " +
                       std::string(kClaimVariable);
            }
        }
    }
    const auto tried = rights_for(Role::kOperator, "x");
    return tried ? "" : tried.error().message;
}

Vouched bearer_of(std::string_view token, const auth::Jwks* keys, const OidcPolicy& policy,
                  std::uint64_t now_s) {
    const auto read = verified(token, auth::AudienceRule::kAccessToken, keys, policy, now_s);
    if (!read) {
        return tl::unexpected(read.error());
    }
    return operator_of({&read->claims}, read->ends_s, policy);
}

OidcAttempt::OidcAttempt(std::string_view secret)
    : state(derived(secret, "state")),
      nonce(derived(secret, "nonce")),
      verifier(derived(secret, "verifier")),
      challenge(to_base64url(crypto::sha256(verifier))) {}

Vouched signed_in_by(std::string_view answer, std::string_view userinfo, const OidcAttempt& attempt,
                     const auth::Jwks* keys, const OidcPolicy& policy, std::uint64_t now_s) {
    const Claims tokens = Claims::parse(answer, nullptr, false);
    if (!tokens.is_object() || auth::text_of(tokens, "id_token").empty()) {
        return tl::unexpected(
            OidcRefusal{401, "the provider gave no ID token: api.oidc.scope must have openid"});
    }
    const auto id = verified(auth::text_of(tokens, "id_token"), auth::AudienceRule::kIdToken, keys,
                             policy, now_s);
    if (!id) {
        return tl::unexpected(id.error());
    }
    if (!crypto::equal_secrets(auth::text_of(id->claims, "nonce"), attempt.nonce)) {
        return tl::unexpected(OidcRefusal{401, "the token's nonce is that of another sign-in"});
    }
    const auto is_of_same_person = [&id](const Claims& claims) {
        return auth::text_of(claims, "sub") == auth::text_of(id->claims, "sub");
    };
    Sources sources{&id->claims};
    const std::string access_token = auth::text_of(tokens, "access_token");
    const auto access = verified(access_token, auth::AudienceRule::kAny, keys, policy, now_s);
    if (access && is_of_same_person(access->claims)) {
        sources.push_back(&access->claims);
    }
    // An opaque access token comes with its scopes beside it.
    const Claims granted{{"scope", auth::text_of(tokens, "scope")}};
    if (tokens.contains("scope")) {
        sources.push_back(&granted);
    }
    const Claims person = Claims::parse(userinfo, nullptr, false);
    if (!userinfo.empty()) {
        // «OpenID Connect Core 1.0» §5.3.2
        if (!person.is_object() || !is_of_same_person(person)) {
            return tl::unexpected(OidcRefusal{
                401, person.is_object()
                         ? "the provider's UserInfo is of another `sub` than the ID token"
                         : "the provider's UserInfo is no JSON object; turn its signing off"});
        }
        sources.push_back(&person);
    }
    Vouched who = operator_of(sources, id->ends_s, policy);
    if (!who && who.error().status == 403 && userinfo.empty() && !is_left_out(id->claims, policy) &&
        fits_a_header(access_token)) {
        who.error().access_token = access_token;
    }
    return who;
}

}  // namespace causeway::access
