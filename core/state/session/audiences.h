// Decides which offline sessions form an audience, from level 22 on
// (docs/decisions/0093-audiences.md). Apply thread only.
//
// Invariants:
// - Only a session that is offline is a member, and of one audience at most.
// - A subscription that an audience has is in the index once for all members. Each member has it
//   with the same options, and may read all that it matches.
// - A member gets one copy of a message, also if a subscription of its own matches too.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/state/session/audience_logs.h"
#include "core/state/session/inbox.h"
#include "core/state/session/recipient.h"
#include "core/state/session/session_table.h"
#include "core/state/session/subscription_index.h"
#include "core/state/session/users.h"
#include "core/state/table/context.h"
#include "core/state/table/work.h"

namespace causeway::state {

class Audiences {
public:
    struct Uses {
        SessionTable& session_table;
        AudienceLogs& audience_logs;
        Inboxes& inboxes;
        SubscriptionIndex& subscription_index;
        const SessionUsers& session_users;
    };
    Audiences(Context& context, const Uses& uses)
        : context_(context),
          session_table_(uses.session_table),
          audience_logs_(uses.audience_logs),
          inboxes_(uses.inboxes),
          subscription_index_(uses.subscription_index),
          session_users_(uses.session_users) {}

    // Call after the logs are loaded and the subscriptions are indexed.
    void index_loaded_audiences();
    // Makes an offline session a member if it has common subscriptions.
    void join(Session& session);
    // Call before the session gets a connection, changes a subscription or ends. Its inbox is then
    // complete. A session that is no member stays as it is.
    void leave(Session& session);

    [[nodiscard]] const Audience& audience_of(const Session& stand_in) const {
        return audience_logs_.audience_of(stand_in);
    }
    // Does Inboxes::deliver_all() for recipients among which are audiences.
    void deliver_all(const Outgoing& message, std::vector<Recipient>& recipients);
    // Does a slice of a kSettleAudience, returns the units done and sets `more`.
    std::uint32_t settle_slice(WorkItem& item, std::uint32_t budget, bool& more);

private:
    [[nodiscard]] bool can_share(const Session& session, std::string_view filter,
                                 std::uint8_t qos) const;
    // Returns the session's subscriptions that many have, as AudienceRow::subscriptions.
    [[nodiscard]] std::string common_subscriptions_of(const Session& session) const;
    // Adds to the index, or removes from it, the session's subscriptions that the audience has.
    void set_indexed(Session& session, const Audience& audience, bool is_indexed);
    void trace_members(const Outgoing& message, const Recipient& audience,
                       const std::vector<Session*>& served_alone);

    Context& context_;
    SessionTable& session_table_;
    AudienceLogs& audience_logs_;
    Inboxes& inboxes_;
    SubscriptionIndex& subscription_index_;
    const SessionUsers& session_users_;
};

}  // namespace causeway::state
