// What a CA has issued and when it ends; see issue.h.
#include <openssl/x509v3.h>

#include <filesystem>
#include <map>
#include <set>
#include <utility>

#include "certs/authority.h"

namespace causeway::certs {
namespace {

Listed listed_of(X509* certificate, std::int64_t now_s) {
    const std::int64_t end_s = seconds_of(X509_get0_notAfter(certificate));
    return {serial_of(certificate), end_s, std::string(word_of(kind_of(certificate))),
            holder_of(certificate), end_s < now_s ? Standing::kExpired : Standing::kValid};
}

Result<> list_crl(const std::string& path, std::int64_t now_s, std::vector<Listed>& out) {
    std::error_code ignored;
    if (!std::filesystem::exists(path, ignored)) {
        return {};
    }
    const auto crls = read_crls(path);
    if (!crls) {
        return tl::unexpected(crls.error());
    }
    for (const CrlPtr& crl : *crls) {
        Listed one;
        one.kind = "crl";
        one.name = common_name_of(X509_CRL_get_issuer(crl.get()));
        const ASN1_TIME* next = X509_CRL_get0_nextUpdate(crl.get());
        one.not_after = next == nullptr ? 0 : seconds_of(next);
        one.standing =
            next != nullptr && one.not_after < now_s ? Standing::kExpired : Standing::kValid;
        out.push_back(std::move(one));
    }
    return {};
}

// The certificates that hubs and operators show from this folder, by their serial numbers.
std::map<std::string, Listed> in_place(const std::string& dir, std::int64_t now_s) {
    std::vector<std::string> files{dir + "/server.crt"};
    for (const char* folder : {"/nodes", "/operators"}) {
        std::error_code error;
        for (std::filesystem::directory_iterator at(dir + folder, error), end; !error && at != end;
             at.increment(error)) {
            if (at->path().extension() == ".crt") {
                files.push_back(at->path().string());
            }
        }
    }
    std::map<std::string, Listed> found;
    for (const std::string& file : files) {
        if (const auto listed = list_file(file, now_s)) {
            found.emplace(listed->front().serial, listed->front());
        }
    }
    return found;
}

Result<> list_issued(const std::string& dir, std::int64_t now_s, std::vector<Listed>& out) {
    const auto issued = read_issued(dir);
    if (!issued) {
        return tl::unexpected(issued.error());
    }
    const auto revoked = all_revoked(dir);
    if (!revoked) {
        return tl::unexpected(revoked.error());
    }
    std::set<std::string> gone;
    for (const Revoked& one : *revoked) {
        gone.insert(one.serial);
    }
    std::map<std::pair<std::string, std::string>, std::string> newest;
    for (const Issued& one : *issued) {
        if (!gone.contains(one.serial)) {
            newest[{one.kind, one.name}] = one.serial;
        }
    }
    std::map<std::string, Listed> shown = in_place(dir, now_s);
    for (const Issued& one : *issued) {
        Standing standing = Standing::kValid;
        const bool is_shown = shown.erase(one.serial) != 0;
        if (gone.contains(one.serial)) {
            standing = Standing::kRevoked;
        } else if (!is_shown && newest[{one.kind, one.name}] != one.serial) {
            standing = Standing::kReplaced;
        } else if (one.not_after < now_s) {
            standing = Standing::kExpired;
        }
        out.push_back({one.serial, one.not_after, one.kind, one.name, standing});
    }
    for (auto& [serial, other] : shown) {  // of another CA
        out.push_back(std::move(other));
    }
    return {};
}

}  // namespace

Result<std::vector<Listed>> list_certificates(const std::string& dir, std::int64_t now_s) {
    auto all = list_file(dir + "/ca.crt", now_s);
    if (!all) {
        return all;
    }
    return list_crl(dir + "/ca.crl", now_s, *all)
        .and_then([&] { return list_issued(dir, now_s, *all); })
        .map([&] { return std::move(*all); });
}

Result<std::vector<Listed>> list_file(const std::string& path, std::int64_t now_s) {
    const auto certificates = read_certificates(path, "certificate");
    if (!certificates) {
        return tl::unexpected(certificates.error());
    }
    std::vector<Listed> all;
    for (const CertificatePtr& certificate : *certificates) {
        all.push_back(listed_of(certificate.get(), now_s));
    }
    return all;
}

}  // namespace causeway::certs
