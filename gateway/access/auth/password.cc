// Makes and verifies hashes. password_text.cc reads their texts.
#include "gateway/access/auth/password.h"

#include <argon2.h>
#include <crypt.h>
#include <openssl/evp.h>

#include <algorithm>
#include <memory>

#include "core/base/digits.h"
#include "core/crypto/crypto.h"

namespace causeway::auth {
namespace {

constexpr std::string_view kGeneratedPrefix = "cwp_";
constexpr std::uint64_t kQuickIterationsMax = 256;  // mosquitto 2.0 makes 101
constexpr std::size_t kBcryptPasswordBytesMax = 72;

unsigned char* writable(std::string& bytes) {
    return reinterpret_cast<unsigned char*>(bytes.data());
}

const unsigned char* readable(std::string_view bytes) {
    return reinterpret_cast<const unsigned char*>(bytes.data());
}

std::string unpadded(std::string_view bytes) {
    std::string text = to_base64(bytes);
    text.erase(text.find_last_not_of('=') + 1);
    return text;
}

std::string salt_and_hash_text(std::string_view salt, std::string_view hash) {
    return "$" + unpadded(salt) + "$" + unpadded(hash);
}

std::string digest_in_text(std::string_view digest) {
    return std::string(digest == "sha" ? "sha1" : digest);
}

// Each of these returns an empty string when its library fails, and that equals nothing.

std::string compute_scrypt(const PasswordHash& hash, std::string_view password) {
    constexpr std::uint64_t kAllowance = std::uint64_t{68} << 20;  // a little above what may be
    std::string out(32, '\0');
    const int ok = EVP_PBE_scrypt(password.data(), password.size(), readable(hash.salt),
                                  hash.salt.size(), std::uint64_t{1} << hash.rounds, hash.memory,
                                  hash.lanes, kAllowance, writable(out), out.size());
    return ok == 1 ? out : std::string();
}

std::string compute_digest(const char* digest, const std::string& input) {
    std::string out(EVP_MAX_MD_SIZE, '\0');
    std::size_t size = 0;
    const int ok =
        EVP_Q_digest(nullptr, digest, nullptr, input.data(), input.size(), writable(out), &size);
    out.resize(ok == 1 ? size : 0);
    return out;
}

std::string compute_pbkdf2(const PasswordHash& hash, std::string_view password) {
    std::string out(hash.hash.size(), '\0');
    const EVP_MD* digest = EVP_get_digestbyname(hash.digest);
    const bool ok =
        digest != nullptr &&
        PKCS5_PBKDF2_HMAC(password.data(), static_cast<int>(password.size()), readable(hash.salt),
                          static_cast<int>(hash.salt.size()), static_cast<int>(hash.rounds), digest,
                          static_cast<int>(out.size()), writable(out)) == 1;
    return ok ? out : std::string();
}

std::string compute_bcrypt(const PasswordHash& hash, std::string_view password) {
    if (password.find('\0') != std::string_view::npos) {
        return {};  // the library would take what is before it for the password
    }
    const std::string used(password.substr(0, kBcryptPasswordBytesMax));
    const auto scratch = std::make_unique<crypt_data>();
    const char* made = crypt_rn(used.c_str(), hash.salt.c_str(), scratch.get(), sizeof(crypt_data));
    const std::string_view text = made == nullptr ? "" : made;
    return std::string(text.substr(std::min(text.size(), hash.salt.size())));
}

std::string compute_argon2(const PasswordHash& hash, std::string password) {
    std::string salt = hash.salt;
    std::string out(hash.hash.size(), '\0');
    argon2_context context{};
    context.out = writable(out);
    context.outlen = static_cast<std::uint32_t>(out.size());
    context.pwd = writable(password);
    context.pwdlen = static_cast<std::uint32_t>(password.size());
    context.salt = writable(salt);
    context.saltlen = static_cast<std::uint32_t>(salt.size());
    context.t_cost = static_cast<std::uint32_t>(hash.rounds);
    context.m_cost = static_cast<std::uint32_t>(hash.memory);
    context.lanes = static_cast<std::uint32_t>(hash.lanes);
    context.threads = 1;  // argon2_verify() would start one for each lane
    context.version = ARGON2_VERSION_13;
    const argon2_type type = hash.kind == PasswordHash::Kind::kArgon2i ? Argon2_i : Argon2_id;
    return argon2_ctx(&context, type) == ARGON2_OK ? out : std::string();
}

std::string compute_hash(const PasswordHash& hash, std::string_view password) {
    switch (hash.kind) {
        case PasswordHash::Kind::kScrypt:
            return compute_scrypt(hash, password);
        case PasswordHash::Kind::kGenerated:
            return looks_generated(password) ? crypto::sha256(password) : std::string();
        case PasswordHash::Kind::kSaltFirst:
            return compute_digest(hash.digest, hash.salt + std::string(password));
        case PasswordHash::Kind::kSaltLast:
            return compute_digest(hash.digest, std::string(password) + hash.salt);
        case PasswordHash::Kind::kPbkdf2:
            return compute_pbkdf2(hash, password);
        case PasswordHash::Kind::kBcrypt:
            return compute_bcrypt(hash, password);
        case PasswordHash::Kind::kArgon2i:
        case PasswordHash::Kind::kArgon2id:
            return compute_argon2(hash, std::string(password));
    }
    return {};
}

std::uint64_t scrypt_rounds_of(PasswordCost cost) { return cost == PasswordCost::kFull ? 14 : 10; }

// Returns the parameters of our own hashes, without a salt.
PasswordHash scrypt_of(PasswordCost cost) {
    PasswordHash hash;
    hash.rounds = scrypt_rounds_of(cost);
    hash.memory = 8;
    hash.lanes = 1;
    return hash;
}

}  // namespace

bool PasswordHash::is_quick() const {
    return kind == Kind::kGenerated || kind == Kind::kSaltFirst || kind == Kind::kSaltLast ||
           (kind == Kind::kPbkdf2 && rounds <= kQuickIterationsMax);
}

std::uint64_t PasswordHash::verify_us() const {
    if (is_quick()) {
        return 0;
    }
    if (kind == Kind::kScrypt) {
        return ((memory * lanes) << rounds) * 3 / 8;
    }
    if (kind == Kind::kBcrypt) {
        return std::uint64_t{50} << rounds;
    }
    return kind == Kind::kPbkdf2 ? rounds / 2 : memory * rounds;
}

std::uint64_t verify_us_of(PasswordCost cost) {
    return cost == PasswordCost::kNone ? 0 : scrypt_of(cost).verify_us();
}

bool verify_password(const PasswordHash& hash, std::string_view password) {
    return crypto::equal_secrets(compute_hash(hash, password), hash.hash);
}

std::optional<PasswordCost> password_cost_of(std::string_view name) {
    if (name == "full") {
        return PasswordCost::kFull;
    }
    if (name == "light") {
        return PasswordCost::kLight;
    }
    return name == "none" ? std::optional(PasswordCost::kNone) : std::nullopt;
}

bool has_cost(const PasswordHash& hash, PasswordCost cost) {
    return cost == PasswordCost::kNone
               ? hash.kind == PasswordHash::Kind::kSaltFirst
               : hash.kind == PasswordHash::Kind::kScrypt && hash.rounds == scrypt_rounds_of(cost);
}

std::string hash_password(std::string_view password, std::string_view salt, PasswordCost cost) {
    if (cost == PasswordCost::kNone) {
        return salted_hash_text("sha256", SaltPosition::kPrefix, salt,
                                crypto::sha256(std::string(salt).append(password)));
    }
    PasswordHash hash = scrypt_of(cost);
    hash.salt = salt;
    return "$scrypt$ln=" + std::to_string(hash.rounds) + ",r=8,p=1" +
           salt_and_hash_text(salt, compute_scrypt(hash, password));
}

std::string generated_password(std::string_view random) {
    return std::string(kGeneratedPrefix) + to_base64url(random);
}

std::string hash_generated_password(std::string_view password) {
    return "$generated$" + unpadded(crypto::sha256(password));
}

bool looks_generated(std::string_view password) {
    return password.starts_with(kGeneratedPrefix) &&
           password.size() == kGeneratedPrefix.size() + kGeneratedPasswordRandomBytes / 3 * 4;
}

std::string salted_hash_text(std::string_view digest, SaltPosition position, std::string_view salt,
                             std::string_view hash) {
    return "$" + digest_in_text(digest) +
           (position == SaltPosition::kPrefix ? "$prefix" : "$suffix") +
           salt_and_hash_text(salt, hash);
}

std::string pbkdf2_hash_text(std::string_view digest, std::uint64_t iterations,
                             std::string_view salt, std::string_view hash) {
    return "$pbkdf2-" + digest_in_text(digest) + "$i=" + std::to_string(iterations) +
           salt_and_hash_text(salt, hash);
}

}  // namespace causeway::auth
