// The brokers that Kafka's clients are told of, and which of them is nearest to each set. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "gateway/streams/kafka/ports.h"

namespace causeway::kafka {

struct Address {
    std::string host{};
    std::uint16_t port = 0;

    friend bool operator==(const Address&, const Address&) = default;
};
// What a node advertises for each of its Kafka listeners, in the order of its configuration.
using Addresses = std::vector<Address>;

// Between nodes, each address is a line "HOST PORT".
[[nodiscard]] std::string text_of(const Addresses& addresses);
// Reads up to the first line that is no address, so an older program's answer gives no address.
[[nodiscard]] Addresses addresses_in(std::string_view text);

struct Topology {
    std::string cluster{};
    NodeId self{};
    std::map<NodeId, Addresses> nodes{};  // the live ones, with `self`
    std::map<GroupId, NodeId> leaders{};
    std::int32_t id_base = 0;  // A broker's id is this plus its node's.

    friend bool operator==(const Topology&, const Topology&) = default;
};

// A client keeps an old address under an id that it knows, so two campuses must not share ids.
[[nodiscard]] std::int32_t id_base_of(std::string_view campus);

// Whether a rule file declares the stream.
using Declared = std::function<bool(std::string_view stream)>;

// The clients of a node's nth Kafka listener learn of the nth listener of every node. Nodes that
// advertise the same address are one broker, which has the lowest of their ids.
class ListenerView final : public broker::Cluster {
public:
    // Precondition: this node has that listener.
    ListenerView(const Topology& topology, std::size_t listener, Declared is_declared);

    [[nodiscard]] std::string id() const override { return id_; }
    [[nodiscard]] std::int32_t self() const override { return self_; }
    [[nodiscard]] std::vector<Node> brokers() const override { return brokers_; }
    [[nodiscard]] std::int32_t hint(GroupId set) const override;
    [[nodiscard]] bool declared(std::string_view stream) const override {
        return declared_(stream);
    }

private:
    std::string id_;
    Declared declared_;
    std::int32_t self_ = 0;
    std::vector<Node> brokers_;
    std::map<GroupId, std::int32_t> leaders_;  // only leaders that are brokers
};

}  // namespace causeway::kafka
