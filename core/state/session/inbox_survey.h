// Finds the fullest inboxes for a AlarmSurvey. It only reads. Apply thread only, between entries.
#pragma once

#include "core/state/session/inbox_store.h"
#include "core/state/session/overflow.h"
#include "core/state/table/queue_survey.h"

namespace causeway::state {

// Looks at one slice of the inboxes that have a backlog, after `survey.after_client`.
void survey_inboxes(const Context& context, const SessionTable& table, const InboxStore& store,
                    const InboxOverflow& overflow, AlarmSurvey& survey);

}  // namespace causeway::state
