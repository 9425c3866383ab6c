// What the OpenAPI file and the manual say of the routes for versions and trials of rules.
// gateway/http/openapi.h explains the form of these texts.
#pragma once

#include <string_view>

namespace causeway::api {

inline constexpr std::string_view kRuleDescriptions = R"md(
# GET /v1/rules
Lists the last 16 versions of the rules with their files, and tells which version each node runs.
Rule files may hold secrets, so `text` and `sql` are shown only to callers who may change rules.

Request:
- `?brief`: If true, `versions` is empty and `evaluated` is left out. That is enough to notice a
  change.

Answer:
- `canary`: The version that is being tried on some clients, or 0.
- `active`, `versions`: The number of the active version, and the versions that are kept. A canary
  that was never promoted is marked `only_tried`. A version that was made of a `rules_dir`
  with an HTTP sink shows its texts only to an admin without `areas`. Others get `files_withheld`.
- `nodes`: Each has the version that it runs as `active`, where 0 means its own `rules_dir`. Its
  `set` is the hash of its rules, which is empty if it has none and `null` if it does not say.
- `evaluated`: The `rules`, `sinks` and `decoders` of the node that you asked. A rule may be marked
  `has_memory`.
- `evaluated.files`: While no version is active, the files in this node's `rules_dir`. If they have
  an HTTP sink, only an admin without `areas` gets them. Nobody does if they are too large for a
  version. `evaluated.files_withheld` then says so.

# PUT /v1/rules
Makes a new version of the rules from rule files, and activates it on all nodes. **While a version
is active, no node runs the rules of its `rules_dir`.** See docs/formats/rule-file.md.

    PUT /v1/rules {"files": [{"name": "a.json", "text": "[…]"}], "comment": "more"}
    200 {"active":3}

Each message is evaluated by exactly one version, on the leader of its set. The nodes switch within
about a second, during which two leaders may use different versions. A node that cannot compile the
active version stops leading sets.

Request:
- `files`: Each has a `name` and its `text`.
- `comment`: A note that is kept with the version.
- `base`: The version that you have edited. The request is refused if that is no longer the active
  one, unless the active one has the same files.
- `base_canary`: The `canary` that you saw in `GET /v1/rules`. The request is refused if another one
  runs.
- `canary`: Tries the version on some clients first, as in `{"percent": 5, "for_s": 300,
  "min_messages": 100, "manual": false}`. The answer then has `canary` too. See
  docs/rules/testing-rules.md.
- `?confirm`: If true, the files may lack running rules, and a retention that they declare may
  delete at once.
- `may_delete`: Confirms that only for those that it names, as in `["rule old", "queue jobs",
  "stream log"]`.

Answer:
- `unchanged`: The files are those of the active version, so no new one was made.
- `folder_version`: No version was active, and this one keeps the rules of the node's `rules_dir`.

Statuses:
- 409: Somebody else made a version at the same time, `base` or `base_canary` is out of date, the
  rules need an upgrade to be finished, or the canary is refused. With the code
  `would_delete`, running rules would end or a declaration would delete at once. The error names
  them.
- 413: There are more than 1,000 files or 1 MiB.
- 422: The files do not compile, or their sinks name something that they may not. `errors` is as for
  `POST /v1/rules/check`.

# POST /v1/rules/activate
Activates one of the last 16 versions, which is how you roll back. Activating the version of a
running canary promotes it.

Request:
- `version`: The number of the version. With 0, each node returns to the rules of its `rules_dir`.
- `base`: The version that you saw active. The request is refused if another one than this or
  `version` is active.
- `base_canary`: The `canary` that you saw in `GET /v1/rules`. The request is refused if another one
  runs, or if it would promote a canary that was withdrawn.
- `?confirm`: If true, the version may lack running rules, and a retention that it declares may
  delete at once.

Statuses:
- 409: The version is not kept, `base` or `base_canary` is out of date, or a node refuses the files
  in its `rules_dir`. With the code `would_delete`, running rules would end or a declaration would
  delete at once.
- 422: The node would not accept this version now.

# POST /v1/rules/check
Compiles rule files and runs their tests, and stores nothing. Among more than about 500 rules that
republish, only `causeway rules check` finds every possible loop.

Request:
- `files`: Each has a `name` and its `text`.

Answer:
- `errors`: Each has `file`, `line`, `column` and `message`. Lines and columns count from 1, in
  characters.
- `hints`, `tests`: If there are no errors, what `causeway rules check` and `causeway rules test`
  print with `--json`.
- `changes`: If there are no errors, the ids of the rules that would be `added`, `changed` and
  `removed`.

Statuses:
- 413: The files are too large for a version.

# POST /v1/rules/test
Evaluates one message with the node's active rules. No action is run, and nothing is counted.

    POST /v1/rules/test {"message": {"topic": "plant/7/up", "payload": {"temp": 31}}}
    200 {"outputs":[{"rule":"hot","action":"queue","name":"alarms","body":{"t":31}}],"failures":[],
         "rules":[{"rule":"hot","verdict":"fired","reason":"fired, 1 outputs"}]}

Request:
- `message`: A message as in the tests of a rule file. See docs/formats/rule-file.md.
- `sql`, `files`: One query in SQL version 2, or other rule files, to try instead of the active rules.
- `all`: If true, the rules that the topic does not reach are listed too.

Statuses:
- 412: No rule fires. `rules` gives the reason for each rule whose source matches.
- 422: The query is faulty. The error has its place as `sql:line:column`.

# POST /v1/rules/explain
Evaluates one message like `POST /v1/rules/test`, and shows every step. It answers 200 also if no
rule fires.

Request:
- `message`, `sql`, `files`, `all`: As for `POST /v1/rules/test`.

Answer:
- `rules`: Each has its `outputs`, and `parts` with the `depth`, `text` and `value` of every
  sub-expression.

# POST /v1/rules/replay
Tells which messages some rule files would route differently than the active rules. It answers as
`causeway rules replay --json` does, but knows no registry and lets no time pass after the last
message. It stops at 1 MiB of differences, or when rules with memory have run about 25,000 times.

Request:
- `files`: The rule files to compare with the active rules.
- `messages`: Up to 1,000 messages.

Answer:
- `messages`: How many messages were replayed.
- `changed`: The messages that would be routed differently, with the outputs that would be `added`
  and `removed`.
- `fired_rules`: The rules that fired or failed for some message, in either form. The replay says
  nothing about a change to any other rule.

# POST /v1/rules/decode
Shows a payload as the decoder of a product reads it. See docs/rules/payloads.md.

Request:
- `product`: The product whose decoder is used.
- `payload`, `encoding`: The payload, as text or in base64.

Statuses:
- 422: The payload cannot be decoded. The error says why.

# GET /v1/rules/metrics
Returns the counters of all rules as `rules`, each as in `GET /v1/rules/{id}/metrics`.

# GET /v1/rules/{id}/metrics
Returns the counters of one rule, summed over all nodes since each activated its rules. See
docs/rules/rules.md.

    GET /v1/rules/hot/metrics
    200 {"id":"hot","matched":4,"passed":1,"no_result":3,"failed":0,"failed_by_reason":{…},"cut":0,
         "suspended":0,"outputs":1,"payload_not_json":0,"number_as_text":0,"error_actions":[],
         "actions":[{"kind":"queue","sent":1,"failed":0,"cut":0}],"missing_nodes":[]}

Statuses:
- 404: No node that answers has a rule with this id.
)md";

}  // namespace causeway::api
