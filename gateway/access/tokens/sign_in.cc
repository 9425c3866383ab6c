#include "gateway/access/tokens/sign_in.h"

#include <algorithm>
#include <vector>

#include <absl/strings/ascii.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>

#include "core/base/digits.h"
#include "core/crypto/crypto.h"
#include "gateway/access/tokens/token.h"

namespace causeway::access {
namespace {

constexpr std::size_t kIdAt = 3;  // in "cw_ID_SECRET"
constexpr std::size_t kSealedBytesMax = 160;
constexpr std::uint64_t kClocksApartS = 86'400;

std::string token_id_of(const SignIn& sign_in) {
    return sign_in.token.substr(kIdAt, kTokenIdBytes);
}

std::string claims_of(const std::string& token_id, const SignIn& sign_in) {
    return absl::StrCat(token_id, ".", sign_in.id, ".", sign_in.ends_s, ".", sign_in.issuer, ".",
                        sign_in.ticket_ends_s, ".");
}

// Its own inverse. Other claims give another secret, so the token's hash vouches for them too.
std::string masked(std::string secret, std::string_view token_sha256, std::string_view claims) {
    const std::string pad = crypto::hmac(crypto::Digest::kSha256, token_sha256, claims);
    if (secret.size() != pad.size()) {
        return {};
    }
    for (std::size_t i = 0; i < pad.size(); ++i) {
        secret[i] = static_cast<char>(secret[i] ^ pad[i]);
    }
    return secret;
}

std::string cookie_prefix(bool secure, std::string_view name) {
    return std::string(secure ? "__Host-" : "").append(name).append("=");
}

}  // namespace

std::string seal(const SignIn& sign_in) {
    const std::string claims = claims_of(token_id_of(sign_in), sign_in);
    const auto secret = from_base64url(sign_in.token.substr(kIdAt + kTokenIdBytes + 1));
    return claims + to_base64url(masked(secret.value_or(""), hash_of(sign_in.token), claims));
}

std::optional<SignIn> unseal(std::string_view sealed, std::string_view token_sha256,
                             std::uint64_t now_s) {
    const std::vector<std::string> parts =
        absl::StrSplit(std::string(sealed.substr(0, kSealedBytesMax)), '.');
    SignIn found;
    if (parts.size() != 6 || parts[1].size() != kSignInIdDigits || !from_hex(parts[1]) ||
        !absl::SimpleAtoi(parts[2], &found.ends_s) ||
        !absl::SimpleAtoi(parts[4], &found.ticket_ends_s)) {
        return std::nullopt;
    }
    found.id = parts[1];
    found.issuer = parts[3];
    found.token = token_text(parts[0], masked(from_base64url(parts[5]).value_or(""), token_sha256,
                                              claims_of(parts[0], found)));
    const bool lasts = now_s < found.ends_s && found.ends_s <= now_s + kSignInS + kClocksApartS &&
                       (found.issuer.empty() || now_s < found.ticket_ends_s);
    if (!crypto::equal_secrets(hash_of(found.token), token_sha256) || !lasts) {
        return std::nullopt;
    }
    return found;
}

std::string_view cookie_in(std::string_view header, bool secure, std::string_view name) {
    const std::string prefix = cookie_prefix(secure, name);
    while (!header.empty()) {
        header.remove_prefix(std::min(header.find_first_not_of("; "), header.size()));
        const std::string_view one = header.substr(0, header.find(';'));
        if (one.starts_with(prefix)) {
            return one.substr(prefix.size());
        }
        header.remove_prefix(one.size());
    }
    return {};
}

std::string set_cookie(std::string_view sealed, std::uint64_t seconds, bool secure,
                       std::string_view name) {
    return absl::StrCat(cookie_prefix(secure, name).append(sealed), "; Max-Age=", seconds,
                        "; Path=/; HttpOnly; SameSite=Strict", secure ? "; Secure" : "");
}

bool is_origin(std::string_view url) {
    constexpr std::string_view kMarks = ".-_:[]";
    if (!url.starts_with("http://") && !url.starts_with("https://")) {
        return false;
    }
    url.remove_prefix(url.find('/') + 2);
    return !url.empty() && std::all_of(url.begin(), url.end(), [&](char c) {
        return absl::ascii_isalnum(static_cast<unsigned char>(c)) ||
               kMarks.find(c) != std::string_view::npos;
    });
}

void SignOuts::add(const SignIn& sign_in) {
    std::uint64_t& ends_s = ends_[token_id_of(sign_in)][sign_in.id];
    ends_s = std::max(ends_s, sign_in.ends_s);
    keep_limits();
}

bool SignOuts::merge(std::string_view text, std::uint64_t now_s) {
    bool news = false;
    for (const auto line : absl::StrSplit(std::string(text), '\n')) {
        const std::vector<std::string> words = absl::StrSplit(line, ' ');
        std::uint64_t ends_s = 0;
        if (words.size() >= 3 && absl::SimpleAtoi(words[2], &ends_s) &&
            !has(words[0], words[1], ends_s)) {
            ends_[words[0]][words[1]] = ends_s;
            news = news || now_s < ends_s;
        }
    }
    for (auto& [token, ids] : ends_) {
        std::erase_if(ids, [now_s](const auto& one) { return one.second + kClocksApartS < now_s; });
    }
    std::erase_if(ends_, [](const auto& one) { return one.second.empty(); });
    keep_limits();
    return news;
}

void SignOuts::keep_limits() {
    std::size_t all = 0;
    for (const auto& [token, ids] : ends_) {
        all += ids.size();
    }
    for (auto& [token, ids] : ends_) {
        if (ids.size() > kOfTokenMax || all > kOfAllMax) {
            std::uint64_t last_s = 0;
            for (const auto& [id, ends_s] : ids) {
                last_s = std::max(last_s, ends_s);
            }
            ids = {{"*", last_s}};
        }
    }
}

bool SignOuts::has(const SignIn& sign_in) const {
    return has(token_id_of(sign_in), sign_in.id, sign_in.ends_s);
}

bool SignOuts::has(const std::string& token, const std::string& id, std::uint64_t ends_s) const {
    const auto ids = ends_.find(token);
    return ids != ends_.end() &&
           std::any_of(ids->second.begin(), ids->second.end(), [&](const auto& one) {
               return (one.first == id || one.first == "*") && ends_s <= one.second;
           });
}

std::string SignOuts::text() const {
    std::string lines;
    for (const auto& [token, ids] : ends_) {
        for (const auto& [id, ends_s] : ids) {
            absl::StrAppend(&lines, token, " ", id, " ", ends_s, "\n");
        }
    }
    return lines;
}

}  // namespace causeway::access
