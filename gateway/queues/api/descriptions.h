// What the OpenAPI file and the manual say of the routes for queues and fan-out topics.
// gateway/http/openapi.h explains the form of these texts.
#pragma once

#include <string_view>

namespace causeway::api {

inline constexpr std::string_view kQueueDescriptions = R"md(
# POST /v1/queues/{queue}/messages
Sends one message or a batch, and needs the right `send`. A queue that does not exist is created.
201 means that the message is durable. Without an answer, or after the code `unknown`, the message
may or may not be stored. Send it again with the same `deduplication_id`.

    POST /v1/queues/jobs/messages {"payload": "{\"n\":1}", "key": "a"}
    201 {"id":1,"set":1,"uid":"5c1e0f6a9b3d7e21","duplicate":false}

Request:
- `payload`, `encoding`: The message as a string, which is required unless you send a batch. For
  bytes, set the encoding to `base64`.
- `key`: A string that the consumer gets. In an `ordered` queue, one message of a key is in flight
  at a time.
- `delay_s`: How long the message stays hidden. The default is that of the queue. A rule's action
  may ask for up to 1296000, and a client of SQS for up to 900.
- `tags`: Up to 32 strings of 1 to 256 bytes, by which a receive can choose.
- `deduplication_id`: Up to 256 bytes. For five minutes, another message with this id is not stored.
- `attributes`: An object of up to 32 attributes. A value is a string, or has a type, as in
  `{"type": "Number", "value": "7"}`. The value of a `Binary` is in base64. No name may begin with
  `AWS.`.
- `messages`: A batch of 1 to 1,000 messages, each with the keys above. Each succeeds or fails
  alone. In an ordered queue, a message that finds the queue full makes the later ones of its key
  fail too.

Answer:
- `set`, `id`: Together they identify the message in this queue.
- `uid`: It stays with the message when that moves to another queue.
- `duplicate`: If true, the message was not stored again, and the ids are those of the first one.
- `results`: A batch gets 200 with one result for each message, which has either the keys above or
  `error` and `code`. Look at every result.

# POST /v1/queues/{queue}/receive
Leases messages to a consumer, and needs the right `receive`. A queue that does not exist reads as
empty. The rows of the answer below are the keys of each of the `messages`. From `key` on, they
appear only in messages that have them.

    POST /v1/queues/jobs/receive {"max": 10, "wait_s": 20}
    200 {"messages":[{"id":1,"set":1,"uid":"5c1e0f6a9b3d7e21","receipt":"1.1.9","payload":"7",…}]}

Request:
- `max`: How many messages to take. The default is 1. An answer also ends at about 1 MiB.
- `visibility_timeout_s`: How long they are leased. The default is that of the queue.
- `wait_s`: How long to wait while there is no message (long polling). The default is that of the
  queue.
- `tags`: Only messages with one of these tags, of which you may give 32.
- `consumer`: A name of up to 64 bytes, for the record of attempts and for a rewind.

Answer:
- `receipt`: What you acknowledge the message with, or give it back with.
- `payload`, `encoding`: The encoding is `base64` if the payload is not UTF-8 or holds U+0000.
- `receive_count`, `sent_at_ms`, `first_received_at_ms`: How often it was received, when it was
  sent, and when it was first received.
- `visible_at_ms`: When the lease ends.
- `key`, `tags`, `attributes`, `deduplication_id`: They are as they were sent.
- `traceparent`, `tracestate`: Its trace context, if the sender gave one or the message is traced.
- `topic`, `clientid`: The MQTT topic and client id of the publish from which a rule made the
  message. In a copy from a fan-out topic, `topic` is the routing key.
- `reason`, `source`, `first_sent_at_ms`: Why it is a dead letter, the queue or `sink:NAME` from
  which it came, and when it was sent there.
- `attempts`: The last 16 attempts that failed, oldest first. Each has `received_at_ms`,
  `ended_at_ms`, an `end` (`timed_out`, `released`, `retried` or `rejected`), and perhaps `consumer`
  and `note`.

# POST /v1/queues/{queue}/ack
Acknowledges received messages, and needs the right `receive`. Each receipt succeeds or fails alone.
After a 503 some may have been acknowledged, and you can repeat all.

    POST /v1/queues/jobs/ack {"receipts": ["1.1.9", "1.2.4"]}
    200 {"acknowledged":1,"failed":["1.2.4"],"errors":[{"index":1,"error":"…","code":"lease_over"}]}

Request:
- `receipts`: 1 to 1,000 receipts.
- `send`: Up to 1,000 messages, each with its `queue`, on which you need the right `send`. They are
  sent and the receipts are acknowledged **in one step, or nothing is done**. The receipts must then
  be of one `set`, as those of one receive are, and any error is the answer to the whole request.

Answer:
- `acknowledged`, `failed`: How many receipts succeeded, and the receipts that did nothing.
- `errors`: If some failed, the reasons, in the same order.
- `results`: The results of `send`. An `id` of 0 means that the message is durably on its way to
  another set, which will number it, and drop it if it is a duplicate.

Statuses:
- 400: No entry has the form of a receipt.

# POST /v1/queues/{queue}/extend
Keeps received messages for longer, and needs the right `receive`. The receipts stay the same. It
answers like an acknowledgement, with the count as `extended`.

Request:
- `receipts`: 1 to 1,000 receipts.
- `visibility_timeout_s`: The lease ends this long from now.

# POST /v1/queues/{queue}/release
Gives received messages back, and needs the right `receive`. A message that has used up
`max_receive_count` becomes a dead letter instead. It answers like an acknowledgement, with the
count as `released`.

Request:
- `receipts`: 1 to 1,000 receipts.
- `delay_s`: The messages come back after this delay. The default is 0.
- `note`: Up to 256 bytes for the record of attempts.

# POST /v1/queues/{queue}/retry
Gives received messages back after the delay that the queue's `retry_s` has for this attempt, and
needs the right `receive`. A message that has used up `max_receive_count` becomes a dead letter
instead. It answers like an acknowledgement, with the count as `retried`.

Request:
- `receipts`: 1 to 1,000 receipts.
- `note`: Up to 256 bytes for the record of attempts.

# POST /v1/queues/{queue}/reject
Makes dead letters of received messages at once, and needs the right `receive`. Without a
`dead_letter` queue they are parked in `parked.queue.NAME`. It answers like an acknowledgement, with
the count as `rejected`.

Request:
- `receipts`: 1 to 1,000 receipts.
- `note`: Up to 256 bytes, which become the reason of the dead letters.

# GET /v1/queues/{queue}/transactions
Lists the transactions that wait for a decision, oldest first, and needs the right `send`.

Request:
- `?max`, `?after`: The size of a page, which is 100 by default, and the `next` of the previous
  page.

Answer:
- `transactions`: Each has `id`, `state`, `prepared_at_ms`, `checks`, `messages`, `bytes`, and the
  `key` of its first message. `check_at_ms` is the time of the next check-back, or 0 once
  `max_checks` is used up.

# GET /v1/queues/{queue}/transactions/{id}
Shows one transaction as in the list, and needs the right `send`. Of a decided transaction the hub
knows only `id` and `state`.

# PUT /v1/queues/{queue}/transactions/{id}
Stores all messages of a transaction or none, and needs the right `send`. Nobody gets them before
the commit. You choose the id, of 1 to 256 bytes. This request, the commit and the rollback can all
be repeated, because a decision is remembered for a day. See docs/apps/transactions.md.

    PUT /v1/queues/payments/transactions/t-17 {"messages": [{"payload": "7"}]}
    200 {"id":"t-17","state":"prepared"}

Request:
- `messages`: 1 to 1,000 messages, as for a send.

Statuses:
- 409: The transaction is prepared with other messages, or is already decided.
- 507: The queue is full, or its owner's share or quota does not allow another id to be remembered.

# POST /v1/queues/{queue}/transactions/{id}/commit
Lets consumers receive the messages of a transaction, and needs the right `send`.

Answer:
- `state`: It is `committed`.
- `results`: The ids of the messages, as for a batch. A repeated commit has empty results.

# POST /v1/queues/{queue}/transactions/{id}/rollback
Drops the messages of a transaction, and needs the right `send`. It answers with the state
`rolled_back`. Rolling back an unknown id succeeds, and a `PUT` that comes late is then refused.

# POST /v1/queues/{queue}/checks
Fetches a producer's check-backs, and needs the right `send`. These are the transactions that have
waited for `check_after_s` since they were prepared or last fetched. Answer each with a commit or a
rollback.

Request:
- `max`: How many transactions to take. The default is 1.
- `wait_s`: How long to wait while there is none. The default is 0.

# GET /v1/queues/{queue}
Shows every setting of a queue with its counts. Any right on the queue is enough, and the role
read-only may ask too.

Answer:
- `revision`: It is 0 if the queue was created by its first message.
- `declared`: The settings that belong to a rule file.
- `counts`: What the queue holds: `messages`, `ready`, `leased`, `delayed`, `behind`, `bytes`,
  `kept`, `kept_bytes`, `transactions` and `prepared`. What has happened so far: `sent`,
  `duplicates`, `acknowledged`, `expired`, `dead_lettered`, `redriven`, `rewound` and `purged`.
- `oldest_sent_at_ms`: When the oldest message was sent, or 0 if the queue is empty.
- `charged_to`: The caller that created the queue, in whose usage it counts. Unlike `owner`, it
  gives no rights and never changes. It may be absent.
- `missing_sets`: The sets that did not answer, which the counts leave out.

# PUT /v1/queues/{queue}
Creates a queue (201) or changes its settings (200), and needs the right `manage`. A setting that
the body leaves out stays as it is. One that it names is replaced as a whole, and `null` stands for
the default. You can send back what a GET gave you.

    PUT /v1/queues/jobs {"max_receive_count": 5, "dead_letter": "failed", "retry_s": [1, 10, 60]}

An endpoint in `push` or `check` is an object such as `{"url": "…"}`. Its secret, the values of its
headers and the query of its URL read as `(hidden)`, and so does the URL's path unless an operator
or admin asks. They stay as they are if you send that back with the same URL. The
`DeduplicationScope` of SQS holds only for sends by that protocol.

Request:
- `?allow_similar`: If true, a new name may differ from an existing one only in case.
- `?confirm`: If true, a shorter `retention_s` or `transaction_timeout_s` may delete messages at
  once.

Statuses:
- 409: The queue has another revision, its name differs from another only in case, or the request
  changes a setting that an active rule file writes. With the code `would_delete`, the change would
  delete messages at once, and the error says how many.

# PATCH /v1/queues/{queue}
Changes a queue as the PUT does, but does not create one.

Request:
- `?allow_similar`: As for the PUT.
- `?confirm`: As for the PUT.

# DELETE /v1/queues/{queue}
Deletes a queue with its messages and transactions, and needs the right `manage`. A later send, rule
or dead letter creates the queue again, with the default settings.

Statuses:
- 409: The queue has another revision, or an active rule file declares it.

# GET /v1/queues/{queue}/messages
Shows messages in the order of their times without leasing them, and needs the right `receive`. A
page may be short or empty and still have `next`.

Request:
- `?max`, `?after`: The size of a page, which is 10 by default, and the `next` of the previous page.
- `?from`, `?before`: The times between which the messages were sent.
- `?key`, `?tag`, `?source`, `?reason`: What the messages must have. Of `reason`, a part is enough.
- `?id`: One message, as `SET.ID`.
- `?kept`: If true, it shows the acknowledged messages that are kept for a rewind.

Answer:
- `messages`: They are as in a receive. In place of a receipt each has a `state`: `ready`, `leased`,
  `delayed`, `behind` another message of its key, or `kept` for a rewind.

# DELETE /v1/queues/{queue}/messages
Deletes one message, even if it is leased or delayed, and needs the right `manage`. It counts as
purged, and is not kept for a rewind. The answer is 202 with a job of the kind `drop`, which is
usually `done` already.

Request:
- `?id`: The message, as `SET.ID`.

Statuses:
- 404: The queue has no such message, or no longer.
- 409: Another job runs on the queue.

# POST /v1/queues/{queue}/purge
Removes all messages, including those that are leased or kept for a rewind, and needs the right
`manage`. Undecided transactions stay.

Request:
- `confirm`: Unless it is true, the request only counts the `messages` and those that are `kept`.

# POST /v1/queues/{queue}/rewind
Starts a job that brings back acknowledged messages, and answers 202 with it. It needs the right
`manage`, and the queue needs a `rewind_s`.

Request:
- `to`: The time since which the messages were acknowledged.
- `consumer`: Only receives under this name get the messages.
- `rate_per_s`: The most messages that come back in a second.

# POST /v1/queues/{queue}/redrive
Starts a job that moves messages out of the queue, and answers 202 with it. The job skips messages
that are leased or have nowhere to go. It needs the right `manage`, and `send` on the target. An app
must name `to` or `filter.source`, because dead letters may come from queues and sinks that are not
its own.

    POST /v1/queues/failed/redrive {"filter": {"reason": "timeout"}, "rate_per_s": 100}
    202 {"id":"5120098817","kind":"redrive","state":"running",…}

Request:
- `to`: The queue to move the messages to. The default is the `source` of each.
- `id`: Only this message, as `"SET.ID"`.
- `filter`: Only messages that match `from`, `before`, `key`, `tag`, `reason` and `source`, as for
  browsing.
- `rate_per_s`: The most messages a second, up to 1,000,000. The default is 0, for no limit. The
  sets that have messages share the rate, with at least one message a second each.
- `discard_filtered`: If true, a parked message that its rule now filters out is dropped. By default
  it stays parked.

# GET /v1/queues/{queue}/jobs
Lists the last ten rewinds, redrives and drops of a queue, oldest first. A queue runs one job at a
time, which survives restarts. Any right on the queue is enough, and the role read-only may ask too.

# GET /v1/queues/{queue}/jobs/{id}
Shows one rewind or redrive. Any right on the queue is enough, and the role read-only may ask too.

Answer:
- `state`: It is `running`, `target_full` while the target queue is full, `done` or `cancelled`.
- `total`, `seen`: How many messages the job has to look at, and how many it has looked at.
- `done`, `skipped`: How many it has moved or brought back, and how many it has skipped.
- `delivered`, `filtered`, `parked_again`: Of the messages that a redrive gave to their rule, how
  many the rule took, filtered out, and failed on again. The job is done when the rule has seen all.
- `to`, `consumer`, `since_ms`, `discard_filtered`: What the job was started with, if it has them.

# DELETE /v1/queues/{queue}/jobs/{id}
Cancels a rewind or redrive, and needs the right `manage`. What the job has done stays done.
)md";

inline constexpr std::string_view kTopicDescriptions = R"md(
# GET /v1/topics
Lists the fan-out topics on which you have a right, sorted by name. See docs/apps/topics.md.

Request:
- `?prefix`: Only topics whose name begins with this text.
- `?max`, `?after`: The size of a page, which is 100 by default, and the `next` of the previous
  page.

# GET /v1/topics/{topic}
Shows a fan-out topic with its settings. Any right on the topic is enough.

Answer:
- `subscriptions`: Each has its `name`, `queue`, `tags` and `binding_keys`.
- `published`, `copies`: How many messages were sent to the topic, and how many copies were made of
  them.
- `unmatched`: How many messages no subscription wanted. They are not stored.

# PUT /v1/topics/{topic}
Creates a fan-out topic (201) or replaces its settings (200), and needs the right `manage`. Its
subscriptions stay. After a 503 you can repeat any PUT or DELETE of a topic or subscription.

Request:
- `owner`, `rights`, `description`, `labels`: They are like the settings of a queue with these
  names.
- `revision`: The revision that you have read.
- `name`, `created_at_ms`, `changed_at_ms`, `published`, `unmatched`, `copies`, `subscriptions`:
  They change nothing, and are allowed so that you can send back what a GET gave you.

# DELETE /v1/topics/{topic}
Deletes a fan-out topic with its subscriptions, and needs the right `manage`.

# POST /v1/topics/{topic}/messages
Copies a message into every queue whose subscription wants it, or into none if one of them is full
or finds it too large. It needs the right `send`, and answers 201. A message has the same keys as
one for a queue.

Request:
- `payload`, `encoding`: The message as a string. For bytes, set the encoding to `base64`.
- `routing_key`: What the `binding_keys` of subscriptions are matched against. Consumers find it as
  the message's `topic`.
- `messages`: A batch, which is answered with 200 and `results`. Each message succeeds or fails
  alone, but one that meets a full queue makes the later ones of its key fail too. If a batch is too
  much work for one step, its last messages fail with `full`, and can be sent again at once.

Answer:
- `uid`, `copies`: The `uid` that all copies have, and their number.

# PUT /v1/topics/{topic}/subscriptions/{name}
Creates (201) or replaces (200) a subscription, and answers with the topic. It needs the right
`receive` on the topic, and `send` on the queue. To replace a subscription, you must also be allowed
to end it. Its name consists of `A-Z a-z 0-9 - _`.

Request:
- `queue`: The queue that gets the copies. It need not exist yet, and keeps its messages when the
  subscription ends.
- `url`: An HTTP endpoint instead of a queue, which only operators and admins may subscribe. With
  it, the request also takes `format`, `secret`, `headers`, `timeout_s` and `max_in_flight`, as a
  queue's `push` does.
- `tags`: Up to 32 tags, of which a message must have one.
- `binding_keys`: Up to 32 patterns, of which the message's `routing_key` must match one. `*` stands
  for one word between dots, and `#` for any number of words.
- `?confirm`: If true, a queue may replace an endpoint for which messages wait, which deletes them.

Statuses:
- 409: With the code `would_delete`, messages wait for the endpoint that is to be replaced.
- 507: The topic already has 100 subscriptions.

# DELETE /v1/topics/{topic}/subscriptions/{name}
Ends a subscription. It needs the rights that making it needs, or `manage` on the topic.

Request:
- `?confirm`: If true, the messages that wait for the subscription's endpoint are deleted with it.

Statuses:
- 404: The topic has no such subscription.
- 409: With the code `would_delete`, messages wait for the endpoint. The error says how many.
)md";

}  // namespace causeway::api
