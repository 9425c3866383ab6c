// The Kafka connections of one gateway loop. Made and destroyed while that loop does not run, and
// used on it unless a function says otherwise.
#pragma once

#include <cstddef>
#include <cstdint>
#include <mutex>
#include <vector>

#include "core/io/timer.h"
#include "gateway/access/transport/driver.h"
#include "gateway/access/transport/slots.h"
#include "gateway/streams/listener/connection.h"
#include "gateway/streams/listener/topology.h"

namespace causeway::kafka {

class Driver final : public transport::Driver {
public:
    // `streams` is this loop's client, and must outlive the driver.
    Driver(io::Loop& loop, partitions::Client& streams, const DriverOptions& options,
           identity::Conduct conduct, const Topology& topology);

    void set_topology(const Topology& topology);
    // The status at the end of the last turn. Any thread.
    [[nodiscard]] DriverStatus status() const;

    void let_in(transport::Lobby::Guest guest) override;
    [[nodiscard]] transport::Channel* channel(std::uint64_t nonce) const override;
    [[nodiscard]] std::size_t connection_count() const override {
        return parts_.status.connections;
    }
    void on_trust_changed() override { ++parts_.trust_changes; }
    void shut_down(io::Task emptied) override;

private:
    [[nodiscard]] Connection* find(std::uint64_t nonce) const {
        return connections_.find(nonce & ~kNonceBit);
    }
    void check(std::uint64_t nonce);
    void end_turn();

    LoopParts parts_;
    std::vector<ListenerView> views_;  // the elements never move in memory
    transport::Slots<Connection> connections_;
    io::LoopTimers checks_;
    io::Task emptied_;
    mutable std::mutex mutex_;  // guards `published_`
    DriverStatus published_;
    io::TurnHook hook_;
};

}  // namespace causeway::kafka
