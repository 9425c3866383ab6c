#include "gateway/program/config/config_cluster.h"

#include <algorithm>

namespace causeway::root {

void check_cluster(Section& section, const node::NodeOptions& out,
                   const certs::PeerTlsConfig& tls) {
    // Sets take a gateway for dead after 8 s, and a leader is elected well within this.
    constexpr MonoMs kLeaveMinMs = 10'000;
    if (out.gateways_leave_ms != 0 && out.gateways_leave_ms < kLeaveMinMs) {
        section.fault("gateways_leave_after_s", "must be 0 (never) or at least 10");
    }
    if (!out.bind.host.empty() && out.bind.port == 0) {
        section.fault("bind", "needs a port other than 0, since other nodes must know it");
    }
    if (out.voters_per_set % 2 == 0) {
        section.fault("replicas", "must be odd: an even number bears no more losses than one less");
    }
    if (out.cluster.empty() && out.members.empty() && out.seeds.empty() && out.port == 0 &&
        out.bind.host.empty() && tls.certificate.empty()) {
        return;  // a hub that runs alone
    }
    if (out.sets == 0) {
        section.fault("sets", "must be 1 to 64 in a cluster, and the same on each of its nodes");
    }
    if (out.cluster.empty() || (out.members.empty() && out.seeds.empty())) {
        section.fault("nodes",
                      "a cluster needs a name and its nodes, the same list on each; one that joins "
                      "needs seeds instead");
    }
    if (out.members.empty() && out.port == 0) {
        section.fault("address", "a node that joins says where others reach it");
    }
    if ((out.members.size() != 1 || !out.seeds.empty()) &&
        (tls.certificate.empty() || tls.private_key.empty() || tls.ca.empty())) {
        section.fault("certificate",
                      "links between nodes need certificate, private_key and ca (PEM files; "
                      "causeway cert issue-node makes them)");
    } else if (!tls.certificate.empty() && (tls.private_key.empty() || tls.ca.empty())) {
        section.fault(tls.ca.empty() ? "ca" : "private_key",
                      "is needed beside certificate: it is for links to nodes that join");
    }
}

std::string find_self(node::NodeOptions& own) {
    constexpr std::size_t kNameBytesMax = 64;
    const std::string& name = own.name;
    if (name.empty() || name.size() > kNameBytesMax ||
        !std::all_of(name.begin(), name.end(), [](unsigned char c) { return c > ' '; })) {
        return "node.id: must be 1 to 64 characters without spaces";
    }
    const bool founds = std::any_of(own.members.begin(), own.members.end(),
                                    [&name](const node::Member& one) { return one.name == name; });
    if (!founds && !own.seeds.empty() && own.port != 0) {
        own.members.clear();  // it shares the founders' file
    }
    const bool joins = own.members.empty() && !own.seeds.empty();
    if (!own.core && !joins) {
        return "node.roles: only a node that joins (cluster.seeds) may hold no sets";
    }
    if (own.members.empty()) {
        return "";
    }
    for (const node::Member& node : own.members) {
        if (node.name == name) {
            own.self = node.id;
            own.host = node.host;
            own.port = node.port;
            return "";
        }
    }
    return "node.id: \"" + name +
           "\" is not the name of any of cluster.nodes; a further node needs cluster.seeds and "
           "cluster.address";
}

}  // namespace causeway::root
