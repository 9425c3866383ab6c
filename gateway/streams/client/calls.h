// Commands and reads of streams from one loop. They share the way of those of queues, and what
// gateway/queues/client/calls.h says of callbacks holds in this whole module. Deterministic; the
// loop's thread only.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <variant>

#include "core/streaming/command.h"
#include "core/streaming/query.h"
#include "gateway/queues/client/calls.h"

namespace causeway::partitions {

using streaming::Fault;

// Where a command or a read goes. One for a slot follows it through splits, and keeps its order.
// One for a set stays with the parent.
using Where = std::variant<Slot, GroupId>;

class Calls {
public:
    using Done = absl::AnyInvocable<void(const streaming::Answer& answer)>;
    using Seen = absl::AnyInvocable<void(streaming::View view)>;
    // The fault is kNone or one of a gateway's own.
    using Bytes = absl::AnyInvocable<void(Fault fault, std::string_view bytes)>;
    using Alarm = queues::Calls::Alarm;

    Calls(Submitter& submitter, queues::Calls& calls) : submitter_(submitter), calls_(calls) {}

    [[nodiscard]] GroupId home(std::string_view name) const { return submitter_.home(name); }
    // Precondition: the stream has that partition.
    [[nodiscard]] GroupId set_of(const streaming::Definition& stream, std::uint32_t index) const {
        return submitter_.owner(stream.slots[index]);
    }
    [[nodiscard]] GroupId set_of(Where where) const;
    // Whoever asks all sets asks again if they have become more when the answers are in.
    [[nodiscard]] const std::vector<GroupId>& sets() const { return submitter_.sets(); }
    [[nodiscard]] bool available(GroupId set) const { return submitter_.available(set); }
    [[nodiscard]] bool other_campus_serves() const { return submitter_.elsewhere() != nullptr; }
    void watch_splits(Submitter::SplitWatcher split) { submitter_.watch_splits(std::move(split)); }

    // Effect: the set performs it. An Append waits here, in order, while the core has no room, so
    // callers must bound the bytes that they have under way.
    void call(Where where, const streaming::Command& command, Done done);
    void read(Where where, const streaming::Query& query, Seen seen);
    // The same for other commands and queries of level 8. `done` gets the detail of the result, and
    // `seen` the value of the first record.
    void call_encoded(Where where, std::string command, bool waits_for_room, Bytes done);
    void read_encoded(Where where, std::string record_key, Bytes seen);

    [[nodiscard]] MonoMs now() const { return calls_.now(); }
    Alarm after(MonoMs delay_ms, absl::AnyInvocable<void()> task) {
        return calls_.after(delay_ms, std::move(task));
    }
    void cancel(Alarm alarm) { calls_.cancel(alarm); }

private:
    Submitter& submitter_;
    queues::Calls& calls_;
};

}  // namespace causeway::partitions
