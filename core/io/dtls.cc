#include "core/io/dtls.h"

#include <openssl/ssl.h>

#include <cstdint>

#include "core/base/encoding.h"

namespace causeway::io {
namespace {

// A record: type, version (2), epoch (2), number (6), size (2).
constexpr std::size_t kDtlsRecordHead = 13;
constexpr char kDtlsHandshake = 22;

bool is_handshake_of_epoch(std::string_view record, std::size_t epoch) {
    return !record.empty() && record[0] == kDtlsHandshake &&
           from_big_endian(record.substr(3, 2)) == epoch;
}

// A message: type, size (3), number (2), offset (3) and size (3) of the fragment. Returns the first
// fragment of the record's message of this type; empty: it has none.
std::string_view first_fragment(std::string_view record, std::uint8_t type) {
    ByteReader in(is_handshake_of_epoch(record, 0) ? record.substr(kDtlsRecordHead) : "");
    while (!in.at_end()) {
        const bool is_wanted = in.u8() == type;
        in.raw(5);
        const std::size_t offset = from_big_endian(in.raw(3));
        const std::string_view fragment = in.raw(from_big_endian(in.raw(3)));
        if (is_wanted && offset == 0) {
            return fragment;
        }
    }
    return {};
}

}  // namespace

void accept_datagrams(ssl_ctx_st* context) {
    SSL_CTX_set_cookie_verify_cb(context, [](SSL*, const unsigned char*, unsigned) { return 1; });
}

std::string_view take_dtls_record(std::string_view& datagram) {
    const std::size_t size =
        kDtlsRecordHead +
        (datagram.size() < kDtlsRecordHead ? 0 : from_big_endian(datagram.substr(11, 2)));
    const std::string_view record = datagram.substr(0, size <= datagram.size() ? size : 0);
    datagram.remove_prefix(record.size());
    return record;
}

std::optional<DtlsHello> read_dtls_hello(std::string_view datagram) {
    constexpr std::uint8_t kClientHello = 1;
    constexpr std::size_t kRandomBytes = 32;
    DtlsHello hello;
    hello.record = take_dtls_record(datagram);
    ByteReader in(first_fragment(hello.record, kClientHello));
    in.raw(2);  // its version
    hello.random = in.raw(kRandomBytes);
    in.raw(in.u8());  // the id of a session
    hello.cookie = in.raw(in.u8());
    return in.failed() ? std::nullopt : std::optional(hello);
}

// It has the version 1.0 whatever is spoken later, and the number of the hello's record.
std::string hello_verify_request(const DtlsHello& hello, std::string_view cookie) {
    constexpr std::string_view kVersion = "\xFE\xFF";
    const auto size = static_cast<char>(kVersion.size() + 1 + cookie.size());
    std::string out(1, kDtlsHandshake);
    out.append(kVersion).append(hello.record.substr(3, 8));
    out.append({0, static_cast<char>(12 + size)});
    out.append({3, 0, 0, size, 0, 0, 0, 0, 0, 0, 0, size});
    out.append(kVersion).append(1, static_cast<char>(cookie.size())).append(cookie);
    return out;
}

std::optional<std::string_view> dtls_psk_identity(std::string_view datagram) {
    constexpr std::uint8_t kClientKeyExchange = 16;
    for (auto record = take_dtls_record(datagram); !record.empty();
         record = take_dtls_record(datagram)) {
        ByteReader in(first_fragment(record, kClientKeyExchange));
        const std::string_view identity = in.raw(from_big_endian(in.raw(2)));
        if (!in.failed()) {
            return identity;
        }
    }
    return std::nullopt;
}

bool has_dtls_finished(std::string_view datagram) {
    std::string_view record = take_dtls_record(datagram);
    while (!record.empty() && !is_handshake_of_epoch(record, 1)) {
        record = take_dtls_record(datagram);
    }
    return !record.empty();
}

// Its number is above those of any handshake, so that it is not taken for a repeat.
std::string_view dtls_decrypt_error() {
    return {"\x15\xFE\xFD\0\0\0\0\0\0\x01\0\0\x02\x02\x33", kDtlsRecordHead + 2};
}

}  // namespace causeway::io
