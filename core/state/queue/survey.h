// Does one slice of a AlarmSurvey. It changes no state. Apply thread only, between entries.
#pragma once

#include "core/state/queue/blocks.h"
#include "core/state/table/queue_survey.h"

namespace causeway::state {

void scan_for_alarms(QueueParts& parts, DueLists& due_lists, Blocks& blocks,
                     const StateLimits& limits, const Calendar& calendar, AlarmSurvey& survey);

}  // namespace causeway::state
