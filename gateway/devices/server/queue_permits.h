// Which queues let their messages go at QoS 0 (their setting allow_qos0). A loop reads that from
// the queue's home when a client needs it, and trusts the answer for a second. The loop's thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "core/io/loop.h"
#include "core/message/submitter.h"

namespace causeway::net {

class QueuePermits {
public:
    // `known` gets each connection that has waited for an answer.
    QueuePermits(io::Loop& loop, std::function<void(std::uint64_t nonce)> known)
        : loop_(loop), known_(std::move(known)) {}

    // Returns nothing while the queue's home is being asked. False also if the home is silent, or
    // too many queues are asked for at once.
    [[nodiscard]] std::optional<bool> ask(Submitter& core, std::string_view queue,
                                          std::uint64_t nonce);
    // The last answer, however old it is.
    [[nodiscard]] bool allows(std::string_view queue) const;

private:
    struct Permit {
        bool allows = false;
        MonoMs until = 0;
        std::set<std::uint64_t> waiting;  // not empty while a read is under way
    };

    void take(const std::string& queue, const RecordsFound* found);

    io::Loop& loop_;
    std::function<void(std::uint64_t)> known_;
    std::map<std::string, Permit, std::less<>> permits_;
    std::size_t reads_ = 0;
};

}  // namespace causeway::net
