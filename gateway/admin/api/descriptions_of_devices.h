// What the OpenAPI file and the manual say of the routes for products and devices.
// gateway/http/openapi.h explains the form of these texts.
#pragma once

#include <string_view>

namespace causeway::api {

inline constexpr std::string_view kProductDescriptions = R"md(
# GET /v1/products
Lists the products, without their secrets.

# GET /v1/products/{product}
Shows a product with its `revision`, and without its secrets. For its keys, see
docs/devices/devices.md.

Statuses:
- 404: There is no such product.

# PUT /v1/products/{product}
Creates or replaces a product. It keeps the restrictions and the `registration.secrets` that the
body does not name. For these and the keys of the body, see docs/devices/devices.md.

Statuses:
- 409: The product has another revision, or a key needs a format level that is not in force yet.
- 413: The product is larger than 64 KiB.
- 507: The cluster holds as many products, tokens and bans as it can.

# DELETE /v1/products/{product}
Deletes a product that has no devices.

Statuses:
- 404: There is no such product.
- 409: The product still has devices, or it has another revision.

# POST /v1/products/{product}/enable
Lets the devices of a disabled product in again. The rest of the product stays as it is.

# POST /v1/products/{product}/disable
Shuts out all devices of the product. The rest of the product stays as it is.

# POST /v1/products/{product}/rotate
Makes a new secret with which the product's devices register, and shows it once. It works like the
rotation of a device's secret.

Request:
- `grace_s`: How long the previous secret stays valid. The default is one day.
- `again`: The revision before a rotation whose answer was lost.

Statuses:
- 409: The previous secret is still in its grace period.
)md";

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
- `?shadow`: The name of the shadow that `reported` and `desired` search. By default it is the
  unnamed shadow.
- `?enabled`: Only devices whose own record is enabled, or disabled.
- `?online`: Only devices that have a connection to some node, or to none. It implies `presence`.
- `?seen`: Only devices that were ever connected, or never. This and the next two imply `presence`,
  and a device that is online counts as seen.
- `?seen_since`, `?not_seen_since`: Only devices that were connected at or after this time, or only
  the others, including those that were never seen.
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
- `conditions`: How many conditions a search or a count has applied. A node before version 1.19
  lacks this key, and ignores the conditions, `enabled`, `count` and the parameters for last seen,
  so check for it during an upgrade.
- `missing_nodes`: The nodes that did not answer. Their devices count as offline.

Statuses:
- 400: A condition is empty or malformed.
- 403: `reported` and `desired` need an operator or admin with the area `devices`.
- 404: The product is unknown. This is checked with a condition, `enabled`, `count` or a search by
  last seen.
- 409: The product has no shadows (`turned_off`), or a search by last seen needs format level 18
  (`needs_level`).
- 503: A set does not answer, or shadows are searched while a node before version 1.19 leads a set
  (`upgrading`).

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
  as in a list. It needs format level 18.

Answer:
- `last_seen_ms`: When the device was last connected, or `null` for never. For a connected device it
  may be an hour old, unless you ask for `presence`. It needs format level 18.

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
- 409: The device has another revision, another device has its `client_id`, or a key needs a format
  level that is not in force yet.
- 413: The stored device would be larger than 64 KiB.
- 507: The set holds as many devices as it may, the disk is full, or the product has reached its
  share or quota.

# DELETE /v1/devices/{product}/{device}
Deletes a device, together with its shadows, and frees its `client_id`.

Statuses:
- 404: There is no such device.
- 409: The device has another revision.

# POST /v1/devices/{product}/{device}/enable
Lets a disabled device in again. The rest of its record stays as it is.

# POST /v1/devices/{product}/{device}/disable
Shuts a device out. The rest of its record stays as it is.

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
  With `"needs": "password"`, the device has a password and its product takes no secrets.
)md";

}  // namespace causeway::api
