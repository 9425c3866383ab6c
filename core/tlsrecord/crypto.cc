#include "core/tlsrecord/crypto.h"

#include <openssl/core_names.h>
#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/kdf.h>

#include <climits>

#include "core/base/check.h"

namespace causeway::tlsrecord {
namespace {

const unsigned char* unsigned_bytes(std::string_view bytes) {
    return reinterpret_cast<const unsigned char*>(bytes.data());
}

unsigned char* unsigned_room(std::span<char> bytes) {
    return reinterpret_cast<unsigned char*>(bytes.data());
}

OSSL_PARAM bytes_parameter(const char* name, std::string_view bytes) {
    return OSSL_PARAM_construct_octet_string(name, const_cast<char*>(bytes.data()), bytes.size());
}

OSSL_PARAM hash_parameter(Hash hash) {
    const char* name = hash == Hash::kSha256 ? "SHA256" : "SHA384";
    return OSSL_PARAM_construct_utf8_string(OSSL_KDF_PARAM_DIGEST, const_cast<char*>(name), 0);
}

// Freeing the context wipes its copy of the secret.
bool derive(const char* algorithm, const OSSL_PARAM* parameters, std::span<char> out) {
    EVP_KDF* kdf = EVP_KDF_fetch(nullptr, algorithm, nullptr);
    EVP_KDF_CTX* context = kdf == nullptr ? nullptr : EVP_KDF_CTX_new(kdf);
    const bool done = context != nullptr &&
                      EVP_KDF_derive(context, unsigned_room(out), out.size(), parameters) == 1;
    EVP_KDF_CTX_free(context);
    EVP_KDF_free(kdf);
    return done;
}

EVP_CIPHER_CTX* make_context(const char* algorithm) {
    EVP_CIPHER* cipher = EVP_CIPHER_fetch(nullptr, algorithm, nullptr);
    EVP_CIPHER_CTX* context = cipher == nullptr ? nullptr : EVP_CIPHER_CTX_new();
    if (context != nullptr &&
        EVP_CipherInit_ex2(context, cipher, nullptr, nullptr, 1, nullptr) != 1) {
        EVP_CIPHER_CTX_free(context);
        context = nullptr;
    }
    EVP_CIPHER_free(cipher);
    return context;
}

// Without `to` the bytes are associated data.
bool take(EVP_CIPHER_CTX* context, std::string_view from, unsigned char* to) {
    CW_CHECK(from.size() <= INT_MAX);
    const int size = static_cast<int>(from.size());
    int done = 0;
    return size == 0 || (EVP_CipherUpdate(context, to, &done, unsigned_bytes(from), size) == 1 &&
                         (to == nullptr || done == size));
}

bool finish(EVP_CIPHER_CTX* context) {
    std::array<unsigned char, EVP_MAX_BLOCK_LENGTH> rest{};
    int size = 0;
    return EVP_CipherFinal_ex(context, rest.data(), &size) == 1 && size == 0;
}

}  // namespace

void wipe(std::span<char> bytes) { OPENSSL_cleanse(bytes.data(), bytes.size()); }

bool hkdf_expand(Hash hash, std::string_view secret, std::string_view info, std::span<char> out) {
    int mode = EVP_KDF_HKDF_MODE_EXPAND_ONLY;
    const OSSL_PARAM parameters[] = {
        OSSL_PARAM_construct_int(OSSL_KDF_PARAM_MODE, &mode), hash_parameter(hash),
        bytes_parameter(OSSL_KDF_PARAM_KEY, secret), bytes_parameter(OSSL_KDF_PARAM_INFO, info),
        OSSL_PARAM_construct_end()};
    return derive(OSSL_KDF_NAME_HKDF, parameters, out);
}

bool tls12_prf(Hash hash, std::string_view secret, std::string_view seed, std::span<char> out) {
    const OSSL_PARAM parameters[] = {
        hash_parameter(hash), bytes_parameter(OSSL_KDF_PARAM_SECRET, secret),
        bytes_parameter(OSSL_KDF_PARAM_SEED, seed), OSSL_PARAM_construct_end()};
    return derive(OSSL_KDF_NAME_TLS1_PRF, parameters, out);
}

Crypto::Crypto()
    : contexts_{make_context("AES-128-GCM"), make_context("AES-256-GCM"),
                make_context("ChaCha20-Poly1305")} {}

Crypto::~Crypto() {
    for (EVP_CIPHER_CTX* one : contexts_) {
        EVP_CIPHER_CTX_free(one);
    }
}

evp_cipher_ctx_st* Crypto::begin(const Sealing& with, bool encrypt) {
    CW_CHECK(with.key.size() == key_bytes(with.aead) && with.nonce.size() == kNonceBytes);
    EVP_CIPHER_CTX* cipher = context(with.aead);
    const bool begun =
        cipher != nullptr &&
        EVP_CipherInit_ex2(cipher, nullptr, unsigned_bytes(with.key), unsigned_bytes(with.nonce),
                           encrypt ? 1 : 0, nullptr) == 1 &&
        take(cipher, with.associated, nullptr);
    return begun ? cipher : nullptr;
}

bool Crypto::seal(const Sealing& with, std::span<char> text) {
    CW_CHECK(text.size() >= kTagBytes);
    const std::size_t size = text.size() - kTagBytes;
    EVP_CIPHER_CTX* cipher = begin(with, true);
    if (cipher != nullptr && take(cipher, {text.data(), size}, unsigned_room(text)) &&
        finish(cipher) &&
        EVP_CIPHER_CTX_ctrl(cipher, EVP_CTRL_AEAD_GET_TAG, kTagBytes, text.data() + size) == 1) {
        return true;
    }
    wipe(text);
    return false;
}

bool Crypto::open(const Sealing& with, std::string_view sealed, std::span<char> plain) {
    CW_CHECK(sealed.size() == plain.size() + kTagBytes);
    char* tag = const_cast<char*>(sealed.data() + plain.size());
    EVP_CIPHER_CTX* cipher = begin(with, false);
    if (cipher != nullptr && take(cipher, sealed.substr(0, plain.size()), unsigned_room(plain)) &&
        EVP_CIPHER_CTX_ctrl(cipher, EVP_CTRL_AEAD_SET_TAG, kTagBytes, tag) == 1 && finish(cipher)) {
        return true;
    }
    wipe(plain);
    return false;
}

void Crypto::forget_key(Aead aead) {
    // A whole text, since what a cipher derives from its key is replaced only by use.
    static constexpr std::array<char, kKeyBytesMax> kZeros{};
    const std::string_view zeros(kZeros.data(), kZeros.size());
    std::array<char, 1 + kTagBytes> text{};
    static_cast<void>(
        seal({aead, zeros.substr(0, key_bytes(aead)), zeros.substr(0, kNonceBytes), {}}, text));
}

}  // namespace causeway::tlsrecord
