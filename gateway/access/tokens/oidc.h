// Operators whom an identity provider vouches for, by «OpenID Connect Core 1.0»
// (docs/devices/identity-providers.md): which name and role its tokens give. Pure; any thread.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include <tl/expected.hpp>

#include "gateway/access/auth/jwks.h"
#include "gateway/access/tokens/permit.h"
#include "gateway/access/tokens/sign_in.h"

namespace causeway::access {

inline constexpr std::string_view kClaimVariable = "${claim}";

// The people who are held to a scope. Their roles have values of their own, so that somebody whose
// claim is missing, or who comes to a node that lacks this section, has no role at all.
struct ScopedRoles {
    std::map<std::string, Role> roles{};  // by the values of role_claim
    std::string claim{};
    Token rights{};  // its scope and lists, in which kClaimVariable may stand

    // The rights of somebody with this role, whose claim has this value.
    [[nodiscard]] Result<Token> rights_for(Role role, std::string_view value) const;
    // One line that says what is wrong with `rights`, or nothing.
    [[nodiscard]] std::string fault() const;
};

struct OidcPolicy {
    std::string issuer{};  // empty: there is no provider
    std::string client_id{};
    std::string client_secret{};  // empty: a public client
    std::string audience{};       // of tokens that the API takes
    std::string scope = "openid profile email";
    // A claim is named as it stands, or by a path with dots.
    std::string name_claim = "preferred_username";
    std::string role_claim = "roles";
    std::map<std::string, Role> roles{};  // by the values of role_claim
    std::uint64_t sign_in_s = kSignInS;
    ScopedRoles scoped{};
};

struct OidcRefusal {
    int status = 401;
    std::string text;
    std::string who{};           // empty: it is not known
    bool lacks_key = false;      // The provider may have a newer one.
    std::string access_token{};  // not empty: with it, the UserInfo endpoint may tell a role
};
using Vouched = tl::expected<Principal, OidcRefusal>;

// Who shows this token to the API. `keys` may be null.
[[nodiscard]] Vouched bearer_of(std::string_view token, const auth::Jwks* keys,
                                const OidcPolicy& policy, std::uint64_t now_s);

// What binds a sign-in to the browser that began it. All of it follows from one random secret,
// which that browser keeps in a cookie. So no node has to remember anything.
struct OidcAttempt {
    explicit OidcAttempt(std::string_view secret);

    std::string state;
    std::string nonce;
    std::string verifier;   // «RFC 7636»
    std::string challenge;  // its S256
};

// Who has signed in, by the token endpoint's answer. The role is taken from the ID token, or else
// from the access token, or else from `userinfo`, the body of that endpoint's answer; it is empty
// if that was not asked.
[[nodiscard]] Vouched signed_in_by(std::string_view answer, std::string_view userinfo,
                                   const OidcAttempt& attempt, const auth::Jwks* keys,
                                   const OidcPolicy& policy, std::uint64_t now_s);

}  // namespace causeway::access
