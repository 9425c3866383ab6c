#include "certs/revocation_list.h"

#include <openssl/err.h>

#include <algorithm>
#include <limits>

#include "core/base/check.h"
#include "core/base/hash.h"

namespace causeway::certs {
namespace {

// A serial number of this size is random, so no other CA of the same name has given it too.
constexpr std::size_t kRandomSerialBytes = 8;
// Keys under one CA's name, for which a list remembers whether they have signed it.
constexpr std::size_t kSignersMax = 64;

template <typename T>
T* extension_of(const X509_CRL* crl, int nid) {
    return static_cast<T*>(X509_CRL_get_ext_d2i(crl, nid, nullptr, nullptr));
}

RevocationList::Says verdict_in(const X509_REVOKED* entry) {
    using Says = RevocationList::Says;
    const long reason = reason_code_of(entry);
    return reason == CRL_REASON_CERTIFICATE_HOLD  ? Says::kOnHold
           : reason == CRL_REASON_REMOVE_FROM_CRL ? Says::kReleased
                                                  : Says::kRevoked;
}

// Verifies a signed SEQUENCE of content, algorithm and signature without parsing the content.
bool has_signature_of(std::string_view der, EVP_PKEY* key) {
    const auto* at = reinterpret_cast<const unsigned char*>(der.data());
    ASN1_SEQUENCE_ANY* parts = d2i_ASN1_SEQUENCE_ANY(nullptr, &at, static_cast<long>(der.size()));
    bool good = false;
    if (key != nullptr && sk_ASN1_TYPE_num(parts) == 3 &&
        ASN1_TYPE_get(sk_ASN1_TYPE_value(parts, 2)) == V_ASN1_BIT_STRING) {
        auto* algorithm = static_cast<X509_ALGOR*>(
            ASN1_TYPE_unpack_sequence(ASN1_ITEM_rptr(X509_ALGOR), sk_ASN1_TYPE_value(parts, 1)));
        good =
            algorithm != nullptr && ASN1_item_verify(ASN1_ITEM_rptr(ASN1_ANY), algorithm,
                                                     sk_ASN1_TYPE_value(parts, 2)->value.bit_string,
                                                     sk_ASN1_TYPE_value(parts, 0), key) == 1;
        X509_ALGOR_free(algorithm);
    }
    sk_ASN1_TYPE_pop_free(parts, ASN1_TYPE_free);
    ERR_clear_error();
    return good;
}

}  // namespace

std::shared_ptr<const RevocationList> RevocationList::parse(std::string der) {
    const auto* at = reinterpret_cast<const unsigned char*>(der.data());
    const CrlPtr crl(d2i_X509_CRL(nullptr, &at, static_cast<long>(der.size())));
    if (crl == nullptr) {
        ERR_clear_error();
        return nullptr;
    }
    auto made = std::make_shared<RevocationList>();
    made->hash_ = hash64(der);
    made->der_ = std::move(der);
    made->issuers_.emplace_back(X509_NAME_dup(X509_CRL_get_issuer(crl.get())));
    CW_CHECK(made->issuer() != nullptr);
    made->made_s_ = seconds_of(X509_CRL_get0_lastUpdate(crl.get()));
    const ASN1_TIME* due = X509_CRL_get0_nextUpdate(crl.get());
    made->due_s_ = due == nullptr ? std::numeric_limits<std::int64_t>::max() : seconds_of(due);
    made->read_extensions(crl.get());
    made->read_entries(crl.get());
    ERR_clear_error();
    return made;
}

void RevocationList::read_extensions(const X509_CRL* crl) {
    auto* key = extension_of<AUTHORITY_KEYID>(crl, NID_authority_key_identifier);
    key_id_ = bytes_in(key == nullptr ? nullptr : key->keyid);
    AUTHORITY_KEYID_free(key);
    number_.reset(extension_of<ASN1_INTEGER>(crl, NID_crl_number));
    base_number_.reset(extension_of<ASN1_INTEGER>(crl, NID_delta_crl));
    scope_.reset(extension_of<ISSUING_DIST_POINT>(crl, NID_issuing_distribution_point));
    for (int i = 0; i < X509_CRL_get_ext_count(crl); ++i) {
        X509_EXTENSION* extension = X509_CRL_get_ext(crl, i);
        const int nid = OBJ_obj2nid(X509_EXTENSION_get_object(extension));
        if (nid == NID_issuing_distribution_point) {
            scope_der_ = bytes_in(X509_EXTENSION_get_data(extension));
        } else if (X509_EXTENSION_get_critical(extension) != 0 && nid != NID_delta_crl &&
                   nid != NID_authority_key_identifier) {
            understood_ = false;
        }
    }
}

void RevocationList::read_entries(X509_CRL* crl) {
    const STACK_OF(X509_REVOKED)* all = X509_CRL_get_REVOKED(crl);
    entries_.reserve(static_cast<std::size_t>(std::max(sk_X509_REVOKED_num(all), 0)));
    for (int i = 0; i < sk_X509_REVOKED_num(all); ++i) {
        const X509_REVOKED* entry = sk_X509_REVOKED_value(all, i);
        // It names the issuer of this entry and of those behind it, «RFC 5280» §5.3.3.
        auto* names = static_cast<GENERAL_NAMES*>(
            X509_REVOKED_get_ext_d2i(entry, NID_certificate_issuer, nullptr, nullptr));
        for (int n = 0; n < sk_GENERAL_NAME_num(names); ++n) {
            if (const GENERAL_NAME* name = sk_GENERAL_NAME_value(names, n);
                name->type == GEN_DIRNAME) {
                issuers_.emplace_back(X509_NAME_dup(name->d.directoryName));
            }
        }
        GENERAL_NAMES_free(names);
        const std::string_view serial = bytes_in(X509_REVOKED_get0_serialNumber(entry));
        entries_.push_back(
            {static_cast<std::uint32_t>(serials_.size()), static_cast<std::uint32_t>(serial.size()),
             static_cast<std::uint32_t>(issuers_.size() - 1),
             static_cast<std::uint32_t>(seconds_of(X509_REVOKED_get0_revocationDate(entry))),
             verdict_in(entry)});
        serials_ += serial;
    }
    std::ranges::sort(entries_, {}, [this](const Entry& entry) { return serial_in(entry); });
}

// Two keys under one name may be one CA that has changed its key and lists all that it ever issued.
// They may also be two CAs that both count from 1.
bool RevocationList::is_of_the_key(X509* certificate, std::string_view serial, X509* issuer,
                                   bool verified) const {
    const bool random = serial.size() >= kRandomSerialBytes;
    const std::string_view named = bytes_in(X509_get0_authority_key_id(certificate));
    if (!named.empty() && !key_id_.empty()) {
        return named == key_id_ || (random && verified);
    }
    return random || issuer == nullptr || is_signed_by(issuer);
}

RevocationList::Says RevocationList::look_up(X509* certificate, const ASN1_INTEGER* serial,
                                             X509* issuer, bool verified) const {
    const X509_NAME* name = X509_get_issuer_name(certificate);
    if (issuers_.size() == 1 && X509_NAME_cmp(this->issuer(), name) != 0) {
        return Says::kNothing;
    }
    const std::string_view number = bytes_in(serial);
    auto entry = std::ranges::lower_bound(entries_, number, {},
                                          [this](const Entry& one) { return serial_in(one); });
    for (; entry != entries_.end() && serial_in(*entry) == number; ++entry) {
        if (X509_NAME_cmp(issuers_[entry->issuer].get(), name) == 0 &&
            (entry->issuer != 0 || is_of_the_key(certificate, number, issuer, verified))) {
            return entry->says;
        }
    }
    return Says::kNothing;
}

bool RevocationList::is_signed_by(X509* authority) const {
    if (X509_NAME_cmp(issuer(), X509_get_subject_name(authority)) != 0) {
        return false;
    }
    const std::string_view key = bytes_in(X509_get0_pubkey_bitstr(authority));
    {
        const std::lock_guard lock(mutex_);
        for (const auto& [known, signed_it] : signed_by_) {
            if (known == key) {
                return signed_it;
            }
        }
    }
    const bool signed_it = has_signature_of(der_, X509_get0_pubkey(authority));
    const std::lock_guard lock(mutex_);
    if (signed_by_.size() < kSignersMax) {
        signed_by_.emplace_back(key, signed_it);
    }
    return signed_it;
}

bool RevocationList::claims_to_be_of(X509* authority) const {
    return !key_id_.empty() && key_id_ == bytes_in(X509_get0_subject_key_id(authority)) &&
           X509_NAME_cmp(issuer(), X509_get_subject_name(authority)) == 0;
}

bool RevocationList::covers(X509* certificate) const {
    if (!understood_ || certificate == nullptr || scope_ == nullptr) {
        return understood_;
    }
    if (scope_->onlysomereasons != nullptr || scope_->onlyattr > 0 ||
        (X509_check_ca(certificate) != 0 ? scope_->onlyuser : scope_->onlyCA) > 0) {
        return false;
    }
    auto* points = static_cast<CRL_DIST_POINTS*>(
        X509_get_ext_d2i(certificate, NID_crl_distribution_points, nullptr, nullptr));
    const DIST_POINT_NAME* own = scope_->distpoint;
    bool named = points == nullptr || own == nullptr;
    for (int i = 0; !named && i < sk_DIST_POINT_num(points); ++i) {
        const DIST_POINT_NAME* point = sk_DIST_POINT_value(points, i)->distpoint;
        if (point == nullptr || point->type != 0 || own->type != 0) {
            continue;
        }
        for (int a = 0; a < sk_GENERAL_NAME_num(point->name.fullname); ++a) {
            for (int b = 0; b < sk_GENERAL_NAME_num(own->name.fullname); ++b) {
                named =
                    named || GENERAL_NAME_cmp(sk_GENERAL_NAME_value(point->name.fullname, a),
                                              sk_GENERAL_NAME_value(own->name.fullname, b)) == 0;
            }
        }
    }
    CRL_DIST_POINTS_free(points);
    return named;
}

bool RevocationList::updates(const RevocationList& base) const {
    return is_delta() && !base.is_delta() && base.number_ != nullptr &&
           scope_der_ == base.scope_der_ &&
           ASN1_INTEGER_cmp(base_number_.get(), base.number_.get()) <= 0;
}

bool RevocationList::is_newer_than(const RevocationList& other) const {
    const int by_number = number_ != nullptr && other.number_ != nullptr
                              ? ASN1_INTEGER_cmp(number_.get(), other.number_.get())
                              : 0;
    return by_number >= 0 && made_s_ >= other.made_s_ && (by_number > 0 || made_s_ > other.made_s_);
}

bool RevocationList::includes(const RevocationList& other) const {
    auto own = entries_.begin();
    return std::ranges::all_of(other.entries_, [&](const Entry& entry) {
        const std::string_view serial = other.serial_in(entry);
        own = std::find_if(own, entries_.end(),
                           [&](const Entry& one) { return serial_in(one) >= serial; });
        return own != entries_.end() && serial_in(*own) == serial && own->date == entry.date &&
               own->says == entry.says;
    });
}

bool RevocationList::replaces(const RevocationList& old,
                              std::span<const CertificatePtr> authorities) const {
    if (X509_NAME_cmp(issuer(), old.issuer()) != 0 || key_id_ != old.key_id_ ||
        scope_der_ != old.scope_der_) {
        return false;
    }
    // A delta list has all that has changed since its base, so also what an earlier one has.
    const bool is_whole =
        !is_delta() ||
        (old.is_delta() && ASN1_INTEGER_cmp(base_number_.get(), old.base_number_.get()) <= 0);
    const auto signed_both = [&](const CertificatePtr& one) {
        return is_signed_by(one.get()) && old.is_signed_by(one.get());
    };
    return is_whole && !old.is_newer_than(*this) &&
           ((is_newer_than(old) &&
             (!key_id_.empty() || std::ranges::any_of(authorities, signed_both))) ||
            includes(old));
}

const ListInForce* find_revocation(std::span<const ListInForce> lists, X509* certificate,
                                   X509* issuer, const ASN1_INTEGER* serial) {
    using Says = RevocationList::Says;
    const ASN1_INTEGER* number = serial != nullptr ? serial : X509_get0_serialNumber(certificate);
    const auto says = [&](const ListInForce& one) {
        return one.list->look_up(certificate, number, issuer, one.verified);
    };
    for (const ListInForce& one : lists) {
        const auto releases = [&](const ListInForce& later) {
            return later.list->is_newer_than(*one.list) && says(later) == Says::kReleased;
        };
        const Says said = says(one);
        if (said == Says::kRevoked ||
            (said == Says::kOnHold && std::ranges::none_of(lists, releases))) {
            return &one;
        }
    }
    return nullptr;
}

std::int64_t listed_until(std::span<const ListInForce> lists, X509* authority, X509* certificate) {
    const auto counts = [&](const ListInForce& one) {
        return one.named && one.list->is_signed_by(authority) && one.list->covers(certificate) &&
               (X509_get_key_usage(authority) & KU_CRL_SIGN) != 0;
    };
    const RevocationList* last = nullptr;
    for (const ListInForce& base : lists) {
        if (base.list->is_delta() || !counts(base)) {
            continue;
        }
        for (const ListInForce& one : lists) {
            if ((&one == &base || (one.list->updates(*base.list) && counts(one))) &&
                (last == nullptr || one.list->due_s() > last->due_s())) {
                last = one.list.get();
            }
        }
    }
    return last == nullptr ? 0 : last->due_s();
}

}  // namespace causeway::certs
