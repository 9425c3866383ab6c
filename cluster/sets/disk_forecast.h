// Says how long the room for backlogs will last, by how they have grown in the last two minutes.
// Pure; core loop.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <optional>
#include <utility>

#include "core/base/time.h"
#include "core/state/table/disk_use.h"

namespace causeway::node {

struct BacklogRoom {
    state::DiskBytes held{};  // as backlogs_of() returns it
    std::uint64_t held_bytes = 0;
    std::uint64_t pool_bytes = 0;
    std::uint64_t left_bytes = 0;      // of the pool, or of the free space if that is less
    std::optional<MonoMs> lasts_ms{};  // nullopt: the backlogs do not grow

    // The bytes of each kind, with its name for operators.
    [[nodiscard]] std::array<std::pair<std::uint64_t, const char*>, 7> by_kind() const {
        return {{{held.inboxes, "inboxes"},
                 {held.queues, "queues"},
                 {held.outboxes, "outboxes"},
                 {held.streams, "streams"},
                 {held.parked, "parking"},
                 {held.ways, "ways"},
                 {held.covers, "standbys"}}};
    }
};

class DiskForecast {
public:
    // Effect: takes a measurement. `free_bytes` is the free space beyond the reserve.
    void look(const state::DiskBytes& held, std::uint64_t pool_bytes, std::uint64_t free_bytes,
              MonoMs now);
    [[nodiscard]] const BacklogRoom& room() const { return room_; }

private:
    struct Sample {
        MonoMs at = 0;
        std::uint64_t bytes = 0;
    };

    std::deque<Sample> samples_;
    BacklogRoom room_;
};

}  // namespace causeway::node
