// Connections that lost their session to one of another gateway loop while messages were with their
// clients. What such a client acknowledged may be on its way still, and would be sent to it again:
// so the new connection gets nothing out of the inbox before the old one's loop has said its last
// word, CLOSE, or a second is over (INV-one-owner). In memory and in the table, at most one a
// session. Apply thread only.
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

    // Effect: the session waits for the last word of this owner. Precondition: for nobody yet.
    void await(std::uint64_t session, std::uint64_t epoch, StreamId stream);
    // Effect: it waits no more.
    void forget(std::uint64_t session);

    [[nodiscard]] bool awaited(std::uint64_t session) const {
        return !by_session_.empty() && by_session_.contains(session);
    }
    // Whose last word the session waits for comes by this stream; 0: it waits for nobody.
    [[nodiscard]] StreamId stream_of(std::uint64_t session) const;
    // The session that waits for this owner; 0: none.
    [[nodiscard]] std::uint64_t session_of(std::uint64_t epoch, StreamId stream) const;

private:
    using Former = FormerOwnerRow;
    void remember(std::uint64_t session, const Former& former);

    Context& context_;
    absl::btree_map<std::uint64_t, Former> by_session_;
    absl::btree_map<std::pair<std::uint64_t, StreamId>, std::uint64_t> by_owner_;
};

}  // namespace causeway::state
