// What the OpenAPI file and the manual say of the routes for shadows, commands and jobs.
// gateway/http/openapi.h explains the form of these texts.
#pragma once

#include <string_view>

namespace causeway::api {

inline constexpr std::string_view kFleetDescriptions = R"md(
# GET /v1/jobs
Lists the jobs. Callers who may not change jobs see neither their payloads nor their results. A set
holds at most 256 open jobs. It also keeps 1,024 that have ended, and a further job then deletes the
oldest of those.

# PUT /v1/jobs/{job}
Starts a job (a rollout, such as an OTA update), which sends one command to every enabled device of
a product that has some tags and meets a search. It answers when the devices are chosen. The same
request again is the same job, unless that was cancelled. See docs/devices/commands.md.

Request:
- `product`, `tags`: Which devices take part. A device needs all the tags. If a tag has a list,
  as in `{"site": ["south", "east"]}`, it needs one of those values.
- `search`: Further conditions, as the parameters of `GET /v1/devices`: `tag`, `reported`, `desired`,
  `shadow`, `prefix`, `search`, `online`, `seen`, `seen_since`, `not_seen_since`, `expires_within`,
  `issuer` and `gateway`. The first three may be lists, as in `{"reported": ["firmware<2.1"]}`.
- `stay_open`: The job also takes the devices that match later, each once, until it is closed. It
  may then begin without devices, and its search cannot have `online`.
- `command`, `payload`: What the devices are to do. Give either a command or `firmware`. In the
  strings of the payload, `${device}` becomes the device's name.
- `firmware`: The payload of the command `firmware`. Without `file` it needs `url`, `sha256` and
  `signature`, and may have `version`, `size` and `md5`. The dialect `tencent` needs those three in
  the place of `sha256` and `signature`, and a `version` also with `file`.
- `file`: The name of a stored file (docs/devices/files.md). The hub adds `file`, `size`, `sha256`,
  `md5` and `url` to the payload, which must be an object and keeps the members that it has. The
  command is `firmware` by default, and for that command a wrong size or hash is refused.
- `expiry_s`: How long each device's command stays open. The default is 7 days.
- `rate`: How many devices the job turns to in a second. The default is 100.
- `stages`: Up to 16 rising percentages of the devices. The default is `[100]`.
- `stage_wait_s`: How long a device that got the command may say nothing before it counts as
  `silent`. The default is 300, which 0 also stands for.
- `failures_percent_max`: The job stops when a larger share of the answers are failures. The default
  is 10. `silent` and `timed_out` count as failures, and `expired` as no answer.
- `answers_min`: Within a stage, that share counts only from so many answers on. The default is 10.
  At the end of a stage it always counts.

Answer:
- `warning`: Why devices may not reach the URL of the file, and the remedy.

Statuses:
- 404: There is no such product or file, or no enabled device matches (`no_devices`).
- 409: Another job or a cancelled one has this name, or the product has no commands (`turned_off`).
- 503: The devices of a set could not be read. Send the request again.

# POST /v1/jobs/{job}/preview
Checks the body of a job and counts the devices that it would take now, without starting it.

Request:
- `product`, `tags`, `search`, `stay_open`, `command`, `payload`, `firmware`, `expiry_s`, `rate`,
  `stages`, `stage_wait_s`, `failures_percent_max`, `answers_min`, `file`: As for
  `PUT /v1/jobs/{job}`.
- `?size`, `?sha256`, `?md5`: Those of a `file` that is yet to be uploaded. With all three, the
  payload is checked against them.

Answer:
- `devices`: How many devices the job would take.

# GET /v1/jobs/{job}
Shows how far a job has come.

Request:
- `?presence`: Also ask the gateways which of the devices without an outcome are offline.

Answer:
- `state`, `reason`: The state is `choosing`, `running`, `stopping`, `stopped`, `finished` or
  `cancelled`. The reason says why it has stopped, or what it waits for.
- `devices`: It counts each device once, as `queued`, `pending`, `silent` or by its outcome.
- `stay_open`: Whether it still takes devices that match later. Other jobs lack this member.
- `offline`: The `count` of offline devices without an outcome, and the `first` ten. Up to 20,000
  are examined, and `complete` says whether those were all.
- `missing_nodes`: The nodes that did not answer. Their devices count as offline.

Statuses:
- 404: There is no such job.

# GET /v1/jobs/{job}/devices
Lists the devices of a job with their states. The `result` of a failure is kept if it has at most
256 bytes.

Request:
- `?state`: Only devices in this state. `waiting` stands for all that have no outcome.
- `?presence`: Each device gets `online`.
- `?offline`: Only devices that are offline. A page may then be empty although there is a `next`.
- `?max`, `?after`: The size of a page, which is 100 by default, and the `next` of the previous
  page.

# POST /v1/jobs/{job}/close
Lets a job that stays open take the devices that match now, and no further ones. It finishes when
those that it has have outcomes.

Statuses:
- 409: The job was not started with `stay_open`.
- 503, 507: The last search failed, or its devices have no room. The job is still open.

# POST /v1/jobs/{job}/pause
Stops a job until it is resumed. The answer waits while the job is `stopping`.

Statuses:
- 503: After 25 s, not every set has confirmed the stop. It stays in force.

# POST /v1/jobs/{job}/resume
Lets a stopped job go on. The failures so far no longer count against it.

# POST /v1/jobs/{job}/cancel
Cancels a job with its open commands. The answer waits while the job is `stopping`.

Statuses:
- 503: After 25 s, not every set has confirmed the stop. It stays in force.

# DELETE /v1/jobs/{job}
Deletes a job that has ended and has no open commands, with the outcomes of its devices.

# GET /v1/devices/{product}/{device}/shadows
Lists the names and versions of a device's shadows. The unnamed shadow has the name `""`. An app
needs the device in `read_shadows` or `write_shadows`.

# GET /v1/devices/{product}/{device}/shadow
Returns a shadow's state with its delta, metadata and version. An app needs the device in
`read_shadows` or `write_shadows`. See docs/devices/shadows.md.

Request:
- `?name`: The name of the shadow. By default it is the unnamed one.

Statuses:
- 404: There is no such shadow or product.
- 409: The product has no shadows (`turned_off`).

# PATCH /v1/devices/{product}/{device}/shadow
Updates a shadow, and records that in the audit log. An app needs the device in `write_shadows`.

Request:
- `?name`: The name of the shadow. By default it is the unnamed one.
- `state`: It has `desired`, `reported` or both. Objects are merged key by key, and `null` removes a
  key or a whole part.
- `version`: The update is made only if the shadow has this version. A shadow that never existed has
  version 0.
- `clientToken`: Up to 64 bytes, which come back in the answer.

Statuses:
- 409: The shadow has another version, or the product has no shadows (`turned_off`).

# DELETE /v1/devices/{product}/{device}/shadow
Deletes a shadow, and records that in the audit log. An app needs the device in `write_shadows`.

Request:
- `?name`: The name of the shadow. By default it is the unnamed one.
- `?version`: The shadow is deleted only if it has this version.

# POST /v1/devices/{product}/{device}/commands
Sends a command to a device. The status is 200 if the command has an outcome by then, and 202 if it
has none. An app needs the device in `call_devices`, for this and the other requests about commands.
The audit log has each command and cancellation with its name and id, but without its payload. See
docs/devices/commands.md.

Request:
- `name`: What the device is to do, as 1 to 64 characters of `A-Z a-z 0-9 _ . : -`.
- `payload`: Any JSON, of up to 16 KiB.
- `id`: A request that is repeated with the same id finds the same command. By default the hub makes
  one. **Give an id if you retry**, because after a 503 the command may exist.
- `expiry_s`: How long the command stays open. The default is 3600.
- `wait_s`: How long the request waits for the outcome. The default is 0.

Statuses:
- 409: The product has no commands (`turned_off`).
- 429: 64 commands already wait for this device.
- 507: A limit on retained messages or `limits.records_bytes_max` is reached. Each open command
  counts against both.

# GET /v1/devices/{product}/{device}/commands
Lists the commands of a device, in the order of their ids.

Request:
- `?state`: Only commands in this state.
- `?max`, `?after`: The size of a page, which is 100 by default, and the `next` of the previous
  page.

# GET /v1/devices/{product}/{device}/commands/{id}
Shows one command with its state and result.

Request:
- `?wait_s`: How long to wait for the outcome.

# DELETE /v1/devices/{product}/{device}/commands/{id}
Cancels a command.

Statuses:
- 409: The command already has another outcome.
)md";

}  // namespace causeway::api
