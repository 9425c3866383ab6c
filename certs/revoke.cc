// Revocation and the revocation list; see issue.h. The list is made from revoked.tsv, so that a
// crash between the two is mended by the next one, and from the list before it.
#include <openssl/err.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <cctype>
#include <ctime>
#include <filesystem>
#include <set>

#include "certs/authority.h"
#include "certs/files.h"
#include "certs/issuer.h"

namespace causeway::certs {
namespace {

constexpr std::int64_t kDayS = 86'400;
constexpr std::int64_t kKeptAfterExpiryS = 7 * kDayS;

struct Reason {
    const char* word;
    int code;
};
// RFC 5280 §5.3.1. certificateHold and removeFromCRL are not here: what is revoked stays so.
constexpr Reason kReasons[] = {{"unspecified", CRL_REASON_UNSPECIFIED},
                               {"keyCompromise", CRL_REASON_KEY_COMPROMISE},
                               {"CACompromise", CRL_REASON_CA_COMPROMISE},
                               {"affiliationChanged", CRL_REASON_AFFILIATION_CHANGED},
                               {"superseded", CRL_REASON_SUPERSEDED},
                               {"cessationOfOperation", CRL_REASON_CESSATION_OF_OPERATION},
                               {"privilegeWithdrawn", CRL_REASON_PRIVILEGE_WITHDRAWN}};

const Reason* reason_of(std::string_view word) {
    const auto* found = std::ranges::find(kReasons, word, &Reason::word);
    return found == std::end(kReasons) ? nullptr : found;
}

bool names(const Issued& issued, const std::string& name) {
    return issued.name == name || issued.name == std::string(kNodePrefix) + name ||
           issued.name == std::string(kOperatorPrefix) + name;
}

Result<std::string> normal_serial(std::string_view text) {
    std::string serial;
    for (const char c : text) {
        if (c == ':') {
            continue;
        }
        if (std::isxdigit(static_cast<unsigned char>(c)) == 0) {
            return fail("a serial number has hexadecimal digits: " + std::string(text));
        }
        serial += static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
    }
    if (serial.size() % 2 != 0) {
        serial.insert(0, "0");
    }
    if (serial.empty() || serial.size() > 40) {  // 20 bytes, the limit of RFC 5280 §4.1.2.2
        return fail("a serial number has 1 to 40 hexadecimal digits");
    }
    return serial;
}

// What is to be revoked, with what the folder knows of it.
Result<std::vector<Issued>> find(const Authority& authority, const RevokeTarget& target) {
    auto issued = read_issued(authority.dir);
    if (!issued) {
        return issued;
    }
    if (!target.name.empty()) {
        std::erase_if(*issued, [&](const Issued& one) { return !names(one, target.name); });
        if (issued->empty()) {
            return fail("the CA in " + authority.dir + " has issued nothing to " + target.name);
        }
        return issued;
    }
    auto serial = normal_serial(target.serial);
    if (!target.certificate_path.empty()) {
        const auto chain = read_certificates(target.certificate_path, "certificate");
        if (!chain) {
            return tl::unexpected(chain.error());
        }
        X509* certificate = chain->front().get();
        if (X509_check_issued(authority.certificate.get(), certificate) != X509_V_OK) {
            ERR_clear_error();
            return fail(target.certificate_path + " was not issued by the CA in " + authority.dir);
        }
        serial = serial_of(certificate);
    }
    if (!serial) {
        return tl::unexpected(serial.error());
    }
    // A certificate of before the list was kept has no line there.
    const auto noted =
        std::ranges::find(issued->rbegin(), issued->rend(), *serial, &Issued::serial);
    return std::vector{noted != issued->rend() ? *noted : Issued{*serial, 0, {}, {}}};
}

bool add_entry(X509_CRL* crl, const Revoked& revoked) {
    X509_REVOKED* entry = X509_REVOKED_new();
    BIGNUM* number = nullptr;
    ASN1_INTEGER* serial = BN_hex2bn(&number, revoked.serial.c_str()) > 0
                               ? BN_to_ASN1_INTEGER(number, nullptr)
                               : nullptr;
    ASN1_TIME* at = ASN1_TIME_set(nullptr, revoked.at);
    bool made = entry != nullptr && serial != nullptr && at != nullptr &&
                X509_REVOKED_set_serialNumber(entry, serial) == 1 &&
                X509_REVOKED_set_revocationDate(entry, at) == 1;
    const Reason* reason = reason_of(revoked.reason);
    if (made && reason != nullptr && reason->code != CRL_REASON_UNSPECIFIED) {
        const Owned<ASN1_ENUMERATED, ASN1_ENUMERATED_free> code(ASN1_ENUMERATED_new());
        made = code != nullptr && ASN1_ENUMERATED_set(code.get(), reason->code) == 1 &&
               X509_REVOKED_add1_ext_i2d(entry, NID_crl_reason, code.get(), 0, 0) == 1;
    }
    made = made && X509_CRL_add0_revoked(crl, entry) == 1;
    if (!made) {
        X509_REVOKED_free(entry);
    }
    ASN1_TIME_free(at);
    ASN1_INTEGER_free(serial);
    BN_free(number);
    return made;
}

// Above that of the list before, and above what a lost one may have had.
std::int64_t next_list_number(const std::string& path, std::int64_t now) {
    std::int64_t number = now;
    if (const auto old = read_crls(path)) {
        const Owned<ASN1_INTEGER, ASN1_INTEGER_free> text(static_cast<ASN1_INTEGER*>(
            X509_CRL_get_ext_d2i(old->front().get(), NID_crl_number, nullptr, nullptr)));
        std::int64_t before = 0;
        if (text != nullptr && ASN1_INTEGER_get_int64(&before, text.get()) == 1) {
            number = std::max(number, before + 1);
        }
    }
    return number;
}

bool set_number(X509_CRL* crl, std::int64_t number) {
    const Owned<ASN1_INTEGER, ASN1_INTEGER_free> value(ASN1_INTEGER_new());
    return value != nullptr && ASN1_INTEGER_set_int64(value.get(), number) == 1 &&
           X509_CRL_add1_ext_i2d(crl, NID_crl_number, value.get(), 0, 0) == 1;
}

bool set_times(X509_CRL* crl, std::int64_t now, int days) {
    // Devices' hubs may be a little behind.
    const Owned<ASN1_TIME, ASN1_TIME_free> from(ASN1_TIME_set(nullptr, now - 3600));
    const Owned<ASN1_TIME, ASN1_TIME_free> until(ASN1_TIME_set(nullptr, now + days * kDayS));
    return from != nullptr && until != nullptr && X509_CRL_set1_lastUpdate(crl, from.get()) == 1 &&
           X509_CRL_set1_nextUpdate(crl, until.get()) == 1;
}

bool name_key(X509_CRL* crl, X509* issuer) {
    if (X509_get0_subject_key_id(issuer) == nullptr) {
        return true;
    }
    X509V3_CTX context;
    X509V3_set_ctx(&context, issuer, nullptr, nullptr, crl, 0);
    const Owned<X509_EXTENSION, X509_EXTENSION_free> made(
        X509V3_EXT_conf_nid(nullptr, &context, NID_authority_key_identifier, "keyid"));
    return made != nullptr && X509_CRL_add_ext(crl, made.get(), -1) == 1;
}

std::string reason_in(const X509_REVOKED* entry) {
    const auto* found = std::ranges::find(kReasons, reason_code_of(entry), &Reason::code);
    return found == std::end(kReasons) ? kReasons[0].word : found->word;
}

// What the lists that this CA has signed name.
std::vector<Revoked> entries_of(const std::vector<CrlPtr>& lists, X509* authority) {
    std::vector<Revoked> found;
    for (const CrlPtr& list : lists) {
        if (X509_CRL_verify(list.get(), X509_get0_pubkey(authority)) != 1) {
            continue;
        }
        const STACK_OF(X509_REVOKED)* entries = X509_CRL_get_REVOKED(list.get());
        for (int i = 0; i < sk_X509_REVOKED_num(entries); ++i) {
            const X509_REVOKED* entry = sk_X509_REVOKED_value(entries, i);
            found.push_back({serial_text(X509_REVOKED_get0_serialNumber(entry)),
                             seconds_of(X509_REVOKED_get0_revocationDate(entry)), 0,
                             reason_in(entry)});
        }
    }
    ERR_clear_error();
    return found;
}

// The folder is locked.
Result<std::string> make_crl(const Authority& authority, int days) {
    auto revoked = all_revoked(authority.dir);
    if (!revoked) {
        return tl::unexpected(revoked.error());
    }
    const std::string path = authority.dir + "/ca.crl";
    const std::int64_t now = ::time(nullptr);
    std::erase_if(*revoked, [now](const Revoked& one) {
        return one.not_after != 0 && one.not_after + kKeptAfterExpiryS <= now;
    });
    const auto crl = sign_list(authority, *revoked, days, next_list_number(path, now));
    if (!crl) {
        return tl::unexpected(crl.error());
    }
    return write_file(path, to_pem(crl->get()), {0644, true}).map([&] { return path; });
}

}  // namespace

bool is_revocation_reason(std::string_view word) { return reason_of(word) != nullptr; }

Result<CrlPtr> sign_list(const Authority& authority, std::span<const Revoked> revoked, int days,
                         std::int64_t number) {
    ERR_clear_error();
    CrlPtr crl(X509_CRL_new());
    X509_CRL* raw = crl.get();
    X509* issuer = authority.certificate.get();
    const bool made =
        raw != nullptr && X509_CRL_set_version(raw, X509_CRL_VERSION_2) == 1 &&
        X509_CRL_set_issuer_name(raw, X509_get_subject_name(issuer)) == 1 &&
        set_times(raw, ::time(nullptr), days) && name_key(raw, issuer) && set_number(raw, number) &&
        std::ranges::all_of(revoked, [raw](const Revoked& one) { return add_entry(raw, one); }) &&
        X509_CRL_sort(raw) == 1 &&
        X509_CRL_sign(raw, authority.key.get(), digest_for(authority.key.get())) > 0;
    if (!made) {
        return fail("cannot make the revocation list: " + openssl_reason());
    }
    return crl;
}

Result<std::vector<Revoked>> all_revoked(const std::string& dir) {
    auto all = read_revoked(dir);
    std::error_code ignored;
    if (!all || !std::filesystem::exists(dir + "/ca.crl", ignored)) {
        return all;
    }
    const auto lists = read_crls(dir + "/ca.crl");
    if (!lists) {
        return all->empty() ? fail(lists.error().message +
                                   "; what it revoked is known nowhere else: "
                                   "restore it, or move it away")
                            : std::move(all);
    }
    const auto authority = read_certificates(dir + "/ca.crt", "CA file");
    const auto issued = read_issued(dir);
    if (!authority || !issued) {
        return tl::unexpected(authority ? issued.error() : authority.error());
    }
    std::set<std::string> known;
    for (const Revoked& one : *all) {
        known.insert(one.serial);
    }
    for (Revoked& one : entries_of(*lists, authority->front().get())) {
        if (known.insert(one.serial).second) {
            const auto noted = std::ranges::find(*issued, one.serial, &Issued::serial);
            one.not_after = noted == issued->end() ? 0 : noted->not_after;
            all->push_back(std::move(one));
        }
    }
    return all;
}

Result<std::vector<std::string>> revoke(const std::string& dir, const RevokeTarget& target,
                                        const RevokeOptions& options) {
    if (!is_revocation_reason(options.reason)) {
        std::string words;
        for (const Reason& reason : kReasons) {
            words += (words.empty() ? "" : ", ") + std::string(reason.word);
        }
        return fail("not a reason: " + options.reason + "; one of: " + words);
    }
    const auto authority = read_authority(dir);
    if (!authority) {
        return tl::unexpected(authority.error());
    }
    const auto lock = FolderLock::take(dir);
    const auto found = lock ? find(*authority, target) : tl::unexpected(lock.error());
    if (!found) {
        return tl::unexpected(found.error());
    }
    const auto before = all_revoked(dir);
    if (!before) {
        return tl::unexpected(before.error());
    }
    std::set<std::string> known;
    for (const Revoked& one : *before) {
        known.insert(one.serial);
    }
    std::vector<Revoked> added;
    std::vector<std::string> serials;
    for (const Issued& one : *found) {
        if (known.insert(one.serial).second) {
            added.push_back({one.serial, ::time(nullptr), one.not_after, options.reason});
            serials.push_back(one.serial);
        }
    }
    if (auto noted = added.empty() ? Result<>() : note_revoked(dir, added); !noted) {
        return tl::unexpected(noted.error());
    }
    return make_crl(*authority, options.crl_days).map([&](const auto&) { return serials; });
}

Result<std::string> write_crl(const std::string& dir, int days) {
    const auto authority = read_authority(dir);
    if (!authority) {
        return tl::unexpected(authority.error());
    }
    const auto lock = FolderLock::take(dir);
    return lock ? make_crl(*authority, days) : tl::unexpected(lock.error());
}

}  // namespace causeway::certs
