// Two ways of working on records that the parts of this module share. The API's loop.
#pragma once

#include <functional>
#include <string>

#include <absl/functional/any_invocable.h>

#include "gateway/access/auth/device.h"
#include "gateway/admin/api/documents/record_client.h"

namespace causeway::api {

// Effect: calls `visit` with each record of all sets whose key has the prefix, a page at a time,
// and then `done`. That gets false if a set did not answer or has split, so some may have been
// missed.
void scan_all_sets(RecordClient& records, std::string prefix,
                   std::function<void(const Record&)> visit, absl::AnyInvocable<void(bool)> done);

// Effect: reads the device, calls `change`, and stores what that makes of it; all again if another
// was faster. `done` gets kNotFound if there is no such device.
void change_device(RecordClient& records, std::string key,
                   std::function<void(auth::Device&)> change, RecordClient::Done done);

}  // namespace causeway::api
