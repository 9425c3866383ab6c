// The commands by which QueueConsumers takes and ends leases, in the form that each set knows. A
// set is asked with those of kLevelOfQueues until it calls one invalid, and then with the older
// ones for a while. No clock or socket of its own; the loop's thread only.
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
        MonoMs due_in = 0;       // something may come by itself then; 0: nothing will
        bool ask_again = false;  // the set did not know the command
    };

    [[nodiscard]] Question question(GroupId set, std::string queue, MonoMs now) const;
    // A queue that nobody has sent to yet reads as empty.
    Answer read(const Question& question, ResultCode code, std::string_view detail, MonoMs now);

    // Effect: take_commands() removes the message if it is `done`, and else gives it back.
    void end(session::QueueDelivery delivery, bool done);
    std::vector<std::pair<GroupId, std::string>> take_commands();

    struct Moved {
        std::string_view queue;  // in the detail
        std::string command;
    };
    // Of the answer to one of those: what a split has left for the queue's home.
    [[nodiscard]] static std::optional<Moved> moved(std::string_view detail);

private:
    std::set<GroupId> risen_;
    std::map<GroupId, MonoMs> older_until_;
    std::map<std::pair<GroupId, std::string>, std::vector<std::pair<QueueReceipt, bool>>> ended_;
};

}  // namespace causeway::net
