// A CA in its folder; see the header.
#include "certs/authority.h"

#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/rand.h>
#include <openssl/sha.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <cctype>
#include <ctime>
#include <filesystem>
#include <system_error>
#include <vector>

#include "certs/cluster_trust.h"
#include "certs/files.h"
#include "core/base/digits.h"

namespace causeway::certs {
namespace {

constexpr unsigned kKeyMode = 0600;
constexpr unsigned kCertificateMode = 0644;
constexpr unsigned kRsaBits = 2048;

bool set_serial(X509* certificate) {
    unsigned char random[16];
    if (RAND_bytes(random, sizeof(random)) != 1) {
        return false;
    }
    random[0] =
        static_cast<unsigned char>((random[0] & 0x7F) | 0x40);  // Positive, always 16 bytes.
    const Owned<BIGNUM, BN_free> number(BN_bin2bn(random, sizeof(random), nullptr));
    return number != nullptr &&
           BN_to_ASN1_INTEGER(number.get(), X509_get_serialNumber(certificate)) != nullptr;
}

bool set_subject(X509* certificate, const Draft& draft) {
    if (draft.like != nullptr) {
        return X509_set_subject_name(certificate, X509_get_subject_name(draft.like)) == 1;
    }
    if (draft.common_name.empty()) {
        return true;
    }
    return X509_NAME_add_entry_by_NID(
               X509_get_subject_name(certificate), draft.name_nid, MBSTRING_UTF8,
               reinterpret_cast<const unsigned char*>(draft.common_name.data()),
               static_cast<int>(draft.common_name.size()), -1, 0) == 1;
}

bool set_validity(X509* certificate, const Draft& draft) {
    time_t now = time(nullptr);
    const auto back_s = -static_cast<long>(draft.backdate_s);
    ASN1_TIME* end = X509_getm_notAfter(certificate);
    return X509_time_adj_ex(X509_getm_notBefore(certificate), 0, back_s, &now) != nullptr &&
           (draft.ends_s != 0 ? ASN1_TIME_set(end, draft.ends_s)
                              : X509_time_adj_ex(end, draft.days, back_s, &now)) != nullptr;
}

// The names do not pass OpenSSL's text form, in which a comma would begin another name.
bool add_uris(X509* certificate, const Draft& draft) {
    const Owned<GENERAL_NAMES, GENERAL_NAMES_free> names(GENERAL_NAMES_new());
    for (const std::string& uri : draft.uris) {
        GENERAL_NAME* name = a2i_GENERAL_NAME(nullptr, nullptr, nullptr, GEN_URI, uri.c_str(), 0);
        if (name == nullptr || sk_GENERAL_NAME_push(names.get(), name) <= 0) {
            GENERAL_NAME_free(name);
            return false;
        }
    }
    const int critical = draft.common_name.empty() ? 1 : 0;  // «RFC 5280» §4.1.2.6
    return draft.uris.empty() ||
           X509_add1_ext_i2d(certificate, NID_subject_alt_name, names.get(), critical, 0) == 1;
}

bool add_extension(X509* certificate, X509V3_CTX& context, int nid, const std::string& text) {
    const Owned<X509_EXTENSION, X509_EXTENSION_free> made(
        X509V3_EXT_conf_nid(nullptr, &context, nid, text.c_str()));
    return made != nullptr && X509_add_ext(certificate, made.get(), -1) == 1;
}

// All but those that the draft has anew.
bool copy_extensions(X509* certificate, const Draft& draft) {
    const X509* from = draft.like;
    for (int i = 0; i < X509_get_ext_count(from); ++i) {
        X509_EXTENSION* extension = X509_get_ext(from, i);
        const int nid = OBJ_obj2nid(X509_EXTENSION_get_object(extension));
        if (std::none_of(draft.extensions.begin(), draft.extensions.end(),
                         [nid](const auto& anew) { return anew.first == nid; }) &&
            X509_add_ext(certificate, extension, -1) != 1) {
            return false;
        }
    }
    return true;
}

bool add_extensions(X509* certificate, const Draft& draft) {
    X509V3_CTX context;
    X509V3_set_ctx(&context, draft.issuer != nullptr ? draft.issuer : certificate, certificate,
                   nullptr, nullptr, 0);
    const auto add = [&](const auto& extension) {
        const bool nothing_to_name = extension.first == NID_authority_key_identifier &&
                                     X509_get0_subject_key_id(draft.issuer) == nullptr;
        return nothing_to_name ||
               add_extension(certificate, context, extension.first, extension.second);
    };
    return (draft.like == nullptr || copy_extensions(certificate, draft)) &&
           std::all_of(draft.extensions.begin(), draft.extensions.end(), add) &&
           add_uris(certificate, draft);
}

// The certificates of a CA that is not the root: its own and those above it, without the root's.
Result<std::string> read_chain(const std::string& dir, X509* certificate) {
    if (X509_NAME_cmp(X509_get_subject_name(certificate), X509_get_issuer_name(certificate)) == 0) {
        return std::string{};
    }
    return read_file(dir + "/chain.crt", "CA chain");
}

}  // namespace

const EVP_MD* digest_for(EVP_PKEY* key) {
    return EVP_PKEY_get_base_id(key) == EVP_PKEY_ED25519 ? nullptr : EVP_sha256();
}

Extensions ca_extensions(int path_length) {
    return {{NID_basic_constraints, "critical,CA:TRUE,pathlen:" + std::to_string(path_length)},
            {NID_key_usage, "critical,keyCertSign,cRLSign"},
            {NID_subject_key_identifier, "hash"}};
}

Extensions leaf_extensions(const char* usage) {
    return {{NID_basic_constraints, "critical,CA:FALSE"},
            {NID_ext_key_usage, usage},
            {NID_subject_key_identifier, "hash"},
            {NID_authority_key_identifier, "keyid"}};
}

Result<CertificatePtr> sign(const Draft& draft) {
    ERR_clear_error();
    CertificatePtr made(X509_new());
    X509* certificate = made.get();
    const X509* issuer = draft.issuer != nullptr ? draft.issuer : certificate;
    const bool signed_ok =
        certificate != nullptr && X509_set_version(certificate, X509_VERSION_3) == 1 &&
        set_serial(certificate) && set_subject(certificate, draft) &&
        X509_set_issuer_name(certificate, X509_get_subject_name(issuer)) == 1 &&
        X509_set_pubkey(certificate, draft.public_key) == 1 && set_validity(certificate, draft) &&
        add_extensions(certificate, draft) &&
        X509_sign(certificate, draft.issuer_key, digest_for(draft.issuer_key)) > 0;
    if (!signed_ok) {
        return fail("cannot make the certificate for " + draft.common_name + ": " +
                    openssl_reason());
    }
    return made;
}

Result<Draft> draft_below(const Authority& parent, EVP_PKEY* key, int path_length) {
    const long depth = X509_get_pathlen(parent.certificate.get());
    if (depth == 0) {
        return fail("the CA in " + parent.dir +
                    " may not sign other CAs; make one with --path-length 1 or more");
    }
    Draft draft;
    draft.public_key = key;
    draft.issuer = parent.certificate.get();
    draft.issuer_key = parent.key.get();
    draft.extensions = ca_extensions(path_length);
    draft.extensions.emplace_back(NID_authority_key_identifier, "keyid");
    return draft;
}

std::string common_name_for(std::string_view device_id) {
    return std::string(device_id.size() <= kCommonNameBytesMax ? device_id : std::string_view{});
}

Result<> check_not_reserved(std::string_view device_id) {
    if (device_id.starts_with(kNodePrefix) || device_id.starts_with(kOperatorPrefix)) {
        return fail(
            "a device id must not begin with node: or operator: (only these have such names)");
    }
    return {};
}

std::string public_key_hash(EVP_PKEY* key) {
    const std::string der = to_der<i2d_PUBKEY>(key);
    std::string hash(SHA256_DIGEST_LENGTH, '\0');
    CW_CHECK(EVP_Digest(der.data(), der.size(), reinterpret_cast<unsigned char*>(hash.data()),
                        nullptr, EVP_sha256(), nullptr) == 1);
    return hash;
}

std::string fingerprint_text(const X509* certificate) {
    const Fingerprint fingerprint = fingerprint_of(certificate);
    return to_hex({reinterpret_cast<const char*>(fingerprint.data()), fingerprint.size()});
}

Result<KeyPtr> new_key(KeyKind kind) {
    KeyPtr key(kind == KeyKind::kEd25519 ? EVP_PKEY_Q_keygen(nullptr, nullptr, "ED25519")
               : kind == KeyKind::kRsa   ? EVP_RSA_gen(kRsaBits)
                                         : EVP_EC_gen("P-256"));
    if (key == nullptr) {
        return fail("cannot make a key: " + openssl_reason());
    }
    return key;
}

// «RFC 5246» §7.4.2: under RSA key exchange the client encrypts to the key.
std::pair<int, std::string> key_usage_of(const EVP_PKEY* key) {
    return {NID_key_usage, EVP_PKEY_get_base_id(key) == EVP_PKEY_RSA
                               ? "critical,digitalSignature,keyEncipherment"
                               : "critical,digitalSignature"};
}

Result<> check_free(const std::string& path, bool force) {
    std::error_code ignored;
    return force || !std::filesystem::exists(path, ignored)
               ? Result<>()
               : fail(path + " exists already; use --force to replace it");
}

Result<> write_pair(const IssuedFiles& files, X509* certificate, EVP_PKEY* key,
                    const PairOptions& options) {
    return check_free(files.certificate, options.force)
        .and_then([&] {
            return write_file(files.private_key, to_pem(key),
                              {kKeyMode, options.force, options.key_users_of});
        })
        .and_then([&] {
            return write_file(files.certificate, to_pem(certificate) + options.chain,
                              {kCertificateMode, options.force});
        });
}

Result<Authority> read_authority(const std::string& dir) {
    const std::string path = dir + "/ca.crt";
    std::error_code unknown;  // whether it is there: reading it says why
    if (!std::filesystem::exists(path, unknown) && !unknown) {
        return fail("no CA in " + dir + "; make one with: causeway cert init");
    }
    auto certificates = read_certificates(path, "CA certificate");
    if (!certificates) {
        return tl::unexpected(certificates.error());
    }
    auto key = read_key(dir + "/ca.key", "CA key");
    if (!key) {
        return tl::unexpected(key.error());
    }
    Authority authority{dir, std::move(certificates->front()), std::move(*key), {}};
    X509* certificate = authority.certificate.get();
    if (X509_check_private_key(certificate, authority.key.get()) != 1) {
        ERR_clear_error();
        return fail("CA key " + dir + "/ca.key does not belong to " + path);
    }
    auto chain =
        check_validity(certificate, path).and_then([&] { return read_chain(dir, certificate); });
    if (!chain) {
        return tl::unexpected(chain.error());
    }
    authority.chain = std::move(*chain);
    return authority;
}

Result<> make_folder(const std::string& dir) {
    namespace fs = std::filesystem;
    std::error_code error;
    std::vector<fs::path> made;
    for (fs::path at = fs::absolute(dir, error); at.has_relative_path() && !fs::exists(at, error);
         at = at.parent_path()) {
        made.push_back(at);
    }
    fs::create_directories(dir, error);
    if (error) {
        return fail("cannot make folder " + dir + ": " + error.message());
    }
    for (const fs::path& folder : made) {
        if (!sync_folder_of(folder)) {
            return fail("cannot sync the folder of " + folder.string());
        }
    }
    return {};
}

std::string file_name_of(std::string_view wanted) {
    std::string name(wanted);
    std::replace_if(
        name.begin(), name.end(),
        [](unsigned char c) { return std::isalnum(c) == 0 && c != '-' && c != '_' && c != '.'; },
        '_');
    if (name.front() == '.') {
        name.front() = '_';
    }
    return name;
}

std::string holder_of(const X509* certificate) {
    std::string holder = common_name_of(X509_get_subject_name(certificate));
    for (const std::string& uri : alternative_names_in(certificate, GEN_URI)) {
        if (uri.starts_with(kDeviceUri)) {
            holder = uri.substr(kDeviceUri.size());
        }
    }
    return holder.empty() ? name_text(X509_get_subject_name(certificate)) : holder;
}

std::string_view word_of(Kind kind) {
    constexpr std::string_view kWords[] = {"server", "node", "device", "operator", "ca", "claim"};
    return kWords[static_cast<std::size_t>(kind)];
}

Kind kind_of(X509* certificate) {
    const std::string name = common_name_of(X509_get_subject_name(certificate));
    if (X509_check_ca(certificate) == 1) {
        return Kind::kAuthority;
    }
    if (name.starts_with(kNodePrefix)) {
        return Kind::kNode;
    }
    if (name.starts_with(kOperatorPrefix)) {
        return Kind::kOperator;
    }
    if (std::ranges::any_of(alternative_names_in(certificate, GEN_URI),
                            [](const std::string& uri) { return uri.starts_with(kClaimUri); })) {
        return Kind::kClaim;
    }
    return (X509_get_extended_key_usage(certificate) & XKU_SSL_SERVER) != 0 ? Kind::kServer
                                                                            : Kind::kDevice;
}

}  // namespace causeway::certs
