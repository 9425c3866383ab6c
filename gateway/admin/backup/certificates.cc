#include "gateway/admin/backup/certificates.h"

#include <array>
#include <memory>

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/rand.h>

#include "core/base/encoding.h"

namespace causeway::backup {
namespace {

constexpr int kSaltBytes = 16;
constexpr int kNonceBytes = 12;
constexpr int kTagBytes = 16;
constexpr std::size_t kFrontBytes = kSaltBytes + kNonceBytes + kTagBytes;
constexpr std::uint64_t kScryptCost = 1U << 17;
constexpr std::uint64_t kScryptBytesMax = 256U << 20;

// In place. `bytes`: salt, nonce, tag, text.
bool run_cipher(std::string& bytes, std::string_view passphrase, bool encrypt) {
    auto* salt = reinterpret_cast<unsigned char*>(bytes.data());
    unsigned char* nonce = salt + kSaltBytes;
    unsigned char* tag = nonce + kNonceBytes;
    unsigned char* text = tag + kTagBytes;
    int size = static_cast<int>(bytes.size() - kFrontBytes);
    std::array<unsigned char, 32> key{};
    const std::shared_ptr<EVP_CIPHER_CTX> owner(EVP_CIPHER_CTX_new(), EVP_CIPHER_CTX_free);
    EVP_CIPHER_CTX* cipher = owner.get();
    const bool done =
        cipher != nullptr && (!encrypt || RAND_bytes(salt, kSaltBytes + kNonceBytes) == 1) &&
        EVP_PBE_scrypt(passphrase.data(), passphrase.size(), salt, kSaltBytes, kScryptCost, 8, 1,
                       kScryptBytesMax, key.data(), key.size()) == 1 &&
        EVP_CipherInit_ex(cipher, EVP_aes_256_gcm(), nullptr, key.data(), nonce, encrypt) == 1 &&
        EVP_CipherUpdate(cipher, text, &size, text, size) == 1 &&
        (encrypt || EVP_CIPHER_CTX_ctrl(cipher, EVP_CTRL_GCM_SET_TAG, kTagBytes, tag) == 1) &&
        EVP_CipherFinal_ex(cipher, text + size, &size) == 1 &&
        (!encrypt || EVP_CIPHER_CTX_ctrl(cipher, EVP_CTRL_GCM_GET_TAG, kTagBytes, tag) == 1);
    OPENSSL_cleanse(key.data(), key.size());
    return done;
}

}  // namespace

Result<std::string> seal(const Texts& files, std::string_view passphrase) {
    std::string bytes(kFrontBytes, '\0');
    ByteWriter out(bytes);
    for (const auto& [name, text] : files) {
        out.string(name);
        out.string(text);
    }
    if (bytes.size() > kTextsBytesMax || !run_cipher(bytes, passphrase, true)) {
        return fail("the certificates cannot be encrypted: they are too large, or memory is short");
    }
    return bytes;
}

Result<Texts> unseal(std::string_view sealed, std::string_view passphrase) {
    std::string bytes(sealed);
    if (bytes.size() < kFrontBytes || !run_cipher(bytes, passphrase, false)) {
        return fail("the passphrase is not the one that the certificates were encrypted with");
    }
    Texts files;
    for (ByteReader in(std::string_view{bytes}.substr(kFrontBytes)); !in.at_end();) {
        const std::string name(in.string());
        files[name] = in.string();
        if (in.failed() || !is_plain_path(name)) {
            return fail("the certificates in the backup are malformed");
        }
    }
    return files;
}

}  // namespace causeway::backup
