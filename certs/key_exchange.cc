#include "certs/key_exchange.h"

#include <openssl/evp.h>
#include <openssl/ssl.h>

#include <algorithm>
#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "core/base/encoding.h"

namespace causeway::certs {
namespace {

// The numbers of «RFC 8446» §4.2.7.
using NamedGroups = std::array<std::uint16_t, 2>;
constexpr NamedGroups kX25519AndP256 = {29, 23};
constexpr NamedGroups kP384AndP521 = {24, 25};
constexpr int kP384SecurityBits = 192;
#if OPENSSL_VERSION_PREREQ(3, 5)
constexpr const char* kCheapGroups = "X25519MLKEM768:X25519:P-256";
#else
constexpr const char* kCheapGroups = "X25519:P-256";
#endif

// Whether the extension supported_groups or key_share of the ClientHello has one of `groups`.
bool hello_names_any(SSL* ssl, unsigned extension, const NamedGroups& groups) {
    const unsigned char* data = nullptr;
    std::size_t size = 0;
    if (SSL_client_hello_get0_ext(ssl, extension, &data, &size) != 1) {
        return false;
    }
    ByteReader list({reinterpret_cast<const char*>(data), size});
    list.u16();  // OpenSSL checks the size of the list.
    while (!list.at_end()) {
        if (std::ranges::count(groups, std::byteswap(list.u16())) != 0) {
            return true;
        }
        if (extension == TLSEXT_TYPE_key_share) {
            list.raw(std::byteswap(list.u16()));
        }
    }
    return false;
}

}  // namespace

void prefer_cheap_key_exchange(SSL* ssl) {
    const EVP_PKEY* own_key = SSL_get_privatekey(ssl);
    // DTLS 1.2 ignores the keys of a hello, and needs the group of the client's certificate.
    if (SSL_is_dtls(ssl) == 0 && hello_names_any(ssl, TLSEXT_TYPE_key_share, kP384AndP521) &&
        hello_names_any(ssl, TLSEXT_TYPE_supported_groups, kX25519AndP256) && own_key != nullptr &&
        EVP_PKEY_get_security_bits(own_key) < kP384SecurityBits) {
        SSL_set1_groups_list(ssl, kCheapGroups);
    }
}

}  // namespace causeway::certs
