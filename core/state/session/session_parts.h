// Wires together the parts that keep the sessions of a set. Each uses only parts above it in the
// list, so calls go in one direction. Only the machine sees the whole. Apply thread only.
#pragma once

#include "core/state/session/deferred_replies.h"
#include "core/state/session/drop_notices.h"
#include "core/state/session/events.h"
#include "core/state/session/fanout.h"
#include "core/state/session/former_owners.h"
#include "core/state/session/groups.h"
#include "core/state/session/hints.h"
#include "core/state/session/inbox.h"
#include "core/state/session/inbox_store.h"
#include "core/state/session/incoming.h"
#include "core/state/session/offline_sessions.h"
#include "core/state/session/overflow.h"
#include "core/state/session/presences.h"
#include "core/state/session/session_table.h"
#include "core/state/session/sessions.h"
#include "core/state/session/share.h"
#include "core/state/session/subscribe.h"
#include "core/state/session/subscription_index.h"
#include "core/state/session/tenants.h"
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
          tenants(context, table),
          users(context, table, tenants),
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
          deferred_replies(context,
                           {table, uses.streams, uses.peers, uses.interests, subscriptions}),
          paced_disconnects(context, uses.work),
          offline_sessions(context, table, store),
          lifecycle(context,
                    {table, uses.streams, former_owners, events, wills, store, inboxes, sharing,
                     subscriptions, users, paced_disconnects, tenants, groups, offline_sessions}) {}
    SessionParts(const SessionParts&) = delete;
    SessionParts& operator=(const SessionParts&) = delete;

    // Call after the work list is loaded. Returns false if a row is damaged.
    bool load() {
        if (!groups.load() || !former_owners.load() || !table.load() || !users.load() ||
            !tenants.load_rows() || !subscriptions.load()) {
            return false;
        }
        index.load_interests();
        hints.load();
        paced_disconnects.load();
        for (const auto& [id, session] : table.all()) {
            tenants.load(*session, users.user_of(*session));
            wills.arm(*session);
            wills.index_by_device(*session);
            lifecycle.arm(*session);
            if (session->inbox && !inboxes.load(*session)) {
                return false;
            }
            table.loaded(*session);
        }
        offline_sessions.load();
        return store.load_work();
    }
    void flush() {
        table.flush();
        groups.flush();
    }

    Groups groups;
    FormerOwners former_owners;
    SessionTable table;
    SessionTenants tenants;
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
    DeferredReplies deferred_replies;
    PacedDisconnects paced_disconnects;
    OfflineSessions offline_sessions;
    Sessions lifecycle;
};

}  // namespace causeway::state
