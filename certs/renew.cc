// Renewal: the same certificate once more, valid from now, and what one may be written over; see
// issue.h.
#include <openssl/x509v3.h>

#include <algorithm>
#include <filesystem>
#include <fstream>

#include "certs/authority.h"
#include "certs/files.h"

namespace causeway::certs {
namespace {

constexpr std::int64_t kBackdateS = 3600;

Result<> check_renewable(const Authority& authority, X509* old, const std::string& path) {
    if (!has_signed(authority.certificate.get(), old)) {
        return fail(path + " was not issued by the CA in " + authority.dir);
    }
    if (X509_check_ca(old) == 1) {
        return fail(path + " is a CA's own; make a new CA, and let both be trusted for a while");
    }
    const auto revoked = all_revoked(authority.dir);
    if (!revoked) {
        return tl::unexpected(revoked.error());
    }
    if (std::ranges::count(*revoked, serial_of(old), &Revoked::serial) != 0) {
        return fail(path + " is revoked; issue a new one");
    }
    return {};
}

int days_of(const X509* certificate) {
    int days = 0;
    int seconds = 0;
    ASN1_TIME_diff(&days, &seconds, X509_get0_notBefore(certificate),
                   X509_get0_notAfter(certificate));
    return std::max(1, days);
}

KeyKind key_kind_of(const X509* certificate) {
    const int kind = EVP_PKEY_get_base_id(X509_get0_pubkey(certificate));
    return kind == EVP_PKEY_RSA       ? KeyKind::kRsa
           : kind == EVP_PKEY_ED25519 ? KeyKind::kEd25519
                                      : KeyKind::kEcP256;
}

bool is_renewed_by(const std::string& old_pem, const std::string& pem) {
    const CertificatePtr old = parse_certificate(old_pem);
    const CertificatePtr fresh = parse_certificate(pem);
    return old != nullptr && fresh != nullptr &&
           (X509_NAME_cmp(X509_get_subject_name(old.get()), X509_get_subject_name(fresh.get())) ==
                0 ||
            EVP_PKEY_eq(X509_get0_pubkey(old.get()), X509_get0_pubkey(fresh.get())) == 1);
}

}  // namespace

Result<> write_certificate(const std::string& path, const std::string& pem, bool force) {
    std::error_code ignored;
    const auto there = std::filesystem::status(path, ignored);
    if (!std::filesystem::exists(there)) {
        return write_file(path, pem, {});
    }
    if (!std::filesystem::is_regular_file(there)) {
        std::ofstream out(path, std::ios::binary);
        out << pem;
        out.close();
        return out ? Result<>() : fail("cannot write " + path);
    }
    const auto old = read_file(path, "file", {.bytes_max = kListBytesMax});
    if (!old) {
        return tl::unexpected(old.error());
    }
    if (old->find("PRIVATE KEY-----") != std::string::npos) {
        return fail(path + " holds a private key, which is not replaced; name another file");
    }
    if (!force && !old->empty() && !is_renewed_by(*old, pem)) {
        return fail(path +
                    " exists already and is no certificate for the same key or name; use --force "
                    "to replace it");
    }
    // A link stays one.
    return write_file(std::filesystem::canonical(path, ignored), pem, {0644, true});
}

Result<IssuedFiles> renew(const std::string& dir, const std::string& certificate_path,
                          const RenewOptions& options) {
    const auto authority = read_authority(dir);
    if (!authority) {
        return tl::unexpected(authority.error());
    }
    const auto chain = read_certificates(certificate_path, "certificate");
    if (!chain) {
        return tl::unexpected(chain.error());
    }
    X509* old = chain->front().get();
    if (auto good = check_renewable(*authority, old, certificate_path); !good) {
        return tl::unexpected(good.error());
    }
    KeyPtr key;
    if (options.new_key) {
        auto made = new_key(key_kind_of(old));
        if (!made) {
            return tl::unexpected(made.error());
        }
        key = std::move(*made);
    }
    Draft draft;
    draft.like = old;
    draft.public_key = key != nullptr ? key.get() : X509_get0_pubkey(old);
    draft.issuer = authority->certificate.get();
    draft.issuer_key = authority->key.get();
    draft.backdate_s = kBackdateS;
    draft.days = options.days != 0 ? options.days : days_of(old);
    draft.extensions = {{NID_subject_key_identifier, "hash"},
                        {NID_authority_key_identifier, "keyid"}};
    if (X509_get_key_usage(old) == KU_DIGITAL_SIGNATURE) {
        draft.extensions.push_back(key_usage_of(draft.public_key));
    }
    const auto certificate = sign(draft);
    if (!certificate) {
        return tl::unexpected(certificate.error());
    }
    if (auto noted = note_issued(dir, certificate->get(), kind_of(certificate->get())); !noted) {
        return tl::unexpected(noted.error());
    }
    IssuedFiles files{certificate_path,
                      std::filesystem::path(certificate_path).replace_extension(".key")};
    const auto written =
        key != nullptr ? write_pair(files, certificate->get(), key.get(), {authority->chain, true})
                       : write_file(files.certificate,
                                    to_pem(certificate->get()) + authority->chain, {0644, true});
    return written.map([&] { return files; });
}

}  // namespace causeway::certs
