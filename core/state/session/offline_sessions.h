// Orders the offline sessions by the time at which they left, and chooses which to end when
// capacity is short (docs/decisions/0083-written-ages.md). A session is abandoned once it has been
// offline for StateLimits::session_abandoned_after_s of the time that the set ran. This part only
// chooses, and Sessions ends them. Apply thread only.
//
// Invariants:
// - From level 22 on, this part lists exactly the detached sessions. Below that it lists none.
// - Its order follows from the rows of the sessions, so a restarted replica chooses the same.
// - A session that is not abandoned is never chosen. One of another owner than the claimant's is
//   chosen only while that owner holds more than an even share.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <absl/container/btree_set.h>

#include "core/state/session/inbox_store.h"
#include "core/state/session/session_table.h"
#include "core/state/table/budgets.h"
#include "core/state/table/queue_survey.h"

namespace causeway::state {

// Returns the session's expiry interval. A session that was last opened below level 22 may have
// been cut to a week by the default of that time, and gets what the limits allow now.
[[nodiscard]] std::uint32_t effective_expiry_s(const Context& context, const Session& session);
// Returns when the session ends, or 0 if it has a connection or never ends.
[[nodiscard]] SetMs session_end_time(const Context& context, const Session& session);
// Returns when the session's stored expiry interval runs out, or 0 if it has a connection.
[[nodiscard]] SetMs expiry_timer_time(const Session& session, const Calendar& calendar);
[[nodiscard]] bool has_session_expired(const Context& context, const Session& session);

class OfflineSessions {
public:
    // The session timer with this id says when choose_sessions_to_reclaim() is due.
    static constexpr std::uint64_t kReclaimTimerId = 0;

    OfflineSessions(Context& context, SessionTable& table, const InboxStore& store)
        : context_(context), session_table_(table), inbox_store_(store) {}

    // Call after SessionQuotaOwners has been loaded.
    void load();
    // Call after each change of the limits, which may have raised the format level to 22.
    void on_limits_changed();
    // Both ignore a connected session. Its expiry and quota owner must stay between the calls.
    void add_session(const Session& session);
    void remove_session(const Session& session);

    // Returns the abandoned session of this device or user that is offline longest, or null.
    [[nodiscard]] Session* oldest_abandoned_session_of(std::string_view device_or_user) const;
    // Returns the session to end so that `device` can have a new one in spite of a limit, or null.
    [[nodiscard]] Session* choose_session_to_evict(const BudgetClaim& claim,
                                                   std::string_view device) const;

    // Sets the timer for choose_sessions_to_reclaim() if the inboxes or the disk run short.
    void end_entry();
    // Returns the next sessions to end for their bytes. Sets the timer again, if need be.
    std::vector<Session*> choose_sessions_to_reclaim();

    [[nodiscard]] AbandonedSessionsSummary survey_abandoned_sessions(SetMs now) const;

private:
    using DisconnectTimeAndId = std::pair<SetMs, std::uint64_t>;
    using SessionsByDisconnectTime = absl::btree_set<DisconnectTimeAndId>;

    [[nodiscard]] DisconnectTimeAndId disconnect_time_and_id_of(const Session& session) const;
    [[nodiscard]] std::uint64_t offline_ms(SetMs left_at, SetMs now) const;
    [[nodiscard]] bool is_abandoned(SetMs left_at, SetMs now) const;
    [[nodiscard]] Session* oldest_abandoned_session_in(
        const SessionsByDisconnectTime& departures) const;
    [[nodiscard]] std::uint64_t inbox_bytes_to_reclaim() const;
    void schedule_reclaim(SetMs at);

    Context& context_;
    SessionTable& session_table_;
    const InboxStore& inbox_store_;
    SessionsByDisconnectTime all_offline_sessions_;
    std::map<std::string, SessionsByDisconnectTime, std::less<>> offline_sessions_by_owner_;
    absl::btree_set<std::pair<std::uint64_t, DisconnectTimeAndId>>
        offline_sessions_by_device_or_user_hash_;
};

}  // namespace causeway::state
