#include "core/tlsrecord/direction.h"

#include <algorithm>
#include <limits>

#include "core/base/check.h"
#include "core/base/encoding.h"

namespace causeway::tlsrecord {
namespace {

constexpr std::string_view kRecordVersion = "\x03\x03";  // of TLS 1.3 too
constexpr std::size_t kSaltBytes = 4;
constexpr std::size_t kBlockBytes = 16;
// Never used, so that the number cannot wrap («RFC 8446» §5.3).
constexpr std::uint64_t kLastSequence = std::numeric_limits<std::uint64_t>::max();

void put_number(std::uint64_t number, std::span<char> to) {
    for (std::size_t i = to.size(); i-- > 0; number >>= 8U) {
        to[i] = static_cast<char>(number & 0xFFU);
    }
}

// HKDF-Expand-Label with an empty context («RFC 8446» §7.1).
bool expand_label(Hash hash, std::string_view secret, std::string_view label, std::span<char> out) {
    constexpr std::string_view kPrefix = "tls13 ";
    std::string info(2, '\0');
    put_number(out.size(), info);
    info += static_cast<char>(kPrefix.size() + label.size());
    info.append(kPrefix).append(label);
    info += '\0';
    return hkdf_expand(hash, secret, info, out);
}

}  // namespace

tl::expected<std::size_t, Alert> record_bytes(Version version, std::string_view header) {
    CW_CHECK(header.size() >= kHeaderBytes);
    if (header.substr(1, 2) != kRecordVersion) {
        return tl::unexpected(Alert::kProtocolVersion);
    }
    if (version == Version::kTls13 &&
        static_cast<ContentType>(header[0]) != ContentType::kApplicationData) {
        return tl::unexpected(Alert::kUnexpectedMessage);
    }
    const std::size_t body = from_big_endian(header.substr(3, 2));
    if (body > kBodyBytesMax) {
        return tl::unexpected(Alert::kRecordOverflow);
    }
    return kHeaderBytes + body;
}

std::size_t Direction::iv_bytes(Suite suite) {
    const bool salt = suite.version == Version::kTls12 && suite.aead != Aead::kChaCha20Poly1305;
    return salt ? kSaltBytes : kNonceBytes;
}

bool Direction::set_secret(std::string_view secret) {
    CW_CHECK(suite_.version == Version::kTls13);
    if (secret.size() != hash_bytes(suite_.hash)) {
        return false;
    }
    std::ranges::copy(secret, secret_.room(secret.size()).begin());
    return derive_key();
}

bool Direction::derive_key() {
    const std::string_view secret = secret_.view(hash_bytes(suite_.hash));
    return expand_label(suite_.hash, secret, "key", key_.room(key_bytes(suite_.aead))) &&
           expand_label(suite_.hash, secret, "iv", iv_.room(kNonceBytes));
}

void Direction::set_key(std::string_view key, std::string_view iv) {
    CW_CHECK(suite_.version == Version::kTls12);
    CW_CHECK(key.size() == key_bytes(suite_.aead) && iv.size() == iv_bytes(suite_));
    std::ranges::copy(key, key_.room(key.size()).begin());
    std::ranges::copy(iv, iv_.room(iv.size()).begin());
}

bool Direction::update() {
    const std::size_t size = hash_bytes(suite_.hash);
    Secret<kHashBytesMax> next;
    const bool updated =
        expand_label(suite_.hash, secret_.view(size), "traffic upd", next.room(size)) &&
        set_secret(next.view(size));
    sequence_ = updated ? 0 : kLastSequence;
    blocks_ = 0;
    return updated;
}

// `record` is whole, and only its header and explicit nonce are read.
Sealing Direction::sealing(std::string_view record, Nonce& nonce, Associated& associated) const {
    const std::span<char> made = nonce.room(kNonceBytes);
    const std::string_view iv = iv_.view(iv_bytes(suite_));
    if (explicit_bytes() == 0) {
        put_number(sequence_, made);
        for (std::size_t i = 0; i < kNonceBytes; ++i) {
            made[i] = static_cast<char>(made[i] ^ iv[i]);
        }
    } else {
        std::ranges::copy(iv, made.begin());
        std::ranges::copy(record.substr(kHeaderBytes, explicit_bytes()), &made[kSaltBytes]);
    }
    Sealing with{suite_.aead, key_.view(key_bytes(suite_.aead)), nonce.view(kNonceBytes),
                 record.substr(0, kHeaderBytes)};
    if (suite_.version == Version::kTls12) {
        // The number, and the header as it would be in the clear («RFC 5246» §6.2.3.3).
        put_number(sequence_, std::span(associated).first(8));
        std::ranges::copy(record.substr(0, 3), &associated[8]);
        put_number(record.size() - kHeaderBytes - explicit_bytes() - kTagBytes,
                   std::span(associated).last(2));
        with.associated = {associated.data(), associated.size()};
    }
    return with;
}

bool Direction::seal(Crypto& crypto, Content content, std::string& out) {
    CW_CHECK(content.bytes.size() <= kContentBytesMax);
    if (sequence_ == kLastSequence) {
        return false;
    }
    const bool inner_type = suite_.version == Version::kTls13;
    const std::size_t start = out.size();
    const std::size_t text_at = kHeaderBytes + explicit_bytes();
    out += static_cast<char>(inner_type ? ContentType::kApplicationData : content.type);
    out.append(kRecordVersion).append(2 + explicit_bytes(), '\0').append(content.bytes);
    if (inner_type) {
        out += static_cast<char>(content.type);
    }
    out.append(kTagBytes, '\0');
    const std::span<char> record = std::span(out).subspan(start);
    put_number(record.size() - kHeaderBytes, record.subspan(3, 2));
    put_number(explicit_nonce_, record.subspan(kHeaderBytes, explicit_bytes()));

    Nonce nonce;
    Associated associated{};
    const bool sealed = crypto.seal(sealing({record.data(), record.size()}, nonce, associated),
                                    record.subspan(text_at));
    ++sequence_;
    ++explicit_nonce_;
    blocks_ += (record.size() - text_at + kBlockBytes - 1) / kBlockBytes;
    if (!sealed) {
        out.resize(start);
    }
    return sealed;
}

tl::expected<Content, Alert> Direction::open(Crypto& crypto, std::string_view record, Room& room) {
    CW_CHECK(record.size() <= kHeaderBytes + kBodyBytesMax);
    const std::size_t text_at = kHeaderBytes + explicit_bytes();
    if (sequence_ == kLastSequence) {
        return tl::unexpected(Alert::kInternalError);
    }
    if (record.size() < text_at + kTagBytes) {
        return tl::unexpected(Alert::kBadRecordMac);
    }
    const std::span<char> plain(room.data(), record.size() - text_at - kTagBytes);
    Nonce nonce;
    Associated associated{};
    if (!crypto.open(sealing(record, nonce, associated), record.substr(text_at), plain)) {
        return tl::unexpected(Alert::kBadRecordMac);
    }
    ++sequence_;
    const std::string_view text(plain.data(), plain.size());
    if (suite_.version == Version::kTls12) {
        return Content{static_cast<ContentType>(record[0]), text};
    }
    const std::size_t type_at = text.find_last_not_of('\0');  // padding follows («RFC 8446» §5.4)
    if (type_at == std::string_view::npos) {
        return tl::unexpected(Alert::kUnexpectedMessage);
    }
    return Content{static_cast<ContentType>(text[type_at]), text.substr(0, type_at)};
}

bool Direction::follow(Crypto& crypto, std::string_view record) {
    if (record.size() < kHeaderBytes || record_bytes(suite_.version, record) != record.size()) {
        return false;
    }
    Room room;
    const auto content = open(crypto, record, room);
    wipe({room.data(), record.size() - kHeaderBytes});
    if (!content) {
        return false;
    }
    // OpenSSL counts its explicit nonces up from a random one, which the sequence number might
    // meet.
    explicit_nonce_ = from_big_endian(record.substr(kHeaderBytes, explicit_bytes())) + 1;
    return true;
}

}  // namespace causeway::tlsrecord
