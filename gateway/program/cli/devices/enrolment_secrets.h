// One-time secrets that the command makes for the new devices of an import, for `causeway device
// add` and `import`. Waits; any thread.
#pragma once

#include <cstddef>
#include <string>

#include "gateway/program/cli/shared/http_client.h"

namespace causeway::root {

// The hub names no more failures of a request, and each must be known to hold back its secret.
inline constexpr std::size_t kEnrolmentSecretsAtOnce = 100;

// Effect: posts at most kEnrolmentSecretsAtOnce lines to `url`, an import with mode=create. Each
// device that the hub lacks gets a new enrolment secret, unless its line has one. Returns the hub's
// answer with `secrets`, which has only those that the hub is known to hold, and with `kept`, the
// number of devices that were there and got none.
HttpAnswer import_with_enrolment_secrets(HttpClient& client, const std::string& api,
                                         const std::string& url, const std::string& lines);

}  // namespace causeway::root
