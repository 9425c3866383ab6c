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

class Crossing {
public:
    // `slots` must outlive this object.
    explicit Crossing(const SlotMap& slots) : slots_(slots) {}

    // Effect: begins the division of a channel. The caller passes to holds() the unanswered
    // commands, then the returned ones, which an earlier division held, and then calls end().
    [[nodiscard]] std::vector<Unnumbered> begin(const std::vector<GroupId>& halves, MonoMs now);
    void end();

    // True: the command has to wait, and was moved from. Ask for every command unless empty().
    [[nodiscard]] bool holds(Unnumbered& one);
    [[nodiscard]] bool holds_client(std::string_view client_id) const {
        return held_clients_.contains(client_id);
    }
    [[nodiscard]] bool empty() const { return lines_.empty(); }

    // Effect: takes out the commands that may be numbered now. `busy`: connection_of() each command
    // in flight. The returned commands may include barriers, whose results nobody awaits.
    [[nodiscard]] std::vector<Unnumbered> go_on(const std::set<std::uint64_t>& busy, MonoMs now);
    [[nodiscard]] static std::uint64_t connection_of(const CommandTag& tag) {
        return std::uint64_t{tag.slot} << 32U | (tag.generation != 0 ? tag.generation : tag.token);
    }
    // Effect: takes out the chosen commands, whatever they wait for.
    std::vector<Unnumbered> take_if(const std::function<bool(const Unnumbered&)>& chosen);

    // After this time without an answer, held commands go on even if that breaks the order.
    static constexpr MonoMs kWaitMs = 5'000;

private:
    enum class Way : std::uint8_t {
        kNone,
        kDirect,     // a publish that goes to the set of its topic
        kForwarded,  // a publish that goes through the client's home
        kFilter,     // SUBSCRIBE or UNSUBSCRIBE
        kBehind,     // a barrier, or a CLOSE that publishes the will
    };
    struct Meaning {
        Way way = Way::kNone;
        std::string_view client_id{};
        std::vector<std::string_view> names{};  // the topic, or the filters
    };
    struct UnderWay {
        std::map<std::string, Way, std::less<>> abroad;  // topics that are not in the client's home
        std::set<std::string, std::less<>> filters;
    };
    enum class Stage : std::uint8_t { kAnswers, kOutward, kBack };
    // The commands in flight and the held commands of one connection.
    struct Line {
        std::string client_id;  // empty until a publish has named it
        Slot home;
        UnderWay under_way;
        std::deque<Unnumbered> held;
        Stage stage = Stage::kAnswers;
        MonoMs since = 0;
    };

    [[nodiscard]] static Meaning meaning_of(std::string_view command);
    // Notes the command as in flight. False, and not noted: it could overtake one in flight.
    bool note(Line& line, const Meaning& meaning) const;
    void add_barriers(std::uint64_t connection, Line& line, std::vector<Unnumbered>& out) const;
    void drop_idle_lines();

    const SlotMap& slots_;
    std::set<GroupId> halves_;
    std::map<std::uint64_t, Line> lines_;  // between divisions, only those that hold something
    std::map<std::string, std::uint64_t, std::less<>> held_clients_;
    bool dividing_ = false;
    MonoMs begun_at_ = 0;
};

}  // namespace causeway::node
