// What the OpenAPI file and the manual say of the routes for devices and their registration.
// gateway/http/openapi.h explains the form of these texts.
#pragma once

#include <string_view>

namespace causeway::api {

inline constexpr std::string_view kDeviceDescriptions = R"md(
# GET /v1/devices
Lists, searches or counts devices, in the order of their keys. All parameters can be combined. For
the syntax of conditions, see docs/devices/devices.md.

    GET /v1/devices?product=thermo&tag=site%3Dnorth&reported=firmware%3D2.0
    200 {"devices":[{"key":"thermo/d1",…,"matched":{"reported.firmware":"2.0"}}],
         "next":"thermo/d1","examined":412,"conditions":2}

A search or a count reads the devices one by one, and stops after about 20,000. A page may therefore
be short or empty and still have `next`.

Request:
- `?product`: Only the devices of this product.
- `?prefix`: Only devices whose key begins with this text, or with `product` whose name does.
- `?search`: Only devices that have each of these words somewhere in their key, their `client_id` or
  a tag, such as `lyon` or `site=lyon`. The case of A to Z does not matter.
- `?tag`, `?reported`, `?desired`: Only devices whose tags, or that part of whose shadow, meet a
  condition. They may be repeated, up to 16 conditions of 512 bytes in all, and all must hold.
  Of several values for the same tag, a device needs one.
- `?shadow`: The name of the shadow that `reported` and `desired` search. By default it is the
  unnamed shadow.
- `?enabled`: Only devices whose own record is enabled, or disabled.
- `?online`: Only devices that have a connection to some node, or to none. It implies `presence`.
- `?seen`: Only devices that were ever connected, or never. This and the next two imply `presence`,
  and a device that is online counts as seen.
- `?seen_since`, `?not_seen_since`: Only devices that were connected at or after this time, or only
  the others, including those that were never seen.
- `?expires_within`: Only devices whose certificate ends within this span, such as `30d` or `12h`,
  or has ended. It goes by `certificate_ends_s`.
- `?issuer`: Only devices that use a certificate of the issuer with this id.
- `?gateway`: Only the devices that are bound to the gateway with this key.
- `?presence`: If true, each device gets `online`, and if it is online up to five `client_ids`, each
  cut at 128 bytes.
- `?count`: If true, the answer has `counts`, and `devices` stays empty. With `presence=false` the
  counts leave out `online`.
- `?max`, `?after`: The size of a page, which is 100 by default, and the `next` of the previous
  page.

Answer:
- `devices`: With `reported` or `desired`, each has the tested values as `matched`. A missing value
  is `null`, and a value above 256 bytes is `{"omitted_bytes": N}`.
- `counts`: For each product with a matching device, it has `product`, `all`, `online` and
  `disabled`. They cover this page only, so add up all pages.
- `examined`: How many devices a search or a count has read.
- `conditions`: How many conditions a search or a count has applied.
- `missing_nodes`: The nodes that did not answer. Their devices count as offline.

Statuses:
- 400: A condition is empty or malformed.
- 403: `reported` and `desired` need an operator or admin with the area `devices`.
- 404: The product is unknown. This is checked with a condition, `enabled`, `count` or a search by
  last seen.
- 409: The product has no shadows (`turned_off`).
- 503: A set does not answer.

# POST /v1/devices/import
Creates or replaces many devices. The body has one device in JSON on each of up to 2,000 lines. The
answer comes when everything is durable. `causeway device import FILE` sends a large file in
parallel batches, and prints the `--from-line` with which to continue if it is interrupted.

    POST /v1/devices/import?mode=create
    200 {"done":1998,"created":1990,"changed":0,"unchanged":8,"failed":2,
         "failures":[{"line":7,"key":"pump/p7","error":"is there already, with other content"}]}

Request:
- `?mode`: With `create`, a device that exists with other content fails, and one with the same
  content counts as done, so you can repeat an import. With `replace`, each line works like a `PUT`,
  including its `revision`.
- `?generate`: Devices without a secret get one. With `generate=password`, devices without a
  password get a password instead.
- `?cost`: The cost at which a clear `password` in a line is hashed. At the full cost, send about 30
  such lines in a request.

Answer:
- `done`, `failed`, `failures`: How many lines succeeded and failed, and up to 100 of the failures.
  A line fails if it repeats the name of an earlier one, or if another device has its `client_id`.
- `created`, `changed`, `unchanged`: What the lines that succeeded did to their devices.
- `again`: How many lines failed only because a set had no leader. You can send them again.
- `secrets`: Each generated `secret` or `password`, which is shown only this once. Lines whose
  outcome is unknown are included. If you get two secrets for a device, the later one is right.
- `kept`: With `mode=replace`, how many devices kept an earlier secret. That secret is not shown
  again, so rotate the devices of an answer that you have lost.

Statuses:
- 413: The body has more than 2,000 lines.

# GET /v1/devices/{product}/{device}
Shows a device with its `revision`, and without its secrets and hashes. For its keys, see
docs/devices/devices.md.

Request:
- `?presence`: If true, the hub asks all nodes, and adds `online`, `client_ids` and `missing_nodes`
  as in a list.

Answer:
- `last_seen_ms`: When the device was last connected, or `null` for never. For a connected device it
  may be an hour old, unless you ask for `presence`.
- `certificate_ends_s`: When the certificate ends that the hub has issued to the device, or else the
  one that the device has shown last. It is missing if the hub knows of neither, or the device is
  revoked.
- `issued_certificates`: How many certificates of the hub are pending or current, if any.
- `barred`: It is there if the device was revoked, and cannot enrol until it is allowed.

Statuses:
- 404: There is no such device.

# PUT /v1/devices/{product}/{device}
Creates or changes a device. It keeps all that the body does not name, except its `tags`, so send an
empty list or text to remove something. It ignores the keys about last seen and
presence. Gateways notice a change within about a second, and after 4 s at the latest. For the keys
of the body, see docs/devices/devices.md.

Request:
- `?generate`: With `generate=password`, a device without a password gets a generated one, which the
  answer shows once as `password`.
- `?cost`: The cost at which a clear `password` in the body is hashed. See
  docs/devices/passwords.md.

Statuses:
- 400: The body is malformed, or the name of a new device begins or ends with a blank. An import
  takes such a name.
- 409: The device has another revision, it exists though the revision is 0, another device has its
  `client_id`, or a key needs an upgrade to be finished.
- 413: The stored device would be larger than 64 KiB.
- 507: The set holds as many devices as it may, the disk is full, or the product has reached its
  share or quota.

# DELETE /v1/devices/{product}/{device}
Deletes a device, together with its shadows, and frees its `client_id`.

Answer:
- `revoked`: How many certificates that the hub had issued to it are revoked.
- `barred`: It cannot enrol or register by itself again until it is allowed or added.

Statuses:
- 404: There is no such device.
- 409: The device has another revision.

# POST /v1/devices/{product}/{device}/enable
Lets a disabled device in again. The rest of its record stays as it is.

Statuses:
- 409: The device is disabled, and has another revision.

# POST /v1/devices/{product}/{device}/disable
Shuts a device out. The rest of its record stays as it is.

Statuses:
- 409: The device is enabled, and has another revision.

# POST /v1/devices/{product}/{device}/bind
Lets a gateway speak for a device. See docs/devices/sub-devices.md.

Request:
- `gateway`: The key of the gateway, which must exist.
- `move`: If false, a device that is bound to another gateway is refused. By default it moves.

Statuses:
- 409: The gateway does not exist, the device cannot be a sub-device, or it may not move.

# POST /v1/devices/{product}/{device}/unbind
Takes a device from its gateway, and offline. It does nothing to a device that has no gateway.

Request:
- `gateway`: If it is given, a device that is bound to another gateway is refused.

Statuses:
- 409: The device is bound to another gateway.

# POST /v1/devices/{product}/{device}/kick
Closes all connections of a device, whatever their client ids. It may connect again. A sub-device is
taken offline, and its gateway stays connected.

Answer:
- `kicked`: Whether there was a connection.
- `missing_nodes`: The nodes that did not answer. The device may still be connected to them.

# POST /v1/devices/{product}/{device}/rotate
Gives a device a new secret or password, and shows a generated one once. The previous one stays
valid for a grace period.

A device without a password always gets a new secret, even if its product takes none. A device with
a password gets one if the product's `auth` has `hmac`, `psk` or `scram`, and its password stays
valid. To change the password instead, send one of `generate`, `clear_password` and `password`.
`causeway device rotate` generates a password for a device that has one and no secret that it can
use.

An answer can get lost with the only copy of the secret. `causeway device rotate` recovers from that
by itself. In your own client, read the device's `revision` before you rotate, and repeat the
request with that number as `again`. After a 503 that begins with "nothing was done", start over
without `again`. Any other change of the device also raises its revision, so if somebody may have
made one, check in the audit log whether your rotation took place.

Request:
- `grace_s`: How long the previous secret or password stays valid. The default is one day. With 0,
  only the new one remains.
- `again`: The revision before a rotation whose answer was lost. The newest secret is then replaced,
  and the one before it is kept. If the revision has not changed, the request counts as the first
  try.
- `generate`, `clear_password`, `password`: The new password: generated by the hub, in the clear, or
  as a hash.

Answer:
- `secret`, `password`: The new secret, or the generated password.
- `again`: The number to send as `again` if you lose the secret.
- `warning`: It says that the device's password stays valid beside a new secret, or that the
  product's `auth` lacks `password`.

Statuses:
- 409: An earlier rotation is still in its grace period, so the device may be using either secret.
  With `"needs": "password"`, the device has a password and its product takes no secrets. The
  device may also have another revision.
)md";

inline constexpr std::string_view kBulkDescriptions = R"md(
# POST /v1/devices/disable
Disables the devices that a search finds. One request takes a page of up to 1,000 devices, and
answers when their changes are durable. Repeat it with `after` until there is no `next`. It does no
harm to repeat a page whose answer was lost.

    POST /v1/devices/disable?product=thermo&tag=site%3Dnorth
    200 {"matched":1000,"changed":998,"unchanged":2,"failed":0,"failures":[],"next":"thermo/d2071"}

Request:
- `?product`, `?prefix`, `?search`, `?tag`, `?reported`, `?desired`, `?shadow`, `?enabled`,
  `?online`, `?seen`, `?seen_since`, `?not_seen_since`, `?expires_within`, `?issuer`, `?gateway`:
  They select devices as in `GET /v1/devices`. Here a parameter that is unknown or empty is refused.
- `?all`: It must be true if nothing else selects devices, and then means the whole fleet.
- `?max`, `?after`: The size of a page, which is 1,000 by default, and the `next` of the previous
  page.

Answer:
- `matched`: How many devices of this page the search has found. The next three add up to it.
- `changed`, `unchanged`: How many were changed, and how many already were as they should be.
- `failed`, `failures`: How many were not changed or have an unknown outcome, and up to 100 of them
  with the reason. A device that somebody changes after the search has read it is left alone.

Statuses:
- 503: Nothing was done, because a set does not answer. A search by presence or last seen also needs
  the answers of all nodes.

# POST /v1/devices/enable
Enables the devices that a search finds. It works like `POST /v1/devices/disable`.

Request:
- `?product`, `?prefix`, `?search`, `?tag`, `?reported`, `?desired`, `?shadow`, `?enabled`,
  `?online`, `?seen`, `?seen_since`, `?not_seen_since`, `?expires_within`, `?issuer`, `?all`,
  `?gateway`, `?max`, `?after`: As for `POST /v1/devices/disable`.

# POST /v1/devices/tag
Changes some tags of the devices that a search finds, and keeps their other tags. It works like
`POST /v1/devices/disable`.

Request:
- `tags`: The tags to set. A tag whose value is `null` is removed.
- `?product`, `?prefix`, `?search`, `?tag`, `?reported`, `?desired`, `?shadow`, `?enabled`,
  `?online`, `?seen`, `?seen_since`, `?not_seen_since`, `?expires_within`, `?issuer`, `?all`,
  `?gateway`, `?max`, `?after`: As for `POST /v1/devices/disable`.

# POST /v1/devices/bind
Binds the devices that a search finds to a gateway. It works like `POST /v1/devices/disable`.

Request:
- `gateway`: The key of the gateway to bind them to.
- `?product`, `?prefix`, `?search`, `?tag`, `?reported`, `?desired`, `?shadow`, `?enabled`,
  `?online`, `?seen`, `?seen_since`, `?not_seen_since`, `?expires_within`, `?issuer`, `?all`,
  `?gateway`, `?max`, `?after`: As for `POST /v1/devices/disable`.

Statuses:
- 409: The gateway does not exist.

# POST /v1/devices/unbind
Unbinds the devices that a search finds. It works like `POST /v1/devices/disable`.

Request:
- `?product`, `?prefix`, `?search`, `?tag`, `?reported`, `?desired`, `?shadow`, `?enabled`,
  `?online`, `?seen`, `?seen_since`, `?not_seen_since`, `?expires_within`, `?issuer`, `?all`,
  `?gateway`, `?max`, `?after`: As for `POST /v1/devices/disable`.

# POST /v1/devices/delete
Deletes the devices that a search finds, together with their shadows, and frees their client ids.
It works like `POST /v1/devices/disable`.

Request:
- `?product`, `?prefix`, `?search`, `?tag`, `?reported`, `?desired`, `?shadow`, `?enabled`,
  `?online`, `?seen`, `?seen_since`, `?not_seen_since`, `?expires_within`, `?issuer`, `?all`,
  `?gateway`, `?max`, `?after`: As for `POST /v1/devices/disable`.
)md";

inline constexpr std::string_view kRegisterDescriptions = R"md(
# POST /v1/register
Gives a device its own secret, once, if it knows the secret of its product. This request is served
only at `registration.bind`, which also takes
[the requests of Tencent's SDKs](../start/from-tencent.md#registration).

    POST /v1/register
    X-TC-Algorithm: HmacSha256
    X-TC-Timestamp: 1795403042
    X-TC-Nonce: 5
    X-TC-Signature: …
    {"ProductId": "pump", "DeviceName": "p7"}
    201 {"DeviceName":"p7","ProductId":"pump","secret":"…"}

To sign the request, join these with line feeds: the method, the Host header, the path, the query,
the algorithm, the timestamp, the nonce, and the SHA-256 of the body in hexadecimal. The signature
is the HMAC-SHA-256 of that text with the product's secret, in base64.

Request:
- `ProductId`, `DeviceName`: The two parts of the device's key.

Statuses:
- 401: The signature is not that of a product with registration, the timestamp is more than 300 s
  off, or this node has seen the request before.
- 403: The device is disabled or barred.
- 404: The device does not exist, and the product does not create devices.
- 409: The device already has credentials, so a replayed request gets nothing from any node.
- 429: This address makes too many requests.
)md";

}  // namespace causeway::api
