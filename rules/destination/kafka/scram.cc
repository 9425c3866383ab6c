#include "rules/destination/kafka/scram.h"

#include <utility>
#include <vector>

#include <absl/strings/numbers.h>
#include <absl/strings/str_replace.h>
#include <absl/strings/str_split.h>

#include "core/base/concat.h"
#include "core/base/digits.h"
#include "core/crypto/crypto.h"

namespace causeway::rules {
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
        !decode_base64(parts[1].substr(2), salt) || !parts[2].starts_with("i=") ||
        !absl::SimpleAtoi(parts[2].substr(2), &iterations)) {
        return fail("the broker's challenge is not SCRAM, or not for this login");
    }
    if (iterations < kScramIterationsMin || iterations > kScramIterationsMax) {
        return fail(concat("the broker asks for ", iterations, " iterations, and only ",
                           kScramIterationsMin, " to ", kScramIterationsMax, " are taken"));
    }
    const auto with =
        digest_ == ScramDigest::kSha256 ? crypto::Digest::kSha256 : crypto::Digest::kSha512;
    const std::string without_proof = "c=biws," + parts[0];
    const std::string dialogue = concat(first_bare_, ",", server_first, ",", without_proof);
    const std::string salted = crypto::pbkdf2(password, salt, iterations, with);
    const std::string client_key = crypto::hmac(with, salted, "Client Key");
    std::string proof = crypto::hmac(with, crypto::hash(with, client_key), dialogue);
    if (salted.empty() || client_key.empty() || proof.empty()) {
        return fail("OpenSSL does not compute SCRAM here");
    }
    for (std::size_t i = 0; i < proof.size(); ++i) {
        proof[i] = static_cast<char>(proof[i] ^ client_key[i]);
    }
    server_proof_ =
        "v=" + to_base64(crypto::hmac(with, crypto::hmac(with, salted, "Server Key"), dialogue));
    return without_proof + ",p=" + to_base64(proof);
}

bool ScramClient::proves_server(std::string_view server_final) const {
    return !server_proof_.empty() &&
           server_final.substr(0, server_final.find(',')) == server_proof_;
}

}  // namespace causeway::rules
