// The commands and reads of streams, over a loop's SetClient, whose header has the rules for
// callbacks.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/streaming/command.h"
#include "core/streaming/query.h"
#include "gateway/calls/set_client.h"

namespace causeway::partitions {

using streaming::Fault;

[[nodiscard]] Fault fault_of(CallError error);

class Calls {
public:
    using Done = absl::AnyInvocable<void(const streaming::Answer& answer)>;
    using Seen = absl::AnyInvocable<void(streaming::View view)>;
    // The fault is kNone or that of a CallError.
    using Bytes = absl::AnyInvocable<void(Fault fault, std::string_view bytes)>;

    explicit Calls(SetClient& over) : sets(over) {}

    // Precondition: the stream has that partition.
    [[nodiscard]] GroupId set_of(const streaming::Definition& stream, std::uint32_t index) const {
        return sets.set_of(stream.slots[index]);
    }

    // Effect: the set applies the command. Under backpressure from the core an Append waits, in
    // order, so callers must bound the bytes that they have in flight.
    void call(Where where, const streaming::Command& command, Done done);
    // Sends an encoded command of a consumer group or a cursor. `done` gets the result's detail.
    void call_encoded(Where where, std::string command, bool waits_for_room, Bytes done);
    void read(Where where, const streaming::Query& query, Seen seen);

    SetClient& sets;
};

}  // namespace causeway::partitions
