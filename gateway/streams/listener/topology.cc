#include "gateway/streams/listener/topology.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "core/base/hash.h"

namespace causeway::kafka {

std::string text_of(const Addresses& addresses) {
    std::string text;
    for (const Address& one : addresses) {
        text.append(one.host).append(" ").append(std::to_string(one.port)).append("\n");
    }
    return text;
}

Addresses addresses_in(std::string_view text) {
    Addresses addresses;
    while (true) {
        const std::size_t end = text.find('\n');
        const std::size_t space = text.find(' ');
        std::uint16_t port = 0;
        if (end == std::string_view::npos || space == 0 || space > end ||
            std::from_chars(&text[space + 1], &text[end], port).ptr != &text[end] || port == 0) {
            return addresses;
        }
        addresses.push_back({std::string(text.substr(0, space)), port});
        text.remove_prefix(end + 1);
    }
}

std::int32_t id_base_of(std::string_view campus) {
    return campus.empty() ? 0 : static_cast<std::int32_t>(1 + hash64(campus) % 999'999) * 1'000;
}

ListenerView::ListenerView(const Topology& topology, std::size_t listener, Declared is_declared)
    : id_(topology.cluster), declared_(std::move(is_declared)) {
    std::map<NodeId, std::int32_t> broker_of;
    for (const auto& [node, addresses] : topology.nodes) {
        if (listener >= addresses.size()) {
            continue;
        }
        const Address& address = addresses[listener];
        auto same = std::find_if(brokers_.begin(), brokers_.end(), [&address](const Node& one) {
            return one.host == address.host && one.port == address.port;
        });
        if (same == brokers_.end()) {
            same = brokers_.insert(
                same, Node{topology.id_base + static_cast<std::int32_t>(node.value()), address.host,
                           address.port});
        }
        broker_of[node] = same->id;
    }
    self_ = broker_of.at(topology.self);
    for (const auto& [set, leader] : topology.leaders) {
        if (const auto found = broker_of.find(leader); found != broker_of.end()) {
            leaders_[set] = found->second;
        }
    }
}

std::int32_t ListenerView::hint(GroupId set) const {
    const auto found = leaders_.find(set);
    return found != leaders_.end() ? found->second : brokers_[set.value() % brokers_.size()].id;
}

}  // namespace causeway::kafka
