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
)md";

}  // namespace causeway::alarms
