// Takes a census of the hub's streams and consumer groups whenever the alarms look. The lag of a
// group needs the answers of all sets, so only the node that keeps the alarms does it. Admin loop.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <utility>

#include "gateway/admin/streamwatch/figures.h"
#include "gateway/streams/client/client.h"

namespace causeway::streamwatch {

class Watch {
public:
    // The client's loop must not run after this has ended.
    Watch(const Submitter& submitter, partitions::Client& client,
          std::function<std::uint64_t()> set_bytes_max)
        : submitter_(submitter), client_(client), set_bytes_max_(std::move(set_bytes_max)) {}

    // Effect: begins the next census. Returns what the last whole one has found.
    const alarms::StreamsState& look(bool in_charge);
    [[nodiscard]] const std::string& metrics() const { return figures_.metrics; }

private:
    void take_streams(streaming::Fault fault, const std::vector<partitions::StreamPtr>& streams);
    void take_survey(const partitions::Survey& survey);

    const Submitter& submitter_;
    partitions::Client& client_;
    std::function<std::uint64_t()> set_bytes_max_;
    bool under_way_ = false;
    MonoMs next_at_ = 0;
    Census census_;
    Figures figures_;
};

}  // namespace causeway::streamwatch
