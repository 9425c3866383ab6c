// Connections whose session was taken over from another gateway loop while messages were in flight.
// The client's acknowledgements may still be in transit, and those messages would be sent again. So
// the new connection gets nothing from the inbox until the old one's loop has sent CLOSE, or for
// one second (INV-one-owner). In memory and in the table, at most one a session. Apply thread only.
#pragma once

#include <cstdint>
#include <utility>

#include <absl/container/btree_map.h>

#include "core/message/output.h"
#include "core/state/table/context.h"
#include "core/state/table/rows.h"

namespace causeway::state {

class FormerOwners {
public:
    explicit FormerOwners(Context& context) : context_(context) {}
    bool load();

    // Makes the session wait for this owner's CLOSE. Precondition: it waits for no other yet.
    void await(std::uint64_t session, std::uint64_t epoch, StreamId stream);
    void forget(std::uint64_t session);

    [[nodiscard]] bool awaited(std::uint64_t session) const {
        return !by_session_.empty() && by_session_.contains(session);
    }
    // Returns the command channel of the former owner that the session waits for, or 0.
    [[nodiscard]] StreamId stream_of(std::uint64_t session) const;
    // Returns the id of the session that waits for this former owner, or 0.
    [[nodiscard]] std::uint64_t session_of(std::uint64_t epoch, StreamId stream) const;

private:
    using Former = FormerOwnerRow;
    void remember(std::uint64_t session, const Former& former);

    Context& context_;
    absl::btree_map<std::uint64_t, Former> by_session_;
    absl::btree_map<std::pair<std::uint64_t, StreamId>, std::uint64_t> by_owner_;
};

}  // namespace causeway::state
