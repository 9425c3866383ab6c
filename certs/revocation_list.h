// Certificate revocation lists («RFC 5280» §5) in the form in which handshakes look them up.
// OpenSSL is given none: it would pick one list for each certificate, and verify all of it each
// time. Any thread. Internal to the module.
#pragma once

#include <openssl/x509v3.h>

#include <cstdint>
#include <memory>
#include <mutex>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "certs/openssl.h"

namespace causeway::certs {

// One complete list or one delta list. Immutable, but for what it remembers of signatures.
class RevocationList {
public:
    // What a list says of a certificate. Only a delta list releases one that was on hold.
    enum class Says : std::uint8_t { kNothing, kRevoked, kOnHold, kReleased };

    // Null: `der` is no list.
    static std::shared_ptr<const RevocationList> parse(std::string der);

    // Of the certificate with this serial number and the issuer of `certificate`. `issuer` has
    // signed that certificate; null: it is not known. `verified`: a trusted CA has signed the list.
    [[nodiscard]] Says look_up(X509* certificate, const ASN1_INTEGER* serial, X509* issuer,
                               bool verified) const;
    // Checks the signature only the first time that it is asked about a key.
    [[nodiscard]] bool is_signed_by(X509* authority) const;
    // Whether the list has the name and the key identifier of this CA.
    [[nodiscard]] bool claims_to_be_of(X509* authority) const;
    // Whether the list would name the certificate if it were revoked. It may be one of CAs only, of
    // others only, or of one distribution point, «RFC 5280» §5.2.5. Null: any certificate.
    [[nodiscard]] bool covers(X509* certificate) const;
    // Whether this delta list brings the complete list `base` up to date.
    [[nodiscard]] bool updates(const RevocationList& base) const;
    // Whether this is a later list of the same CA and scope, which makes `old` needless. Of lists
    // without key identifiers, `authorities` may tell that they are of the same CA.
    [[nodiscard]] bool replaces(const RevocationList& old,
                                std::span<const CertificatePtr> authorities) const;
    [[nodiscard]] bool is_newer_than(const RevocationList& other) const;

    [[nodiscard]] const std::string& der() const { return der_; }
    [[nodiscard]] std::uint64_t hash() const { return hash_; }
    [[nodiscard]] const X509_NAME* issuer() const { return issuers_.front().get(); }
    [[nodiscard]] bool is_delta() const { return base_number_ != nullptr; }
    [[nodiscard]] bool is_empty() const { return entries_.empty(); }
    // Its thisUpdate and nextUpdate, in seconds since 1970; the largest number: it is never due.
    [[nodiscard]] std::int64_t made_s() const { return made_s_; }
    [[nodiscard]] std::int64_t due_s() const { return due_s_; }
    // Whether it has each entry of `other`.
    [[nodiscard]] bool includes(const RevocationList& other) const;

private:
    using NamePtr = std::unique_ptr<X509_NAME, Freer<X509_NAME_free>>;
    using NumberPtr = std::unique_ptr<ASN1_INTEGER, Freer<ASN1_INTEGER_free>>;
    struct Entry {
        std::uint32_t serial_at = 0;  // in serials_
        std::uint32_t serial_size = 0;
        std::uint32_t issuer = 0;  // in issuers_
        std::uint32_t date = 0;    // the low bits of its seconds
        Says says = Says::kRevoked;
    };

    void read_extensions(const X509_CRL* crl);
    void read_entries(X509_CRL* crl);
    [[nodiscard]] std::string_view serial_in(const Entry& entry) const {
        return std::string_view{serials_}.substr(entry.serial_at, entry.serial_size);
    }
    [[nodiscard]] bool is_of_the_key(X509* certificate, std::string_view serial, X509* issuer,
                                     bool verified) const;

    std::string der_;
    std::uint64_t hash_ = 0;
    std::vector<NamePtr> issuers_;  // its own, then those that an indirect list speaks for
    std::string key_id_;            // empty: none
    NumberPtr number_;              // null: none
    NumberPtr base_number_;         // of a delta list
    std::unique_ptr<ISSUING_DIST_POINT, Freer<ISSUING_DIST_POINT_free>> scope_;  // null: all
    std::string scope_der_;
    bool understood_ = true;  // it has no critical extension that we do not know
    std::int64_t made_s_ = 0;
    std::int64_t due_s_ = 0;
    std::string serials_;
    std::vector<Entry> entries_;  // sorted by serial number

    mutable std::mutex mutex_;
    mutable std::vector<std::pair<std::string, bool>> signed_by_;  // by public key
};

// A list that a context goes by.
struct ListInForce {
    std::shared_ptr<const RevocationList> list;
    std::string origin;     // for messages, such as "list 2 of ca.crl"
    bool named = false;     // it is in the context's own file now, and counts for `crl_required`
    bool verified = false;  // a CA of the context has signed it
};

// Returns the list that revokes the certificate; null: none. With a `serial` it is about the one
// that has this number and the same issuer. `issuer` as in RevocationList::look_up().
const ListInForce* find_revocation(std::span<const ListInForce> lists, X509* certificate,
                                   X509* issuer, const ASN1_INTEGER* serial = nullptr);

// When the named lists that `authority` has signed are overdue for `certificate`, which may be
// null; 0: there is no complete one.
std::int64_t listed_until(std::span<const ListInForce> lists, X509* authority, X509* certificate);

}  // namespace causeway::certs
