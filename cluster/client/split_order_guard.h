// Keeps the order of each connection's commands when a split spreads them over two command channels
// (INV-in-turn); one channel keeps it by itself. A command that could now overtake an earlier one
// is held here, with all that follow it, until the earlier ones are answered and barriers have gone
// from the client's home to the other half and back. A session does the same for packets that it
// has not read yet (docs/decisions/0042).
//
// It holds no more than the channel's window did, plus what the sessions' own limits let follow.
// Part of Streams. Pure.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/client/unanswered.h"

namespace causeway::node {

class SplitOrderGuard {
public:
    // `slots` must outlive this object.
    explicit SplitOrderGuard(const SlotMap& slots) : slot_map_(slots) {}

    // The caller passes to hold_if_overtaking() the channel's unanswered commands, then the
    // returned ones, which an earlier rerouting held, and then calls end_rerouting().
    [[nodiscard]] std::vector<UnnumberedCommand> begin_rerouting(const std::vector<GroupId>& halves,
                                                                 MonoMs now);
    void end_rerouting();

    // Returns true if the command has to wait, and then moves from it. Call unless empty().
    [[nodiscard]] bool hold_if_overtaking(UnnumberedCommand& one);
    [[nodiscard]] bool holds_client(std::string_view client_id) const {
        return connection_by_held_client_.contains(client_id);
    }
    [[nodiscard]] bool empty() const { return commands_by_connection_.empty(); }

    // Takes out the commands that may be numbered now. `busy`: connection_of() each command in
    // flight. The returned commands may include barriers, whose results nobody awaits.
    [[nodiscard]] std::vector<UnnumberedCommand> release_ready_commands(
        const std::set<std::uint64_t>& busy, MonoMs now);
    [[nodiscard]] static std::uint64_t connection_of(const CommandTag& tag) {
        return std::uint64_t{tag.slot} << 32U | (tag.generation != 0 ? tag.generation : tag.token);
    }
    // Removes and returns the held commands that `chosen` selects, even if they must still wait.
    std::vector<UnnumberedCommand> take_held_commands_if(
        const std::function<bool(const UnnumberedCommand&)>& chosen);

    // After this time without an answer, held commands go on even if that breaks the order.
    static constexpr MonoMs kHoldMsMax = 5'000;

private:
    enum class OrderingKind : std::uint8_t {
        kNone,
        kDirect,          // a publish that goes to the set of its topic
        kForwarded,       // a publish that goes through the client's home
        kFilter,          // SUBSCRIBE or UNSUBSCRIBE
        kAfterPublishes,  // a barrier, or a CLOSE that publishes the will
    };
    struct CommandRoute {
        OrderingKind ordering_kind = OrderingKind::kNone;
        std::string_view client_id{};
        std::vector<std::string_view> topic_or_filters{};
    };
    struct InFlightCommands {
        std::map<std::string, OrderingKind, std::less<>> topics_outside_home;
        std::set<std::string, std::less<>> filters;
    };
    enum class BarrierStage : std::uint8_t {
        kAwaitingAnswers,
        kBarrierToOtherHalf,
        kBarrierToHome
    };
    struct ConnectionCommands {
        std::string client_id;  // empty until a publish has named it
        Slot home_slot;
        InFlightCommands in_flight;
        std::deque<UnnumberedCommand> held_commands;
        BarrierStage stage = BarrierStage::kAwaitingAnswers;
        MonoMs held_since = 0;
    };

    [[nodiscard]] static CommandRoute route_of(std::string_view command);
    // Notes the command as in flight. Returns false instead if it could overtake one in flight.
    bool try_add_in_flight(ConnectionCommands& order, const CommandRoute& routing) const;
    void add_barriers(std::uint64_t connection, ConnectionCommands& order,
                      std::vector<UnnumberedCommand>& out) const;
    void drop_idle_connections();

    const SlotMap& slot_map_;
    std::set<GroupId> split_halves_;
    // Outside a rerouting, each entry has held commands.
    std::map<std::uint64_t, ConnectionCommands> commands_by_connection_;
    std::map<std::string, std::uint64_t, std::less<>> connection_by_held_client_;
    bool rerouting_in_progress_ = false;
    MonoMs rerouting_began_at_ = 0;
};

}  // namespace causeway::node
