#include "gateway/files/store/digests.h"

#include <openssl/md5.h>
#include <openssl/sha.h>

#include <bit>

#include "core/base/check.h"
#include "core/base/digits.h"
#include "core/base/encoding.h"

namespace causeway::files {

// The EVP interface of OpenSSL 3 cannot export or import the state of a digest.
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"

std::string digest_state_after(std::string_view state, std::uint64_t offset, std::string_view block,
                               std::uint64_t size) {
    SHA256_CTX sha256{};
    MD5_CTX md5{};
    SHA256_Init(&sha256);
    MD5_Init(&md5);
    const auto md5_words = {&md5.A, &md5.B, &md5.C, &md5.D};
    if (offset != 0) {
        CW_CHECK(state.size() == kDigestStateBytes && offset % SHA256_CBLOCK == 0);
        ByteReader in(state);
        for (SHA_LONG& word : sha256.h) {
            word = std::byteswap(in.u32());
        }
        for (MD5_LONG* word : md5_words) {
            *word = in.u32();
        }
        const std::uint64_t bits = offset * 8;
        sha256.Nl = md5.Nl = static_cast<std::uint32_t>(bits);
        sha256.Nh = md5.Nh = static_cast<std::uint32_t>(bits >> 32U);
    }
    SHA256_Update(&sha256, block.data(), block.size());
    MD5_Update(&md5, block.data(), block.size());
    std::string after;
    if (offset + block.size() == size) {
        after.resize(kDigestStateBytes);
        auto* digests = reinterpret_cast<unsigned char*>(after.data());
        SHA256_Final(digests, &sha256);
        MD5_Final(digests + SHA256_DIGEST_LENGTH, &md5);
        return after;
    }
    ByteWriter out(after);
    for (const SHA_LONG word : sha256.h) {
        out.u32(std::byteswap(word));
    }
    for (const MD5_LONG* word : md5_words) {
        out.u32(*word);
    }
    return after;
}

#pragma GCC diagnostic pop

std::string sha256_in(std::string_view state) {
    return to_hex(state.substr(0, SHA256_DIGEST_LENGTH));
}

std::string md5_in(std::string_view state) { return to_hex(state.substr(SHA256_DIGEST_LENGTH)); }

}  // namespace causeway::files
