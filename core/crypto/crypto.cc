#include "core/crypto/crypto.h"

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/rand.h>

#include <array>
#include <cstring>

#include "core/base/check.h"
#include "core/base/concat.h"
#include "core/base/digits.h"

namespace causeway::crypto {
namespace {

using Sum = std::array<unsigned char, EVP_MAX_MD_SIZE>;

const unsigned char* bytes_of(std::string_view text) {
    return reinterpret_cast<const unsigned char*>(text.data());
}

std::string text_of(const Sum& sum, std::size_t size) {
    return {reinterpret_cast<const char*>(sum.data()), size};
}

const EVP_MD* algorithm_of(Digest digest) {
    static const EVP_MD* const all[] = {EVP_md5(),    EVP_sha1(),   EVP_sha256(),
                                        EVP_sha224(), EVP_sha384(), EVP_sha512()};
    return all[static_cast<std::size_t>(digest)];
}

}  // namespace

std::string hash(Digest digest, std::string_view bytes) {
    Sum sum{};
    unsigned size = 0;
    const int done =
        EVP_Digest(bytes.data(), bytes.size(), sum.data(), &size, algorithm_of(digest), nullptr);
    return text_of(sum, done == 1 ? size : 0);
}

std::string sha256(std::string_view bytes) { return hash(Digest::kSha256, bytes); }

std::string hmac(Digest digest, std::string_view key, std::string_view message) {
    Sum sum{};
    unsigned size = 0;
    const unsigned char* made = HMAC(algorithm_of(digest), key.data(), static_cast<int>(key.size()),
                                     bytes_of(message), message.size(), sum.data(), &size);
    std::string mac = text_of(sum, made != nullptr ? size : 0);
    OPENSSL_cleanse(sum.data(), sum.size());  // It may be a key.
    return mac;
}

std::string pbkdf2(std::string_view password, std::string_view salt, std::uint32_t iterations,
                   Digest digest) {
    Sum sum{};
    const int size = EVP_MD_get_size(algorithm_of(digest));
    const int done =
        PKCS5_PBKDF2_HMAC(password.data(), static_cast<int>(password.size()), bytes_of(salt),
                          static_cast<int>(salt.size()), static_cast<int>(iterations),
                          algorithm_of(digest), size, sum.data());
    return text_of(sum, done == 1 ? size : 0);
}

std::string sigv4(std::string_view secret, std::string_view time, std::string_view scope,
                  std::string_view request) {
    std::string key = concat("AWS4", secret);
    for (std::string_view rest = scope; !rest.empty() && !key.empty();) {
        const std::string_view part = rest.substr(0, rest.find('/'));
        rest.remove_prefix(std::min(rest.size(), part.size() + 1));
        key = hmac(Digest::kSha256, key, part);
    }
    const std::string text =
        concat("AWS4-HMAC-SHA256\n", time, "\n", scope, "\n", to_hex(sha256(request)));
    return key.empty() ? key : to_hex(hmac(Digest::kSha256, key, text));
}

bool equal_secrets(std::string_view a, std::string_view b) {
    return a.size() == b.size() && !a.empty() && CRYPTO_memcmp(a.data(), b.data(), a.size()) == 0;
}

std::string random_bytes(std::size_t count) {
    std::string bytes(count, '\0');
    CW_CHECK(
        RAND_bytes(reinterpret_cast<unsigned char*>(bytes.data()), static_cast<int>(count)) == 1,
        "a system without random numbers makes no secrets");
    return bytes;
}

std::uint64_t random_number() {
    std::uint64_t number = 0;
    std::memcpy(&number, random_bytes(sizeof(number)).data(), sizeof(number));
    return number;
}

}  // namespace causeway::crypto
