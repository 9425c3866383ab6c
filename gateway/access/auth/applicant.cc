#include "gateway/access/auth/applicant.h"

#include <algorithm>
#include <utility>

#include "core/base/digits.h"
#include "core/crypto/crypto.h"
#include "gateway/access/auth/issuing.h"

namespace causeway::auth {
namespace {

using ApplicantKind = Applicant::Kind;

// An unknown product, an unknown device and a wrong secret have one answer.
EnrolmentRefusal wrong_secret() {
    return {401, "wrong_secret",
            "the user is not PRODUCT/NAME, or its one-time secret is wrong, used or ended; "
            "causeway device enrolment-secret makes a new one"};
}

EnrolmentRefusal barred_device() {
    return {403, "barred",
            "the device was deleted, or its certificate revoked; causeway device allow lets it "
            "enrol again"};
}

// The twin of a claim is a claim too. Since it is not listed itself, it is refused.
auto find_claim_of_twin(const Catalogue& catalogue, std::uint64_t twin_hash) {
    const auto none = catalogue.claims.end();
    if (twin_hash == 0 || catalogue.claims.empty()) {
        return none;
    }
    for (const std::uint64_t first_bytes : {twin_hash, twin_hash - 1}) {
        std::string bytes;
        ByteWriter(bytes).u64(first_bytes);
        const std::string prefix = to_hex(bytes);
        const auto found = catalogue.claims.lower_bound(prefix);
        if (found != none && found->first.starts_with(prefix)) {
            return found;
        }
    }
    return none;
}

bool holds_pending_key(const Device& device, std::optional<std::string_view> key_hash) {
    return !key_hash || find_pending(device.enrolled, *key_hash) != nullptr;
}

MaybeRefusal check_secret_of(const Applicant& applicant, const Device* device,
                             std::optional<std::string_view> key_hash, std::uint64_t now_s) {
    if (device == nullptr || !device->enrolled.secret.live(now_s) ||
        !crypto::equal_secrets(device->enrolled.secret.value, applicant.credential)) {
        return wrong_secret();
    }
    if (device->enrolled.secret_used && !holds_pending_key(*device, key_hash)) {
        return EnrolmentRefusal{409, "secret_used",
                                "the one-time secret was used for another key; "
                                "causeway device enrolment-secret makes a new one"};
    }
    return std::nullopt;
}

MaybeRefusal check_certificate_of(const Applicant& applicant, const EnrolmentRules& rules,
                                  const Device* device, std::uint64_t now_s) {
    const ShownCertificate shown{applicant.credential, applicant.subject, applicant.names_device,
                                 applicant.enrolled};
    if (device == nullptr || check_certificate(shown, *device, now_s) != Denial::kNone) {
        return EnrolmentRefusal{
            401, "wrong_certificate",
            "the certificate is not the device's, or it was revoked or replaced"};
    }
    const IssuedCertificate* issued = device->enrolled.find(applicant.credential);
    if (issued != nullptr && now_s >= issued->ends_s + rules.renew_after_end_days * kSecondsOfDay) {
        return EnrolmentRefusal{401, "ended",
                                "the certificate has ended; enrolment.renew_after_end_days of the "
                                "product says for how long it may still renew"};
    }
    return std::nullopt;
}

// The record may say which certificate is the device's.
MaybeRefusal check_pins(const Applicant& applicant, Device device, std::uint64_t now_s) {
    device.enrolled = {};
    if (check_certificate({applicant.credential, applicant.subject, true, false}, device, now_s) ==
        Denial::kNone) {
        return std::nullopt;
    }
    return EnrolmentRefusal{401, "wrong_certificate",
                            "the device's record names another certificate or subject"};
}

MaybeRefusal check_unclaimed(const DeviceStanding& standing,
                             std::optional<std::string_view> key_hash) {
    Device bare = *standing.device;
    const bool repeats = key_hash && holds_pending_key(bare, key_hash);
    if (repeats) {
        std::erase_if(bare.enrolled.certificates, [&](const IssuedCertificate& one) {
            return !one.is_live() ||
                   (one.state == IssuedCertificate::State::kPending && one.key_hash == *key_hash);
        });
    }
    if (!standing.has_connected && !bare.has_credentials() && bare.subject.empty()) {
        return std::nullopt;
    }
    return EnrolmentRefusal{409, "taken",
                            "the device has a credential or has connected, so a claim cannot take "
                            "it; an operator can give it a one-time secret"};
}

MaybeRefusal check_newcomer(const EnrolmentRules& rules, const DeviceStanding& standing) {
    if (standing.deleted) {
        return barred_device();
    }
    if (!rules.create) {
        return EnrolmentRefusal{
            404, "unknown_device",
            "there is no such device; import it, or set enrolment.create of the product"};
    }
    return std::nullopt;
}

}  // namespace

Applicant secret_applicant(std::string_view key, std::string_view secret) {
    const DeviceKey parts = parse_device_key(key).value_or(DeviceKey());
    return {ApplicantKind::kSecret, std::string(parts.product), std::string(parts.name),
            hash_of_enrolment_secret(secret)};
}

std::optional<Applicant> claim_applicant(const Certificate& certificate,
                                         const Catalogue& catalogue) {
    auto listed = catalogue.claims.find(certificate.fingerprint);
    if (listed == catalogue.claims.end()) {
        listed = find_claim_of_twin(catalogue, certificate.twin_hash);
    }
    const auto product = listed != catalogue.claims.end()
                             ? std::optional<std::string_view>(listed->second)
                             : name_under(certificate, kClaimUrn);
    if (!product) {
        return std::nullopt;
    }
    return Applicant{ApplicantKind::kClaim, std::string(*product), {}, certificate.fingerprint};
}

std::optional<Applicant> factory_applicant(const Certificate& certificate,
                                           const Catalogue& catalogue,
                                           std::string_view preferred_product) {
    if (certificate.authorities == nullptr || is_enrolled(certificate)) {
        return std::nullopt;
    }
    const std::string named = named_device(certificate);
    const auto key = parse_device_key(named);
    const std::string_view name = key ? key->name : std::string_view{certificate.common_name};
    const std::string_view wanted = key ? key->product : preferred_product;
    std::optional<Applicant> only;
    bool is_ambiguous = false;
    for (const std::string& ca : *certificate.authorities) {
        for (auto [one, end] = catalogue.factory_cas.equal_range(ca); one != end; ++one) {
            is_ambiguous = is_ambiguous || (only && only->product != one->second);
            only = Applicant{ApplicantKind::kFactory, one->second,         std::string(name),
                             certificate.fingerprint, certificate.subject, ca};
            if (one->second == wanted) {
                return is_name(name) ? only : std::nullopt;
            }
        }
    }
    return is_ambiguous || key || !is_name(name) ? std::nullopt : only;
}

Applicant device_applicant(const Certificate& certificate, std::string_view key) {
    const DeviceKey parts = parse_device_key(key).value_or(DeviceKey());
    return {ApplicantKind::kDevice,           std::string(parts.product), std::string(parts.name),
            certificate.fingerprint,          certificate.subject,        {},
            named_device(certificate) == key, is_enrolled(certificate)};
}

std::optional<Applicant> applicant_at_login(const Presented& presented,
                                            const ListenerPolicy& listener,
                                            const Catalogue* catalogue, std::uint64_t now_s) {
    static const Catalogue unknown;
    const Catalogue& known = catalogue != nullptr ? *catalogue : unknown;
    const bool takes_x509 = listener.schemes.has(Scheme::kX509);
    const Certificate* certificate = presented.certificate;
    if (auto claim = certificate != nullptr ? claim_applicant(*certificate, known) : std::nullopt) {
        return claim;
    }
    const std::string_view user = presented.user_name.value_or("");
    if (takes_x509 && user.starts_with(kEnrolUserPrefix)) {
        return secret_applicant(user.substr(kEnrolUserPrefix.size()),
                                presented.password.value_or(""));
    }
    if (certificate == nullptr) {
        return std::nullopt;
    }
    // A certificate of the hub must be held against its record. That is done for the scheme x509,
    // and on a listener without schemes for one that names its device.
    const bool logs_in_by_it = takes_x509 && !presented.method;
    const bool is_held_against_record =
        logs_in_by_it || (listener.schemes.empty() && !named_device(*certificate).empty());
    const bool cannot_log_in =
        is_enrolled(*certificate) && (certificate->ends_s <= now_s || !is_held_against_record);
    auto factory =
        logs_in_by_it ? factory_applicant(*certificate, known, listener.product) : std::nullopt;
    if (!cannot_log_in && !factory) {
        return std::nullopt;
    }
    const auto claim = claim_by_certificate(presented, {listener.product, &known});
    if (cannot_log_in) {
        return device_applicant(*certificate, claim ? claim->device_key : "");
    }
    return claim ? std::nullopt : factory;
}

MaybeRefusal check_applicant(const Applicant& applicant, const Catalogue& catalogue,
                             std::string_view host, std::uint64_t now_s) {
    const auto product = catalogue.product(applicant.product);
    if (product == nullptr || !product->enabled || !product->enrolment.enabled) {
        return applicant.kind == ApplicantKind::kSecret
                   ? wrong_secret()
                   : EnrolmentRefusal{403, "no_enrolment",
                                      "the product is disabled, or lets no device enrol; see "
                                      "causeway product enrolment"};
    }
    if (find_ban(catalogue, host, {}, applicant.key(), now_s) != nullptr) {
        return EnrolmentRefusal{403, "banned", "the address, device or product is banned"};
    }
    const EnrolmentRules& rules = product->enrolment;
    const auto is_its_claim = [&](const Credential& claim) {
        return claim.value == applicant.credential && claim.live(now_s);
    };
    if (applicant.kind == ApplicantKind::kClaim &&
        std::ranges::none_of(rules.claims, is_its_claim)) {
        return EnrolmentRefusal{403, "claim_withdrawn",
                                "the claim was withdrawn, or is not in enrolment.claims of its "
                                "product"};
    }
    if (applicant.kind == ApplicantKind::kFactory &&
        std::ranges::count(rules.factory_cas, applicant.factory_ca) == 0) {
        return EnrolmentRefusal{403, "unknown_ca",
                                "the CA is not in enrolment.factory_cas of the product any more"};
    }
    return std::nullopt;
}

MaybeRefusal check_standing(const Applicant& applicant, const Product& product,
                            const DeviceStanding& standing,
                            std::optional<std::string_view> key_hash, std::uint64_t now_s) {
    const Device* device = standing.device;
    MaybeRefusal refusal;
    if (applicant.kind == ApplicantKind::kSecret) {
        refusal = check_secret_of(applicant, device, key_hash, now_s);
    } else if (applicant.kind == ApplicantKind::kDevice) {
        refusal = check_certificate_of(applicant, product.enrolment, device, now_s);
    } else if (device == nullptr) {
        return check_newcomer(product.enrolment, standing);
    } else if (applicant.kind == ApplicantKind::kFactory) {
        refusal = check_pins(applicant, *device, now_s);
    } else {
        refusal = check_unclaimed(standing, key_hash);
    }
    if (refusal || device == nullptr) {
        return refusal;
    }
    if (!device->enabled) {
        return EnrolmentRefusal{403, "disabled", "the device is disabled"};
    }
    if (device->enrolled.barred && applicant.kind != ApplicantKind::kSecret) {
        return barred_device();
    }
    return std::nullopt;
}

}  // namespace causeway::auth
