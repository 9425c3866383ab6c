// Reads the texts of hashes, and refuses those that would hold a thread for more than about two
// seconds or take more than 256 MiB: anybody who knows a device's name can make the hub compute its
// hash. password.cc computes them.
#include <algorithm>
#include <array>
#include <charconv>
#include <limits>
#include <utility>
#include <vector>

#include <absl/strings/ascii.h>

#include "core/base/digits.h"
#include "gateway/access/auth/password.h"

namespace causeway::auth {
namespace {

using HashKind = PasswordHash::Kind;
using HashParts = std::vector<std::string_view>;  // between the dollar signs, the name first

constexpr std::size_t kHashTextBytesMax = 512;
constexpr std::uint64_t kScryptBytesMax = std::uint64_t{64} << 20;
constexpr std::uint64_t kScryptLanesMax = 4;
constexpr std::uint64_t kPbkdf2IterationsMax = 2'000'000;  // of all blocks of the hash
constexpr std::uint64_t kBcryptCostMax = 14;
constexpr std::uint64_t kArgon2KibMax = std::uint64_t{256} << 10;
constexpr std::uint64_t kArgon2KibOfAllPassesMax = std::uint64_t{1} << 20;
constexpr std::size_t kDerivedBytesMin = 16;  // a shorter hash fits passwords by chance
constexpr std::size_t kDerivedBytesMax = 128;

struct NamedDigest {
    const char* name;
    std::size_t bytes;
};
constexpr std::array<NamedDigest, 7> kNamedDigests = {{{"md5", 16},
                                                       {"sha1", 20},
                                                       {"ripemd160", 20},
                                                       {"sha224", 28},
                                                       {"sha256", 32},
                                                       {"sha384", 48},
                                                       {"sha512", 64}}};

const NamedDigest* digest_named(std::string_view name) {
    for (const NamedDigest& one : kNamedDigests) {
        if (name == one.name) {
            return &one;
        }
    }
    return nullptr;
}

HashParts split_hash_text(std::string_view text, char separator) {
    HashParts parts;
    for (std::size_t at = 0; at <= text.size();) {
        const std::size_t end = std::min(text.find(separator, at), text.size());
        parts.push_back(text.substr(at, end - at));
        at = end + 1;
    }
    return parts;
}

Result<PasswordHash> damaged_hash(std::string_view form) {
    return fail("is not of the form " + std::string(form) +
                ": copy the whole hash again, or give the device a new password");
}

Result<PasswordHash> costly_hash(const std::string& limit) {
    return fail("costs more than a login may: " + limit +
                ". Hash the password again at a lower cost, or give the device a new one");
}

// `name` and a number above 0. One beyond 32 bits is cut to that, so that products do not overflow.
bool read_cost(std::string_view text, std::string_view name, std::uint64_t& out) {
    if (!text.starts_with(name)) {
        return false;
    }
    text.remove_prefix(name.size());
    const auto [rest, error] = std::from_chars(text.data(), text.data() + text.size(), out);
    constexpr std::uint64_t kMost = std::numeric_limits<std::uint32_t>::max();
    out = error == std::errc::result_out_of_range ? kMost : std::min(out, kMost);
    return !text.empty() && rest == text.data() + text.size() && out != 0;
}

// Effect: takes the last two of exactly `count` parts.
bool read_salt_and_hash(const HashParts& parts, std::size_t count, PasswordHash& out) {
    if (parts.size() != count) {
        return false;
    }
    auto salt = from_base64(parts[count - 2]);
    auto hash = from_base64(parts[count - 1]);
    if (!salt || !hash) {
        return false;
    }
    out.salt = std::move(*salt);
    out.hash = std::move(*hash);
    return out.hash.size() >= kDerivedBytesMin && out.hash.size() <= kDerivedBytesMax;
}

Result<PasswordHash> read_scrypt(const HashParts& parts) {
    PasswordHash hash;
    const HashParts costs = split_hash_text(parts[1], ',');
    if (!read_salt_and_hash(parts, 4, hash) || hash.hash.size() != 32 || hash.salt.size() < 8 ||
        hash.salt.size() > 64 || costs.size() != 3 || !read_cost(costs[0], "ln=", hash.rounds) ||
        !read_cost(costs[1], "r=", hash.memory) || !read_cost(costs[2], "p=", hash.lanes) ||
        hash.rounds < 10) {
        return damaged_hash("$scrypt$ln=14,r=8,p=1$SALT$HASH, with ln of at least 10");
    }
    if (hash.rounds > 20 || hash.memory > 255 || hash.lanes > kScryptLanesMax ||
        (std::uint64_t{128} << hash.rounds) * hash.memory > kScryptBytesMax) {
        return costly_hash("scrypt may take 64 MiB, and have r=255 and p=4 at most");
    }
    return hash;
}

Result<PasswordHash> read_generated(const HashParts& parts) {
    PasswordHash hash;
    hash.kind = HashKind::kGenerated;
    hash.hash = from_base64(parts[1]).value_or("");
    return parts.size() == 2 && hash.hash.size() == 32 ? hash : damaged_hash("$generated$HASH");
}

Result<PasswordHash> read_salted(const HashParts& parts, const NamedDigest& digest) {
    PasswordHash hash;
    hash.kind = parts[1] == "prefix" ? HashKind::kSaltFirst : HashKind::kSaltLast;
    hash.digest = digest.name;
    if ((parts[1] != "prefix" && parts[1] != "suffix") || !read_salt_and_hash(parts, 4, hash) ||
        hash.hash.size() != digest.bytes) {
        return damaged_hash("$" + std::string(digest.name) + "$prefix$SALT$HASH, or with suffix");
    }
    return hash;
}

Result<PasswordHash> within_pbkdf2_limit(PasswordHash hash, const NamedDigest& digest) {
    hash.kind = HashKind::kPbkdf2;
    hash.digest = digest.name;
    const std::uint64_t most =
        kPbkdf2IterationsMax / ((hash.hash.size() + digest.bytes - 1) / digest.bytes);
    if (hash.rounds > most) {
        return costly_hash("PBKDF2 may have " + std::to_string(most) + " iterations at most");
    }
    return hash;
}

Result<PasswordHash> read_pbkdf2(const HashParts& parts) {
    PasswordHash hash;
    const NamedDigest* digest = digest_named(parts[0].substr(parts[0].find('-') + 1));
    if (digest == nullptr || !read_cost(parts[1], "i=", hash.rounds) ||
        !read_salt_and_hash(parts, 4, hash)) {
        return damaged_hash(
            "$pbkdf2-DIGEST$i=ITERATIONS$SALT$HASH, with md5, sha1, sha224, sha256, sha384, sha512 "
            "or ripemd160 and a hash of 16 to 128 bytes");
    }
    return within_pbkdf2_limit(std::move(hash), *digest);
}

// crypt(3) has other hashes that begin with $6$ and $7$. Only mosquitto pads its base64.
Result<PasswordHash> read_mosquitto(const HashParts& parts) {
    constexpr NamedDigest kDigest = kNamedDigests.back();
    const bool iterated = parts[0] == "7";
    PasswordHash hash;
    if (!read_salt_and_hash(parts, iterated ? 4 : 3, hash) || !parts.back().ends_with("==") ||
        hash.hash.size() != kDigest.bytes || (iterated && !read_cost(parts[1], "", hash.rounds))) {
        return damaged_hash(std::string(iterated ? "$7$ITERATIONS" : "$6") +
                            "$SALT$HASH== of mosquitto_passwd (those of /etc/shadow are others)");
    }
    if (iterated) {
        return within_pbkdf2_limit(std::move(hash), kDigest);
    }
    hash.kind = HashKind::kSaltLast;
    hash.digest = kDigest.name;
    return hash;
}

Result<PasswordHash> read_bcrypt(const HashParts& parts, std::string_view text) {
    constexpr std::size_t kSaltCharacters = 22;
    constexpr std::size_t kHashCharacters = 31;
    const auto of_alphabet = [](unsigned char c) {
        return absl::ascii_isalnum(c) || c == '.' || c == '/';
    };
    PasswordHash hash;
    hash.kind = HashKind::kBcrypt;
    if (parts.size() != 3 || parts[1].size() != 2 || !read_cost(parts[1], "", hash.rounds) ||
        hash.rounds < 4 || parts[2].size() != kSaltCharacters + kHashCharacters ||
        !std::ranges::all_of(parts[2], of_alphabet)) {
        return damaged_hash("$2b$COST$ and 53 characters");
    }
    if (hash.rounds > kBcryptCostMax) {
        return costly_hash("bcrypt may have a cost of 14 at most");
    }
    hash.salt = text.substr(0, text.size() - kHashCharacters);
    hash.hash = text.substr(hash.salt.size());
    return hash;
}

Result<PasswordHash> read_argon2(const HashParts& parts) {
    PasswordHash hash;
    hash.kind = parts[0] == "argon2i" ? HashKind::kArgon2i : HashKind::kArgon2id;
    HashParts costs = read_salt_and_hash(parts, 5, hash) ? split_hash_text(parts[2], ',')  //
                                                         : HashParts();
    std::ranges::sort(costs);  // libraries differ in their order
    if (costs.size() != 3 || parts[1] != "v=19" || hash.salt.size() < 8 ||
        !read_cost(costs[0], "m=", hash.memory) || !read_cost(costs[1], "p=", hash.lanes) ||
        !read_cost(costs[2], "t=", hash.rounds) || hash.memory < 8 * hash.lanes) {
        return damaged_hash("$argon2id$v=19$m=KIB,t=PASSES,p=LANES$SALT$HASH");
    }
    if (hash.memory > kArgon2KibMax || hash.memory * hash.rounds > kArgon2KibOfAllPassesMax) {
        return costly_hash("Argon2 may have m=262144 (256 MiB), and m times t 1048576 at most");
    }
    return hash;
}

}  // namespace

Result<PasswordHash> parse_password_hash(std::string_view text) {
    const bool framed = text.starts_with('$') && text.size() <= kHashTextBytesMax;
    const HashParts parts = framed ? split_hash_text(text.substr(1), '$') : HashParts();
    const std::string_view name = parts.size() < 2 ? std::string_view() : parts[0];
    if (name == "scrypt") {
        return read_scrypt(parts);
    }
    if (name == "generated") {
        return read_generated(parts);
    }
    if (name == "6" || name == "7") {
        return read_mosquitto(parts);
    }
    if (name == "2a" || name == "2b" || name == "2y") {
        return read_bcrypt(parts, text);
    }
    if (name == "argon2id" || name == "argon2i") {
        return read_argon2(parts);
    }
    if (name.starts_with("pbkdf2-")) {
        return read_pbkdf2(parts);
    }
    if (const NamedDigest* digest = digest_named(name)) {
        return read_salted(parts, *digest);
    }
    return fail(
        "is none of the hashes that docs/devices/passwords.md lists: give one of those, or the "
        "password "
        "itself as \"password\"");
}

}  // namespace causeway::auth
