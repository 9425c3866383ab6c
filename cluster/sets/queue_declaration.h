// A queue that operators declare: proposed to every set by its leader.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace causeway::node {

// A setting without a value is left out. The values are those of QueueDeclare.
struct QueueDeclaration {
    std::string name;
    std::optional<std::uint64_t> messages_max{};
    std::optional<std::uint64_t> bytes_max{};
    std::optional<std::uint32_t> visibility_timeout_s{};
    std::optional<std::uint32_t> retention_s{};
    std::optional<std::uint32_t> receive_count_max{};
    std::optional<std::string> dead_letter{};
    bool unconfirmed = false;
};

}  // namespace causeway::node
