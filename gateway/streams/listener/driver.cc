#include "gateway/streams/listener/driver.h"

#include <memory>
#include <utility>

namespace causeway::kafka {
namespace {

constexpr MonoMs kCheckEveryMs = 1'000;

}  // namespace

Driver::Driver(io::Loop& loop, partitions::Client& streams, const DriverOptions& options,
               identity::Conduct conduct, const Topology& topology)
    : parts_{options, {streams, options.requests}, std::move(conduct)},
      checks_(loop, {}, [this](std::uint64_t nonce) { check(nonce); }),
      hook_(loop.at_turn_end([this] { end_turn(); })) {
    while (views_.size() < topology.nodes.at(topology.self).size()) {
        views_.emplace_back(topology, views_.size(), options.declared);
    }
}

void Driver::set_topology(const Topology& topology) {
    for (std::size_t i = 0; i < views_.size(); ++i) {
        views_[i] = ListenerView(topology, i, parts_.options.declared);
    }
}

DriverStatus Driver::status() const {
    const std::lock_guard lock(mutex_);
    return published_;
}

void Driver::let_in(transport::Lobby::Guest guest) {
    const ListenerView& view = views_.at(guest.listener->options.of_driver.value_or(0));
    Connection& connection = connections_.add([&](std::uint64_t nonce) {
        return std::make_unique<Connection>(parts_, view, nonce | kNonceBit, std::move(guest));
    });
    ++parts_.status.accepted;
    ++parts_.status.connections;
    checks_.arm_after(kCheckEveryMs, connection.channel().nonce());
    connection.start();
}

transport::Channel* Driver::channel(std::uint64_t nonce) const {
    Connection* connection = find(nonce);
    return connection != nullptr && connection->channel().open() ? &connection->channel() : nullptr;
}

void Driver::shut_down(io::Task emptied) {
    emptied_ = std::move(emptied);
    for (std::size_t slot = 0; slot < connections_.slot_count(); ++slot) {
        if (Connection* connection = connections_.at(slot)) {
            connection->shut_down();
        }
    }
}

void Driver::check(std::uint64_t nonce) {
    if (Connection* connection = find(nonce)) {
        connection->check();
        checks_.arm_after(kCheckEveryMs, nonce);
    }
}

void Driver::end_turn() {
    for (const std::uint64_t nonce : std::exchange(parts_.ended, {})) {
        connections_.remove(nonce & ~kNonceBit);
        if (--parts_.status.connections == 0 && emptied_) {
            emptied_();
        }
    }
    const std::lock_guard lock(mutex_);
    published_ = parts_.status;
    published_.requests = parts_.machines.counters;
}

}  // namespace causeway::kafka
