// What the OpenAPI file and the manual say of the routes for streams and consumer groups.
// gateway/http/openapi.h explains the form of these texts.
#pragma once

#include <string_view>

namespace causeway::api {

inline constexpr std::string_view kStreamDescriptions = R"md(
# GET /v1/streams
Lists the streams, each with its `name`, `partitions` and `counts`. An app sees only those that its
token names.

# GET /v1/streams/{stream}
Shows every setting of a stream with its counts and offsets. An app needs the right to read or to
write it.

Answer:
- `counts`: `appended` is the sum of `retained`, `expired`, `compacted` and `deleted`. `bytes` is
  the size of what is retained.
- `offsets`: Each partition has its `set`, `start`, `oldest_at_ms`, `newest_at_ms` and `counts`.
  `end` is the offset after its last record. `next` is the offset of the next record, which differs
  only after a restore.
- `groups`: The consumer groups that read it, each with `name`, `state`, `members` and `lag`.
  `unread` also counts the partitions in which the group has no offset.
- `reaches_back_to_ms`: The time from which no partition has lost a record to retention or
  truncation. It is `null` while the stream is empty.
- `gives_way`: Whether records that every group has read are deleted when room is needed.
- `declared`: Whether an active rule file declares the stream.
- `charged_to`: The owner in whose usage the stream counts, if it has one.
- `missing_sets`: The sets that did not answer. What they hold is left out.

# PUT /v1/streams/{stream}
Creates a stream (201) or changes it (200). A setting that the body does not name keeps its value,
and has its default in a new stream. You can send back what a GET gave you. An app needs the
right to write the stream, and also to read it if it exists. A new filter in `captures` or a new
`publish_topic` must not begin or end with a blank.

    PUT /v1/streams/plant {"partitions": 8, "captures": ["plant/#"]}

Request:
- `?confirm`: Makes the change even if it deletes records at once.

Statuses:
- 409: The stream has another revision, an active rule file declares it, or the change would delete
  records at once (`would_delete`).

# PATCH /v1/streams/{stream}
Changes only the settings that the body names. An app needs the rights to read and to write the
stream.

Request:
- `?confirm`: Makes the change even if it deletes records at once.

Statuses:
- 409: The stream has another revision, an active rule file declares it, or the change would delete
  records at once (`would_delete`).

# DELETE /v1/streams/{stream}
Deletes a stream with its records. A rule that names it creates it again, with the default settings.
An app needs the rights to read and to write the stream.

Statuses:
- 403: An app may not delete a stream that captures or publishes.
- 409: The stream has another revision, or an active rule file declares it.

# POST /v1/streams/{stream}/truncate
Removes the oldest records. A batch keeps its space, and its records count as `retained`, until the
start has passed all of them. An app needs the rights to read and to write the stream.

Request:
- `partition`: Only this partition. By default all are truncated.
- `before`: Only the records before this offset. By default all records are removed.
- `confirm`: Unless it is true, the request only says where each partition would start.

# POST /v1/streams/{stream}/records
Appends records, and answers 201. An app needs the right to write the stream. The records for one
partition are one batch, which is stored whole and in order, or not at all. Repeating a request
stores its records again. Only Kafka's idempotent producers can repeat safely. On every node, an
append follows each change of the stream that was answered before it. Only while a node gets no
answer from the set that holds the stream's settings does it use the settings that it last knew.

    POST /v1/streams/plant/records {"records": [{"key": "oven-7", "value": "21"}]}
    201 {"results":[{"partition":2,"offset":0}]}

Request:
- `records`: 1 to 10,000 records with the following keys. For bytes, write `value_base64`,
  `key_base64` or `name_base64` instead.
- `records[].value`: It is required, and is a string, or `null` for a tombstone.
- `records[].key`: The default is `null`. A compacted stream needs a key.
- `records[].headers`: Up to 1,024 objects with `name` and `value`. A name may repeat, and a value
  may be `null`.
- `records[].partition`: By default the key chooses it, as in Java's producer. The records of one
  request that have no key go to one partition, and requests take turns.
- `records[].timestamp_ms`: The default is now. Searches by time use it, and retention does not.

Statuses:
- 207: The partitions fared differently. A result without an `offset` has an `error` and a `code`.
- 413: The records for one partition exceed `max_batch_bytes`.
- 503: Besides the usual causes, 64 MiB of appends already wait on this gateway thread, or the set
  of a new partition has not heard of it within 2 minutes.

# GET /v1/streams/{stream}/records
Reads records. An app needs the right to read the stream. Each partition comes in its own order, and
there is no order between partitions. Offsets have gaps after compaction and after a restore.

    GET /v1/streams/plant/records?since=1h&wait_s=20
    200 {"records":[{"partition":2,"offset":0,"timestamp_ms":1795403042250,"key":"oven-7",
                     "value":"21","headers":[]}],"overtaken":[],"next":"…","more":false}

Request:
- `?partition`: Only this partition.
- `?from`: Where to begin: `start`, which is the default, `end` or an offset.
- `?since`: Instead of `from`, a time. Each partition begins with its first record whose timestamp
  is at least that.
- `?after`: The `next` of the previous page. It takes the place of the three parameters above.
- `?max`: How many records to return. The default is 100. A page also ends at about 1 MiB.
- `?wait_s`: How long to wait while there is no record. The default is 0.

Answer:
- `records`: What is not UTF-8 or holds U+0000 comes as `value_base64`, `key_base64` or
  `name_base64`.
- `more`: It is false when every partition is read to its end.
- `next`: The cursor stays valid on every node, across restarts and restores, and it includes
  partitions that are added later. The hub keeps nothing about the reader.
- `overtaken`: The partitions in which retention or truncation has passed the reader. It continues
  at their new start.

Statuses:
- 409: `after` belongs to a deleted stream with the same name.
- 416: The offset is not between the start and the end of every chosen partition.
- 500: A stored batch cannot be read (`damaged`).

# POST /v1/streams/{stream}/read
Reads records like `GET /v1/streams/{stream}/records`. Use it with hundreds of partitions, when
`next` is too long for a URL.

Request:
- `partition`, `from`, `since`, `after`, `max`, `wait_s`: They are like the parameters of the GET.

# GET /v1/consumer-groups
Lists the consumer groups, each with its `name`, `state`, number of `members` and `lag`. An app sees
only those that its token names.

# GET /v1/consumer-groups/{group}
Shows a consumer group. An app needs the group in its token's `groups`.

Answer:
- `state`: It is `Empty`, `PreparingRebalance`, `CompletingRebalance` or `Stable`. The group also
  has its `generation`, `protocol_type` and `protocol`.
- `members`: Each has `id`, `instance`, `client_id` and `host`.
- `offsets`: Each has `stream`, `partition`, the committed `offset`, `committed_at_ms`, `start`,
  `end` and `lag`.
- `lag`: The records from the committed offset on, in the partitions for which the group has
  committed. It leaves out what has expired, and the gap of a restore. In a compacted stream it can
  be too high, but it never exceeds what is retained.

Statuses:
- 404: There is no such group.

# DELETE /v1/consumer-groups/{group}
Deletes a consumer group with its offsets. An app needs the group in its token's `groups`.

Statuses:
- 409: The group has members (`not_empty`).

# POST /v1/consumer-groups/{group}/reset
Sets the committed offsets of a group in one stream, and creates the group if there is none. An app
needs the group in its token's `groups`, and the right to read the stream.

    POST /v1/consumer-groups/billing/reset {"stream": "plant", "since": "2h", "confirm": true}
    200 {"reset":true,"offsets":[{"partition":0,"offset":2},…]}

Request:
- `stream`: The name of the stream.
- `to`, `since`: Give either `to`, as `"start"`, `"end"` or an offset, or `since`, as a time.
- `partition`: Only this partition.
- `confirm`: Unless it is true, the request only says what the offsets would be.

Statuses:
- 409: The group has members (`not_empty`).
)md";

}  // namespace causeway::api
