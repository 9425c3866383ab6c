// Identity providers as `causeway serve` follows them: with a copy of their keys in the data
// directory, lines in the log, and a standing. Main thread.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "gateway/access/callout/issuer.h"
#include "gateway/program/config/config.h"
#include "gateway/program/serve/files/standing.h"

namespace causeway::root {

class FollowedIssuer {
public:
    // `part` names it in the log and the standing. `changed` is called when it has other keys.
    FollowedIssuer(io::Loop& loop, const callout::IssuerOptions& options,
                   const std::string& data_dir, std::string part,
                   std::function<void()> changed = nullptr);

    [[nodiscard]] callout::Issuer& issuer() { return issuer_; }
    [[nodiscard]] Standing standing() const;

private:
    void keep(const std::string& text);
    void tell_fault() const;

    std::string part_;
    std::string file_;
    std::function<void()> changed_;
    callout::Issuer issuer_;
};

// Error: the options name a file of CAs that cannot be read.
Result<> check_ca_file(const callout::IssuerOptions& options);

// The text of a small file. Error: it cannot be read, or others may read it.
Result<std::string> read_secret_file(const std::string& path);

// The policy with the client's secret. Error: one line that names a file of "api.oidc".
Result<access::OidcPolicy> read_oidc_files(const ApiAccessConfig& config);

}  // namespace causeway::root
