// The section `campus` of the configuration.
#include <algorithm>

#include "gateway/program/config/config_section.h"

namespace causeway::root {
namespace {

void read_campus_peers(Section& section, node::CampusOptions& out) {
    const Json* peers = section.take(
        "peers", "array of `ADDRESS:PORT`",
        "Required. The addresses of 1 to 64 core nodes of the other campus. They may be DNS "
        "names.");
    for (const Json& peer : peers != nullptr && peers->is_array() ? *peers : Json::array()) {
        const auto endpoint = parse_endpoint(peer.is_string() ? peer.get<std::string>() : "");
        if (!endpoint) {
            section.fault("peers", endpoint.error().message);
            return;
        }
        out.peers.emplace_back(endpoint->host, endpoint->port);
    }
    if (out.peers.empty() || out.peers.size() > control::kCoreNodesMax) {
        section.fault("peers", "must list 1 to 64 addresses (HOST:PORT) of the other campus");
    }
}

void read_campus_tls(Section& section, certs::PeerTlsConfig& tls) {
    section.text("certificate", tls.certificate,
                 "Required. A PEM file with this campus's certificate, from `causeway cert "
                 "issue-node`. All files of this section are reloaded when they change.");
    section.text("private_key", tls.private_key,
                 "Required. A PEM file with the private key of `campus.certificate`.");
    section.text("ca", tls.ca, "Required. The CA of both campuses' certificates, in PEM or DER.");
    section.text("crl", tls.crl, "The revocation lists of `campus.ca`, in PEM or DER.");
    if (tls.certificate.empty() || tls.private_key.empty() || tls.ca.empty()) {
        section.fault("certificate",
                      "the link needs certificate, private_key and ca (PEM files; causeway cert "
                      "issue-node makes them)");
    }
}

bool is_one_word(const std::string& text, std::size_t bytes_max) {
    return text.size() <= bytes_max &&
           std::ranges::all_of(text, [](char c) { return c > ' ' && c < '\x7f'; });
}

}  // namespace

std::string read_campus(const Json& json, node::CampusOptions& out, certs::PeerTlsConfig& tls) {
    constexpr std::uint64_t kBytesPerSMin = 256U << 10;
    Section section(json, "campus");
    section.text("name", out.name,
                 "Required. This campus's name, of 1 to 64 ASCII characters without spaces. It "
                 "is also the name in its certificate.");
    if (out.name.empty() || !is_one_word(out.name, control::kNameBytesMax)) {
        section.fault("name", "must be 1 to 64 ASCII characters without spaces");
    }
    Endpoint bind{"", 0};
    section.endpoint("bind", bind,
                     "Required. The address on which this node listens for the other campus. "
                     "Only core nodes listen. It is the only key of this section that differs "
                     "within a campus.");
    out.host = bind.host;
    out.port = bind.port;
    if (bind.port == 0) {
        section.fault("bind", "must say where this node listens for the other campus (HOST:PORT)");
    }
    read_campus_peers(section, out);
    read_campus_tls(section, tls);
    section.text("server_reference", out.reference,
                 "The `ADDRESS:PORT` at which devices reach this campus. The other campus "
                 "redirects MQTT 5.0 clients there.");
    if (!is_one_word(out.reference, control::kAddressBytesMax)) {
        section.fault("server_reference", "must be HOST:PORT, in at most 256 ASCII characters");
    }
    section.number("bytes_per_s", out.bytes_per_s, 0, std::uint64_t{1} << 40U,
                   "How many compressed bytes per second this campus fetches while it follows "
                   "the other. 0 means no limit. Any other value must be at least 262144.");
    if (out.bytes_per_s != 0 && out.bytes_per_s < kBytesPerSMin) {
        section.fault("bytes_per_s", "must be 0 for no limit, or at least 262144");
    }
    section.seconds("grace_s", out.grace_ms, 0, 86'400,
                    "How long wills wait for their devices to reconnect after this campus has "
                    "taken over.");
    return section.done();
}

}  // namespace causeway::root
