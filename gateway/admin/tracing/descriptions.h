// What the OpenAPI file and the manual say of the routes for traces. gateway/http/openapi.h
// explains the form of these texts.
#pragma once

#include <string_view>

namespace causeway::tracing {

inline constexpr std::string_view kTraceDescriptions = R"md(
# GET /v1/traces
Lists the `traces`, with this node's `sample_one_in` and `follow_traceparent`. See
docs/operate/trace.md.

# POST /v1/traces
Starts a trace on all nodes. Give at least one of `client`, `topic` and `one_in`.

Request:
- `client`: Trace the messages of this client id.
- `topic`: Trace the messages whose topic matches this filter.
- `one_in`: Trace one message in so many.
- `for_s`: How long the trace runs.

Statuses:
- 409: Too many traces are already running, or an upgrade is not finished.

# GET /v1/traces/{id}
Shows a trace, with its `id`, `client`, `topic`, `one_in`, `started_ms`, `ends_ms`, `running`, and
as `by` who started it. If that caller had a scope, the trace has its `scope` and the `device`.

Statuses:
- 404: There is no such trace.

# DELETE /v1/traces/{id}
Stops a trace, and answers with it.

Statuses:
- 404: There is no such trace.

# GET /v1/traces/messages
Lists the stories of traced messages, newest first. A story is everything that happened to one
message.

Request:
- `?trace`, `?client`, `?topic`: Only the messages of this trace, of this client id, or whose topic
  matches this filter.
- `?message`: Up to 200 ids of messages, with commas between them. With it, a story can appear on
  two pages.
- `?limit`, `?after`: The size of a page, and the `next` of the previous page. A page has 20 stories
  by default, and fewer if they are long.
- `?changed`: The `changed` of an earlier answer, to get the stories that have new steps since then.
  While `more` is true, ask again at once.
- `?gaps_since_ms`: The list's `gaps` also name the nodes that have forgotten steps since this time.
  The default is the start of `trace`.
- `?format`: With `jsonl` and `otlp`, the next cursor is in the header `Causeway-Next`.

Answer:
- `messages`: The stories, each as in `GET /v1/traces/messages/{id}`.
- `gaps`, `missing_nodes`: What the list itself may lack, and the nodes that did not answer.

Statuses:
- 503: 64 requests for stories are already in flight.

# GET /v1/traces/messages/{id}
Tells the story of one traced message.

Request:
- `?format`: The format of the answer, where `otlp` is that of OpenTelemetry.

Answer:
- `id`, `trace_id`, `parent_id`: The message, its W3C trace, and the publisher's span if it named
  one.
- `client`, `topic`, `qos`, `payload_bytes`, `traces`: What was received, and which traces selected
  it. They are absent if the story has the gap `beginning`.
- `at_ms`, `duration_us`: The time of the first step, and the time from there to the last.
- `answer`: What the publisher is known to have been told: `acknowledged`, `refused` or `none`.
- `state`, `verdict`: The state is `failed` if the message was refused, a rule failed or a copy was
  lost. Otherwise it is `unknown` if the story has gaps, and else `waiting` or `done`. The verdict
  is a sentence for people.
- `steps`: Each has `step`, `outcome` (`ok`, `skipped` or `failed`), `subject`, `detail`, `text`,
  `nodes`, `after_us` and `delay_us`. `cause` is a position in this list. `branch` is `subscriber`,
  `queue`, `sink` or empty. `set` and `index` name the step's log entry, or are 0. If it is marked
  `replayed`, its time is not known.
- `gaps`, `notes`: A gap has `node`, `why` and `text`. A note is a sentence.

Statuses:
- 404: No node has a step of this message.
)md";

}  // namespace causeway::tracing
