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
    explicit SplitOrderGuard(const SlotMap& slots) : slots_(slots) {}

    // Begins the division of a channel. The caller passes to hold_if_overtaking() the unanswered
    // commands, then the returned ones, which an earlier division held, and then calls end().
    [[nodiscard]] std::vector<UnnumberedCommand> begin(const std::vector<GroupId>& halves,
                                                       MonoMs now);
    void end();

    // Returns true if the command has to wait, and then moves from it. Call unless empty().
    [[nodiscard]] bool hold_if_overtaking(UnnumberedCommand& one);
    [[nodiscard]] bool holds_client(std::string_view client_id) const {
        return held_clients_.contains(client_id);
    }
    [[nodiscard]] bool empty() const { return connections_.empty(); }

    // Takes out the commands that may be numbered now. `busy`: connection_of() each command in
    // flight. The returned commands may include barriers, whose results nobody awaits.
    [[nodiscard]] std::vector<UnnumberedCommand> release_ready(const std::set<std::uint64_t>& busy,
                                                               MonoMs now);
    [[nodiscard]] static std::uint64_t connection_of(const CommandTag& tag) {
        return std::uint64_t{tag.slot} << 32U | (tag.generation != 0 ? tag.generation : tag.token);
    }
    // Takes out and returns the chosen commands, whatever they wait for.
    std::vector<UnnumberedCommand> take_if(
        const std::function<bool(const UnnumberedCommand&)>& chosen);

    // After this time without an answer, held commands go on even if that breaks the order.
    static constexpr MonoMs kHoldMsMax = 5'000;

private:
    enum class Path : std::uint8_t {
        kNone,
        kDirect,          // a publish that goes to the set of its topic
        kForwarded,       // a publish that goes through the client's home
        kFilter,          // SUBSCRIBE or UNSUBSCRIBE
        kAfterPublishes,  // a barrier, or a CLOSE that publishes the will
    };
    struct Routing {
        Path path = Path::kNone;
        std::string_view client_id{};
        std::vector<std::string_view> names{};  // the topic, or the filters
    };
    struct InFlight {
        std::map<std::string, Path, std::less<>>
            foreign_topics;  // topics that are not in the client's home
        std::set<std::string, std::less<>> filters;
    };
    enum class Stage : std::uint8_t { kAnswers, kOutward, kBack };
    // The commands in flight and the held commands of one connection.
    struct ConnectionOrder {
        std::string client_id;  // empty until a publish has named it
        Slot home;
        InFlight in_flight;
        std::deque<UnnumberedCommand> held;
        Stage stage = Stage::kAnswers;
        MonoMs since = 0;
    };

    [[nodiscard]] static Routing routing_of(std::string_view command);
    // Notes the command as in flight. Returns false instead if it could overtake one in flight.
    bool try_add_in_flight(ConnectionOrder& order, const Routing& routing) const;
    void add_barriers(std::uint64_t connection, ConnectionOrder& order,
                      std::vector<UnnumberedCommand>& out) const;
    void drop_idle_connections();

    const SlotMap& slots_;
    std::set<GroupId> halves_;
    std::map<std::uint64_t, ConnectionOrder>
        connections_;  // between divisions, only those that hold something
    std::map<std::string, std::uint64_t, std::less<>> held_clients_;
    bool dividing_ = false;
    MonoMs begun_at_ = 0;
};

}  // namespace causeway::node
