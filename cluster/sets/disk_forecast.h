// Estimates when the disk's capacity for backlogs runs out, from their growth in the last two
// minutes. Pure; core loop.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <optional>
#include <utility>

#include "core/base/time.h"
#include "core/state/table/disk_use.h"

namespace causeway::node {

struct BacklogCapacity {
    state::DiskBytes held{};  // as total_backlogs_by_kind() returns it
    std::uint64_t held_bytes = 0;
    std::uint64_t pool_bytes = 0;
    std::uint64_t left_bytes = 0;  // It is the lesser of the unused pool and the free space.
    std::optional<MonoMs> until_full_ms{};  // nullopt: the backlogs do not grow

    // Returns the bytes of each kind of backlog, with its name for operators.
    [[nodiscard]] std::array<std::pair<std::uint64_t, const char*>, 7> by_kind() const {
        return {{{held.inboxes, "inboxes"},
                 {held.queues, "queues"},
                 {held.outboxes, "outboxes"},
                 {held.streams, "streams"},
                 {held.parked, "parking"},
                 {held.peer_channels, "ways"},
                 {held.covers, "standbys"}}};
    }
};

class DiskForecast {
public:
    // Takes a measurement. `free_bytes` is the free space beyond the reserve.
    void measure(const state::DiskBytes& held, std::uint64_t pool_bytes, std::uint64_t free_bytes,
                 MonoMs now);
    [[nodiscard]] const BacklogCapacity& capacity() const { return capacity_; }

private:
    struct BacklogSizeSample {
        MonoMs at = 0;
        std::uint64_t bytes = 0;
    };

    std::deque<BacklogSizeSample> backlog_size_samples_;
    BacklogCapacity capacity_;
};

}  // namespace causeway::node
