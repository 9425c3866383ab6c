// Tells all sets what is full in this one (INV-nothing-evicted). A message that was acknowledged
// elsewhere, or arises inside apply, cannot be refused and may exceed a limit. The set then tells
// the others, and every set refuses the publishes that would add to the excess. Apply thread only.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/state/partition/service.h"
#include "core/state/session/fanout.h"
#include "core/state/session/inbox_store.h"
#include "core/state/session/overflow.h"
#include "core/state/session/retained.h"
#include "core/state/session/session_table.h"
#include "core/state/session/users.h"
#include "core/state/table/context.h"
#include "core/state/table/outgoing.h"
#include "core/state/table/peers.h"
#include "core/state/table/queues.h"

namespace causeway::state {

class Shortages {
public:
    struct Uses {
        Peers& peers;
        const Queues& queues;
        const StreamService& streams;
        SessionTable& table;
        const InboxStore& inboxes;
        const Overflow& overflow;
        const Users& users;
        Groups& groups;
        Fanout& fanout;
        const Retained& retained;
    };
    Shortages(Context& context, const Uses& uses)
        : context_(context), row_(context.shortages), uses_(uses) {}

    // False: the row is damaged.
    bool load();
    // Effect: keeps the encoded Shortage of another set.
    void hear(GroupId set, std::string_view bytes);
    // Call before the mark of another set's split is taken. Effect: the holders that the parent
    // refuses count as refused by the child too, until that speaks for itself.
    void inherit(GroupId parent, GroupId child);
    // Effect: notes the full targets among the outputs that the rule of this keyed::Recall has
    // made. For an original (core/queue/parking.h) they are noted without a rule, and hold up
    // redrives.
    void note_outputs(std::string_view recall, const SelfPublish& command);
    // Effect: finds out what is full now, and tells the other sets if that has changed.
    void end_entry();
    // Call after a recovery, which may lose notices. Effect: forgets what this set heard and told.
    void begin_anew();

    // Both overloads say in words what is too full for a message, or for a rule's observation. The
    // result is empty if nothing is known to be full.
    [[nodiscard]] std::string lack(const Outgoing& message, bool at_home = false) const;
    [[nodiscard]] std::string lack(const RouteOutput& observation,
                                   std::uint64_t rule_version) const;

private:
    [[nodiscard]] const Shortage& of_owner(std::string_view key) const;
    [[nodiscard]] bool has_room(RouteKind kind, std::string_view name) const;
    [[nodiscard]] FullInbox describe(const Session& session) const;
    void review_inboxes();
    void name_slow_readers();
    void review_shares();
    void review_reserves();
    void store();

    Context& context_;
    ShortageRow& row_;
    Uses uses_;
    bool changed_ = false;  // in the current entry
};

}  // namespace causeway::state
