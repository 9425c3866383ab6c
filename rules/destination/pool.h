// The connections of a node to destinations, each with a thread that gathers batches and writes
// them. All sets that the node leads share them, so a server sees one connection of each node and
// not one of each set. Any thread.
//
// What one set hands over is written in that order. When a delivery is to be retried, all that the
// set has handed over after it comes back as kUntried, until none of it is in flight any more.
// retire() has the same effect, and the sink can be used again after it.
#pragma once

#include <memory>
#include <mutex>
#include <utility>
#include <vector>

#include "core/io/loop.h"
#include "rules/destination/destination.h"
#include "rules/sink/sink.h"

namespace causeway::rules {

class BatchWriter;

class DestinationPool {
public:
    explicit DestinationPool(MakeDestination make) : make_(std::move(make)) {}
    // Waits for the threads. Precondition: all its sinks are closed.
    ~DestinationPool();
    DestinationPool(const DestinationPool&) = delete;
    DestinationPool& operator=(const DestinationPool&) = delete;

    // A sink for use on `loop`. Sinks with equal options share a connection, so a change of rules
    // leaves it open. The thread begins with the first delivery, and ends with the last such sink.
    [[nodiscard]] std::unique_ptr<Sink> sink_for(io::Loop& loop, const DestinationOptions& options);

private:
    MakeDestination make_;
    std::mutex mutex_;
    std::vector<std::shared_ptr<BatchWriter>> writers_;
};

}  // namespace causeway::rules
