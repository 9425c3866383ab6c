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

class Overflow {
public:
    Overflow(Context& context, SessionTable& table, const InboxStore& store, Inboxes& inboxes)
        : context_(context), table_(table), store_(store), inboxes_(inboxes) {}

    // Effect: drops what is too much, with work in proportion to what the entry has appended.
    void end_entry();
    // More is to be dropped.
    [[nodiscard]] bool has_work() const { return next_to_drop() != nullptr; }
    // When a reader that slows publishes will count as absent; 0: there is none.
    [[nodiscard]] SetMs next_timer() const;

    // Whether the inboxes hold more than their limit and one of so many `parts` of it. With 0, more
    // than the limit.
    [[nodiscard]] bool exceeds(std::uint64_t parts = 0) const;
    // The largest comes first, and there are at most 64.
    [[nodiscard]] std::vector<Session*> beyond_share() const;
    // The readers for which publishes should wait now, by their ids.
    [[nodiscard]] std::vector<Session*> slow_readers() const;

private:
    // Its client has acknowledged something within the last minute, or has owed nothing until then.
    [[nodiscard]] bool reads(const Session& session) const {
        return reads_until(session) > context_.now();
    }
    [[nodiscard]] SetMs reads_until(const Session& session) const;
    // The largest inbox of the largest owner. Null: that owner has only very small ones.
    [[nodiscard]] Session* largest() const;
    [[nodiscard]] Session* next_to_drop() const;

    Context& context_;
    SessionTable& table_;
    const InboxStore& store_;
    Inboxes& inboxes_;
};

}  // namespace causeway::state
