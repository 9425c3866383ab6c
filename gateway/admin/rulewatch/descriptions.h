// What the OpenAPI file and the manual say of the routes for watching rules and sinks, and
// backfills. gateway/http/openapi.h explains the form of these texts.
#pragma once

#include <string_view>

namespace causeway::rulewatch {

inline constexpr std::string_view kWatchDescriptions = R"md(
# GET /v1/rules/failures
Lists the latest failures of rules on all nodes, newest first. They are kept in memory and within
limits, while the counters of a rule count all of them. A string in the SQL may be a key, so it is
shown as `'****'` to callers who may not change rules.

Request:
- `?rule`: Only the failures of this rule.
- `?limit`: How many failures to return.

Answer:
- `failures`: Each has `at_ms`, `node`, `rule`, `topic`, `event`, `client_id`, `action`, `reason`,
  `error`, and its place as `file`, `line` and `column`. `skipped` counts the rule's failures that
  were not kept since the previous one.
- `sql` of a failure: The `line` and `column` in the SQL, an `excerpt`, and as `caret` the number of
  its characters before the place. If an action failed, `sql` is `null`, and `action` is the
  action's kind.
- `suspended`, `failing`: The rules that are suspended on a node, and those that fail there for some
  `percent` of their messages.

# GET /v1/rules/state
Shows the totals of the rules with memory (stateful rules), which survive restarts. For one rule it
also lists the keys. See docs/rules/rules-with-memory.md.

Request:
- `?rule`: The rule whose keys you want. Keys hold values of messages, so unless `limit` is 0 this
  needs an operator or admin with the area `publish`.
- `?prefix`: Only keys that begin with this text.
- `?limit`, `?after`: The size of a page of keys, and the `next` of the previous page.

Answer:
- `rules`: The totals of each rule, which the next rows explain.
- `in_use`, `key`, `max_keys`, `max_bytes`: Whether an active rule has this state, the expressions
  of its key, and its budget in each set.
- `keys`, `bytes`: What all sets hold now.
- `timers`, `held_back`: The timers that fired and the windows that closed, and the firings that
  `once_per` held back.
- `late`, `repeated`: The messages that were left out because they were late or repeated.
- `refused`, `expired`: The messages that did not fit into the budget, and the keys that were silent
  for too long.
- `dropped`: The runs of the rule that were lost because too many waited.
- `keys` beside `rules`: Each key has `functions`, with their `value`, or `since_ms` and
  `fires_at_ms`, or the figures of the first open window so far. Where they apply, it also has
  `last_message_at_ms`, `own_time_ms`, `expires_at_ms`, `held_back_until_ms`, `window_end_ms` and
  `window_closes_at_ms`. Strings of the SQL are masked for callers who may not change rules.

Statuses:
- 404: No rule with this id has memory.

# DELETE /v1/rules/state
Clears one key of a rule with memory, or all its keys and totals. Their timers and open windows end
without an output.

Request:
- `?rule`: The id of the rule.
- `?key`, `?all`: Give either the key to clear, or `all=true`.

Answer:
- `forgotten`: How many keys were cleared.

# GET /v1/rules/canary
Shows the version of the rules that is being tried on some clients, or how the last trial ended. See
docs/rules/testing-rules.md.

Answer:
- `state`, `reason`: The state is `none`, `running`, `promoted` or `withdrawn`, and the reason says
  why.
- `version`, `base`: The version that is tried, and the one that was active. The answer also has the
  settings with which the canary was started.
- `messages`, `rules`: While it runs, how many messages it has had, and the `active` and `canary`
  counts of each rule.

# DELETE /v1/rules/canary
Withdraws the canary. To promote it instead, activate its version.

Request:
- `?version`: The version that you mean to withdraw.

Statuses:
- 409: No canary runs, it is being promoted, or it is not that of `version`.

# GET /v1/sink-kinds
Lists the settings of each kind of sink, with their types and defaults. The console makes its forms
from this list.

# GET /v1/sinks
Lists the sinks, each as in `GET /v1/sinks/{id}`. The numbers lack the part of each set in
`missing_sets` and each node in `missing_nodes`.

# GET /v1/sinks/{id}
Shows the state and the backlog of a sink in the whole cluster, with `missing_sets` and
`missing_nodes` as in the list.

Answer:
- `id`, `kind`, `dead_letter`: They are as in the rule file.
- `parking_queue`: The queue that takes what is given up, if `dead_letter` is unset or full.
- `target`: The file, or the URL without its user, its query and the long parts of its path. Of a
  secret URL, only its file or variable is named.
- `state`, `failing_for_s`: The state is `failing` while deliveries wait after a failed or refused
  attempt, and for a minute if the newest attempt failed. It is also `failing` while some deliveries
  fail in a set, which means that four wait after their third attempt or that `given_up_percent` is
  not 0. It is `not_configured` if a node cannot make the sink, or if the rules no longer have a
  sink that is paused or still has a backlog. Otherwise it is `paused` or `ok`.
- `given_up_percent`: The share of a set's last 64 deliveries that were given up. It is 0 if those
  are fewer than four, after ten minutes without one, and after a retry.
- `paused`: It is `null`, or has who paused the sink as `by` and when as `at_ms`. The caller is
  named as in the audit log.
- `problem`: Why the sink cannot be made as it is configured.
- `backlog`, `backlog_bytes`, `oldest_age_s`, `in_flight`: What waits for delivery, how long the
  oldest delivery has waited, and how many are in flight.
- `delivered`, `dead_lettered`: The deliveries that succeeded, and those that were given up,
  including the parked ones. These counts survive restarts.
- `failed`, `last_error`: The attempts that failed since each node started, and the newest one with
  `at_ms`, `node` and `error`, or `null`. Only operators and admins with the area `rules` see the
  paths of URLs and what the receiver has said of a message.
- `incoming`: Only a bridge with `in` maps has it. Its `state` is `connected`, `connecting` or
  `idle`, and `node` holds the connection. `taken`, `dropped` and `returned` count messages since
  each node started. `sessions_lost` counts how often the other broker had forgotten the bridge.
- `breaker`: The circuit breaker is `closed`, `half_open` or `open`. Each set has its own, and this
  is the worst one that holds something back.

Statuses:
- 404: There is no such sink.

# POST /v1/sinks/{id}/retry
Tries at once all deliveries that were refused, or that wait for their back-off, for a `Retry-After`
or for the breaker. That counts as an attempt. The answer has the `nodes` that did so, and the
`missing_nodes`.

Statuses:
- 404: There is no such sink.
- 409: The sink is paused.

# POST /v1/sinks/{id}/pause
Pauses a sink on every node, also across restarts and changes of the rules. Deliveries in flight
still end, and rules go on filling the sink's outbox. Pausing a paused sink succeeds, and
`changed` is then false.

Statuses:
- 404: There is no such sink.

# POST /v1/sinks/{id}/resume
Lets a paused sink deliver again. If it was not paused, `changed` is false.
)md";

inline constexpr std::string_view kBackfillDescriptions = R"md(
# GET /v1/rules/backfills
Lists the backfills, newest first.

# POST /v1/rules/backfills
Starts a backfill, which runs an active rule with its actions once for each record in a range of a
stream. Records that come after the start are left out. See docs/rules/stream-rules.md.

Request:
- `rule`, `stream`: The id of the rule, and the name of the stream.
- `since_ms`, `until_ms`: Only records with a timestamp from the first time on, and before the
  second.
- `from`, `to`: Only records from the first offset on, and before the second, in each partition.
- `partition`: Only this partition.
- `rate`: The most records a second. The default is 1,000.

Statuses:
- 403: The token may not read the records of the stream.
- 404: There is no such stream, or no enabled rule with this id.
- 409: The rule has memory, reads only events, writes to the same stream or already runs on it, or
  too many backfills run.
- 507: The leader's disk is nearly full.

# GET /v1/rules/backfills/{id}
Shows how far a backfill has come.

Answer:
- `state`, `reason`: A `running` backfill stands still while the leader's disk is nearly full. A
  `waiting` one has found a target of the rule full, and tries again twice a second. It is `paused`
  while the rule's SQL or actions have changed, or the rule is disabled or gone. `done`, `cancelled`
  and `stream_deleted` mean that it has ended.
- `offsets`, `passed`: The size of the range, and how much of it is done.
- `fired`, `ignored`, `failed`, `unfit`: The records for which the rule fired, made nothing, or
  failed, and those without a valid topic.
- `missed`: The offsets that were deleted before the backfill reached them.

Statuses:
- 404: There is no such backfill.

# DELETE /v1/rules/backfills/{id}
Cancels a backfill. What it has done stays done.

Statuses:
- 404: There is no such backfill.

# POST /v1/rules/backfills/{id}/resume
Continues a paused backfill. The remaining records go to the rule as it is now.

Statuses:
- 409: The backfill has ended.

# GET /v1/streams/{stream}/publishing
Shows how far a stream with a `publish_topic` has published its records to MQTT. An app needs a
right to the stream.

Answer:
- `published`, `behind`: The records that were published, and the offsets that are still to be
  looked at.
- `waiting`: The last try was held back because a target was full.
- `unfit`: The records that were left out. They lack what the template names, are larger than
  `limits.packet_bytes_max`, or have a topic that is invalid, has a wildcard or begins with `$`.
- `missed`: The offsets that retention or truncation removed first.
)md";

}  // namespace causeway::rulewatch
