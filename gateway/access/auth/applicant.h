// Who asks for a certificate, and whether it may have one (docs/devices/certificates.md). All doors
// make an Applicant of what a client has shown, and the same checks decide at its login and at each
// request. Pure; any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "gateway/access/auth/admit.h"
#include "gateway/access/auth/authenticate.h"

namespace causeway::auth {

// With this in front of its key as the user name, a device gives its one-time secret as a password.
inline constexpr std::string_view kEnrolUserPrefix = "$enrol/";

struct Applicant {
    enum class Kind : std::uint8_t {
        kSecret,   // It has shown a one-time secret.
        kFactory,  // It has shown a certificate of one of the product's factory CAs.
        kClaim,    // It has shown a claim certificate.
        kDevice,   // It has shown a certificate that is meant for logging in.
    };

    Kind kind{};
    std::string product;
    std::string name{};  // kClaim: empty until a request names the device
    // kSecret: hash_of_enrolment_secret(). Otherwise the fingerprint of its certificate.
    std::string credential{};
    std::string subject{};      // of its certificate
    std::string factory_ca{};   // kFactory: the fingerprint of that CA
    bool names_device = false;  // kDevice: as in ShownCertificate
    bool enrolled = false;      // the same

    [[nodiscard]] std::string key() const { return product + "/" + name; }
};

// Why a request gets no certificate. It is told to the device.
struct EnrolmentRefusal {
    int status = 0;         // as in HTTP
    std::string_view code;  // a literal
    std::string text;

    // Whether the same request may succeed in a moment.
    [[nodiscard]] bool is_temporary() const { return status == 429 || status == 503; }
};
using MaybeRefusal = std::optional<EnrolmentRefusal>;

// `key` may be anything; a wrong one gives an applicant that is refused like a wrong secret.
[[nodiscard]] Applicant secret_applicant(std::string_view key, std::string_view secret);
// nullopt: it is no claim certificate. A withdrawn or unlisted one is still a claim.
[[nodiscard]] std::optional<Applicant> claim_applicant(const Certificate& certificate,
                                                       const Catalogue& catalogue);
// nullopt: no product lists one of its CAs, or it names no device of such a product. Of several
// products that list the CA of a certificate with a plain CN, only `preferred_product` counts.
[[nodiscard]] std::optional<Applicant> factory_applicant(const Certificate& certificate,
                                                         const Catalogue& catalogue,
                                                         std::string_view preferred_product);
// The device `key`, which would log in with this certificate.
[[nodiscard]] Applicant device_applicant(const Certificate& certificate, std::string_view key);

// The applicant that a client which connects is, because it cannot log in: it shows a claim, an
// ended certificate of the hub, a one-time secret, or a factory certificate that leads to no
// device's key. nullopt: it is to be logged in. `catalogue` may be null.
[[nodiscard]] std::optional<Applicant> applicant_at_login(const Presented& presented,
                                                          const ListenerPolicy& listener,
                                                          const Catalogue* catalogue,
                                                          std::uint64_t now_s);

// What can be decided without the device's record. `host` is the client's address.
[[nodiscard]] MaybeRefusal check_applicant(const Applicant& applicant, const Catalogue& catalogue,
                                           std::string_view host, std::uint64_t now_s);

// What the registry has of the device that an applicant asks for.
struct DeviceStanding {
    const Device* device = nullptr;  // null: it has no record
    bool has_connected = false;
    bool deleted = false;  // It has no record, and its deletion bars its return.
};
// Whether the applicant may have a certificate for the key with this hash; without one, whether it
// may have any. Precondition: check_applicant() has no refusal.
[[nodiscard]] MaybeRefusal check_standing(const Applicant& applicant, const Product& product,
                                          const DeviceStanding& standing,
                                          std::optional<std::string_view> key_hash,
                                          std::uint64_t now_s);

}  // namespace causeway::auth
