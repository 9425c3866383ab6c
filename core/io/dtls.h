// What must be read of DTLS 1.2 beside OpenSSL: a ClientHello, before its address has any state,
// and the identity of a pre-shared key, before the key is known. Pure, but for accept_datagrams().
// Source: «RFC 6347» §4.1 and §4.2.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

struct ssl_ctx_st;

namespace causeway::io {

// The size limit of a datagram. With its headers it fits the minimum MTU of IPv6.
inline constexpr std::size_t kDatagramBytes = 1'200;

// Effect: sessions of this context begin with a ClientHello whose cookie the caller has checked.
void accept_datagrams(ssl_ctx_st* context);

// Takes one whole DTLS record off the front of `datagram`. Empty: there is none.
[[nodiscard]] std::string_view take_dtls_record(std::string_view& datagram);

struct DtlsHello {
    std::string_view record;
    std::string_view random;
    std::string_view cookie;
};
// Nothing: the datagram does not begin with the first fragment of a ClientHello.
[[nodiscard]] std::optional<DtlsHello> read_dtls_hello(std::string_view datagram);
[[nodiscard]] std::string hello_verify_request(const DtlsHello& hello, std::string_view cookie);

// The PSK identity of the datagram's ClientKeyExchange; nullopt if it has none.
[[nodiscard]] std::optional<std::string_view> dtls_psk_identity(std::string_view datagram);
// Whether the datagram has a handshake record under the new keys, which can only be a Finished.
[[nodiscard]] bool has_dtls_finished(std::string_view datagram);
// The fatal alert decrypt_error, in the clear.
[[nodiscard]] std::string_view dtls_decrypt_error();

}  // namespace causeway::io
