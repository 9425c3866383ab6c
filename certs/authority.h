// A CA in its folder: its certificate and key, what it signs, and the lists it keeps of that.
// Internal to the module.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "certs/issue.h"
#include "certs/openssl.h"
#include "core/base/check.h"
#include "core/base/result.h"

namespace causeway::certs {

inline constexpr std::size_t kCommonNameBytesMax = 64;  // ub-common-name of X.520.

struct Authority {
    std::string dir;
    CertificatePtr certificate;
    KeyPtr key;
    // PEM of the CAs that stand between what this one signs and the root; empty: this is the root.
    std::string chain;
};
// An error says how to make one, if there is none.
Result<Authority> read_authority(const std::string& dir);

// Each extension's NID, and OpenSSL's text for it. No text of a stranger belongs there.
using Extensions = std::vector<std::pair<int, std::string>>;
Extensions ca_extensions(int path_length);
// `usage`: the extended key usages, with commas.
Extensions leaf_extensions(const char* usage);

// What a certificate says; `issuer` null: it signs itself.
struct Draft {
    std::string common_name;
    EVP_PKEY* public_key = nullptr;
    X509* issuer = nullptr;
    EVP_PKEY* issuer_key = nullptr;
    std::int64_t backdate_s = 3600;
    int days = 0;
    Extensions extensions;
    const X509* like = nullptr;       // gives its subject, and the extensions that are not above
    std::vector<std::string> uris{};  // its alternative names, byte for byte
    int name_nid = NID_commonName;    // the attribute of the subject that has `common_name`
    std::int64_t ends_s = 0;          // in seconds since 1970; 0: `days` after its beginning
};
Result<CertificatePtr> sign(const Draft& draft);
// The draft of a CA with this key below `parent`. It bears `path_length` further CAs.
// An error: the parent may not sign CAs.
Result<Draft> draft_below(const Authority& parent, EVP_PKEY* key, int path_length);

// Returns the name if it fits a CN, and else an empty text, which leaves it to the URI.
std::string common_name_for(std::string_view device_id);
// An error if the name begins like a node's or an operator's.
Result<> check_not_reserved(std::string_view device_id);
// Why the key is none that the hub takes, as the end of a sentence about it; empty: it is one.
// signing_request.cc
std::string key_fault(EVP_PKEY* key);
// SHA-256 of the key's SubjectPublicKeyInfo, 32 bytes.
std::string public_key_hash(EVP_PKEY* key);
// fingerprint_of() in lower-case hexadecimal.
std::string fingerprint_text(const X509* certificate);

// The object in DER, by OpenSSL's function `Encode`. It fails only without memory.
template <auto Encode, typename Object>
std::string to_der(const Object* object) {
    unsigned char* bytes = nullptr;
    const int size = Encode(object, &bytes);
    CW_CHECK(size > 0);
    std::string der(reinterpret_cast<const char*>(bytes), static_cast<std::size_t>(size));
    OPENSSL_free(bytes);
    return der;
}

Result<KeyPtr> new_key(KeyKind kind);
// The extension that says what the key of a certificate that is no CA's may do.
std::pair<int, std::string> key_usage_of(const EVP_PKEY* key);
// Of EC keys, which say it in their signatures; Ed25519 has its own.
const EVP_MD* digest_for(EVP_PKEY* key);

// An error if there is a file, unless it may be replaced.
Result<> check_free(const std::string& path, bool force);
struct PairOptions {
    std::string chain;  // PEM, behind the certificate
    bool force = false;
    std::string key_users_of = {};  // as WriteOptions::users_of
};
Result<> write_pair(const IssuedFiles& files, X509* certificate, EVP_PKEY* key,
                    const PairOptions& options);
Result<> make_folder(const std::string& dir);
// The path with the characters that files should not have replaced.
std::string file_name_of(std::string_view name);

// What certificates are for; the kind stands in the ledger.
enum class Kind : std::uint8_t { kServer, kNode, kDevice, kOperator, kAuthority, kClaim };
std::string_view word_of(Kind kind);
Kind kind_of(X509* certificate);

// --- ledger.cc: DIR/issued.tsv and DIR/revoked.tsv ----------------------------------------------

struct Issued {
    std::string serial;
    std::int64_t not_after = 0;  // seconds since 1970
    std::string kind;            // a word_of()
    std::string name;            // the CN
};
// Effect: the certificate is in the folder's list before anyone has it.
Result<> note_issued(const std::string& dir, X509* certificate, Kind kind);
// Whom it was issued to: the device of its URI, else its CN, else its whole subject.
std::string holder_of(const X509* certificate);
// Oldest first; nothing if there is no list. A torn last line (a crash) is left out.
Result<std::vector<Issued>> read_issued(const std::string& dir);

struct Revoked {
    std::string serial;
    std::int64_t at = 0;
    std::int64_t not_after = 0;  // 0: not known
    std::string reason;          // a word of RFC 5280, as OpenSSL spells it
};
Result<> note_revoked(const std::string& dir, const std::vector<Revoked>& revoked);
Result<std::vector<Revoked>> read_revoked(const std::string& dir);

// All that the CA in `dir` has revoked: revoked.tsv, and what ca.crl names besides. A folder may
// have been restored in part, and a list made by another tool. revoke.cc
Result<std::vector<Revoked>> all_revoked(const std::string& dir);
// A revocation list with this CRL number, which is due in `days`. revoke.cc
Result<CrlPtr> sign_list(const Authority& authority, std::span<const Revoked> revoked, int days,
                         std::int64_t number);

}  // namespace causeway::certs
