// What the API does with the passwords of devices: it generates them, and has clear ones hashed
// before they reach the log. Inside this module; the API's loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include <absl/functional/any_invocable.h>

#include "core/io/loop.h"
#include "gateway/access/auth/device.h"
#include "gateway/access/auth/password.h"

namespace causeway::api {

// Effect: `work` runs on another thread, and then `done` on the API's loop. Work that is `bulk`
// takes turns with the rest. False, and neither runs: too much waits.
using Offload = std::function<bool(bool bulk, io::Task work, io::Task done)>;
// An Offload on `threads` threads, which start with the first work and end with the last copy of
// the result. They are not the threads that check logins, so an import keeps no device waiting.
[[nodiscard]] Offload offload_to_threads(io::Loop& loop, std::size_t threads);

// A password that is to become a hash.
struct ClearPassword {
    std::string text;  // empty: there is none
    auth::PasswordCost cost = auth::PasswordCost::kFull;
    bool generated = false;
    bool bulk = false;      // of an import
    bool any_cost = false;  // a hash that the device has stays if it fits, whatever its cost
};
[[nodiscard]] ClearPassword generate_password();

// Effect: `take` gets the hash, at once for a generated password. A hash of `held` that matches is
// reused, so that repeating a request changes nothing and closes no connection. False, and `take`
// is not called: too much work is queued.
bool hash_clear_password(const ClearPassword& password, std::vector<auth::Credential> held,
                         const Offload& offload, absl::AnyInvocable<void(std::string hash)> take);

// The incarnation for the record of a new device.
[[nodiscard]] std::uint64_t new_device_incarnation();

}  // namespace causeway::api
