// Keeps two devices from having the same `client_id`. A reservation is a record whose key is made
// from the client id, and whose value names a device. It is written before that device and deleted
// after it, and the device's own record says whether it still holds
// (docs/decisions/0079-edits-and-client-ids.md). Inside this module; the API's loop.
#pragma once

#include <optional>
#include <string>

#include <absl/functional/any_invocable.h>

#include "core/io/http_message.h"
#include "gateway/admin/api/documents/record_client.h"

namespace causeway::api {

struct DeviceClientId {
    std::string device_key;
    std::string client_id;
};

// Effect: reserves the client id for the device, and calls `done` with nullopt. Otherwise `done`
// gets the answer to give: 409 if another device has the id, 503 if a set does not answer, or 507.
// Precondition: kLevelOfProvenNames is in force.
void reserve_client_id(RecordClient& records, DeviceClientId wanted,
                       absl::AnyInvocable<void(std::optional<io::HttpResponse> refusal)> done);

// Effect: deletes the device's reservation unless its record has the client id, and calls `done`.
// If that fails, another device can take the id a minute after it was reserved.
void release_client_id(RecordClient& records, DeviceClientId former,
                       absl::AnyInvocable<void()> done);

}  // namespace causeway::api
