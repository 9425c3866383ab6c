// The descriptions of this module's routes. gateway/http/openapi.h explains their form.
#pragma once

#include <string_view>

namespace causeway::api {

inline constexpr std::string_view kCertificateDescriptions = R"md(
# GET /v1/devices/{product}/{device}/certificates
Lists the last 16 certificates that the hub has issued to a device, oldest first. It also answers
for a deleted device that is barred or has revoked certificates. See docs/devices/certificates.md.

Answer:
- `barred`: The device cannot enrol until it is allowed or gets a one-time secret.
- `certificates`: A certificate is `pending` until it has connected, and then `current` until a
  later one has. The hub accepts only these two. `renew_at_s` says when its renewal is due.

Statuses:
- 404: There is no such device.

# POST /v1/devices/{product}/{device}/enrolment-secret
Makes a secret with which the device can enrol once, and shows it once. It replaces an earlier one,
and works for a barred device too.

Request:
- `days`: For how long it can be used. The default is 30.

Statuses:
- 404: There is no such device.

# POST /v1/devices/{product}/{device}/revoke
Revokes certificates of a device on all nodes, closes their connections, and puts them on their
issuer's list. A device that is left without one is barred from enrolling.

Request:
- `serial`: The one to revoke. Without it, all are revoked, and also the certificate of another CA
  that the device showed last. A caller with a scope revokes that one only for this device.
- `reason`: A reason of RFC 5280, such as `keyCompromise`. The default is `unspecified`. The
  device needs a new key, unless it is `superseded` or `cessationOfOperation`.

Answer:
- `revoked`: The serial numbers of those that this request has revoked.
- `revoked_before`: The serial numbers of those that were revoked already.
- `other`: The fingerprint of the other CA's certificate.
- `other_before`: It replaces `other` if that certificate was revoked already.
- `secret_ended`: The device had an unused one-time secret, which this request has ended.

Statuses:
- 404: There is no such device or certificate.

# POST /v1/devices/{product}/{device}/allow
Lets a deleted or barred device enrol or register again. Its certificates stay revoked.

Answer:
- `deleted`: The device has no record. Unless its product creates one, add or import it again.
- `still_revoked`: The fingerprints of other CAs' certificates that were revoked with the device.

Statuses:
- 404: There is no such device, and nothing is left of a deleted one.

# GET /v1/revocations
Lists the single certificates of other CAs that are revoked in this cluster.

# POST /v1/revocations
Revokes one certificate of any CA on all nodes, for the listeners and the API. If the hub has
issued it in a device's name, it is revoked at that device.

Request:
- `certificate`: The certificate in PEM.
- `fingerprint`: Its SHA-256 fingerprint, in the place of `certificate`. The revocation then stays
  after the certificate's end.
- `reason`: A reason of RFC 5280. The default is `unspecified`.

Statuses:
- 404: The device that it names does not have it.
- 507: 2,000 single certificates are revoked.

# DELETE /v1/revocations/{fingerprint}
Takes back the revocation of a single certificate.

Statuses:
- 404: It is not in the list.
)md";

inline constexpr std::string_view kIssuerDescriptions = R"md(
# GET /v1/issuers
Lists the CAs that nodes have announced from their `issuer_dir`.

Request:
- `?count`: Adds `devices`, the number of devices that use each. This reads all devices.

Answer:
- `issuers`: The `current` one signs. A `ready` one has never signed, a `former` one has, and the
  certificates of a `retired` one are refused. `signs_here` says that this node has its key.
- `since_s`, `move_days`: When the current one began, and within how many days from then the
  certificates of the others become due.

# POST /v1/issuers/{id}/use
Makes an issuer the current one. Copy its files to all nodes that sign first.

Request:
- `move_days`: The days over which the fleet's renewals are spread. The default is 30.

Statuses:
- 404: No node has announced this issuer.
- 409: This node lacks its key, or it has ended.

# POST /v1/issuers/{id}/retire
Has all nodes refuse the certificates of an issuer. Using it again takes that back.

Request:
- `force`: Retires it although devices still have its certificates.

Statuses:
- 404: No node has announced this issuer.
- 409: It is the current one, or devices still have its certificates.

# GET /v1/issuers/{id}/crl
Makes the issuer's revocation list, in DER. It is due in seven days, and has the certificates that
an operator or a deletion has revoked.

Statuses:
- 404: No node has announced this issuer.
- 409: This node lacks its key.
)md";

inline constexpr std::string_view kEstDescriptions = R"md(
# GET /.well-known/est/cacerts
Gives the certificates of the issuers, as EST (RFC 7030) has it. This and the next three requests
are served only at `registration.bind`. EST's paths may have a label, and its errors are plain text.

# POST /.well-known/est/simpleenroll
Gives a device its certificate for a PKCS #10 request. The device logs in by Basic authentication
with its key and its one-time secret, or shows a factory or claim certificate. The header
`Causeway-Renew-At` of the answer says when to renew, in Unix seconds.

Statuses:
- 400: The request is malformed, its key is weak, or a claim's request names no device.
- 401: The secret or certificate is missing or wrong.
- 403: The product lets no device enrol, the claim is withdrawn, or the device is disabled or
  barred.
- 404: There is no such device, and the product does not create devices.
- 409: The secret was used for another key, or a claim cannot take the device.
- 413: The request is larger than 16 KiB.
- 429: The address, device or claim is above its rate.

# POST /.well-known/est/simplereenroll
Gives a new certificate to a device that shows its current one. The answers are those of enrolling.

# GET /crl/{file}
Gives the revocation list of the issuer `ID` as the file `ID.crl`, in DER. It is at most 5 s old.

Statuses:
- 404: No node has announced this issuer.
- 409: This node lacks its key.
)md";

}  // namespace causeway::api
