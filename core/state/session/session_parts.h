// The parts that keep the sessions of a set, wired together. Each is given the parts it uses, all
// of which stand above it in the list, so calls go one way only. Only the machine sees the whole.
// Apply thread only.
#pragma once

#include "core/state/session/absences.h"
#include "core/state/session/drop_notices.h"
#include "core/state/session/events.h"
#include "core/state/session/fanout.h"
#include "core/state/session/former_owners.h"
#include "core/state/session/groups.h"
#include "core/state/session/hints.h"
#include "core/state/session/holders.h"
#include "core/state/session/inbox.h"
#include "core/state/session/inbox_store.h"
#include "core/state/session/incoming.h"
#include "core/state/session/late_answers.h"
#include "core/state/session/overflow.h"
#include "core/state/session/presences.h"
#include "core/state/session/session_table.h"
#include "core/state/session/sessions.h"
#include "core/state/session/share.h"
#include "core/state/session/subscribe.h"
#include "core/state/session/subscription_index.h"
#include "core/state/session/users.h"
#include "core/state/session/wills.h"

namespace causeway::state {

// Large because it only lists the parts, and has no logic of its own.
struct SessionParts {
    // The parts of the machine that sessions share with others.
    struct Uses {
        Items& items;
        Queues& queues;
        Streams& streams;
        WorkList& work;
        Peers& peers;
        Interests& interests;
    };
    SessionParts(Context& context, const Uses& uses)
        : groups(context),
          former_owners(context),
          table(context),
          holders(context, table),
          users(context, table, holders),
          incoming(table),
          events(context, uses.items, uses.queues),
          wills(context, table, uses.queues, users),
          store(context, table, uses.items, uses.work),
          notices(context, table),
          inboxes(context, {table, uses.items, uses.work, uses.streams, former_owners, events,
                            store, notices, users}),
          overflow(context, table, store, inboxes),
          index(context, groups, users),
          presences(context, groups, uses.peers, uses.work, uses.streams),
          sharing(context, {table, uses.items, uses.work, uses.streams, uses.peers, groups, store,
                            inboxes, presences, users}),
          fanout(context, uses.peers, index, inboxes, sharing),
          hints(context, uses.interests),
          subscriptions(context, {table, uses.work, uses.peers, uses.interests, events, store,
                                  notices, index, sharing, hints}),
          late_answers(context, {table, uses.streams, uses.peers, uses.interests, subscriptions}),
          goodbyes(context, uses.work),
          absences(context, table, store),
          life(context, {table, uses.streams, former_owners, events, wills, store, inboxes, sharing,
                         subscriptions, users, goodbyes, holders, groups, absences}) {}
    SessionParts(const SessionParts&) = delete;
    SessionParts& operator=(const SessionParts&) = delete;

    // Call after the work list is loaded. False: a row is damaged.
    bool load() {
        if (!groups.load() || !former_owners.load() || !table.load() || !users.load() ||
            !holders.load_rows() || !subscriptions.load()) {
            return false;
        }
        index.load_interests();
        hints.load();
        goodbyes.load();
        for (const auto& [id, session] : table.all()) {
            holders.load(*session, users.user_of(*session));
            wills.arm(*session);
            wills.index(*session);
            life.arm(*session);
            if (session->inbox && !inboxes.load(*session)) {
                return false;
            }
            table.loaded(*session);
        }
        absences.load();
        return store.load_work();
    }
    void flush() {
        table.flush();
        groups.flush();
    }

    Groups groups;
    FormerOwners former_owners;
    SessionTable table;
    SessionHolders holders;
    Users users;
    Incoming incoming;
    Events events;
    Wills wills;
    InboxStore store;
    DropNotices notices;
    Inboxes inboxes;
    Overflow overflow;
    SubscriptionIndex index;
    Presences presences;
    Sharing sharing;
    Fanout fanout;
    Hints hints;
    Subscriptions subscriptions;
    LateAnswers late_answers;
    Goodbyes goodbyes;
    Absences absences;
    Sessions life;
};

}  // namespace causeway::state
