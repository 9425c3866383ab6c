// The certificates of the HTTP API and of the listener at which devices register. Main thread.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/base/result.h"
#include "gateway/program/config/config.h"
#include "gateway/program/serve/files/kept_files.h"
#include "gateway/program/serve/files/standing.h"
#include "gateway/program/serve/tls/served_tls.h"

namespace causeway::root {

class ApiTls {
public:
    // `now_s`: seconds since 1970. `kept` outlives this.
    Result<> open(const Config& config, std::int64_t now_s, KeptFiles& kept);

    // api() and registration() are null if that listener has no TLS.
    [[nodiscard]] std::shared_ptr<certs::SslContext> api() const;
    [[nodiscard]] std::shared_ptr<certs::SslContext> registration() const;

    // The contexts that refresh() has renewed; null: unchanged.
    struct Fresh {
        std::shared_ptr<certs::SslContext> api;
        std::shared_ptr<certs::SslContext> registration;
    };
    // Effect: reads again the certificates, CAs and revocation lists that changed, or all with
    // `always`. After an error the previous ones stay in force, and the error is logged once.
    Fresh refresh(std::int64_t now_s, bool always);
    [[nodiscard]] std::vector<Standing> standings() const;
    // What an operator should see to.
    [[nodiscard]] std::vector<std::string> warnings(std::int64_t now_s) const;
    // Effect: that goes to the log.
    void warn(std::int64_t now_s) const;

private:
    std::optional<ServedTls> api_;
    std::optional<ServedTls> registration_;
};

}  // namespace causeway::root
