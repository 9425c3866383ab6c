// Keeps the binding records, by which a gateway's loop finds the devices that are bound to it
// (core/message/sub_devices.h). Inside this module; the API's loop.
#pragma once

#include <optional>
#include <string>

#include <absl/functional/any_invocable.h>

#include "core/io/http_message.h"
#include "gateway/access/auth/registry.h"
#include "gateway/admin/api/documents/record_client.h"

namespace causeway::api {

struct BindingChange {
    std::string device;
    std::string former_gateway;  // Both are empty for a device without a gateway.
    std::string gateway;
};
// It gets nullopt, or the answer to give in place of a success.
using TakeRefusal = absl::AnyInvocable<void(std::optional<io::HttpResponse> refusal)>;

// Call after the device's record was stored or deleted, also if it was unchanged, so that a
// repeated request completes a broken one. Without a gateway, `done` is called at once.
void record_binding(RecordClient& records, BindingChange change, TakeRefusal done);

// Returns why the device cannot have the gateway that it names; empty: it can, or names none.
[[nodiscard]] std::string fault_of_binding(const auth::Device& device,
                                           const auth::Catalogue& catalogue);

// Effect: checks that a device with this key exists. For an empty key `done` is called at once.
void check_gateway(RecordClient& records, const std::string& gateway, TakeRefusal done);

}  // namespace causeway::api
