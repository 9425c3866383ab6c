// The issuers in a node's `issuer_dir`, read at the start and again when the files change. While
// the files are bad, those of before stay. Main thread.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "certs/issuer.h"
#include "gateway/program/config/config.h"

namespace causeway::root {

// The issuers of the configuration; none without `issuer_dir`. Errors: a file is bad, or an issuer
// could make certificates for a node or an operator.
Result<std::vector<certs::Issuer>> read_own_issuers(const Config& config);

class IssuerFiles {
public:
    // `config` must outlive it.
    explicit IssuerFiles(const Config& config) : config_(config) {}

    // Returns the issuers if their files have changed, or with `always`, and are good. Effect: logs
    // a new fault.
    std::optional<std::vector<certs::Issuer>> refresh(bool always);
    // Why the files are refused; empty: they are not.
    [[nodiscard]] const std::string& fault() const { return fault_; }

private:
    const Config& config_;
    std::string stamps_;
    std::string fault_;
};

}  // namespace causeway::root
