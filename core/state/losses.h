// Messages that were dropped because an inbox was full, by whose it was: from apply to the
// program's log (cluster/sets/loss_log.h).
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace causeway::state {

struct InboxLosses {
    // Beyond so many clients only the messages are counted.
    static constexpr std::size_t kClientsMax = 16;
    struct Client {
        std::string client_id;
        std::uint64_t messages = 0;
    };
    std::vector<Client> clients;  // in order of their first loss
    std::uint64_t others = 0;     // messages of further clients

    [[nodiscard]] bool empty() const { return clients.empty(); }
    void add(std::string_view client_id, std::uint64_t messages);
    void add(const InboxLosses& more);
};

}  // namespace causeway::state
