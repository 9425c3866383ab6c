// What the OpenAPI file and the manual say of the routes for the cluster, its growth and backups.
// gateway/http/openapi.h explains the form of these texts.
#pragma once

#include <string_view>

namespace causeway::api {

inline constexpr std::string_view kClusterDescriptions = R"md(
# GET /v1/cluster
Shows the nodes and sets, as `causeway cluster status` does. The node asks all others, and waits up
to 1 s for them.

Answer:
- `cluster`, `asked`, `control_leader`: The cluster's name, the id of the node that answers, and
  that of the leader of the control group.
- `healthy`, `problems`, `under_way`: `problems` and `under_way` are lines for people, about what is
  wrong and what is in progress. `healthy` means that there are no problems, such as a silent node
  or low disk space.
- `nodes`: Each has `id`, `name`, `roles`, `alive`, `draining`, `leaving`, `replicas`, `leads`,
  `version`, `boot`, `disk_low`, `rules` and perhaps a `zone`. Its `level` is the highest format
  level that its program knows. Its `address` is where the other nodes reach it. A single hub
  listens for none, so it has `"has_links": false` and a placeholder with port 0 as its address.
- `sets`: Set 0 is the control group. Each has `set`, `leader`, `term`, `commit_index`, `level` and
  `slots`. Its leader supplies `bytes` and `load`, where 1 is a whole thread. `covers` names the
  sets for which it is the standby now. The new set of a split has no slots at first, and names the
  old one in `mirror_of`.
- `replicas` of a set: Each has its `node`, and a `role` of leader, voter or learner. `lag` is the
  number of entries that it lacks, and `refilled` means that the whole state is being copied to it.
  If it could not take over now, `against_leading` says why.
- `replicas`: How many voters each set should have.
- `survives`: How many more `nodes` may be lost, whichever they are, and for each of the `zones` the
  sets that would lose their majority (quorum) with it.
- `rules`: The active version of the rules.
- `level`: The format level in force. See docs/formats/levels.md.
- `upgrade`: It is `null`, or during an upgrade an object with the `level` that it leads to, lines
  for people in `waits_for`, and a `stage`. The stage is `replacing` while some nodes are older or
  silent, `ready` when all know that level, and `finishing` once there is no way back. If a ready
  upgrade will finish by itself, `finishes_in_s` says when.

# POST /v1/cluster/transfer
Asks the leader of a set to hand over to another node. 200 means that it was asked. After a 503 the
outcome is unknown, and it is safe to ask again.

Request:
- `set`: The number of the set.
- `node`: The name or number of the new leader.

Statuses:
- 404: There is no such node.
- 409: The leader cannot hand over to this node. The error says why.

# POST /v1/cluster/drain
Moves a node's replicas to other nodes. 200 means that this is decided, and `under_way` in
`GET /v1/cluster` shows when it is done. After a 503 the outcome is unknown, and it is safe to ask
again.

Request:
- `node`: The node's name or number.
- `draining`: The default is true. With false, the node may hold replicas again.

Statuses:
- 404: There is no such node.

# POST /v1/cluster/remove
Takes a drained node out of the cluster. After a 503 the outcome is unknown, and it is safe to ask
again.

Request:
- `node`: The node's name or number.

Statuses:
- 404: There is no such node.
- 409: The node still holds replicas.

# POST /v1/cluster/move-address
Tells the other nodes to look for a node at another address. After a 503 the outcome is unknown, and
it is safe to ask again.

Request:
- `node`: The node's name or number.
- `address`: The new address and port, such as `10.0.1.1:7000`.

Statuses:
- 404: There is no such node.
- 409: Another node is at this address.

# POST /v1/cluster/finish-upgrade
Raises the format level to the highest that all nodes know. There is no way back to the previous
version afterwards. The request may be repeated.

Statuses:
- 409: Some nodes are older or silent. The error names them.
)md";

inline constexpr std::string_view kGrowthDescriptions = R"md(
# GET /v1/cluster/grow
Shows how far the splitting of sets (shards) has come. See docs/operate/growing.md.

Answer:
- `sets`, `target`: How many sets there are, and how many are wanted.
- `growing`, `failed`: Growth is over when `growing` is false. `failed` then means that the hub has
  given up.
- `bytes_per_s`, `left_bytes`, `left_s`: The limit for copying, what is left to copy, and how long
  that should take.
- `blocked`: Growth waits for a node or an operator. `left_s` counts from the end of that wait.
- `split`: It is `null` between splits. Otherwise it has `parent`, `child`, `bytes`, `copied_bytes`
  and a `stage`, which is preparing, founding, copying, catching_up, dividing, settling or
  giving_up.
- `summary`, `waits_for`, `gave_up`, `advice`: Text for people. `gave_up` says why the last try
  ended, and `advice` says which sets are near a limit.
- `busy_prefixes`: The topic prefixes that are not spread, and under which a `set` has just taken at
  least 200 messages a second and most of its messages, or 2,000 a second from 64 clients. Messages
  at QoS 2 do not count.

# GET /v1/cluster/grow/plan
Shows the splits that growth would make, and changes nothing.

Request:
- `?sets`: How many sets there should be.
- `?bytes_per_s`: The limit for copying, or 0 for none.

Answer:
- `splits`: Each has its `parent`, `child`, `slots` and `bytes`.
- `bytes`, `seconds`: What all splits would copy, and how long that would take.
- `warnings`: What the splits would wait for.

Statuses:
- 409: The cluster cannot grow to this number. The error says why.

# POST /v1/cluster/grow
Splits sets until there are as many as you ask for. The request may be repeated.

Request:
- `sets`: How many sets there should be.
- `bytes_per_s`: The limit for copying, which is at least 1 MiB, or 0 for none. Without it, growth
  in progress keeps its limit, and new growth has 50 MiB.

Statuses:
- 409: The cluster cannot grow to this number. The error says why.

# POST /v1/cluster/grow/cancel
Ends growth, and keeps the sets that exist. The request may be repeated.

# POST /v1/cluster/replicas
Raises the number of voters of every set. The request may be repeated.

Request:
- `replicas`: The new number.

Statuses:
- 409: The number would fall, or an upgrade is not finished.
)md";

inline constexpr std::string_view kSpreadDescriptions = R"md(
# GET /v1/cluster/spread
Lists the spread prefixes in the order in which they were asked for. The sets spread one prefix at a
time.

Answer:
- `prefixes`: Each has its `prefix`, the set that is its `owner`, and lines for people in
  `waits_for`. Its `state` is `spread` when every set says so, and otherwise `pending`, also while a
  set is in `missing_sets`.
- `hints` of a prefix: A publish that matches the `filter` of a hint still goes on to the owner.
  Each hint stands for a number of `filters` of plain subscriptions. At most 256 are listed, the
  widest first.

# POST /v1/cluster/spread
Begins to spread a prefix over all sets. This cannot be undone, and the request may be repeated. See
docs/operate/spreading.md.

The first two levels of a topic are its prefix, and one set owns it. What clients publish under a
spread prefix goes to their home sets instead. Order then holds for each client id, and no longer
for each topic. Retained messages and plain subscriptions still pass through the owner.

Request:
- `prefix`: Two topic levels, such as `acme/dallas`.

Statuses:
- 400: The text is no prefix. The error says why.
- 409: An upgrade is not finished, this campus stands by, or the hub already has 256 spread
  prefixes.
)md";

inline constexpr std::string_view kBackupDescriptions = R"md(
# POST /v1/backups
Takes a cut, which is the state of the cluster at one instant, and answers 201 with its parts.
`causeway backup create` is the client of the three backup requests, and sends all of them to the
same node. Taking and ending a cut are recorded in the audit log. See docs/formats/backup.md.

Unless `api.auth` is `required`, these requests accept only the token in `DATA/api-token` or an
operator's certificate. Loopback alone gets 403, and so does every other token, because a request
without credentials can make one.

Request:
- `?keep_log`, `?base`: With both, a set whose log goes back to the backup `base` is offered as a
  log, which makes the backup incremental.

Statuses:
- 409: This campus stands by.
- 503: The error says what prevents the cut, such as a set without a leader.

# GET /v1/backups/{id}
Reads one piece of a part of a cut. The answer begins with the `at` of the next piece, as 8 bytes in
little-endian order, which is 0 with the last piece. Read the pieces in order. The latest piece may
be asked for again.

Request:
- `?part`: The name of the part.
- `?at`: Where the piece begins. The first is at 0.

Statuses:
- 503: The cut is gone, or the error says what else prevents reading it.

# DELETE /v1/backups/{id}
Releases a cut.

Request:
- `?keep_log`: The nodes keep their log from this cut on, for the next incremental backup.

Statuses:
- 404: There is no such cut.
)md";

}  // namespace causeway::api
