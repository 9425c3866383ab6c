#include "core/state/session/inbox_survey.h"

#include <algorithm>
#include <string_view>
#include <vector>

namespace causeway::state {
namespace {

constexpr std::size_t kSurveyedInboxesMax = 4'096;

void keep_fullest(AlarmSurvey& survey, const std::string& client_id, std::uint64_t percent) {
    auto& found = survey.inboxes_full_percent;
    found[client_id] = percent;
    if (found.size() > AlarmSurvey::kReportedPerFigureMax) {
        found.erase(
            std::ranges::min_element(found, {}, [](const auto& one) { return one.second; }));
    }
}

}  // namespace

void survey_inboxes(const Context& context, const SessionTable& table, const InboxStore& store,
                    const InboxOverflow& overflow, AlarmSurvey& survey) {
    const SessionList& backlog = table.sorted_lists().with_backlog;
    auto at = backlog.upper_bound(std::string_view{survey.inbox_cursor});
    survey.inbox_cursor.clear();
    // No inbox holds more than all of them together, so a hub with little backlog looks at none.
    if (survey.inbox_threshold_percent == 0 ||
        store.full_percent(store.totals().messages(), store.totals().disk_bytes(), true) <
            survey.inbox_threshold_percent) {
        return;
    }
    const std::vector<Session*> beyond_share = overflow.sessions_over_fair_inbox_share();
    for (std::size_t seen = 1; at != backlog.end() && survey.inbox_cursor.empty(); ++at, ++seen) {
        const Session& session = **at;
        const std::uint64_t percent =
            store.full_percent(session.inbox->messages, session.inbox->bytes,
                               std::ranges::count(beyond_share, &session) != 0);
        if (percent >= survey.inbox_threshold_percent && !context.is_ghost(session.client_id)) {
            keep_fullest(survey, session.client_id, percent);
        }
        if (seen == kSurveyedInboxesMax) {
            survey.inbox_cursor = session.client_id;
        }
    }
}

}  // namespace causeway::state
