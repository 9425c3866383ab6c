// Covers (docs/decisions/0053-standby-sets.md). While a set has no leader, another one, its
// partner, takes publishes and queue sends in its place. It holds them in its peer channel to that
// set, and ends the cover with a mark after them. Pure; any thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/message/command.h"

namespace causeway {

// A partner numbers its covers upwards, whichever set they are for.
using CoverNumber = std::uint64_t;

struct CoverOrder {
    enum class Action : std::uint8_t {
        // Asks a partner to cover `set`. The result's detail is a varint: the active cover, or 0.
        kAsk = 1,
        kBegin,  // The partner's leader turns kAsk into this if it hears no leader of `set` either.
        // Sent to the covered set, whose leader takes no later command until the mark of the
        // partner `set` arrives. If the order is applied anyway, the rest of that cover is late.
        kReturn,
    };
    Action action{};
    GroupId set;
    CoverNumber number = 0;  // of kReturn
};

// What a partner has taken, as the body of an item of the kind kCovered.
struct Covered {
    CoverNumber number = 0;
    GroupId set;   // the covered set; a split may have given the message to another one
    SetMs at = 0;  // the partner's date
    // A whole publish with the outputs that are left to do, or a whole queue command that sends one
    // message.
    std::string_view command;
};

// The user property of a message that may have been overtaken, and in a queue its attribute. Its
// value is Covered::at.
inline constexpr std::string_view kLateProperty = "causeway-late";

// What a set's leader must know of covers.
struct CoverStatus {
    struct With {
        GroupId set;
        CoverNumber number = 0;
        friend bool operator==(const With&, const With&) = default;
    };
    std::vector<With> held;  // as a partner: the covers whose mark is not acknowledged
    std::vector<With> over;  // as a covered set: each partner's newest cover that it awaits no more
    std::vector<GroupId> crowded;  // during a hand-back: sets whose peer channels are half full

    friend bool operator==(const CoverStatus&, const CoverStatus&) = default;
};

void encode(const CommandHeader& header, const CoverOrder& command, std::string& out);
bool decode(ByteReader& in, CoverOrder& out);
void encode(const Covered& covered, std::string& out);
bool decode(std::string_view in, Covered& out);

}  // namespace causeway
