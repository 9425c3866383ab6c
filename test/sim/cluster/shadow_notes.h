// What all clients of shadows share: they draw their requests here, and write down what they hear.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "test/sim/cluster/device.h"
#include "test/sim/cluster/shadow_totals.h"
#include "test/sim/history/shadow_check.h"

namespace causeway::sim {

// Of a JSON object without blanks or escapes. A string loses its quotes; empty: there is none.
[[nodiscard]] std::string_view json_member(std::string_view object, std::string_view key);
[[nodiscard]] std::uint64_t json_number(std::string_view object, std::string_view key);

class ShadowNotes {
public:
    // A publish with this in its payload is refused, because a rule makes too much of it.
    static constexpr std::string_view kTooMuch = R"("too_much":true)";
    struct Drawn {
        std::size_t id = 0;  // in the history, and its client token
        std::string name;    // of the shadow
        std::string topic;
        std::string payload;
    };

    ShadowNotes(World& of, Fleet& in) : world(of), fleet(in) {}

    // Effect: it is in the history, as if it were sent now. Only an app writes "desired".
    Drawn draw(const std::string& device, bool by_app);
    Drawn draw(const std::string& device, const std::string& name,
               ShadowHistory::Request::Kind kind, bool by_app);
    // An accepted or a rejected answer, with its client token.
    void hear_answer(std::string_view json);
    void performed(std::size_t id);
    void refused(std::size_t id);
    // `asked_at` is 0 if nobody has asked.
    ShadowHistory::Command& hear_command(std::string_view json, TimeUs asked_at);
    // Whoever asks may begin something new.
    [[nodiscard]] bool goes_on() { return !fleet.finishing && !fleet.rests(); }

    World& world;
    Fleet& fleet;
    ShadowHistory history;
    ShadowTotals totals;

private:
    std::map<std::string, std::uint64_t> versions_;  // the last that was heard of each shadow
};

}  // namespace causeway::sim
