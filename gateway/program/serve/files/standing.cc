#include "gateway/program/serve/files/standing.h"

#include "core/base/concat.h"

namespace causeway::root {
namespace {

void append_trust_ends(std::string_view metric, std::string_view help,
                       std::vector<certs::TrustEnd> Standing::* ends,
                       const std::vector<Standing>& standings, std::string& text) {
    append_all(text, "# HELP ", metric, " ", help, " Labels: part, ca\n# TYPE ", metric,
               " gauge\n");
    for (const Standing& one : standings) {
        for (const certs::TrustEnd& end : one.*ends) {
            append_all(text, metric, "{part=\"", one.part, "\",ca=\"");
            for (const char letter : end.ca) {  // It is printable ASCII.
                text.append(letter == '"' || letter == '\\' ? "\\" : "").push_back(letter);
            }
            append_all(text, "\"} ", std::to_string(end.ends_s), "\n");
        }
    }
}

}  // namespace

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
        "sinks, sealing, listener N, listener N crl_url, tokens, links, api, registration, issuer, "
        "revocations, jwks and oidc. Labels: part\n"
        "# TYPE causeway_files_refused gauge\n";
    for (const Standing& one : standings) {
        if (!one.only_ends) {
            text += "causeway_files_refused{part=\"" + one.part + "\"} " +
                    (one.fault.empty() ? "0" : "1") + "\n";
        }
    }
    text +=
        "# HELP causeway_certificate_end_timestamp_seconds When the first certificate of a part "
        "expires, in seconds since 1970. The parts are listener N, links, api, registration and "
        "issuer. A part with client_ca behind its name is the next CA of clients to expire. One "
        "with crl is there only while a revocation list is late, and says when that is overdue. "
        "Labels: part\n"
        "# TYPE causeway_certificate_end_timestamp_seconds gauge\n";
    for (const Standing& one : standings) {
        if (one.ends_s != Standing::kNoEnd) {
            text += "causeway_certificate_end_timestamp_seconds{part=\"" + one.part + "\"} " +
                    std::to_string(one.ends_s) + "\n";
        }
    }
    append_trust_ends("causeway_ca_end_timestamp_seconds",
                      "When a CA in client_ca expires, in seconds since 1970. Each part has the 64 "
                      "that expire first.",
                      &Standing::authorities, standings, text);
    append_trust_ends("causeway_revocation_list_end_timestamp_seconds",
                      "When the revocation list of a CA is overdue, in seconds since 1970. Each "
                      "part has the 64 that are due first.",
                      &Standing::lists, standings, text);
    return text;
}

}  // namespace causeway::root
