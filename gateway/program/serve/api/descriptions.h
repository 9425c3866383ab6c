// What the OpenAPI file and the manual say of the routes for listeners, probes and resources.
// gateway/http/openapi.h explains the form of these texts.
#pragma once

#include <string_view>

namespace causeway::root {

inline constexpr std::string_view kListenerDescriptions = R"md(
# GET /v1/listeners
Says where clients connect, and how they log in.

Answer:
- `nodes`: Each has its `name` and its `listeners`, whose keys the next rows explain. The node that
  you ask comes first.
- `protocol`, `type`: The protocol is `mqtt`, `kafka`, `http` or `coap`, over `tcp`, `tls`, `ws`,
  `wss`, `udp` or `dtls`.
- `bind`: The address that it is bound to, with the real port if the configuration has port 0.
- `host`, `port`: The address for clients, which the node chooses at its start in the same way as
  for Kafka's clients. It knows nothing of a load balancer or a container's published ports.
- `auth`, `anonymous`: The authentication schemes, and whether clients get in without one. A Kafka
  listener has the scheme `token`.
- `product`: The product whose devices log in as users, or an empty string.
- `client_certificate`: It is `none`, `optional` or `required`, as the listener's `verify` says.
- `proxy_protocol`: If true, the listener accepts only connections that begin with a PROXY header.
- `missing_nodes`: The nodes that are silent.

# GET /v1/listeners/authorities
Gives the CA certificates with which clients verify the listeners. A node looks for the root of a
listener's `certificate` in that file, in `ca.crt` beside it, and in its `client_ca`.

Answer:
- `nodes`: Each has its `name` and its `authorities`.
- `authorities`: A certificate in PEM for each listener, in the order of `GET /v1/listeners`. It is
  empty if the listener has no certificate, or if the node does not have its root.
- `missing_nodes`: The nodes that are silent, or too old to know this request.
)md";

inline constexpr std::string_view kProbeDescriptions = R"md(
# GET /livez
This is the liveness probe for an orchestrator. It answers as long as the node's main, core and
gateway loops run. It does not depend on other nodes, so it also answers while the node waits to
found or join a cluster. The port is closed while the node replays its log.

# GET /readyz
This is the readiness probe for a load balancer. It answers 200 if the node is as good as any other.
See docs/operate/balancers.md.

That is so if the node's loops answer within 5 s, and it is served by every set that has a leader
and makes progress. It must be served by half of all sets, or else be served by some and hear half
of the core nodes. After a start, its replicas must have caught up once, and the core nodes that it
reaches must have reached it. A new hub must have taken the logins of its `bootstrap_file`.

A node is not ready while it leaves, or while it sends clients away in a rebalance. A low disk
leaves it ready, so that apps can still fetch what fills the disk. Nodes must be able to find each
other before they are ready.

Request:
- `?strict`: With `true`, the node must also reach the leader of every set, hold all its replicas
  and have room on its disk. That tells you that the next node may be stopped. With `once`, the
  probe is strict until it has passed once since the start, but it excuses a low disk while no other
  core node has room. Use that where one probe must do both jobs, as in a StatefulSet.

Statuses:
- 503: The node is not ready. `waits_for` says why.
)md";

inline constexpr std::string_view kResourceDescriptions = R"md(
# GET /v1/cluster/resources
Shows what each of the `nodes` uses and may use.

Answer:
- `cpu_cores_used`, `memory_bytes`: The mean use of processors over the last 2.5 to 5 s, and the
  resident memory of the process.
- `cpu_cores`, `memory_limit_bytes`: What the machine has, or the limits of the node's cgroup where
  those are lower.
- `disk_free_bytes`, `disk_total_bytes`: The disk of the data directory.
- `missing_nodes`: The nodes that are silent, or too old to know this request.
)md";

}  // namespace causeway::root
