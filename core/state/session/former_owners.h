// Tracks connections whose session was taken over from another loop while messages were in flight.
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
    void await_close(std::uint64_t session_id, std::uint64_t epoch, StreamId stream);
    void stop_awaiting_close(std::uint64_t session_id);

    [[nodiscard]] bool is_awaiting_close(std::uint64_t session_id) const {
        return !former_owner_by_session_id_.empty() &&
               former_owner_by_session_id_.contains(session_id);
    }
    // Returns the command channel of the former owner that the session waits for, or 0.
    [[nodiscard]] StreamId channel_of_awaited_former_owner(std::uint64_t session_id) const;
    // Returns the id of the session that waits for this former owner, or 0.
    [[nodiscard]] std::uint64_t session_awaiting_close_of(std::uint64_t epoch,
                                                          StreamId stream) const;

private:
    void add_to_indexes(std::uint64_t session_id, const FormerOwnerRow& former);

    Context& context_;
    absl::btree_map<std::uint64_t, FormerOwnerRow> former_owner_by_session_id_;
    absl::btree_map<std::pair<std::uint64_t, StreamId>, std::uint64_t> session_id_by_former_owner_;
};

}  // namespace causeway::state
