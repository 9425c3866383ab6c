// What a set tells a gateway of the queues that a session consumes. It follows every OpenAnswer,
// and the codes of a SUBSCRIBE that names a queue. Views live as long as the bytes they were
// decoded from. Pure; any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace causeway {

inline constexpr std::size_t kSessionQueuesMax = 64;
// Of one client whose permissions are checked.
inline constexpr std::size_t kSharedSubscriptionsMax = 256;

struct SessionQueues {
    struct Queue {
        std::string_view name;
        std::uint32_t identifier = 0;  // of the subscription
        std::uint8_t qos = 0;
    };
    std::vector<Queue> queues;
    // Only with queues. The client may still hold the packet id of any inbox number from the first
    // to the last, also from an earlier connection. With `first` above `last` it holds none.
    std::uint64_t first = 1;
    std::uint64_t last = 0;
    // Only in the answer to an OPEN. The gateway checks that the client may still be a member.
    struct Shared {
        std::string_view filter;
        std::uint8_t qos = 0;
    };
    std::vector<Shared> shared{};
    bool is_gateway = false;  // Only in the answer to an OPEN. The session has had sub-devices.
};

void encode(const SessionQueues& queues, std::string& out);
bool decode(std::string_view in, SessionQueues& out);
// Reads the queues from an OPEN's result detail. Returns nullopt if it lists none.
[[nodiscard]] std::optional<SessionQueues> queues_of_open(std::string_view detail);

}  // namespace causeway
