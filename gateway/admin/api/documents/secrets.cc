#include "gateway/admin/api/documents/secrets.h"

#include <algorithm>
#include <iterator>
#include <limits>
#include <utility>

#include "core/base/digits.h"
#include "core/crypto/crypto.h"
#include "gateway/access/auth/password.h"
#include "gateway/http/json_body.h"

namespace causeway::api {

std::string new_secret() {
    constexpr std::size_t kBytes = 32;
    return to_base64(crypto::random_bytes(kBytes));
}

std::optional<Rotation> rotation_of(const io::HttpRequest& request) {
    JsonBody read(request.body, {"grace_s", "again", "password", "clear_password", "generate"});
    JsonFields& body = read.fields();
    Rotation how{body.wide("grace_s", 0, kGraceMaxS).value_or(kGraceS),
                 body.wide("again", 1, std::numeric_limits<std::uint64_t>::max()).value_or(0),
                 std::string(body.text("password")),
                 std::string(body.text("clear_password", auth::kPasswordBytesMax)),
                 body.text("generate") == "password"};
    const int given = body.names("password") + body.names("clear_password") + body.names("generate");
    if (given != (how.of_password() ? 1 : 0) || body.failed()) {
        return std::nullopt;
    }
    return how;
}

io::HttpResponse needs_password() {
    return ok(Json{{"code", "conflict"},
                   {"error",
                    "the device proves itself by a password: ask for a new one with \"generate\": "
                    "\"password\", or give it as \"clear_password\""},
                   {"needs", "password"}},
              409);
}

bool rotate(std::vector<auth::Credential>& all, std::string secret, const Rotation& how,
            std::uint64_t revision, std::uint64_t now) {
    std::vector<auth::Credential> kept;
    if (how.grace_s != 0) {
        std::copy_if(all.begin(), all.end(), std::back_inserter(kept),
                     [now](const auth::Credential& one) { return one.live(now); });
    }
    const bool again = how.again != 0 && how.again != revision;
    if (again && kept.size() == auth::kLiveCredentialsMax) {
        // The newest has no end, or the later one: rotating gives the one before it an end.
        const bool second =
            kept[0].until_s != 0 && (kept[1].until_s == 0 || kept[1].until_s > kept[0].until_s);
        kept.erase(kept.begin() + (second ? 1 : 0));
    }
    if (kept.size() >= auth::kLiveCredentialsMax) {
        return false;
    }
    for (auth::Credential& old : kept) {
        const std::uint64_t until = now + how.grace_s;
        old.until_s = old.until_s == 0 ? until : std::min(old.until_s, until);
    }
    kept.insert(kept.begin(), auth::Credential{std::move(secret), 0});
    all = std::move(kept);
    return true;
}

}  // namespace causeway::api
