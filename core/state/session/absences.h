// The sessions without a connection, in the order in which they left, and which of them give way
// when room is short (docs/decisions/0083-written-ages.md). A session is abandoned once it has been
// absent for StateLimits::session_abandoned_after_s of the time that the set ran. This part only
// chooses, and Sessions ends them. Apply thread only.
//
// Invariants:
// - From kLevelOfWrittenAges on, it has exactly the detached sessions. Below it has none.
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

// The session's expiry interval. One that was last opened below kLevelOfWrittenAges may have been
// cut to a week by the default of that time, and gets what the limits allow now.
[[nodiscard]] std::uint32_t expiry_of(const Context& context, const Session& session);
// When the session ends. 0: it has a connection, or never ends.
[[nodiscard]] SetMs end_of(const Context& context, const Session& session);
// When the expiry interval that the session has stored runs out. 0: it has a connection.
[[nodiscard]] SetMs timer_of(const Session& session, const Calendar& calendar);
[[nodiscard]] bool is_over(const Context& context, const Session& session);

class Absences {
public:
    // The id of the timer, among those of sessions, at which sweep() is due.
    static constexpr std::uint64_t kSweepTimer = 0;

    Absences(Context& context, SessionTable& table, const InboxStore& store)
        : context_(context), table_(table), store_(store) {}

    // Call when the sessions have their holders.
    void load();
    // Call after each change of the limits, which may have brought the level.
    void follow_level();
    // Both do nothing for a session with a connection. Its expiry and its holder must not change
    // between the two.
    void add(const Session& session);
    void remove(const Session& session);

    // The abandoned session of this device or user that is absent longest. Null: it has none.
    [[nodiscard]] Session* abandoned_by(std::string_view holder) const;
    // The session whose place a new one of `device` may take, if the claim is refused. Null: none.
    [[nodiscard]] Session* giving_way(const Claim& claim, std::string_view device) const;

    // Effect: sets the timer for sweep() if the inboxes or the disk run short.
    void end_entry();
    // Returns the next sessions to end for their bytes. Effect: sets the timer again, if need be.
    std::vector<Session*> sweep();

    [[nodiscard]] AbandonedFigures survey(SetMs now) const;

private:
    using Place = std::pair<SetMs, std::uint64_t>;  // when it left, and its id
    using Line = absl::btree_set<Place>;

    [[nodiscard]] Place place_of(const Session& session) const;
    [[nodiscard]] std::uint64_t absent_ms(SetMs left_at, SetMs now) const;
    [[nodiscard]] bool is_abandoned(SetMs left_at, SetMs now) const;
    [[nodiscard]] Session* first_abandoned(const Line& line) const;
    [[nodiscard]] std::uint64_t bytes_to_free() const;
    void sweep_at(SetMs at);

    Context& context_;
    SessionTable& table_;
    const InboxStore& store_;
    Line all_;
    std::map<std::string, Line, std::less<>> by_owner_;  // none of them is empty
    // The sessions of holders that are members, by the hash of the holder's name.
    absl::btree_set<std::pair<std::uint64_t, Place>> by_member_;
};

}  // namespace causeway::state
