// The certificates of the HTTP API and of the listener at which devices register. Main thread.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/base/result.h"
#include "gateway/program/config/config.h"
#include "gateway/program/serve/kept_files.h"
#include "gateway/program/serve/served_tls.h"
#include "gateway/program/serve/standing.h"

namespace causeway::root {

class ApiTls {
public:
    // `now_s`: seconds since 1970. `kept` outlives this.
    Result<> open(const Config& config, std::int64_t now_s, KeptFiles& kept);

    // Null: in the clear.
    [[nodiscard]] std::shared_ptr<certs::SslContext> api() const;
    [[nodiscard]] std::shared_ptr<certs::SslContext> registration() const;
    [[nodiscard]] bool any() const { return api_ || registration_; }

    // What is new; null: nothing.
    struct Fresh {
        std::shared_ptr<certs::SslContext> api;
        std::shared_ptr<certs::SslContext> registration;
    };
    // Effect: certificates, CAs and revocation lists that changed, or all, are read again. An error
    // leaves those in force and is told in the log once.
    Fresh refresh(std::int64_t now_s, bool always);
    [[nodiscard]] std::vector<Standing> standings() const;
    // What an operator should see to.
    [[nodiscard]] std::vector<std::string> warnings(std::int64_t now_s) const;

private:
    std::optional<ServedTls> api_;
    std::optional<ServedTls> registration_;
};

}  // namespace causeway::root
