// What the OpenAPI file and the manual say of the routes for the audit log. gateway/http/openapi.h
// explains the form of these texts.
#pragma once

#include <string_view>

namespace causeway::api {

inline constexpr std::string_view kAuditDescriptions = R"md(
# GET /v1/audit
Reads the audit log of the node that you ask. `causeway audit list` prints the records, and
`causeway audit verify` checks the files. See docs/formats/audit.md.

The node that is asked for a change records it before making it, and adds the result before it
answers. If it cannot write the log, it changes nothing and answers 503. Attempts without the
necessary right are recorded too.

A record says what was changed, such as the node, the version of the rules or the fields of a
device. It never holds a secret. Messages and trials of rules are not recorded. Commands to devices
and changes of shadows are, including those of apps, so allow for them in `audit.files_max`.

Request:
- `?from`: The number of the first record that you want. Without it you get the newest records.
- `?max`: How many records to return. The default is 100.

Answer:
- `first`, `last`: The numbers of the oldest and the newest record that the node keeps.
- `hash`: The hash of the newest record.
- `records`, `times`: The records, and the time of each one as text.

Statuses:
- 404: This node keeps no audit log.
)md";

inline constexpr std::string_view kAuditSearchDescriptions = R"md(
# GET /v1/audit/search
Searches the audit logs of all nodes, newest first by their clocks, as `causeway audit search` does.
The logs are not replicated, so the records of nodes that have left the cluster are missing. After
10 s of searching, a page may be short and still have `next`.

Request:
- `?rule`: Only records that add, change or remove this rule, and those whose list of rules was too
  long to tell.
- `?who`: Only records with this text in the caller, or in the description of a token that still
  exists. Letter case does not matter.
- `?text`: The same, but the text may also be in the request or its details.
- `?node`, `?since_ms`, `?until_ms`: Only records of this node, and of this time.
- `?all`: If true, the records that announce a change are included.
- `?limit`, `?after`: The size of a page, and the `next` of the previous page.

Answer:
- `records`: Each also has its `node`, and as `who_name` the description of a token that still
  exists.
- `missing_nodes`: The nodes that did not answer, whose records are missing.

Statuses:
- 404: There is no such node.
)md";

}  // namespace causeway::api
