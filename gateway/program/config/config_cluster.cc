// The section "cluster" of the configuration, and how its keys must fit together.
#include <algorithm>
#include <set>

#include "gateway/program/config/config_section.h"

namespace causeway::root {
namespace {

std::string read_cluster_node(const Json& json, const std::string& path, node::Member& out) {
    constexpr std::uint64_t kFoundersMax = 7;
    Section section(json, path);
    std::uint64_t id = 0;
    Endpoint address;
    section.under("cluster");
    section.number("id", id, 1, kFoundersMax,
                   "Required. The nodes are numbered 1, 2, 3 and so on, in the order of the "
                   "array.");
    section.text("name", out.name,
                 "Required. The node's `node.id`, which is also the name in its certificate.");
    section.endpoint("address", address,
                     "Required. The address at which other nodes reach the node. It may be [a "
                     "DNS name](../operate/cluster.md#names-and-addresses), and may change.");
    if (id == 0 || out.name.empty() || address.port == 0) {
        section.fault("", "needs id (from 1), name and address (ADDRESS:PORT)");
    }
    out.id = NodeId(id);
    out.host = address.host;
    out.port = address.port;
    return section.done();
}

std::string read_cluster_nodes(const Json& json, std::vector<node::Member>& out) {
    std::set<std::string> names;
    for (std::size_t i = 0; i < json.size(); ++i) {
        const std::string path = "cluster.nodes[" + std::to_string(i) + "]";
        node::Member& node = out.emplace_back();
        if (std::string fault = read_cluster_node(json[i], path, node); !fault.empty()) {
            return fault;
        }
        if (node.id.value() != i + 1 || !names.insert(node.name).second) {
            return path + ": ids are 1, 2, 3 … in this order, and each name is its own";
        }
    }
    return "";
}

void read_cluster_growth(Section& section, node::NodeOptions& out) {
    std::size_t automatic = 0;
    MonoMs grow_after_ms = 60'000;
    section.word("grow", automatic, {"manual", "auto"},
                 "With `auto`, a busy set [splits "
                 "automatically](../operate/growing.md#when-to-grow) while another lane is idle.");
    section.seconds("grow_after_s", grow_after_ms, 1, 86'400,
                    "How long a set must be busy before it splits automatically.");
    out.growth.after_ms = automatic == 0 ? 0 : grow_after_ms;
    std::size_t spreads = 0;
    MonoMs spread_after_ms = 30'000;
    section.word(
        "spread", spreads, {"manual", "auto"},
        "With `auto` on every core node, the hub automatically [spreads a "
        "prefix](cluster-api.md#spread-a-prefix) under which at least 64 clients publish 2,000 "
        "messages a second. Order then holds for each client id, and no longer for "
        "each topic. That cannot be undone.");
    section.seconds("spread_after_s", spread_after_ms, 1, 86'400,
                    "How long a prefix must be busy before it is spread automatically.");
    out.growth.spread_after_ms = spreads == 0 ? 0 : spread_after_ms;
    std::uint32_t busy_percent = out.growth.hot_load / 10;
    section.number("busy_percent", busy_percent, 1, 100,
                   "The utilization from which a lane counts as busy, for automatic growth and "
                   "for alarms.");
    out.growth.hot_load = busy_percent * 10;
}

void read_cluster_links(Section& section, node::NodeOptions& out, certs::PeerTlsConfig& tls) {
    Endpoint address;
    section.endpoint("address", address,
                     "The address at which other nodes reach this one, if it is not in "
                     "`cluster.nodes`.");
    if (address.port != 0) {
        out.host = address.host;
        out.port = address.port;
    }
    Endpoint bind{"", 0};
    section.endpoint("bind", bind,
                     "The address on which the node listens for other nodes, such as "
                     "`0.0.0.0:7000`. By default it is the address at which they reach it. The "
                     "port must not be 0.");
    out.bind.host = bind.host;
    out.bind.port = bind.port;
    section.seconds("gateways_leave_after_s", out.gateways_leave_ms, 0, 86'400,
                    "If this is not 0, a node with only the role `gateway` [leaves the "
                    "cluster](../operate/cluster.md#gateways-that-come-and-go) when it stops, "
                    "or after being silent for this long. It must then be at least 10.");
    section.text("certificate", tls.certificate,
                 "A PEM file with this node's certificate, from `causeway cert issue-node`. A "
                 "cluster of several nodes requires it, with `cluster.private_key` and "
                 "`cluster.ca`. The hub warns if that CA did not issue it.");
    section.text("private_key", tls.private_key,
                 "A PEM file with the private key of `cluster.certificate`.");
    section.text("ca", tls.ca, "The CA of all nodes, in PEM or DER.");
    section.text("crl", tls.crl, "The revocation lists of `cluster.ca`, in PEM or DER.");
}

void read_cluster_members(Section& section, node::NodeOptions& out) {
    const Json* nodes =
        section.take("nodes", "array of objects",
                     "The founding nodes, including this one. There can be up to 7.");
    if (nodes != nullptr && nodes->is_array()) {
        section.adopt(read_cluster_nodes(*nodes, out.members));
    }
    const Json* seeds = section.take(
        "seeds", "array of `ADDRESS:PORT`",
        "The addresses of some members. A new node that is not in `cluster.nodes` [joins "
        "through them automatically](../operate/cluster.md#add-a-node), and asks them again "
        "whenever it finds no other node.");
    if (seeds != nullptr && seeds->is_array()) {
        for (const Json& seed : *seeds) {
            auto endpoint = parse_endpoint(seed.is_string() ? seed.get<std::string>() : "");
            if (!endpoint) {
                section.fault("seeds", endpoint.error().message);
                break;
            }
            out.seeds.emplace_back(endpoint->host, endpoint->port);
        }
    }
}

// Effect: records in `section` the first fault of the options that were read from it.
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

}  // namespace

std::string read_cluster(const Json& json, node::NodeOptions& out, certs::PeerTlsConfig& tls) {
    constexpr std::uint64_t kSetsMax = 64;
    constexpr std::uint64_t kReplicasMax = 7;
    Section section(json, "cluster");
    section.text("name", out.cluster,
                 "Required in a cluster. Its name, of 1 to 64 characters without spaces. Nodes "
                 "with another name are refused. A node runs alone without this section, or "
                 "with only `sets`, `lanes` and the keys for growth in it.");
    section.number("sets", out.sets, 0, kSetsMax,
                   "The number of sets (shards) that the hub or cluster starts with. Do not "
                   "change it when [sets split](../operate/growing.md), because a founding node "
                   "does not start with another number. Only a hub that runs alone may use 0. "
                   "It then takes the number that its data has, or for new data one set for "
                   "each lane that fits the machine.");
    section.number("lanes", out.lanes, 0, kSetsMax,
                   "The number of [lanes](../decisions/0046-lanes.md) over which the node "
                   "spreads its sets. 0 means one for every two processors that the process may "
                   "use, and at most 16. A lane has one thread for replication and rules, one "
                   "that applies entries, and one for sinks. It gets them with its first set, "
                   "so more threads start as sets split. In a cluster, a node with several "
                   "lanes also has as many threads for its links, up to four. A node that is "
                   "only a gateway has just those. The value may change at any start.");
    section.number("replicas", out.voters_per_set, 1, kReplicasMax,
                   "The replication factor: how many voters each set has, if there are enough "
                   "nodes. It must be odd. It can be [raised "
                   "later](../operate/growing.md#five-replicas), but never lowered.");
    read_cluster_growth(section, out);
    section.seconds("balance_leaders_after_s", out.balance_ms, 0, 86'400,
                    "How long the cluster must be stable before it [moves a "
                    "leader](../operate/cluster.md#leaders) to balance the load. 0 means never.");
    section.number("kept_entries", out.kept_entries, 0, 100'000'000,
                   "How many flushed log entries are kept for a replica that is behind, within "
                   "`wal.bytes_max`. A replica that is further behind receives a snapshot of "
                   "the whole state.");
    read_cluster_links(section, out, tls);
    read_cluster_members(section, out);
    check_cluster(section, out, tls);
    return section.done();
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
