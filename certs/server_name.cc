#include "certs/server_name.h"

#include <arpa/inet.h>

#include <array>

#include <openssl/x509v3.h>

#include "certs/files.h"
#include "certs/openssl.h"

namespace causeway::certs {
namespace {

// Empty: it is of another kind.
std::string host_named_by(const GENERAL_NAME& name) {
    if (name.type == GEN_DNS) {
        return std::string(bytes_in(name.d.dNSName));
    }
    std::array<char, INET6_ADDRSTRLEN> text{};
    const int size = name.type == GEN_IPADD ? ASN1_STRING_length(name.d.iPAddress) : 0;
    if (size == 4 || size == 16) {
        ::inet_ntop(size == 4 ? AF_INET : AF_INET6, ASN1_STRING_get0_data(name.d.iPAddress),
                    text.data(), INET6_ADDRSTRLEN);
    }
    return text.data();
}

}  // namespace

std::string certified_name(const std::string& file, const std::string& wanted) {
    const CertificatePtr leaf = parse_certificate(read_file(file, "certificate").value_or(""));
    if (leaf == nullptr || X509_check_ip_asc(leaf.get(), wanted.c_str(), 0) == 1 ||
        X509_check_host(leaf.get(), wanted.data(), wanted.size(), 0, nullptr) == 1) {
        return wanted;
    }
    const Owned<GENERAL_NAMES, GENERAL_NAMES_free> names(static_cast<GENERAL_NAMES*>(
        X509_get_ext_d2i(leaf.get(), NID_subject_alt_name, nullptr, nullptr)));
    for (int i = 0; i < sk_GENERAL_NAME_num(names.get()); ++i) {
        std::string host = host_named_by(*sk_GENERAL_NAME_value(names.get(), i));
        if (!host.empty() && host.find_first_of("* \n") == std::string::npos) {
            return host;
        }
    }
    return wanted;
}

std::string root_authority_pem(const std::string& file, const std::vector<std::string>& ca_files) {
    const auto chain = read_certificates(file, "certificate");
    if (!chain) {
        return "";
    }
    X509* top = chain->back().get();
    if (X509_self_signed(top, 0) == 1) {
        return to_pem(top);
    }
    for (const std::string& ca_file : ca_files) {
        const auto authorities = read_certificates(ca_file, "CA");
        for (std::size_t i = 0; authorities && i < authorities->size(); ++i) {
            X509* authority = (*authorities)[i].get();
            if (has_signed(authority, top) && X509_self_signed(authority, 0) == 1) {
                return to_pem(authority);
            }
        }
    }
    return "";
}

}  // namespace causeway::certs
