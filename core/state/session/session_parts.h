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
        Items& item_store;
        Queues& queues;
        Streams& command_channels;
        WorkList& work_list;
        Peers& peer_channels;
        Interests& interests;
    };
    SessionParts(Context& context, const Uses& uses)
        : subscription_groups(context),
          former_owners(context),
          table(context),
          quota_owners(context, table),
          users(context, table, quota_owners),
          incoming_qos2_ids(table),
          rule_events(context, uses.item_store, uses.queues),
          wills(context, table, uses.queues, users),
          inbox_store(context, table, uses.item_store, uses.work_list),
          drop_notices(context, table),
          inboxes(context, {table, uses.item_store, uses.work_list, uses.command_channels,
                            former_owners, rule_events, inbox_store, drop_notices, users}),
          inbox_overflow(context, table, inbox_store, inboxes),
          subscription_index(context, subscription_groups, users),
          shared_subscriber_counts(context, subscription_groups, uses.peer_channels, uses.work_list,
                                   uses.command_channels, inboxes),
          shared_subscriptions(
              context,
              {table, uses.item_store, uses.work_list, uses.command_channels, uses.peer_channels,
               subscription_groups, inbox_store, inboxes, shared_subscriber_counts, users}),
          routing_hints(context, uses.interests),
          subscriptions(context, {table, uses.work_list, uses.peer_channels, uses.interests,
                                  rule_events, inbox_store, drop_notices, subscription_index,
                                  shared_subscriptions, routing_hints, inboxes, users}),
          fanout(context, uses.peer_channels, subscription_index, inboxes, shared_subscriptions,
                 subscriptions.audiences()),
          deferred_replies(context, {table, uses.command_channels, uses.peer_channels,
                                     uses.interests, subscriptions}),
          paced_disconnects(context, uses.work_list),
          offline_sessions(context, table, inbox_store),
          lifecycle(context,
                    {table, uses.command_channels, former_owners, rule_events, wills, inbox_store,
                     inboxes, shared_subscriptions, subscriptions, users, paced_disconnects,
                     quota_owners, subscription_groups, offline_sessions}) {}
    SessionParts(const SessionParts&) = delete;
    SessionParts& operator=(const SessionParts&) = delete;

    // Call after the work list is loaded. Returns false if a row is damaged.
    bool load() {
        if (!subscription_groups.load() || !former_owners.load() || !table.load() ||
            !users.load() || !quota_owners.load_stored_owners() || !subscriptions.load() ||
            !inbox_store.audience_logs().load()) {
            return false;
        }
        subscriptions.audiences().index_loaded_audiences();
        subscription_index.load_interests();
        routing_hints.load();
        lifecycle.sub_devices().load(table);
        paced_disconnects.load();
        for (const auto& [id, session] : table.all()) {
            quota_owners.assign_loaded_session(*session, users.user_of(*session));
            wills.set_delay_timer(*session);
            wills.index_by_device(*session);
            lifecycle.arm(*session);
            if (session->inbox && !inboxes.load(*session)) {
                return false;
            }
            table.on_session_loaded(*session);
        }
        offline_sessions.load();
        return inbox_store.load_replays_and_purges();
    }
    void flush() {
        table.flush();
        subscription_groups.flush();
        inbox_store.audience_logs().flush();
    }

    Groups subscription_groups;
    FormerOwners former_owners;
    SessionTable table;
    SessionQuotaOwners quota_owners;
    SessionUsers users;
    IncomingQos2Ids incoming_qos2_ids;
    RuleEvents rule_events;
    Wills wills;
    InboxStore inbox_store;
    DropNotices drop_notices;
    Inboxes inboxes;
    InboxOverflow inbox_overflow;
    SubscriptionIndex subscription_index;
    SharedSubscriberCounts shared_subscriber_counts;
    SharedSubscriptions shared_subscriptions;
    RoutingHints routing_hints;
    Subscriptions subscriptions;
    Fanout fanout;
    DeferredReplies deferred_replies;
    PacedDisconnects paced_disconnects;
    OfflineSessions offline_sessions;
    Sessions lifecycle;
};

}  // namespace causeway::state
