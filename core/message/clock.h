// The command by which a leader keeps the calendar of its set (core/base/calendar.h). command.cc
// writes and reads it. Pure; any thread.
#pragma once

#include <cstdint>
#include <string>

#include "core/message/command.h"

namespace causeway {

// The arguments of Calendar::change(). It may be repeated. Below kLevelOfTwoTimes it is kInvalid.
struct SetClock {
    SetMs stopped_at = 0;
    std::uint64_t offset = 0;

    friend bool operator==(const SetClock&, const SetClock&) = default;
};

void encode(const CommandHeader& header, const SetClock& command, std::string& out);
bool decode(ByteReader& in, SetClock& out);

}  // namespace causeway
