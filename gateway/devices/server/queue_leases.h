// The commands by which QueueConsumers takes and ends leases, in the form that each set knows. A
// set gets the commands of kLevelOfQueues until it rejects one as invalid, and then the older
// commands for a while. No clock or socket of its own; the loop's thread only.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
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
        bool older = false;

        [[nodiscard]] std::string command(std::uint32_t max, std::string_view client_id) const;
    };
    struct Answer {
        std::vector<session::LeasedMessage> messages;  // views into the question and the detail
        MonoMs due_in = 0;       // until a message may become available; 0: none will
        bool ask_again = false;  // the set did not know the command
    };

    [[nodiscard]] Question question(GroupId set, std::string queue, MonoMs now) const;
    // A queue that nobody has sent to yet reads as empty.
    Answer read(const Question& question, ResultCode code, std::string_view detail, MonoMs now);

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
    std::set<GroupId> risen_;
    std::map<GroupId, MonoMs> older_until_;
    std::map<std::pair<GroupId, std::string>, std::vector<std::pair<QueueReceipt, bool>>> ended_;
};

}  // namespace causeway::net
