// Keeps the node that sends a snapshot from filling its disk (docs/decisions/0086). Until the
// transfer ends, that node keeps all that is logged, and all that any of its sets erases. So its
// room is spent in step with the transfer: while the room has shrunk further than the transfer has
// come, the publishers of all sets on that node are braked. Each node works this out for the sets
// that it leads, from the reports of all nodes.
//
// Pure: time and reports are given.
#pragma once

#include <cstdint>
#include <map>
#include <set>

#include "cluster/members/coordination.h"

namespace causeway::node {

class TransferPace {
public:
    // A transfer that has sent nothing new for so long stands still, and brakes nobody.
    static constexpr MonoMs kStillMs = 5'000;

    // Call a few times a second. `logged_bytes` only grows, and `free_bytes` is of this node's
    // disk. True: ask all nodes for their reports now, and give those that come to look().
    [[nodiscard]] bool is_due(std::uint64_t logged_bytes, std::uint64_t free_bytes, MonoMs now);
    // Returns the nodes whose sets are to be braked until the next call.
    [[nodiscard]] std::set<NodeId> look(const Reports& reports, MonoMs now);

private:
    struct Copy {
        std::uint64_t bytes = 0;   // of the set's table
        std::uint64_t copied = 0;  // GroupReport::Mirror::copied_bytes at the last look
    };
    // The transfers of one node, since the first of them began or last stood still.
    struct Sending {
        std::uint64_t first_room = 0;
        std::map<GroupId, Copy> sets;
        std::uint64_t sent = 0;
        MonoMs sent_at = 0;
    };

    // False: the node sends no snapshot.
    static bool count(const NodeReport& report, Sending& sending);
    static std::uint64_t room_to_keep(const Sending& sending);

    std::map<NodeId, Sending> senders_;
    std::uint64_t logged_bytes_ = 0;  // at `asked_at_`
    MonoMs asked_at_ = 0;
    bool asking_ = false;
};

}  // namespace causeway::node
