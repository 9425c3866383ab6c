// Does one slice of a QueueSurvey. It changes no state. Apply thread only, between entries.
#pragma once

#include "core/state/queue/blocks.h"
#include "core/state/table/queue_survey.h"

namespace causeway::state {

void survey_next_queues(QueueParts& parts, DueLists& due_lists, Blocks& blocks,
                        const StateLimits& limits, const Calendar& calendar, QueueSurvey& survey);

}  // namespace causeway::state
