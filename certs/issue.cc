// A CA and what it signs; see the header. Renewals are in renew.cc, revocations in revoke.cc.
#include "certs/issue.h"

#include <arpa/inet.h>
#include <openssl/err.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <cctype>
#include <filesystem>

#include "certs/authority.h"
#include "certs/files.h"
#include "certs/openssl.h"

namespace causeway::certs {
namespace {

constexpr std::size_t kCommonNameBytesMax = 64;  // ub-common-name of X.520.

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

bool is_device_key(std::string_view id) {
    const auto is_name = [](std::string_view name) { return is_made_of(name, 64, "_.:-"); };
    const std::size_t slash = id.find('/');
    return slash != std::string_view::npos && is_name(id.substr(0, slash)) &&
           is_name(id.substr(slash + 1));
}

Result<> check_device_id(std::string_view id) {
    if (id.starts_with(kNodePrefix) || id.starts_with(kOperatorPrefix)) {
        return fail(
            "a device id must not begin with node: or operator: (only these have such names)");
    }
    return is_device_key(id) ? Result<>() : check_common_name(id, "the device id");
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

std::vector<std::pair<int, std::string>> ca_extensions(int path_length) {
    return {{NID_basic_constraints, "critical,CA:TRUE,pathlen:" + std::to_string(path_length)},
            {NID_key_usage, "critical,keyCertSign,cRLSign"},
            {NID_subject_key_identifier, "hash"}};
}

std::vector<std::pair<int, std::string>> leaf_extensions(const char* usage) {
    return {{NID_basic_constraints, "critical,CA:FALSE"},
            {NID_ext_key_usage, usage},
            {NID_subject_key_identifier, "hash"},
            {NID_authority_key_identifier, "keyid"}};
}

// Leaves the CN of a name that is too long for one to the URI.
std::string common_name_for(std::string_view device_id) {
    return std::string(device_id.size() <= kCommonNameBytesMax ? device_id : std::string_view{});
}

std::vector<std::pair<int, std::string>> device_extensions(std::string_view device_id) {
    auto extensions = leaf_extensions("clientAuth");
    if (is_device_key(device_id)) {
        // «RFC 5280» §4.1.2.6: critical without a subject.
        const char* critical = device_id.size() > kCommonNameBytesMax ? "critical," : "";
        extensions.emplace_back(
            NID_subject_alt_name,
            critical + std::string("URI:") + std::string(kDeviceUri) + std::string(device_id));
    }
    return extensions;
}

struct Leaf {
    std::string common_name;
    std::vector<std::pair<int, std::string>> extensions;
    IssuedFiles files;
    Kind kind = Kind::kDevice;
};

Result<IssuedFiles> issue(const std::string& dir, Leaf leaf, const IssueOptions& options) {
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
    leaf.extensions.push_back(key_usage_of(key->get()));
    const auto certificate = sign(
        Draft{std::move(leaf.common_name), key->get(), authority->certificate.get(),
              authority->key.get(), options.backdate_s, options.days, std::move(leaf.extensions)});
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

Result<std::string> requested_name(X509_REQ* request) {
    std::string name = common_name_of(X509_REQ_get_subject_name(request));
    if (name.empty()) {
        return fail("the signing request names no device: give it a CN, or say the device id");
    }
    return name;
}

Result<> check_request(X509_REQ* request) {
    EVP_PKEY* key = X509_REQ_get0_pubkey(request);
    if (key == nullptr || X509_REQ_verify(request, key) != 1) {
        ERR_clear_error();
        return fail("the signing request's signature is wrong; make it anew with the device's key");
    }
    const int type = EVP_PKEY_get_base_id(key);
    const bool strong = (type == EVP_PKEY_EC && EVP_PKEY_get_bits(key) >= 256) ||
                        (type == EVP_PKEY_RSA && EVP_PKEY_get_bits(key) >= 2048) ||
                        type == EVP_PKEY_ED25519;
    if (!strong) {
        return fail("the signing request's key is too weak; use EC P-256, Ed25519 or RSA 2048");
    }
    return {};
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
    const long depth = X509_get_pathlen(authority->certificate.get());
    if (depth == 0) {
        return fail("the CA in " + parent +
                    " may not sign other CAs; make one with --path-length 1 or more");
    }
    // A revocation list is found by its CA's name.
    if (options.common_name ==
        common_name_of(X509_get_subject_name(authority->certificate.get()))) {
        return fail("the CA needs a name of its own, other than its parent's: --name");
    }
    const auto key = make_folder(dir).and_then([&] { return new_key(options.key); });
    if (!key) {
        return tl::unexpected(key.error());
    }
    Draft draft;
    draft.common_name = options.common_name;
    draft.public_key = key->get();
    draft.issuer = authority->certificate.get();
    draft.issuer_key = authority->key.get();
    draft.days = options.days;
    draft.extensions = ca_extensions(depth < 0 ? options.path_length : static_cast<int>(depth) - 1);
    draft.extensions.emplace_back(NID_authority_key_identifier, "keyid");
    const auto certificate = sign(draft);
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
    return issue(dir, std::move(leaf), options);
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
    return issue(dir, std::move(leaf), options);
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
    return issue(dir,
                 Leaf{common_name_for(device_id),
                      device_extensions(device_id),
                      {path + ".crt", path + ".key"},
                      Kind::kDevice},
                 options);
}

Result<std::string> sign_csr(const std::string& dir, std::string_view csr_pem,
                             std::string_view device_id, const IssueOptions& options) {
    const RequestPtr request = parse_request(csr_pem);
    if (request == nullptr) {
        return fail("not a PEM certificate signing request: " + openssl_reason());
    }
    if (auto good = check_request(request.get()); !good) {
        return tl::unexpected(good.error());
    }
    auto name = device_id.empty() ? requested_name(request.get())
                                  : Result<std::string>(std::string(device_id));
    if (!name) {
        return name;
    }
    const auto authority = check_device_id(*name).and_then([&] { return read_authority(dir); });
    if (!authority) {
        return tl::unexpected(authority.error());
    }
    EVP_PKEY* key = X509_REQ_get0_pubkey(request.get());
    auto extensions = device_extensions(*name);
    extensions.push_back(key_usage_of(key));
    const auto certificate =
        sign(Draft{common_name_for(*name), key, authority->certificate.get(), authority->key.get(),
                   options.backdate_s, options.days, std::move(extensions)});
    if (!certificate) {
        return tl::unexpected(certificate.error());
    }
    if (auto noted = note_issued(dir, certificate->get(), Kind::kDevice); !noted) {
        return tl::unexpected(noted.error());
    }
    return to_pem(certificate->get()) + authority->chain;
}

}  // namespace causeway::certs
