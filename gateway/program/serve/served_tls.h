// The TLS that something here serves with: certs::ServerTls, and how it stays there when its files
// are broken or past their date. While it runs it goes on with what it has; a start finds copies of
// that. Main thread.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "certs/server_tls.h"
#include "core/base/result.h"
#include "gateway/program/config/config.h"
#include "gateway/program/serve/kept_files.h"

namespace causeway::root {

inline constexpr int kWarnDays = 14;  // before a certificate ends

// Changes when `causeway cert revoke` writes a list that the configuration does not name.
std::string stamps_of_unnamed_lists(const Config& config);

class ServedTls {
public:
    using Change = certs::ServerTls::Change;
    // Errors: the files are not good, and there are no copies. `now_s`: seconds since 1970. `kept`
    // outlives it.
    static Result<ServedTls> open(const certs::ServerTlsConfig& config,
                                  certs::ServerTls::Prepare prepare, std::int64_t now_s,
                                  KeptFiles& kept);

    [[nodiscard]] const std::shared_ptr<certs::SslContext>& context() const {
        return tls_.context();
    }
    // Effect: what changed is taken, else fault() says why not. `always`: whatever the dates say.
    Change refresh(std::int64_t now_s, bool always);
    // Why a start would not take the files as they are; empty: it would.
    [[nodiscard]] const std::string& fault() const { return fault_; }
    // When the first of its certificates ends, in seconds since 1970; the largest number: it has
    // none.
    [[nodiscard]] std::int64_t ends_s() const { return ends_s_; }
    // A line for each thing that an operator should see to.
    [[nodiscard]] std::vector<std::string> warnings(std::int64_t now_s) const {
        return tls_.warnings(now_s, kWarnDays);
    }

private:
    ServedTls(certs::ServerTls tls, const certs::ServerTlsConfig& config, KeptFiles& kept)
        : tls_(std::move(tls)), config_(config), kept_(&kept) {}
    void keep();

    certs::ServerTls tls_;
    certs::ServerTlsConfig config_;
    KeptFiles* kept_;
    std::int64_t ends_s_ = 0;
    std::string fault_;
};

}  // namespace causeway::root
