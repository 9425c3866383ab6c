#include "core/keyring/key.h"

#include <openssl/evp.h>
#include <zlib.h>

#include <algorithm>
#include <memory>
#include <utility>

#include <absl/strings/ascii.h>
#include <absl/strings/escaping.h>
#include <absl/strings/str_replace.h>
#include <absl/strings/str_split.h>

#include "core/base/check.h"
#include "core/base/digits.h"
#include "core/base/encoding.h"
#include "core/crypto/crypto.h"

namespace causeway::keyring {
namespace {

// No JSON, PEM or record of a device begins with a zero byte.
constexpr std::string_view kMagic{"\0CWS", 4};
constexpr char kAsItIs = 1;
constexpr char kDeflated = 2;
constexpr std::size_t kIdBytes = 8;
constexpr std::size_t kHeadBytes = kMagic.size() + 1 + kIdBytes;
constexpr std::size_t kNonceBytes = 12;
constexpr std::size_t kTagBytes = 16;
constexpr std::size_t kDeflatedFromBytes = 4096;

const unsigned char* bytes_in(std::string_view text) {
    return reinterpret_cast<const unsigned char*>(text.data());
}
unsigned char* room_in(std::string& text) { return reinterpret_cast<unsigned char*>(text.data()); }

std::string mac(std::string_view key, std::string_view message) {
    std::string out = crypto::hmac(crypto::Digest::kSha256, key, message);
    CW_CHECK(!out.empty(), "libcrypto has no HMAC-SHA-256");
    return out;
}

// Effect: `text` is encrypted in place and `tag` is filled, or it is decrypted and `tag` checked.
bool run_gcm(bool encrypt, std::string_view key, std::string_view nonce, std::string_view bound,
             std::string& text, std::string& tag) {
    const std::unique_ptr<EVP_CIPHER_CTX, void (*)(EVP_CIPHER_CTX*)> owner(EVP_CIPHER_CTX_new(),
                                                                           EVP_CIPHER_CTX_free);
    EVP_CIPHER_CTX* cipher = owner.get();
    const auto pass_tag = [&](int way) {
        return EVP_CIPHER_CTX_ctrl(cipher, way, static_cast<int>(kTagBytes), tag.data()) == 1;
    };
    int size = 0;
    return cipher != nullptr &&
           EVP_CipherInit_ex(cipher, EVP_aes_256_gcm(), nullptr, bytes_in(key), bytes_in(nonce),
                             encrypt ? 1 : 0) == 1 &&
           EVP_CipherUpdate(cipher, nullptr, &size, bytes_in(bound),
                            static_cast<int>(bound.size())) == 1 &&
           EVP_CipherUpdate(cipher, room_in(text), &size, bytes_in(text),
                            static_cast<int>(text.size())) == 1 &&
           (encrypt || pass_tag(EVP_CTRL_GCM_SET_TAG)) &&
           EVP_CipherFinal_ex(cipher, room_in(text), &size) == 1 &&
           (!encrypt || pass_tag(EVP_CTRL_GCM_GET_TAG));
}

std::string deflated(std::string_view clear) {
    std::string out;
    ByteWriter(out).varint(clear.size());
    const std::size_t at = out.size();
    uLongf size = compressBound(clear.size());
    out.resize(at + size);
    const int status = compress(room_in(out) + at, &size, bytes_in(clear), clear.size());
    CW_CHECK(status == Z_OK, "zlib has no memory");
    out.resize(at + size);
    return out;
}

// The size is believed, because the tag has been checked.
std::optional<std::string> inflated(std::string_view body) {
    ByteReader in(body);
    uLongf size = in.varint();
    const std::string_view stream = in.rest();
    std::string clear(size, '\0');
    if (uncompress(room_in(clear), &size, bytes_in(stream), stream.size()) != Z_OK) {
        return std::nullopt;
    }
    return clear;
}

std::optional<std::string> key_bytes_of(const std::string& word) {
    if (word.size() == 2 * kKeyBytes &&
        std::all_of(word.begin(), word.end(), absl::ascii_isxdigit)) {
        return absl::HexStringToBytes(word);
    }
    std::string bytes;
    // The URL form is taken too.
    const bool read = decode_base64(absl::StrReplaceAll(word, {{"-", "+"}, {"_", "/"}}), bytes);
    return read && bytes.size() == kKeyBytes ? std::optional(bytes) : std::nullopt;
}

}  // namespace

Key::Key(std::string_view bytes)
    : id_(absl::BytesToHexString(mac(bytes, "causeway sealing id").substr(0, kIdBytes))),
      cipher_key_(mac(bytes, "causeway sealing cipher")),
      nonce_key_(mac(bytes, "causeway sealing nonce")) {}

// The nonce is a MAC of all that is sealed, so it repeats only where the whole result does.
std::string Key::seal(std::string_view place, std::string_view clear) const {
    const bool large = clear.size() >= kDeflatedFromBytes;
    std::string body = large ? deflated(clear) : std::string(clear);
    std::string head(kMagic);
    head.append(1, large ? kDeflated : kAsItIs).append(absl::HexStringToBytes(id_));
    std::string bound = head;
    ByteWriter(bound).string(place);
    const std::string nonce = mac(nonce_key_, bound + body).substr(0, kNonceBytes);
    std::string tag(kTagBytes, '\0');
    const bool done = run_gcm(true, cipher_key_, nonce, bound, body, tag);
    CW_CHECK(done, "libcrypto has no AES-256-GCM");
    return head.append(nonce).append(body).append(tag);
}

std::optional<std::string> Key::open(std::string_view place, std::string_view sealed) const {
    if (!is_sealed(sealed)) {
        return std::nullopt;
    }
    std::string bound(sealed.substr(0, kHeadBytes));
    ByteWriter(bound).string(place);
    const std::string_view rest = sealed.substr(kHeadBytes + kNonceBytes);
    std::string body(rest.substr(0, rest.size() - kTagBytes));
    std::string tag(rest.substr(body.size()));
    if (!run_gcm(false, cipher_key_, sealed.substr(kHeadBytes, kNonceBytes), bound, body, tag)) {
        return std::nullopt;
    }
    return sealed[kMagic.size()] == kDeflated ? inflated(body) : std::move(body);
}

bool is_sealed(std::string_view stored) {
    return stored.starts_with(kMagic) && stored.size() >= kHeadBytes + kNonceBytes + kTagBytes;
}

std::string key_id_of(std::string_view stored) {
    return is_sealed(stored)
               ? absl::BytesToHexString(std::string(stored.substr(kMagic.size() + 1, kIdBytes)))
               : std::string();
}

Result<std::vector<Key>> parse_keys(std::string_view text) {
    std::vector<Key> keys;
    const std::vector<std::string> lines = absl::StrSplit(std::string(text), '\n');
    for (std::size_t i = 0; i < lines.size(); ++i) {
        const std::vector<std::string> words = absl::StrSplit(
            lines[i].substr(0, lines[i].find('#')), absl::ByAnyChar(", \t\r"), absl::SkipEmpty());
        for (const std::string& word : words) {
            const auto bytes = key_bytes_of(word);
            if (!bytes) {
                return fail("line " + std::to_string(i + 1) +
                            " is no key: a key is 32 random bytes in base64, or 64 hexadecimal "
                            "digits; `causeway sealing new-key` makes one");
            }
            if (keys.size() == kKeysMax) {
                return fail("there are more than " + std::to_string(kKeysMax) +
                            " keys: keep the oldest with their backups instead");
            }
            keys.emplace_back(*bytes);
        }
    }
    if (keys.empty()) {
        return fail("there is no key in it; `causeway sealing new-key` makes one");
    }
    return keys;
}

std::string key_text(std::string_view bytes) { return to_base64(bytes); }

}  // namespace causeway::keyring
