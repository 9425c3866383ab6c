// A certs::ServerTls that keeps working when its files are broken or expired. A running hub goes on
// with what it has loaded, and a start uses the kept copies of those files. Main thread.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "certs/server_tls.h"
#include "core/base/result.h"
#include "gateway/program/config/config.h"
#include "gateway/program/serve/files/kept_files.h"
#include "gateway/program/serve/files/standing.h"

namespace causeway::root {

inline constexpr int kWarnDays = 14;  // before a certificate ends

// Changes when `causeway cert revoke` writes a list that the configuration does not name.
std::string stamps_of_unnamed_lists(const Config& config);

// Effect: the lists of all parts are in force, so that the first part to open has them all. A file
// that cannot be read is left to its part.
void load_all_lists(const Config& config, certs::Revocations& revocations);

// Effect: io::trust_check_of() works for the sessions of this context.
void allow_trust_checks(certs::SslContext* context);

// Effect: appends when the revocation lists of `part` end, if its context has any.
void append_list_standing(const std::string& part, certs::SslContext* context,
                          std::vector<Standing>& out);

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
    // Effect: loads changed files, or fault() says why not. `always`: whatever the dates say.
    Change refresh(std::int64_t now_s, bool always);
    // Why a start would not take the files as they are; empty: it would.
    [[nodiscard]] const std::string& fault() const { return fault_; }
    // When the first certificate expires, in seconds since 1970; the largest number: there is none.
    [[nodiscard]] std::int64_t ends_s() const { return ends_s_; }
    // Effect: appends the standing of `part`, with `fault`, and the ends of its CAs and lists.
    void append_standings(const std::string& part, const std::string& fault,
                          std::vector<Standing>& out) const;
    // A line for each thing that an operator should see to.
    [[nodiscard]] std::vector<std::string> warnings(std::int64_t now_s) const {
        return tls_.warnings(now_s, kWarnDays);
    }

private:
    ServedTls(certs::ServerTls tls, const certs::ServerTlsConfig& config,
              certs::ServerTls::Prepare prepare, KeptFiles& kept)
        : tls_(std::move(tls)), config_(config), prepare_(prepare), kept_(&kept) {}
    // Effect: a new context of the files that are good, and of the copies of the others. False:
    // none can be made.
    bool reopen_despite_fault(std::int64_t now_s);
    void keep();

    certs::ServerTls tls_;
    certs::ServerTlsConfig config_;
    certs::ServerTls::Prepare prepare_;
    KeptFiles* kept_;
    std::int64_t ends_s_ = 0;
    std::string fault_;
};

}  // namespace causeway::root
