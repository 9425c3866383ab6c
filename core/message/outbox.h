// The Outbox port: how the sink loop drains what the set owes to sinks. Implemented by cluster/node
// on the leader; tests have their own. All calls and callbacks are on the sink loop's thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <absl/functional/any_invocable.h>

#include "core/base/bytes.h"
#include "core/base/time.h"

namespace causeway {

struct OwedDelivery {
    std::uint64_t n = 0;  // its number in the sink's outbox; ascending
    SetMs sent_at = 0;    // set time when the rule made it
    std::string key;      // ordering key, may be empty
    SharedBytes request;  // as the rule encoded it; it may keep all of its read alive
};

class Outbox {
public:
    virtual ~Outbox() = default;

    // Effect: calls `take` once, later, with deliveries behind number `after`, in order: at most
    // about `bytes_max` bytes, at least one if there is one. `now` is the set's time, and nothing
    // up to number `front` is owed any more.
    using Take =
        absl::AnyInvocable<void(std::vector<OwedDelivery> owed, SetMs now, std::uint64_t front)>;
    virtual void read(std::string_view sink, std::uint64_t after, std::uint64_t bytes_max,
                      Take take) = 0;

    // Effect: logs that delivery `n` ended; it leaves the outbox when that is applied. Not
    // delivered: it goes to the queue `dead_letter` with `reason`, or is counted and dropped when
    // that is empty.
    virtual void done(std::string_view sink, std::uint64_t n, bool delivered,
                      std::string_view reason, std::string_view dead_letter) = 0;

    // Effect: as done() for one that was not delivered, but it is parked where that would drop it.
    virtual void park(std::string_view sink, std::uint64_t n, std::string_view reason,
                      std::string_view dead_letter) {
        done(sink, n, false, reason, dead_letter);
    }

    // Effect: the children of a split no longer wait for the deliveries up to number `n`.
    virtual void let_overtake(std::string_view /*sink*/, std::uint64_t /*n*/) {}

    // Effect: as done() for the deliveries from `first` to `last`, all of which were delivered.
    virtual void delivered(std::string_view sink, std::uint64_t first, std::uint64_t last) {
        for (std::uint64_t n = first; n <= last; ++n) {
            done(sink, n, true, {}, {});
        }
    }

    // Effect: `ready` is called, on the sink loop, with the name of a sink whose outbox got
    // something, and with every non-empty one when this node begins to lead (again). Replaces the
    // one before.
    virtual void on_ready(absl::AnyInvocable<void(std::string_view sink)> ready) = 0;

    // Effect: `changed` is called, on the sink loop, when this node begins or ceases to lead the
    // set. While it does not lead, read() finds nothing. Replaces the one before.
    virtual void on_role(absl::AnyInvocable<void(bool leading)> changed) = 0;
};

}  // namespace causeway
