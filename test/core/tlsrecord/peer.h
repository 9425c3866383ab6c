// A client's end of the records, written a second time from the RFCs and sharing no code with
// core/tlsrecord. It seals whatever it is told to, also what no client may send.
#pragma once

#include <openssl/evp.h>
#include <openssl/hmac.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <ostream>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/check.h"
#include "core/tlsrecord/record_layer.h"

namespace causeway::tlsrecord {

inline constexpr Suite kSuites[] = {{Version::kTls13, Aead::kAes128Gcm, Hash::kSha256},
                                    {Version::kTls13, Aead::kAes256Gcm, Hash::kSha384},
                                    {Version::kTls13, Aead::kChaCha20Poly1305, Hash::kSha256},
                                    {Version::kTls12, Aead::kAes128Gcm, Hash::kSha256},
                                    {Version::kTls12, Aead::kAes256Gcm, Hash::kSha384},
                                    {Version::kTls12, Aead::kChaCha20Poly1305, Hash::kSha256}};
inline constexpr int kAlertType = 21;
inline constexpr int kHandshakeType = 22;
inline constexpr int kDataType = 23;

inline std::string big_endian(std::uint64_t number, int size) {
    std::string bytes;
    while (size-- > 0) {
        bytes += static_cast<char>(number >> (8 * size));
    }
    return bytes;
}

inline unsigned char* raw(std::string& bytes) {
    return reinterpret_cast<unsigned char*>(bytes.data());
}

inline std::string hmac(Hash hash, std::string key, std::string text) {
    std::string mac(hash_bytes(hash), '\0');
    CW_CHECK(HMAC(hash == Hash::kSha256 ? EVP_sha256() : EVP_sha384(), key.data(),
                  static_cast<int>(key.size()), raw(text), text.size(), raw(mac),
                  nullptr) != nullptr);
    return mac;
}

struct Plain {
    int type = 0;
    std::string bytes;
    bool operator==(const Plain&) const = default;
    friend std::ostream& operator<<(std::ostream& to, const Plain& plain) {
        to << "type " << plain.type << ":";
        for (const char byte : plain.bytes.substr(0, 8)) {
            to << ' ' << int{byte};
        }
        return to;
    }
};

// One direction.
struct Flow {
    Suite suite;
    std::string secret;
    std::string key;
    std::string iv;
    std::uint64_t sequence = 0;

    [[nodiscard]] bool tls13() const { return suite.version == Version::kTls13; }
    [[nodiscard]] std::string expand(const std::string& label, std::size_t size) const {
        const std::string info = big_endian(size, 2) + big_endian(6 + label.size(), 1) + "tls13 " +
                                 label + big_endian(1, 2);  // no context, and the first block
        return hmac(suite.hash, secret, info).substr(0, size);
    }
    void set_secret(std::string next) {
        secret = std::move(next);
        key = expand("key", key_bytes(suite.aead));
        iv = expand("iv", 12);
    }
    void update() {
        set_secret(expand("traffic upd", secret.size()));
        sequence = 0;
    }

    std::string seal(int type, std::string text, std::size_t padding = 0) {
        if (tls13()) {
            text += static_cast<char>(std::exchange(type, kDataType));
            text.append(padding, '\0');
        }
        const std::string carried = iv.size() == 4 ? big_endian(sequence + 1000, 8) : "";
        const std::string header = big_endian(type, 1) + big_endian(0x0303, 2) +
                                   big_endian(carried.size() + text.size() + 16, 2);
        std::string tag(16, '\0');
        CW_CHECK(crypt(true, header, carried, text, tag));
        return header + carried + text + tag;
    }

    // Takes the first record off `bytes`. Nothing: it is not whole or not authentic.
    std::optional<Plain> open(std::string_view& bytes) {
        const std::size_t text_at = 5 + 12 - iv.size();
        if (bytes.size() < 5) {
            return std::nullopt;
        }
        const std::size_t size =
            5U + 256U * static_cast<std::uint8_t>(bytes[3]) + static_cast<std::uint8_t>(bytes[4]);
        if (bytes.size() < size || size < text_at + 16 + (tls13() ? 1 : 0)) {
            return std::nullopt;
        }
        const std::string record(bytes.substr(0, size));
        bytes.remove_prefix(size);
        Plain plain{record[0], record.substr(text_at, size - text_at - 16)};
        std::string tag = record.substr(size - 16);
        if (!crypt(false, record.substr(0, 5), record.substr(5, text_at - 5), plain.bytes, tag)) {
            return std::nullopt;
        }
        if (tls13()) {
            plain.type = static_cast<std::uint8_t>(plain.bytes.back());
            plain.bytes.pop_back();
        }
        return plain;
    }

    bool crypt(bool encrypt, const std::string& header, const std::string& carried,
               std::string& text, std::string& tag) {
        const std::string number = big_endian(sequence++, 8);
        std::string nonce = iv + carried;
        for (std::size_t i = 0; carried.empty() && i < 8; ++i) {
            nonce[4 + i] = static_cast<char>(nonce[4 + i] ^ number[i]);
        }
        std::string associated =
            tls13() ? header : number + header.substr(0, 3) + big_endian(text.size(), 2);
        const EVP_CIPHER* ciphers[] = {EVP_aes_128_gcm(), EVP_aes_256_gcm(),
                                       EVP_chacha20_poly1305()};
        const std::unique_ptr<EVP_CIPHER_CTX, void (*)(EVP_CIPHER_CTX*)> owned(EVP_CIPHER_CTX_new(),
                                                                               EVP_CIPHER_CTX_free);
        EVP_CIPHER_CTX* with = owned.get();
        int size = 0;
        EVP_CipherInit(with, ciphers[static_cast<int>(suite.aead)], raw(key), raw(nonce),
                       encrypt ? 1 : 0);
        EVP_CipherUpdate(with, nullptr, &size, raw(associated),
                         static_cast<int>(associated.size()));
        EVP_CipherUpdate(with, raw(text), &size, raw(text), static_cast<int>(text.size()));
        if (!encrypt) {
            EVP_CIPHER_CTX_ctrl(with, EVP_CTRL_AEAD_SET_TAG, 16, tag.data());
        }
        return EVP_CipherFinal(with, raw(text), &size) == 1 &&
               (!encrypt || EVP_CIPHER_CTX_ctrl(with, EVP_CTRL_AEAD_GET_TAG, 16, tag.data()) == 1);
    }
};

struct Peer {
    // TLS 1.3: the two traffic secrets. TLS 1.2: the master secret, and the client's random with
    // the server's behind it.
    Peer(Suite suite, std::string one, std::string two)
        : first(std::move(one)), second(std::move(two)) {
        up.suite = down.suite = suite;
        if (up.tls13()) {
            up.set_secret(first);
            down.set_secret(second);
            return;
        }
        const std::string seed = "key expansion" + second.substr(32) + second.substr(0, 32);
        std::string block;
        for (std::string link = seed; block.size() < 88;) {
            link = hmac(suite.hash, first, link);
            block += hmac(suite.hash, first, link + seed);
        }
        const std::size_t key = key_bytes(suite.aead);
        const std::size_t iv = suite.aead == Aead::kChaCha20Poly1305 ? 12 : 4;
        up.key = block.substr(0, key);
        down.key = block.substr(key, key);
        up.iv = block.substr(2 * key, iv);
        down.iv = block.substr(2 * key + iv, iv);
    }

    // With made-up secrets, after one record each way.
    static Peer after_handshake(Suite suite) {
        const std::size_t size = hash_bytes(suite.hash);
        Peer peer = suite.version == Version::kTls13
                        ? Peer(suite, std::string(size, 'c'), std::string(size, 's'))
                        : Peer(suite, std::string(48, 'm'), std::string(32, 'c').append(32, 's'));
        peer.up.sequence = 1;
        peer.last_sent = peer.down.seal(kHandshakeType, "the end of the handshake");
        return peer;
    }

    // Refers to this peer.
    [[nodiscard]] Handshake handshake() const {
        Handshake made;
        made.suite = up.suite;
        if (up.tls13()) {
            made.client_secret = first;
            made.server_secret = second;
        } else {
            made.master_secret = first;
            made.client_random = std::string_view{second}.substr(0, 32);
            made.server_random = std::string_view{second}.substr(32);
        }
        made.received_count = up.sequence;
        made.sent_count = down.sequence;
        made.last_sent = last_sent;
        return made;
    }

    // All records of the server, which must be whole and authentic. It follows their key updates.
    std::vector<Plain> read(std::string_view bytes) {
        std::vector<Plain> all;
        while (!bytes.empty()) {
            const std::optional<Plain> one = down.open(bytes);
            CW_CHECK(one.has_value());
            if (down.tls13() && one->type == kHandshakeType && one->bytes.starts_with('\x18')) {
                down.update();
            }
            all.push_back(*one);
        }
        return all;
    }

    std::string first;
    std::string second;
    std::string last_sent;
    Flow up;
    Flow down;
};

inline std::string key_update(int request) {
    return big_endian(0x18000001, 4) + big_endian(request, 1);
}

}  // namespace causeway::tlsrecord
