// What runs from files, and whether the next start would take these files as they are: for health,
// metrics and `causeway serve --check`.
#pragma once

#include <cstdint>
#include <limits>
#include <string>
#include <vector>

#include "certs/trust_ends.h"

namespace causeway::root {

struct Standing {
    std::string part;   // "rules", "listener 0", ...
    std::string fault;  // one line with paths, for the log; empty: the files are good
    // What a fault means, for everybody: without paths.
    std::string effect = "the files are refused, what was good before is used; the log says why";
    std::int64_t ends_s = kNoEnd;                // of the certificate in use, in seconds since 1970
    bool only_ends = false;                      // another part stands for its files
    std::vector<certs::TrustEnd> authorities{};  // of its clients
    std::vector<certs::TrustEnd> lists{};        // of those CAs

    static constexpr std::int64_t kNoEnd = std::numeric_limits<std::int64_t>::max();
};

// One line without paths, fit for anybody to see, for each part that has a fault.
std::vector<std::string> problems_of(const std::vector<Standing>& standings);
// The metrics of all parts, in the Prometheus text format.
std::string standing_metrics(const std::vector<Standing>& standings);

}  // namespace causeway::root
