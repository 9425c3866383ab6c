#include "gateway/access/auth/enrolled.h"

#include <algorithm>

#include "core/crypto/crypto.h"

namespace causeway::auth {

const IssuedCertificate* Enrolled::find(std::string_view fingerprint) const {
    const auto found =
        std::ranges::find(certificates, fingerprint, &IssuedCertificate::fingerprint);
    return found == certificates.end() ? nullptr : &*found;
}

const IssuedCertificate* Enrolled::in_use() const {
    const IssuedCertificate* newest_pending = nullptr;
    for (const IssuedCertificate& one : certificates) {
        if (one.state == IssuedCertificate::State::kCurrent) {
            return &one;
        }
        newest_pending = one.is_live() ? &one : newest_pending;
    }
    return newest_pending;
}

bool Enrolled::supersedes_other_cas() const {
    const IssuedCertificate* used = in_use();
    return barred || (used != nullptr && used->state == IssuedCertificate::State::kCurrent);
}

std::string hash_of_enrolment_secret(std::string_view secret) { return crypto::sha256(secret); }

void write_issued(ByteWriter& out, const IssuedCertificate& certificate) {
    out.string(certificate.serial);
    out.string(certificate.fingerprint);
    out.string(certificate.issuer);
    out.varint(certificate.begins_s);
    out.varint(certificate.ends_s);
    out.u8(static_cast<std::uint8_t>(certificate.state));
    out.string(certificate.key_hash);
    out.string(certificate.der);
}

IssuedCertificate read_issued(ByteReader& in) {
    IssuedCertificate certificate;
    certificate.serial = in.string();
    certificate.fingerprint = in.string();
    certificate.issuer = in.string();
    certificate.begins_s = in.varint();
    certificate.ends_s = in.varint();
    certificate.state = static_cast<IssuedCertificate::State>(in.u8());
    certificate.key_hash = in.string();
    certificate.der = in.string();
    if (certificate.state > IssuedCertificate::State::kRevoked) {
        in.fail();
    }
    return certificate;
}

void write_enrolled(ByteWriter& out, const Enrolled& enrolled) {
    out.string(enrolled.secret.value);
    out.varint(enrolled.secret.until_s);
    out.u8(enrolled.secret_used ? 1 : 0);
    out.u8(enrolled.barred ? 1 : 0);
    out.varint(enrolled.certificates.size());
    for (const IssuedCertificate& certificate : enrolled.certificates) {
        write_issued(out, certificate);
    }
}

Enrolled read_enrolled(ByteReader& in) {
    Enrolled enrolled;
    enrolled.secret.value = in.string();
    enrolled.secret.until_s = in.varint();
    enrolled.secret_used = in.u8() == 1;
    enrolled.barred = in.u8() == 1;
    const std::uint64_t count = in.varint();
    if (count > Enrolled::kCertificatesMax) {
        in.fail();
    }
    for (std::uint64_t i = 0; i < count && !in.failed(); ++i) {
        enrolled.certificates.push_back(read_issued(in));
    }
    return enrolled;
}

}  // namespace causeway::auth
