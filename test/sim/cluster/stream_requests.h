// How the apps of stream_apps.h reach the hub, and where they write down what they see. Each
// request goes to any living gateway, so they overtake each other, and many are never answered.
#pragma once

#include <functional>
#include <map>
#include <string>

#include "gateway/streams/client/client.h"
#include "test/sim/cluster/device.h"
#include "test/sim/cluster/stream_totals.h"
#include "test/sim/history/stream_check.h"

namespace causeway::sim {

struct StreamPart {
    partitions::StreamPtr stream;
    std::uint32_t index = 0;

    [[nodiscard]] streaming::PartitionId id() const { return {stream->id, index}; }
    [[nodiscard]] Slot slot() const { return stream->slots[index]; }
    [[nodiscard]] StreamHistory::Partition key() const { return {stream->id, index}; }
};

class StreamRequests {
public:
    using Answered = std::function<void(const streaming::Answer&)>;
    using Fetched = std::function<void(const streaming::Fetched&)>;
    // The header in which a producer's record has its id. Others have it as their value.
    static constexpr std::string_view kIdHeader = "id";

    StreamRequests(World& in, Fleet& of) : world(in), fleet(of) {}

    void visit(absl::AnyInvocable<void(partitions::Client&)> action);
    // False: the app's connection breaks before the answer has come.
    [[nodiscard]] bool hears() const { return finishing || !one_in(25); }
    [[nodiscard]] bool one_in(std::uint64_t n) const { return world.random.chance(1, n); }

    // Effect: find() gives it, unless a newer one is known.
    void learn(const partitions::StreamPtr& stream);
    // Null: none of that name was seen yet.
    [[nodiscard]] partitions::StreamPtr find(const std::string& name) const;
    // The highest that anybody has seen.
    [[nodiscard]] streaming::Offset& end_of(const StreamPart& part) { return ends_[part.id()]; }

    // Both write the answer down. `then` is called only if the partition has answered.
    void ask_bounds(const StreamPart& part, const streaming::Command& command,
                    const Answered& then);
    void fetch(const StreamPart& part, streaming::Offset from, bool whole, const Fetched& then);

    World& world;
    Fleet& fleet;
    StreamHistory history;
    StreamTotals totals;
    bool finishing = false;      // nothing new is begun
    bool short_of_room = false;  // so the records of a stream with the default retention give way

private:
    void note_fetched(StreamHistory::Read read, const streaming::Fetched& fetched);

    std::map<std::string, partitions::StreamPtr> known_;
    std::map<streaming::PartitionId, streaming::Offset> ends_;
};

}  // namespace causeway::sim
