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
    state::DiskBytes used_by_kind{};  // as total_backlogs_by_kind() returns it
    std::uint64_t used_bytes = 0;
    std::uint64_t pool_bytes = 0;
    std::uint64_t left_bytes = 0;  // It is the lesser of the unused pool and the free space.
    std::optional<MonoMs> until_full_ms{};  // nullopt: the backlogs do not grow

    [[nodiscard]] std::array<std::pair<std::uint64_t, const char*>, 7> bytes_by_kind_name() const {
        return {{{used_by_kind.inboxes, "inboxes"},
                 {used_by_kind.queues, "queues"},
                 {used_by_kind.outboxes, "outboxes"},
                 {used_by_kind.streams, "streams"},
                 {used_by_kind.parked, "parking"},
                 {used_by_kind.peer_channels, "ways"},
                 {used_by_kind.covers, "standbys"}}};
    }
};

class DiskForecast {
public:
    // `free_bytes` is the free space beyond the reserve.
    void add_sample(const state::DiskBytes& held, std::uint64_t pool_bytes,
                    std::uint64_t free_bytes, MonoMs now);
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
