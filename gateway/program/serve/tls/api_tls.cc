#include "gateway/program/serve/tls/api_tls.h"

#include <string>
#include <utility>

#include <spdlog/spdlog.h>

#include "core/io/tls_record_limit.h"

namespace causeway::root {
namespace {

certs::ServerTlsConfig tls_config(const std::string& certificate, const std::string& private_key,
                                  const std::string& client_ca) {
    certs::ServerTlsConfig tls;
    tls.certificate = certificate;
    tls.private_key = private_key;
    tls.client_ca = client_ca;
    tls.verify = client_ca.empty() ? certs::Verify::kNone : certs::Verify::kOptional;
    return tls;
}

Result<> open_one(const certs::ServerTlsConfig& config, std::int64_t now_s, KeptFiles& kept,
                  std::optional<ServedTls>& out) {
    if (config.certificate.empty()) {
        return {};
    }
    const auto prepare = [](certs::SslContext* context) {
        io::honour_record_size_limit(context);
        allow_trust_checks(context);
    };
    auto tls = ServedTls::open(config, prepare, now_s, kept);
    if (!tls) {
        return tl::unexpected(tls.error());
    }
    if (!tls->fault().empty()) {
        spdlog::error("the API's certificates: {}; those of before are used", tls->fault());
    }
    out.emplace(std::move(*tls));
    return {};
}

std::shared_ptr<certs::SslContext> refresh_one(std::optional<ServedTls>& tls, std::int64_t now_s,
                                               bool always) {
    if (!tls) {
        return nullptr;
    }
    const std::string before = tls->fault();
    const ServedTls::Change change = tls->refresh(now_s, always);
    if (tls->fault() != before && !tls->fault().empty()) {
        spdlog::error("the API's certificates: {}; those in force stay", tls->fault());
    }
    if (change == ServedTls::Change::kNone) {
        return nullptr;
    }
    spdlog::info("the API's certificates were read again");
    return tls->context();
}

}  // namespace

Result<> ApiTls::open(const Config& config, std::int64_t now_s, KeptFiles& kept) {
    const ApiAccessConfig& api = config.api.access;
    certs::ServerTlsConfig tls = tls_config(api.certificate, api.private_key, api.client_ca);
    if (!api.crl.empty()) {
        tls.crls.push_back(api.crl);
    }
    const auto opened = open_one(tls, now_s, kept, api_);
    const RegistrationConfig& devices = config.registration;
    tls = tls_config(devices.certificate, devices.private_key, devices.client_ca);
    if (!devices.crl.empty()) {
        tls.crls.push_back(devices.crl);
    }
    tls.for_devices = tls.admits_ended_enrolled = !devices.client_ca.empty();
    tls.tickets = devices.client_ca.empty();  // Enrolment needs the chain, which no ticket holds.
    return opened ? open_one(tls, now_s, kept, registration_) : opened;
}

std::shared_ptr<certs::SslContext> ApiTls::api() const { return api_ ? api_->context() : nullptr; }
std::shared_ptr<certs::SslContext> ApiTls::registration() const {
    return registration_ ? registration_->context() : nullptr;
}

ApiTls::Fresh ApiTls::refresh(std::int64_t now_s, bool always) {
    return {refresh_one(api_, now_s, always), refresh_one(registration_, now_s, always)};
}

std::vector<Standing> ApiTls::standings() const {
    std::vector<Standing> all;
    for (const auto& [part, tls] :
         {std::pair("api", &api_), std::pair("registration", &registration_)}) {
        if (*tls) {
            (*tls)->append_standings(part, (*tls)->fault(), all);
        }
    }
    return all;
}

std::vector<std::string> ApiTls::warnings(std::int64_t now_s) const {
    std::vector<std::string> all;
    for (const std::optional<ServedTls>* one : {&api_, &registration_}) {
        for (std::string& line : *one ? (*one)->warnings(now_s) : std::vector<std::string>{}) {
            all.push_back(std::move(line));
        }
    }
    return all;
}

void ApiTls::warn(std::int64_t now_s) const {
    for (const std::string& line : warnings(now_s)) {
        spdlog::warn("the API's certificates: {}", line);
    }
}

}  // namespace causeway::root
