// Which device a client certificate speaks for. TLS has checked its chain and dates and read it;
// here is decided what counts. Pure; any thread.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace causeway::auth {

struct Certificate {
    std::string common_name;  // empty: none, or not exactly one
    std::string subject;      // «RFC 2253»
    std::string fingerprint;  // SHA-256 of the DER, lower-case hexadecimal
    std::vector<std::string> uris;
    std::uint64_t ends_s = 0;  // its notAfter, in seconds since 1970; 0: not known
    // The fingerprints of the CAs in its verified chain; null: they are not known.
    std::shared_ptr<const std::vector<std::string>> authorities{};
    // Anybody can make a twin of a certificate with an ECDSA signature, which has another
    // fingerprint. This is the first 8 bytes of that, little-endian, with the lowest bit set; 0: none.
    std::uint64_t twin_hash = 0;
};

// The device that the certificate names itself: by the one URI "urn:causeway:device:PRODUCT/NAME"
// among its alternative names, else by a CN "PRODUCT/NAME". Empty: it names none (or several), and
// only a device whose record holds its fingerprint may use it.
[[nodiscard]] std::string named_device(const Certificate& certificate);

// What the alternative names of a device's certificate begin with; certs/cluster_trust.h explains
// the last two.
inline constexpr std::string_view kDeviceUrn = "urn:causeway:device:";
inline constexpr std::string_view kEnrolledUrn = "urn:causeway:enrolled:";
inline constexpr std::string_view kClaimUrn = "urn:causeway:claim:";
// What follows `urn` in the first alternative name that begins with it; nullopt: none does.
[[nodiscard]] std::optional<std::string_view> name_under(const Certificate& certificate,
                                                         std::string_view urn);
// Whether a running hub has issued it. It then counts only while its device's record holds it.
[[nodiscard]] inline bool is_enrolled(const Certificate& certificate) {
    return name_under(certificate, kEnrolledUrn).has_value();
}

}  // namespace causeway::auth
