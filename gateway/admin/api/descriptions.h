// What the OpenAPI file and the manual say of the routes for a node's state. gateway/http/openapi.h
// explains the form of these texts.
#pragma once

#include <string_view>

namespace causeway::api {

inline constexpr std::string_view kNodeDescriptions = R"md(
# GET /healthz
Tells whether this node serves. For what to do about each field and line, see
docs/operate/troubleshooting.md.

Answer:
- `status`: It is `ok`, or `degraded` with the status 503.
- `serving`: Whether this node reaches a leader of every set.
- `disk_low`: Whether the disk counts as full.
- `problems`: Lines for people. There can be some even while the status is `ok`.
- `sets`: Each of this node's replicas, with `set`, `leader`, `term`, `commit_index`,
  `applied_index`, `last_index`, `lacks_time` and `receives_snapshot`.

Statuses:
- 503: `serving` is false, `disk_low` is true, or entries have waited for 10 s at a replica of this
  node and none was applied. If one of the node's threads does not answer, the 503 comes after 5 s.

# GET /metrics
Returns this node's metrics in the Prometheus text format 0.0.4. See docs/reference/metrics.md.

Request:
- `?old_names`: If false, the two metrics whose names `promtool check metrics` objects to are left
  out.

# GET /v1/memory
Shows where this node's memory goes. `causeway bench mem` asks it at several numbers of connections.

Answer:
- `resident_bytes`, `heap_used_bytes`, `heap_free_bytes`: The resident memory of the process, and
  the used and free parts of its heap.
- `parts`: The sizes of objects and tables, without the overhead of malloc. The part `tls` is all
  that OpenSSL holds, and `other` is the rest up to `resident_bytes`.
- `connections`, `online`, `sessions`, `subscriptions`: What the node holds. Sessions are counted
  for the sets that it leads.
- `heap_trims`: How often free memory was given back: every 30 s, and after a storm of connections.

# GET /v1/openapi.json
Describes every route in OpenAPI 3.1, for generators of clients and for API browsers. The hub makes
the file from the table by which it answers requests. `x-right` and `x-area` say who may send a
request.

    curl -o causeway.json http://127.0.0.1:8080/v1/openapi.json
    openapi-python-client generate --path causeway.json

The schemas have the parameters, the keys and limits of requests, the main keys of answers, and all
settings of queues and streams. For other large documents, such as a product, they have only the
usual keys. The file leaves out the console, the manual and the protocol of SQS. It has the
registration of devices if the node offers that.

# GET /v1/queues
Lists the queues of the whole cluster, sorted by name. The node waits 3 s for a set without a
leader, and then asks another replica.

Answer:
- `queues`: Each has `name`, `messages`, `leased`, `bytes`, `sent`, `acknowledged`, `expired` and
  `dead_lettered`. Here `leased` includes the delayed messages.
- `stale_sets`: The sets whose slightly older numbers came from a replica that does not lead.
- `missing_sets`: The sets of which no replica answered. Their part is left out.
)md";

}  // namespace causeway::api
