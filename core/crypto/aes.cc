#include "core/crypto/aes.h"

#include <openssl/evp.h>

#include <memory>
#include <vector>

namespace causeway::crypto {

std::string encrypt(const Aes128Cbc& cipher, std::string_view blocks) {
    using Bytes = std::vector<unsigned char>;
    const Bytes key(cipher.key.begin(), cipher.key.end());
    const Bytes iv(cipher.iv.begin(), cipher.iv.end());
    Bytes text(blocks.begin(), blocks.end());
    const std::unique_ptr<EVP_CIPHER_CTX, decltype(&EVP_CIPHER_CTX_free)> context(
        EVP_CIPHER_CTX_new(), EVP_CIPHER_CTX_free);
    int size = 0;
    const bool done =
        context != nullptr && key.size() == kAesBlockBytes && iv.size() == kAesBlockBytes &&
        text.size() % kAesBlockBytes == 0 &&
        EVP_EncryptInit_ex(context.get(), EVP_aes_128_cbc(), nullptr, key.data(), iv.data()) == 1 &&
        EVP_EncryptUpdate(context.get(), text.data(), &size, text.data(),
                          static_cast<int>(text.size())) == 1;
    return done ? std::string(text.begin(), text.begin() + size) : std::string();
}

}  // namespace causeway::crypto
