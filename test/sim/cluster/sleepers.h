// What the runs with sleepers (population.h) have reached. It is read from the tables and frames
// of the nodes, so the product counts nothing for the simulation.
#pragma once

#include <cstdint>
#include <string_view>

#include "test/sim/kv/memory_kv.h"

namespace causeway::sim {

struct SleeperTotals {
    std::uint64_t logged_broadcasts = 0;
    std::uint64_t settled_audiences = 0;
    std::uint64_t ranges = 0;
    std::uint64_t backlogs = 0;
    std::uint64_t credits_used = 0;

    // Counts the rows of audiences, ranges and backlogs.
    void count_rows(const MemoryKv::Table& table);
    // Counts a batch for another set if it asks for more credit for the workers of crew.h.
    void count_batch(std::string_view items);
};

}  // namespace causeway::sim
