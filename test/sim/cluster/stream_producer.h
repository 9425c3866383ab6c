// An idempotent producer for one partition, with up to five batches under way. It sends each again
// until it is acknowledged.
#pragma once

#include <deque>
#include <memory>
#include <string>
#include <vector>

#include "core/streaming/batch.h"
#include "test/sim/cluster/stream_requests.h"

namespace causeway::sim {

class StreamProducer {
public:
    // Effect: it begins, once the stream is known.
    StreamProducer(StreamRequests& requests, ClusterChecker& logs, std::string stream);

    [[nodiscard]] bool idle() const { return window_.empty() || stopped_; }

private:
    struct Batch {
        std::string bytes;
        std::vector<std::uint64_t> ids;
        TimeUs due = 0;  // when it is sent again; 0: it never was sent
        bool acknowledged = false;
    };

    void act();
    void ask_for_id();
    void add_batch();
    void send();
    void take(Batch& batch, bool oldest, const streaming::Answer& answer);

    StreamRequests& requests_;
    World& world_;
    ClusterChecker& logs_;
    std::string stream_;
    StreamPart part_;
    streaming::ProducerStamp stamp_;
    std::deque<std::shared_ptr<Batch>> window_;
    bool stopped_ = false;
};

}  // namespace causeway::sim
