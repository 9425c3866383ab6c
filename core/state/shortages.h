// Keeps all sets informed of what this one has no room for (INV-nothing-evicted). What was
// acknowledged elsewhere, or arises inside apply, cannot be refused and goes beyond a limit. The
// set then tells the others, and every set refuses the publishes that would add to the excess.
// Apply thread only.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/state/partition/service.h"
#include "core/state/session/fanout.h"
#include "core/state/session/inbox_store.h"
#include "core/state/session/session_table.h"
#include "core/state/session/users.h"
#include "core/state/table/context.h"
#include "core/state/table/outgoing.h"
#include "core/state/table/peers.h"
#include "core/state/table/queues.h"

namespace causeway::state {

class Shortages {
public:
    // The parts it works with.
    struct Uses {
        Peers& peers;
        const Queues& queues;
        const StreamService& streams;
        SessionTable& table;
        const InboxStore& inboxes;
        const Users& users;
        Groups& groups;
        Fanout& fanout;
    };
    Shortages(Context& context, const Uses& uses)
        : context_(context), row_(context.shortages), uses_(uses) {}

    // False: the row is damaged.
    bool load();
    // Effect: keeps the encoded Shortage of another set.
    void hear(GroupId set, std::string_view bytes);
    // The rule of this keyed::Recall has made these outputs. Effect: notes the targets that are
    // full. For an original (core/queue/parking.h) they are noted without a rule, and hold up
    // redrives.
    void note_outputs(std::string_view recall, const SelfPublish& command);
    // Effect: finds out what is short now, and tells the other sets if that has changed.
    void end_entry();
    // After a recovery, in which notices may be lost. Effect: forgets what it has heard and told.
    void begin_anew();

    // These say in words what has no room for a message, or for a rule's observation. They are
    // empty if nothing is known to be in its way.
    [[nodiscard]] std::string lack(const Outgoing& message) const;
    [[nodiscard]] std::string lack(const RouteOutput& observation,
                                   std::uint64_t rule_version) const;

private:
    [[nodiscard]] const Shortage& of_owner(std::string_view key) const;
    [[nodiscard]] bool has_room(RouteKind kind, std::string_view name) const;
    [[nodiscard]] FullInbox describe(const Session& session) const;
    void review_inboxes();
    void store();

    Context& context_;
    ShortageRow& row_;
    Uses uses_;
    bool changed_ = false;  // in the entry at hand
};

}  // namespace causeway::state
