// What a browser holds in the place of a token (docs/decisions/0033-sign-ins.md): the token's
// secret, sealed with the hash that the cluster keeps of it. Any node opens it without asking
// another. Pure; any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace causeway::access {

inline constexpr std::uint64_t kSignInS = std::uint64_t{8} * 3600;
inline constexpr std::size_t kSignInIdDigits = 16;
inline constexpr std::string_view kSignInCookie = "causeway";

struct SignIn {
    std::string token;  // its text
    std::string id;     // random, hexadecimal
    std::uint64_t ends_s = 0;
    // Set only in a ticket, which carries a sign-in to another node: the process that issued it.
    std::string issuer{};
    std::uint64_t ticket_ends_s = 0;
};

// The result begins with the token's id. Precondition: the token comes from token_text().
[[nodiscard]] std::string seal(const SignIn& sign_in);
// nullopt: `sealed` is not of the token with that hash, was changed, or has expired.
[[nodiscard]] std::optional<SignIn> unseal(std::string_view sealed, std::string_view token_sha256,
                                           std::uint64_t now_s);

// Our cookie's value in a Cookie header; empty: none. `secure`: the one for pages under TLS.
[[nodiscard]] std::string_view cookie_in(std::string_view header, bool secure,
                                         std::string_view name = kSignInCookie);
// The value of Set-Cookie; 0 seconds remove the cookie.
[[nodiscard]] std::string set_cookie(std::string_view sealed, std::uint64_t seconds, bool secure,
                                     std::string_view name = kSignInCookie);
// "http://" or "https://", a host and perhaps a port, and nothing that means more in a header.
[[nodiscard]] bool is_origin(std::string_view url);

// Sign-ins that were ended before their time. Nodes merge what they know, in any order. At a limit,
// one entry stands for all sign-ins of a token up to the newest that was ended.
class SignOuts {
public:
    static constexpr std::size_t kOfTokenMax = 32;
    static constexpr std::size_t kOfAllMax = 1024;

    void add(const SignIn& sign_in);
    // Effect: adds the sign-outs of another node's text(), and forgets those long expired. Returns
    // whether one was new and has not expired.
    bool merge(std::string_view text, std::uint64_t now_s);
    [[nodiscard]] bool has(const SignIn& sign_in) const;
    // Lines of "TOKEN ID ENDS", where the id * stands for all that end by then.
    [[nodiscard]] std::string text() const;

private:
    [[nodiscard]] bool has(const std::string& token, const std::string& id,
                           std::uint64_t ends_s) const;
    void keep_limits();

    std::map<std::string, std::map<std::string, std::uint64_t>> ends_;  // by token and id
};

}  // namespace causeway::access
