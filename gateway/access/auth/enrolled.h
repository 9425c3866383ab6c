// What the registry keeps about enrolment: a product's rules for it, and the certificates that the
// hub has issued to a device (docs/devices/certificates.md). Pure; any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/encoding.h"
#include "gateway/access/auth/credential.h"

namespace causeway::auth {

// The key "enrolment" of a product.
struct EnrolmentRules {
    static constexpr std::size_t kFingerprintsMax = 16;  // of CAs, and of claims

    bool enabled = false;
    // A factory or claim certificate may add a device that the registry does not have.
    bool create = false;
    std::uint32_t days = 365;  // for which an issued certificate is valid
    // For how long after its end a device's current certificate may still renew itself.
    std::uint32_t renew_after_end_days = 0;
    std::vector<std::string> factory_cas;  // SHA-256 fingerprints of the CAs' certificates
    std::vector<Credential> claims;        // SHA-256 fingerprints; one that has ended is withdrawn
    std::uint32_t claim_rate_max = 10;     // requests a second, for each claim on each node
    // For AWS's provisioning by claim.
    std::string template_name;                    // empty: any
    std::string name_parameter = "SerialNumber";  // the parameter that has the device's name
    std::string name_prefix;                      // stands in front of that parameter's value
    std::vector<std::pair<std::string, std::string>> device_configuration;

    friend bool operator==(const EnrolmentRules&, const EnrolmentRules&) = default;
};

struct IssuedCertificate {
    enum class State : std::uint8_t {
        kPending,   // It was handed out, and has not connected yet.
        kCurrent,   // It has connected.
        kReplaced,  // A later one has connected, or too many later ones are pending.
        kRevoked,
    };

    std::string serial;       // lower-case hexadecimal, as the next two
    std::string fingerprint;  // SHA-256 of the DER
    std::string issuer;       // the id of the issuing CA
    // In seconds since 1970.
    std::uint64_t begins_s = 0;
    std::uint64_t ends_s = 0;
    State state = State::kPending;
    // The hash lets a revoked key be refused. `der` is kept only while it is pending, so that a
    // repeated request gets it again.
    std::string key_hash{};
    std::string der{};

    // Whether the hub accepts it between its dates.
    [[nodiscard]] bool is_live() const { return state <= State::kCurrent; }
    friend bool operator==(const IssuedCertificate&, const IssuedCertificate&) = default;
};

// The part of a device's record that enrolment writes. An edit of the device keeps it.
struct Enrolled {
    static constexpr std::size_t kCertificatesMax = 16;

    std::vector<IssuedCertificate> certificates;  // oldest first
    Credential secret;                            // hash_of_enrolment_secret(); empty: none
    bool secret_used = false;
    // An operator has revoked its last certificate. It enrols again only with a new secret.
    bool barred = false;

    // Null: the hub has not issued it to this device, or has forgotten it.
    [[nodiscard]] const IssuedCertificate* find(std::string_view fingerprint) const;
    // The one that has connected last, else the newest pending one; null: none is live.
    [[nodiscard]] const IssuedCertificate* in_use() const;
    // Whether a certificate of another CA needs more than the device's name to log in.
    [[nodiscard]] bool supersedes_other_cas() const;
    friend bool operator==(const Enrolled&, const Enrolled&) = default;
};

[[nodiscard]] std::string hash_of_enrolment_secret(std::string_view secret);

// These are parts of records. A reader that meets other bytes has failed afterwards.
void write_issued(ByteWriter& out, const IssuedCertificate& certificate);
[[nodiscard]] IssuedCertificate read_issued(ByteReader& in);
void write_enrolled(ByteWriter& out, const Enrolled& enrolled);
[[nodiscard]] Enrolled read_enrolled(ByteReader& in);

// The issuer that signs, as the control group has it.
struct CurrentIssuer {
    std::string id;               // empty: there is none
    std::uint64_t since_s = 0;    // seconds since 1970
    std::uint32_t move_days = 0;  // within which the certificates of other issuers become due

    friend bool operator==(const CurrentIssuer&, const CurrentIssuer&) = default;
};

}  // namespace causeway::auth
