// The commands by which QueueConsumers takes and ends leases. No clock or socket of its own; the
// loop's thread only.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "gateway/devices/session/types.h"

namespace causeway::net {

class QueueLeases {
public:
    struct Question {
        GroupId set;
        std::string queue;
        MonoMs at = 0;

        [[nodiscard]] std::string command(std::uint32_t max, std::string_view client_id) const;
    };
    struct Answer {
        std::vector<session::LeasedMessage> messages;  // views into the question and the detail
        MonoMs due_in = 0;  // until a message may become available; 0: none will
    };

    // A queue that nobody has sent to yet reads as empty.
    [[nodiscard]] static Answer read(const Question& question, ResultCode code,
                                     std::string_view detail);

    // Effect: the next take_commands() removes the message if `done`, and otherwise releases it.
    void end(session::QueueDelivery delivery, bool done);
    std::vector<std::pair<GroupId, std::string>> take_commands();

    struct Moved {
        std::string_view queue;  // in the detail
        std::string command;
    };
    // Reads the answer to a command of take_commands(): what a split has moved to the queue's home.
    [[nodiscard]] static std::optional<Moved> moved(std::string_view detail);

private:
    std::map<std::pair<GroupId, std::string>, std::vector<std::pair<QueueReceipt, bool>>> ended_;
};

}  // namespace causeway::net
