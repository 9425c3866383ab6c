// What the OpenAPI file and the manual say of the routes for alarms. gateway/http/openapi.h
// explains the form of these texts.
#pragma once

#include <string_view>

namespace causeway::alarms {

inline constexpr std::string_view kAlarmDescriptions = R"md(
# GET /v1/alarms
Lists the alarms of the cluster. It answers from the node's memory, and has no pages. See
docs/reference/alarms.md.

Answer:
- `alarms`, `cleared`: The raised alarms, the critical ones first and then by age, and the alarms
  that are over, newest first. The rows from `id` on are the keys of an alarm.
- `replicated`: It is false if the node shows only what it sees itself. `note` then says why.
- `id`, `kind`: The id of the alarm, whose first part is its kind.
- `node`: The node that it is about, or `null`.
- `subject`: The client, queue, consumer group, set, sink, rule, budget, quota or part that it is
  about, the number of sets that is needed, or an empty string.
- `state`, `severity`: The state is `raised` or `cleared`, and the severity is `warning` or
  `critical`.
- `clearing`: It is true if the alarm is still raised and its cause is gone, and absent otherwise.
  No event reports this.
- `cause`, `effect`, `remedy`: Sentences for people. Their wording may change.
- `raised_ms`, `cleared_ms`: When it was raised, and when it was cleared if it is over.
- `silence`: An alarm has this key while it is silenced.
- `silences`: The silences that have not ended, also of alarms that are not raised. Each has
  `alarm`, `severity`, `until_ms`, `reason` and `by`.

# POST /v1/alarms/silences
Silences one alarm on all nodes, and replaces its silence if it has one. See
docs/reference/alarms.md.

    POST /v1/alarms/silences {"alarm": "queue_old/jobs", "for_s": 7200, "reason": "workers move"}

Request:
- `alarm`: The id of the alarm. It need not be raised yet.
- `for_s`: How long the silence lasts, up to 30 days.
- `reason`: A note of up to 256 bytes for the other operators.
- `critical`: If true, a warning stays silenced when it becomes critical.

Answer:
- `severity`: The highest severity that is silenced.
- `raised`: Whether the alarm is raised now.

Statuses:
- 409: An upgrade is not finished.
- 507: There are already 256 silences.

# DELETE /v1/alarms/silences
Ends a silence early.

Request:
- `?alarm`: The id of the alarm.

Statuses:
- 404: The alarm has no silence.
)md";

}  // namespace causeway::alarms
