#include "gateway/program/serve/files/standing.h"

namespace causeway::root {

std::vector<std::string> problems_of(const std::vector<Standing>& standings) {
    std::vector<std::string> lines;
    for (const Standing& one : standings) {
        if (!one.fault.empty()) {
            lines.push_back(one.part + ": " + one.effect);
        }
    }
    return lines;
}

std::string standing_metrics(const std::vector<Standing>& standings) {
    std::string text =
        "# HELP causeway_files_refused 1 if a file of this part is refused, or if an identity "
        "provider gives no keys, as GET /healthz explains. The parts are configuration, rules, "
        "sinks, sealing, listener N, tokens, links, api, registration, revocations, jwks and oidc. "
        "Labels: "
        "part\n"
        "# TYPE causeway_files_refused gauge\n";
    for (const Standing& one : standings) {
        if (!one.only_ends) {
            text += "causeway_files_refused{part=\"" + one.part + "\"} " +
                    (one.fault.empty() ? "0" : "1") + "\n";
        }
    }
    text +=
        "# HELP causeway_certificate_end_timestamp_seconds When the first certificate of a part "
        "expires, in seconds since 1970. The parts are listener N, links, api and registration. "
        "A part with client_ca behind its name is the next CA of clients to expire, and one with "
        "crl is a required revocation list in the last twentieth of its time. "
        "Labels: part\n"
        "# TYPE causeway_certificate_end_timestamp_seconds gauge\n";
    for (const Standing& one : standings) {
        if (one.ends_s != Standing::kNoEnd) {
            text += "causeway_certificate_end_timestamp_seconds{part=\"" + one.part + "\"} " +
                    std::to_string(one.ends_s) + "\n";
        }
    }
    return text;
}

}  // namespace causeway::root
