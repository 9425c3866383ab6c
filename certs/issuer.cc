// An issuer, its files and what it signs; see the header. Requests are read in signing_request.cc.
#include "certs/issuer.h"

#include <openssl/err.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <chrono>
#include <ctime>
#include <filesystem>
#include <limits>
#include <map>
#include <utility>

#include "certs/authority.h"
#include "core/base/digits.h"

namespace causeway::certs {

struct Issuer::Parts {
    Authority authority;
    IssuerFacts facts;
    std::int64_t begins_s = 0;
};

namespace {

constexpr std::size_t kIssuerIdBytes = 8;
constexpr std::size_t kIssuerChainMax = 8;  // certificates in its file

std::string issuer_id_of(EVP_PKEY* key) {
    return to_hex(public_key_hash(key).substr(0, kIssuerIdBytes));
}

std::int64_t end_after_days(int days, std::int64_t latest_s) {
    constexpr std::int64_t kSecondsInDay = 86'400;
    return std::min(::time(nullptr) + days * kSecondsInDay, latest_s);
}

std::int64_t earliest_end_in(const std::vector<CertificatePtr>& chain) {
    std::int64_t end_s = std::numeric_limits<std::int64_t>::max();
    for (const CertificatePtr& one : chain) {
        end_s = std::min(end_s, seconds_of(X509_get0_notAfter(one.get())));
    }
    return end_s;
}

std::string pem_of_chain(const std::vector<CertificatePtr>& chain) {
    std::string pem;
    for (const CertificatePtr& one : chain) {
        pem += to_pem(one.get());
    }
    return pem;
}

// Why the first certificate is no issuer's, as the end of a sentence about the file; empty: it is.
std::string issuer_chain_fault(const std::vector<CertificatePtr>& chain) {
    X509* own = chain.front().get();
    if (X509_check_ca(own) != 1) {
        return "is no CA's certificate; an issuer needs CA:TRUE and keyCertSign, and stands first "
               "in its file";
    }
    if (has_signed(own, own)) {
        return "is a root, whose key should be on no node; make an issuer below it with: causeway "
               "cert init-issuer";
    }
    if (chain.size() > kIssuerChainMax) {
        return "has more than 8 certificates; keep only the issuer's and those of the CAs above it";
    }
    for (std::size_t i = 0; i < chain.size(); ++i) {
        X509* one = chain[i].get();
        const std::string name = name_text(X509_get_subject_name(one));
        if ((X509_get_extended_key_usage(one) & XKU_SSL_CLIENT) == 0) {
            return "may not sign clients' certificates; " + name +
                   " needs clientAuth in its extended key usage";
        }
        if (i != 0 && !has_signed(one, chain[i - 1].get())) {
            return "has " + name +
                   ", which has not signed the certificate before it; put the issuer first, and "
                   "then each CA above it";
        }
    }
    const std::string fault = key_fault(X509_get0_pubkey(own));
    return fault.empty() ? fault : "has a key that " + fault;
}

Result<std::shared_ptr<const Issuer::Parts>> read_issuer_pair(const IssuedFiles& files) {
    auto chain = read_certificates(files.certificate, "issuer");
    if (!chain) {
        return tl::unexpected(chain.error());
    }
    if (const std::string fault = issuer_chain_fault(*chain); !fault.empty()) {
        return fail("issuer " + files.certificate + " " + fault);
    }
    auto key = read_key(files.private_key, "issuer's key");
    if (!key) {
        return tl::unexpected(key.error());
    }
    X509* own = chain->front().get();
    if (X509_check_private_key(own, key->get()) != 1) {
        ERR_clear_error();
        return fail("issuer's key " + files.private_key + " does not belong to " +
                    files.certificate + "; copy both files again");
    }
    auto parts = std::make_shared<Issuer::Parts>();
    parts->facts = {issuer_id_of(X509_get0_pubkey(own)), name_text(X509_get_subject_name(own)),
                    earliest_end_in(*chain), pem_of_chain(*chain)};
    parts->begins_s = seconds_of(X509_get0_notBefore(own));
    parts->authority.certificate = std::move(chain->front());
    parts->authority.key = std::move(*key);
    return parts;
}

// Names that begin with a dot are left out: editors and Kubernetes keep their own files under such.
std::vector<std::string> list_issuer_files(const std::string& folder, std::error_code& error) {
    std::vector<std::string> files;
    for (std::filesystem::directory_iterator at(folder, error), end; !error && at != end;
         at.increment(error)) {
        const std::filesystem::path& path = at->path();
        if (!path.filename().string().starts_with('.') &&
            (path.extension() == ".crt" || path.extension() == ".key")) {
            files.push_back(path.string());
        }
    }
    std::ranges::sort(files);
    return files;
}

Result<std::vector<IssuedFiles>> issuer_pairs_in(const std::string& folder) {
    std::error_code error;
    const std::vector<std::string> files = list_issuer_files(folder, error);
    if (error) {
        return fail("cannot read the issuers' folder " + folder + ": " + error.message() +
                    "; `causeway cert init-issuer` makes it");
    }
    std::vector<IssuedFiles> pairs;
    for (const std::string& file : files) {
        const bool is_key = file.ends_with(".key");
        const std::string partner =
            std::filesystem::path(file).replace_extension(is_key ? ".crt" : ".key");
        if (!std::ranges::binary_search(files, partner)) {
            return fail(
                std::string(file)
                    .append(" has no partner ")
                    .append(partner)
                    .append("; an issuer needs both files, so add that one or take this one away"));
        }
        if (!is_key) {
            pairs.push_back({file, partner});
        }
    }
    return pairs;
}

}  // namespace

Issuer::Issuer(std::shared_ptr<const Parts> parts) : parts_(std::move(parts)) {}

const IssuerFacts& Issuer::facts() const { return parts_->facts; }

Result<SignedCertificate> Issuer::sign(const SigningRequest& request,
                                       const DeviceProfile& profile) const {
    const std::int64_t now_s = ::time(nullptr);
    if (now_s >= facts().ends_s) {
        return fail("the issuer " + facts().id +
                    " has ended; make another with `causeway cert init-issuer`, and use it");
    }
    if (now_s < parts_->begins_s) {
        return fail("the issuer " + facts().id + " is not valid yet; check this machine's clock");
    }
    if (auto named = check_not_reserved(profile.common_name); !named) {
        return tl::unexpected(named.error());
    }
    Draft draft;
    draft.common_name = common_name_for(profile.common_name);
    draft.uris = profile.uris;
    const auto has_zero = [](const std::string& name) { return name.find('\0') != name.npos; };
    if ((draft.common_name.empty() && draft.uris.empty()) || has_zero(profile.common_name) ||
        std::ranges::any_of(draft.uris, has_zero)) {
        return fail("a certificate needs a name, and that must not contain a zero byte");
    }
    draft.public_key = request.key.get();
    draft.issuer = parts_->authority.certificate.get();
    draft.issuer_key = parts_->authority.key.get();
    draft.ends_s = end_after_days(profile.days, facts().ends_s);
    draft.extensions = leaf_extensions("clientAuth");
    draft.extensions.push_back(key_usage_of(draft.public_key));
    return certs::sign(draft).map([&draft](const CertificatePtr& made) {
        return SignedCertificate{to_der<i2d_X509>(made.get()), serial_of(made.get()),
                                 fingerprint_text(made.get()),
                                 seconds_of(X509_get0_notBefore(made.get())), draft.ends_s};
    });
}

Result<std::string> Issuer::revocation_list(std::span<const ListEntry> entries, int days) const {
    if ((X509_get_key_usage(parts_->authority.certificate.get()) & KU_CRL_SIGN) == 0) {
        return fail("the issuer " + facts().id +
                    " may not sign revocation lists; its certificate needs cRLSign");
    }
    std::vector<Revoked> revoked;
    revoked.reserve(entries.size());
    for (const ListEntry& entry : entries) {
        revoked.push_back({entry.serial, entry.revoked_s, 0, entry.reason});
    }
    // Microseconds, because two lists of one second may differ.
    const auto number = std::chrono::duration_cast<std::chrono::microseconds>(
        std::chrono::system_clock::now().time_since_epoch());
    return sign_list(parts_->authority, revoked, days, number.count()).map([](const CrlPtr& list) {
        return to_der<i2d_X509_CRL>(list.get());
    });
}

std::vector<std::string> issuer_files(const std::string& folder) {
    std::error_code ignored;
    return list_issuer_files(folder, ignored);
}

Result<std::vector<Issuer>> read_issuers(const std::string& folder) {
    const auto pairs = issuer_pairs_in(folder);
    if (!pairs) {
        return tl::unexpected(pairs.error());
    }
    std::map<std::string, std::string> file_of_id;
    std::multimap<std::int64_t, Issuer> by_beginning;
    for (const IssuedFiles& files : *pairs) {
        const auto parts = read_issuer_pair(files);
        if (!parts) {
            return tl::unexpected(parts.error());
        }
        const auto [first, is_new] = file_of_id.emplace((*parts)->facts.id, files.certificate);
        if (!is_new) {
            return fail("issuer " + files.certificate + " has the same key as " + first->second +
                        "; keep only one of the two pairs");
        }
        by_beginning.emplace((*parts)->begins_s, Issuer(*parts));
    }
    std::vector<Issuer> issuers;
    issuers.reserve(by_beginning.size());
    for (const auto& [begins_s, issuer] : by_beginning) {
        issuers.push_back(issuer);
    }
    return issuers;
}

Result<IssuedFiles> make_issuer(const std::string& folder, const std::string& parent,
                                const CaOptions& options) {
    const auto authority = read_authority(parent);
    if (!authority) {
        return tl::unexpected(authority.error());
    }
    // A root goes into the file, because EST gives devices the whole chain («RFC 7030» §4.1.3).
    const auto above =
        read_certificates(parent + (authority->chain.empty() ? "/ca.crt" : "/chain.crt"), "CA");
    const auto key = above ? new_key(options.key) : tl::unexpected(above.error());
    if (!key) {
        return tl::unexpected(key.error());
    }
    const std::string id = issuer_id_of(key->get());
    const auto certificate = draft_below(*authority, key->get(), 0).and_then([&](Draft draft) {
        draft.common_name = std::string(kIssuerNamePrefix) + " " + id;
        draft.ends_s = end_after_days(options.days, earliest_end_in(*above));
        draft.extensions.emplace_back(NID_ext_key_usage, "clientAuth");
        return sign(draft);
    });
    if (!certificate) {
        return tl::unexpected(certificate.error());
    }
    IssuedFiles files{folder + "/" + id + ".crt", folder + "/" + id + ".key"};
    return make_folder(folder)
        .and_then([&] { return note_issued(parent, certificate->get(), Kind::kAuthority); })
        .and_then([&] {
            // The hub must read this key as it reads that of its server, also if root makes it.
            return write_pair(files, certificate->get(), key->get(),
                              {pem_of_chain(*above), false, parent + "/server.key"});
        })
        .map([&] { return files; });
}

}  // namespace causeway::certs
