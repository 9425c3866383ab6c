#include "gateway/program/config/bindings.h"

#include "core/io/address.h"

namespace causeway::root {
namespace {

// Whether a socket at `wide` also has the address `host`. Ours take IPv4 on "::", too.
bool host_covers(const std::string& wide, const std::string& host) {
    const auto address = io::normal_address(host);
    const std::string all = io::normal_address(wide).value_or(wide);
    return all == address.value_or(host) || all == "::" ||
           (all == "0.0.0.0" && address && address->find(':') == std::string::npos);
}

}  // namespace

std::vector<Binding> bindings_of(const Config& config) {
    std::vector<Binding> all;
    if (!config.tls.link.certificate.empty() && config.node.bind.port != 0) {
        all.push_back({"cluster.bind", {config.node.bind.host, config.node.bind.port}, true});
    } else if (!config.tls.link.certificate.empty()) {
        const std::string key =
            config.node.members.empty()
                ? "cluster.address"
                : "cluster.nodes[" + std::to_string(config.node.self.value() - 1) + "].address";
        all.push_back({key, {config.node.host, config.node.port}, true});
    }
    if (const node::CampusOptions& campus = config.node.campus;
        campus.port != 0 && config.node.core) {
        all.push_back({"campus.bind", {campus.host, campus.port}, true});
    }
    if (config.api.enabled) {
        all.push_back({"api.bind", config.api.bind});
    }
    if (config.api.enabled && config.registration.enabled) {
        all.push_back({"registration.bind", config.registration.bind});
    }
    for (std::size_t i = 0; i < config.listeners.size(); ++i) {
        all.push_back({"listeners[" + std::to_string(i) + "].bind", config.listeners[i].bind, false,
                       config.listeners[i].datagrams});
    }
    return all;
}

std::string port_given_twice(std::span<const Binding> bindings) {
    for (std::size_t i = 0; i < bindings.size(); ++i) {
        const Endpoint& own = bindings[i].address;
        for (const Binding& before : bindings.first(own.port == 0 ? 0 : i)) {
            const Endpoint& other = before.address;
            if (own.port == other.port && bindings[i].is_udp == before.is_udp &&
                (host_covers(own.host, other.host) || host_covers(other.host, own.host))) {
                return bindings[i].key + ": " + own.text() + " is taken by " + before.key +
                       ", which is " + other.text() + "; give each a port of its own";
            }
        }
    }
    return "";
}

}  // namespace causeway::root
