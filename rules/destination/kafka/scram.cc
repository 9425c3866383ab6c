#include "rules/destination/kafka/scram.h"

#include <openssl/evp.h>
#include <openssl/hmac.h>

#include <utility>
#include <vector>

#include <absl/strings/escaping.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_replace.h>
#include <absl/strings/str_split.h>

#include "core/base/concat.h"

namespace causeway::rules {
namespace {

// libcrypto's functions for one digest. `failed` stays set, so that it is looked at once.
struct ScramHashes {
    const EVP_MD* digest = nullptr;
    bool failed = false;

    static const unsigned char* in(std::string_view bytes) {
        return reinterpret_cast<const unsigned char*>(bytes.data());
    }
    std::string made_by(const auto& make) {
        std::string out(static_cast<std::size_t>(EVP_MD_get_size(digest)), '\0');
        failed = !make(reinterpret_cast<unsigned char*>(out.data())) || failed;
        return out;
    }
    std::string hash(std::string_view bytes) {
        return made_by([&](unsigned char* out) {
            return EVP_Digest(bytes.data(), bytes.size(), out, nullptr, digest, nullptr) == 1;
        });
    }
    std::string hmac(std::string_view key, std::string_view bytes) {
        return made_by([&](unsigned char* out) {
            return HMAC(digest, key.data(), static_cast<int>(key.size()), in(bytes), bytes.size(),
                        out, nullptr) != nullptr;
        });
    }
    std::string salted(std::string_view password, std::string_view salt, int iterations) {
        return made_by([&](unsigned char* out) {
            return PKCS5_PBKDF2_HMAC(password.data(), static_cast<int>(password.size()), in(salt),
                                     static_cast<int>(salt.size()), iterations, digest,
                                     EVP_MD_get_size(digest), out) == 1;
        });
    }
};

}  // namespace

ScramClient::ScramClient(ScramDigest digest, std::string_view user, std::string nonce)
    : digest_(digest),
      nonce_(std::move(nonce)),
      first_bare_(concat("n=", absl::StrReplaceAll(std::string(user), {{"=", "=3D"}, {",", "=2C"}}),
                         ",r=", nonce_)) {}

Result<std::string> ScramClient::final_message(std::string_view server_first,
                                               std::string_view password) {
    const std::vector<std::string> parts =
        absl::StrSplit(std::string(server_first), absl::MaxSplits(',', 3));
    std::string salt;
    int iterations = 0;
    if (parts.size() < 3 || !parts[0].starts_with("r=" + nonce_) || !parts[1].starts_with("s=") ||
        !absl::Base64Unescape(parts[1].substr(2), &salt) || !parts[2].starts_with("i=") ||
        !absl::SimpleAtoi(parts[2].substr(2), &iterations)) {
        return fail("the broker's challenge is not SCRAM, or not for this login");
    }
    if (iterations < kScramIterationsMin || iterations > kScramIterationsMax) {
        return fail(concat("the broker asks for ", iterations, " iterations, and only ",
                           kScramIterationsMin, " to ", kScramIterationsMax, " are taken"));
    }
    ScramHashes with{digest_ == ScramDigest::kSha256 ? EVP_sha256() : EVP_sha512()};
    const std::string without_proof = "c=biws," + parts[0];
    const std::string dialogue = concat(first_bare_, ",", server_first, ",", without_proof);
    const std::string salted = with.salted(password, salt, iterations);
    const std::string client_key = with.hmac(salted, "Client Key");
    std::string proof = with.hmac(with.hash(client_key), dialogue);
    for (std::size_t i = 0; i < proof.size(); ++i) {
        proof[i] = static_cast<char>(proof[i] ^ client_key[i]);
    }
    server_proof_ = "v=" + absl::Base64Escape(with.hmac(with.hmac(salted, "Server Key"), dialogue));
    if (with.failed) {
        return fail("OpenSSL does not compute SCRAM here");
    }
    return without_proof + ",p=" + absl::Base64Escape(proof);
}

bool ScramClient::proves_server(std::string_view server_final) const {
    return !server_proof_.empty() &&
           server_final.substr(0, server_final.find(',')) == server_proof_;
}

}  // namespace causeway::rules
