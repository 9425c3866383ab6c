// Decides who yields when the inboxes of a set are full together, from level 22 on
// (docs/decisions/0081-one-pool.md). Only the largest inboxes of the largest owner are *beyond
// their share*. Apply thread only.
//
//   beyond the limit by   what happens
//   a byte                Readers beyond their share slow the publishes that match them. The
//                         largest inbox drops its oldest messages if its client does not read.
//   a 32nd                So do smaller readers for which messages wait.
//   a 16th                Publishes that match an inbox beyond its share are refused.
//   an eighth             Publishes that would add to any backlog in an inbox are refused.
#pragma once

#include <cstdint>
#include <vector>

#include "core/state/session/inbox.h"
#include "core/state/session/inbox_store.h"
#include "core/state/session/session_table.h"
#include "core/state/table/context.h"

namespace causeway::state {

class InboxOverflow {
public:
    InboxOverflow(Context& context, SessionTable& table, const InboxStore& store, Inboxes& inboxes)
        : context_(context), session_table_(table), inbox_store_(store), inboxes_(inboxes) {}

    // Drops messages beyond the limit, with work in proportion to what the entry has appended.
    void end_entry();
    [[nodiscard]] bool has_drops_due() const { return next_session_to_drop_from() != nullptr; }
    // Returns when a reader that slows publishes will count as absent, or 0 if there is none.
    [[nodiscard]] SetMs next_reader_timeout_at() const;

    // Returns whether all inboxes exceed their limit, by over 1/`margin_divisor` if that is set.
    [[nodiscard]] bool exceeds_total_limit(std::uint64_t margin_divisor = 0) const;
    // Returns up to 64 sessions whose inboxes are beyond their share, the largest first.
    [[nodiscard]] std::vector<Session*> sessions_over_fair_inbox_share() const;
    // Returns the readers for which publishes should wait now, by their ids.
    [[nodiscard]] std::vector<Session*> slow_readers() const;

private:
    // Returns whether the client acknowledged an item, or owed none, within the last minute.
    [[nodiscard]] bool is_active_reader(const Session& session) const {
        return active_reader_until(session) > context_.now();
    }
    [[nodiscard]] SetMs active_reader_until(const Session& session) const;
    // Returns the largest inbox of the largest owner, or null if it has only very small ones.
    [[nodiscard]] Session* session_with_largest_inbox() const;
    [[nodiscard]] Session* next_session_to_drop_from() const;

    Context& context_;
    SessionTable& session_table_;
    const InboxStore& inbox_store_;
    Inboxes& inboxes_;
};

}  // namespace causeway::state
