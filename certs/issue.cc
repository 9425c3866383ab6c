// A CA and what it signs; see the header. Renewals are in renew.cc, revocations in revoke.cc.
#include "certs/issue.h"

#include <arpa/inet.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <cctype>
#include <filesystem>

#include "certs/authority.h"
#include "certs/cluster_trust.h"
#include "certs/files.h"
#include "certs/issuer.h"
#include "certs/openssl.h"

namespace causeway::certs {
namespace {

Result<> check_common_name(std::string_view name, std::string_view what) {
    if (name.empty() || name.size() > kCommonNameBytesMax) {
        return fail(std::string(what) +
                    " must have 1 to 64 bytes, the limit of a certificate's CN");
    }
    if (name.find('\0') != std::string_view::npos) {
        return fail(std::string(what) + " must not contain a zero byte");
    }
    return {};
}

// Whether the name has 1 to `bytes_max` bytes, each of which is a letter, a digit or in `signs`.
bool is_made_of(std::string_view name, std::size_t bytes_max, std::string_view signs) {
    return !name.empty() && name.size() <= bytes_max && std::ranges::all_of(name, [signs](char c) {
        return std::isalnum(static_cast<unsigned char>(c)) != 0 ||
               signs.find(c) != std::string_view::npos;
    });
}

bool is_registry_name(std::string_view name) { return is_made_of(name, 64, "_.:-"); }

bool is_device_key(std::string_view id) {
    const std::size_t slash = id.find('/');
    return slash != std::string_view::npos && is_registry_name(id.substr(0, slash)) &&
           is_registry_name(id.substr(slash + 1));
}

Result<> check_device_id(std::string_view id) {
    return check_not_reserved(id).and_then(
        [id] { return is_device_key(id) ? Result<>() : check_common_name(id, "the device id"); });
}

Result<> check_plain_name(std::string_view name, std::string_view prefix, std::string_view whose) {
    const std::size_t bytes_max = kCommonNameBytesMax - prefix.size();
    const bool good = is_made_of(name, bytes_max, "-_.") && name.front() != '.';
    return good ? Result<>()
                : fail(std::string(whose) + " name must have 1 to " + std::to_string(bytes_max) +
                       " letters, digits, '-', '_' or '.', and not begin with '.'");
}

bool is_address(const std::string& name) {
    unsigned char raw[16];
    return ::inet_pton(AF_INET, name.c_str(), raw) == 1 ||
           ::inet_pton(AF_INET6, name.c_str(), raw) == 1;
}

bool is_dns_name(const std::string& name) { return is_made_of(name, 253, "-.*_"); }

// OpenSSL's text form: «DNS:a.example,IP:192.0.2.1».
Result<std::string> alternative_names(const std::vector<std::string>& names) {
    std::string text;
    for (const std::string& name : names) {
        const bool address = is_address(name);
        if (!address && !is_dns_name(name)) {
            return fail("not a DNS name or IP address: " + name);
        }
        text += (text.empty() ? "" : ",") + std::string(address ? "IP:" : "DNS:") + name;
    }
    return text;
}

std::vector<std::string> device_uris(std::string_view device_id) {
    return is_device_key(device_id) ? std::vector{std::string(kDeviceUri).append(device_id)}
                                    : std::vector<std::string>();
}

struct Leaf {
    std::string common_name;
    Extensions extensions;
    IssuedFiles files;
    Kind kind = Kind::kDevice;
    std::vector<std::string> uris{};
};

Leaf device_leaf(std::string_view device_id, IssuedFiles files) {
    return {common_name_for(device_id), leaf_extensions("clientAuth"), std::move(files),
            Kind::kDevice, device_uris(device_id)};
}

Result<CertificatePtr> sign_leaf(const Authority& authority, Leaf leaf, EVP_PKEY* key,
                                 const IssueOptions& options) {
    leaf.extensions.push_back(key_usage_of(key));
    // On a listener that has a product, any CN is the name of a device.
    const int name_nid = leaf.kind == Kind::kClaim ? NID_organizationalUnitName : NID_commonName;
    return sign(Draft{std::move(leaf.common_name), key, authority.certificate.get(),
                      authority.key.get(), options.backdate_s, options.days,
                      std::move(leaf.extensions), nullptr, std::move(leaf.uris), name_nid});
}

Result<IssuedFiles> issue(const std::string& dir, const Leaf& leaf, const IssueOptions& options) {
    const auto authority = read_authority(dir);
    if (!authority) {
        return tl::unexpected(authority.error());
    }
    // Before it is noted: a certificate that nobody gets would look like the newest of its name.
    for (const std::string& file : {leaf.files.certificate, leaf.files.private_key}) {
        if (auto free = check_free(file, options.force); !free) {
            return tl::unexpected(free.error());
        }
    }
    const auto key = new_key(options.key);
    if (!key) {
        return tl::unexpected(key.error());
    }
    const auto certificate = sign_leaf(*authority, leaf, key->get(), options);
    if (!certificate) {
        return tl::unexpected(certificate.error());
    }
    return make_folder(std::filesystem::path(leaf.files.certificate).parent_path())
        .and_then([&] { return note_issued(dir, certificate->get(), leaf.kind); })
        .and_then([&] {
            return write_pair(leaf.files, certificate->get(), key->get(),
                              {authority->chain, options.force});
        })
        .map([&] { return leaf.files; });
}

}  // namespace

Result<IssuedFiles> init_ca(const std::string& dir, const CaOptions& options) {
    if (auto named = check_common_name(options.common_name, "the CA's name"); !named) {
        return tl::unexpected(named.error());
    }
    const auto key = make_folder(dir).and_then([&] { return new_key(options.key); });
    if (!key) {
        return tl::unexpected(key.error());
    }
    Draft draft;
    draft.common_name = options.common_name;
    draft.public_key = draft.issuer_key = key->get();
    draft.days = options.days;
    draft.extensions = ca_extensions(options.path_length);
    const auto certificate = sign(draft);
    if (!certificate) {
        return tl::unexpected(certificate.error());
    }
    IssuedFiles files{dir + "/ca.crt", dir + "/ca.key"};
    return write_pair(files, certificate->get(), key->get(), {{}, options.force}).map([&] {
        return files;
    });
}

Result<IssuedFiles> init_intermediate(const std::string& dir, const std::string& parent,
                                      const CaOptions& options) {
    const auto authority = check_common_name(options.common_name, "the CA's name").and_then([&] {
        return read_authority(parent);
    });
    if (!authority) {
        return tl::unexpected(authority.error());
    }
    // A revocation list is found by its CA's name.
    if (options.common_name ==
        common_name_of(X509_get_subject_name(authority->certificate.get()))) {
        return fail("the CA needs a name of its own, other than its parent's: --name");
    }
    const auto key = new_key(options.key);
    if (!key) {
        return tl::unexpected(key.error());
    }
    const long depth = X509_get_pathlen(authority->certificate.get());
    const int path_length = depth < 0 ? options.path_length : static_cast<int>(depth) - 1;
    const auto certificate =
        draft_below(*authority, key->get(), path_length).and_then([&](Draft draft) {
            draft.common_name = options.common_name;
            draft.days = options.days;
            return make_folder(dir).and_then([&] { return sign(draft); });
        });
    if (!certificate) {
        return tl::unexpected(certificate.error());
    }
    IssuedFiles files{dir + "/ca.crt", dir + "/ca.key"};
    const std::string chain = to_pem(certificate->get()) + authority->chain;
    return note_issued(parent, certificate->get(), Kind::kAuthority)
        .and_then([&] {
            return write_pair(files, certificate->get(), key->get(), {{}, options.force});
        })
        .and_then([&] {
            return write_file(dir + "/chain.crt", chain, {0644, true});
        })
        .map([&] { return files; });
}

Result<IssuedFiles> issue_server(const std::string& dir, const std::vector<std::string>& names,
                                 const IssueOptions& options) {
    if (names.empty()) {
        return fail("a server certificate needs a name");
    }
    const auto alternatives = alternative_names(names);
    if (!alternatives) {
        return tl::unexpected(alternatives.error());
    }
    // A long first name is still in the alternative names, which is where clients look.
    Leaf leaf{names.front().substr(0, kCommonNameBytesMax),
              leaf_extensions("serverAuth,clientAuth"),
              {dir + "/server.crt", dir + "/server.key"},
              Kind::kServer};
    leaf.extensions.emplace_back(NID_subject_alt_name, *alternatives);
    return issue(dir, leaf, options);
}

Result<IssuedFiles> issue_node(const std::string& dir, std::string_view name,
                               const std::vector<std::string>& hosts, const IssueOptions& options) {
    const std::string stem = name.size() > 1 && name.ends_with('*')
                                 ? std::string(name.substr(0, name.size() - 1)) + "_"
                                 : std::string(name);
    const auto alternatives = check_plain_name(stem, kNodePrefix, "a node's").and_then([&] {
        return alternative_names(hosts);
    });
    if (!alternatives) {
        return tl::unexpected(alternatives.error());
    }
    const std::string path = dir + "/nodes/" + stem;
    Leaf leaf{std::string(kNodePrefix) + std::string(name),
              leaf_extensions("serverAuth,clientAuth"),
              {path + ".crt", path + ".key"},
              Kind::kNode};
    if (!alternatives->empty()) {
        leaf.extensions.emplace_back(NID_subject_alt_name, *alternatives);
    }
    return issue(dir, leaf, options);
}

Result<IssuedFiles> issue_operator(const std::string& dir, std::string_view name,
                                   const IssueOptions& options) {
    if (auto named = check_plain_name(name, kOperatorPrefix, "an operator's"); !named) {
        return tl::unexpected(named.error());
    }
    const std::string path = dir + "/operators/" + std::string(name);
    return issue(dir,
                 Leaf{std::string(kOperatorPrefix) + std::string(name),
                      leaf_extensions("clientAuth"),
                      {path + ".crt", path + ".key"},
                      Kind::kOperator},
                 options);
}

Result<IssuedFiles> issue_device(const std::string& dir, std::string_view device_id,
                                 const IssueOptions& options) {
    if (auto named = check_device_id(device_id); !named) {
        return tl::unexpected(named.error());
    }
    const std::string path = dir + "/devices/" + file_name_of(device_id);
    return issue(dir, device_leaf(device_id, {path + ".crt", path + ".key"}), options);
}

Result<IssuedFiles> issue_claim(const std::string& dir, std::string_view product,
                                const IssueOptions& options) {
    if (!is_registry_name(product)) {
        return fail("a product's name must have 1 to 64 letters, digits, '-', '_', '.' or ':'");
    }
    const auto issued = read_issued(dir);
    if (!issued) {
        return tl::unexpected(issued.error());
    }
    Leaf leaf{{}, leaf_extensions("clientAuth"), {}, Kind::kClaim};
    leaf.uris.push_back(std::string(kClaimUri).append(product));
    // The files of an earlier claim may have gone to the factory, but the ledger still has it.
    for (std::size_t count = 1;; ++count) {
        const std::string number = std::to_string(count);
        const std::string path = dir + "/claims/" + file_name_of(product).append("-" + number);
        leaf.common_name = ("Causeway claim " + number).append(" for ").append(product);
        leaf.common_name.resize(std::min(leaf.common_name.size(), kCommonNameBytesMax));
        leaf.files = {path + ".crt", path + ".key"};
        if (std::ranges::count(*issued, "OU=" + leaf.common_name, &Issued::name) == 0 &&
            check_free(leaf.files.certificate, false)) {
            return issue(dir, leaf, options);
        }
    }
}

Result<std::string> sign_csr(const std::string& dir, std::string_view csr_pem,
                             std::string_view device_id, const IssueOptions& options) {
    const auto request = read_signing_request(csr_pem);
    if (!request) {
        return tl::unexpected(request.error());
    }
    const std::string_view name = device_id.empty() ? request->common_name : device_id;
    if (name.empty()) {
        return fail("the signing request names no device: give it a CN, or say the device id");
    }
    const auto authority = check_device_id(name).and_then([&] { return read_authority(dir); });
    if (!authority) {
        return tl::unexpected(authority.error());
    }
    const auto certificate =
        sign_leaf(*authority, device_leaf(name, {}), request->key.get(), options);
    if (!certificate) {
        return tl::unexpected(certificate.error());
    }
    if (auto noted = note_issued(dir, certificate->get(), Kind::kDevice); !noted) {
        return tl::unexpected(noted.error());
    }
    return to_pem(certificate->get()) + authority->chain;
}

}  // namespace causeway::certs
