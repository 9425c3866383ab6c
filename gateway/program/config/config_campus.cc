// The section `campus` of the configuration.
#include <algorithm>

#include "gateway/program/config/config_section.h"

namespace causeway::root {
namespace {

void read_campus_peers(Section& section, node::CampusOptions& out) {
    const Json* peers = section.take("peers");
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

bool is_one_word(const std::string& text, std::size_t bytes_max) {
    return text.size() <= bytes_max &&
           std::ranges::all_of(text, [](char c) { return c > ' ' && c < '\x7f'; });
}

}  // namespace

std::string read_campus(const Json& json, node::CampusOptions& out, certs::PeerTlsConfig& tls) {
    constexpr std::uint64_t kBytesPerSMin = 256U << 10;
    Section section(json, "campus");
    section.text("name", out.name);
    if (out.name.empty() || !is_one_word(out.name, control::kNameBytesMax)) {
        section.fault("name", "must be 1 to 64 ASCII characters without spaces");
    }
    Endpoint bind{"", 0};
    section.endpoint("bind", bind);
    out.host = bind.host;
    out.port = bind.port;
    if (bind.port == 0) {
        section.fault("bind", "must say where this node listens for the other campus (HOST:PORT)");
    }
    read_campus_peers(section, out);
    section.text("certificate", tls.certificate);
    section.text("private_key", tls.private_key);
    section.text("ca", tls.ca);
    section.text("crl", tls.crl);
    if (tls.certificate.empty() || tls.private_key.empty() || tls.ca.empty()) {
        section.fault("certificate",
                      "the link needs certificate, private_key and ca (PEM files; causeway cert "
                      "issue-node makes them)");
    }
    section.text("server_reference", out.reference);
    if (!is_one_word(out.reference, control::kAddressBytesMax)) {
        section.fault("server_reference", "must be HOST:PORT, in at most 256 ASCII characters");
    }
    section.number("bytes_per_s", out.bytes_per_s, 0, std::uint64_t{1} << 40U);
    if (out.bytes_per_s != 0 && out.bytes_per_s < kBytesPerSMin) {
        section.fault("bytes_per_s", "must be 0 for no limit, or at least 262144");
    }
    section.seconds("grace_s", out.grace_ms, 0, 86'400);
    return section.done();
}

}  // namespace causeway::root
