// The command by which a leader logs what a rule file says of a queue. Plain data.
#pragma once

#include <cstdint>
#include <string_view>

namespace causeway {

struct QueueDeclare {
    std::string_view queue;
    std::uint64_t messages_max = 0;
    std::uint64_t bytes_max = 0;
    std::uint32_t visibility_timeout_s = 30;
    std::uint32_t retention_s = 0;        // 0: kept until acknowledged
    std::uint32_t receive_count_max = 0;  // 0: no dead letter by count
    std::string_view dead_letter;         // a queue
    // From kLevelOfWrittenAges on, the queue keeps these settings. Lower levels take the values
    // above, which are then the defaults.
    struct LeftOut {
        bool messages_max = false;
        bool bytes_max = false;
        bool visibility_timeout = false;
        bool retention = false;
        bool receive_count_max = false;
        bool dead_letter = false;
        bool operator==(const LeftOut&) const = default;
    } left_out{};
    // Nobody has looked at what the retention would delete, so from that level on it is taken only
    // where it cannot delete anything.
    bool unconfirmed = false;
};

}  // namespace causeway
