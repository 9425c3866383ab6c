#include "gateway/program/serve/tls/issuer_files.h"

#include <utility>

#include <spdlog/spdlog.h>

#include "certs/cluster_trust.h"
#include "certs/watch.h"

namespace causeway::root {

Result<std::vector<certs::Issuer>> read_own_issuers(const Config& config) {
    if (config.registration.issuer_dir.empty()) {
        return {};
    }
    auto issuers = certs::read_issuers(config.registration.issuer_dir);
    if (!issuers) {
        return issuers;
    }
    std::vector<std::string> files{config.tls.link.certificate, config.tls.link.ca,
                                   config.tls.campus.certificate, config.tls.campus.ca,
                                   config.api.access.client_ca};
    std::erase(files, "");
    for (const certs::Issuer& issuer : *issuers) {
        if (auto apart = certs::check_issuer_apart(issuer.facts().chain_pem, files); !apart) {
            return tl::unexpected(apart.error());
        }
    }
    return issuers;
}

std::optional<std::vector<certs::Issuer>> IssuerFiles::refresh(bool always) {
    const std::string& folder = config_.registration.issuer_dir;
    if (folder.empty()) {
        return std::nullopt;
    }
    const std::string stamps = certs::stamps_of(certs::issuer_files(folder));
    if (std::exchange(stamps_, stamps) == stamps && !always && fault_.empty()) {
        return std::nullopt;
    }
    auto issuers = read_own_issuers(config_);
    const std::string before = std::exchange(fault_, issuers ? "" : issuers.error().message);
    if (!issuers) {
        if (fault_ != before) {
            spdlog::error("issuer_dir: {}; the issuers of before stay", fault_);
        }
        return std::nullopt;
    }
    return std::move(*issuers);
}

}  // namespace causeway::root
