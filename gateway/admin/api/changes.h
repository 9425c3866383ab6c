// What a change of a product or device leaves as it is, though the request does not say it. Inside
// this module. Pure; any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "core/io/http_message.h"
#include "gateway/access/auth/device.h"
#include "gateway/http/json_body.h"

namespace causeway::api {

// Which credentials a request says, if only that there are none.
struct NamedCredentials {
    bool secrets = false;
    bool passwords = false;
    bool certificates = false;
};

// The text under `key`; empty: none.
[[nodiscard]] std::string text_under(const Json& json, const char* key);

// The revision that a PUT is to replace: ?revision=, else the one in its body, where GET has put
// it; kAnyRevision: neither says one. nullopt: it is no number.
[[nodiscard]] std::optional<std::uint64_t> expected_of(const io::HttpRequest& request,
                                                       const Json& body);

// Effect: takes out of a device's JSON what GET has put there and nobody can store: its key, its
// revision, its presence, how many secrets it has. So what was read can be changed and sent back.
NamedCredentials take_device_body(Json& device);
// The same of a product.
void take_product_body(Json& product);

// Effect: `device` gets what `held` has of the credentials that were not named: they cannot be
// read, so nobody could send them again.
void keep_credentials(const auth::Device& held, const NamedCredentials& named,
                      auth::Device& device);

// The revision to name when what is stored keeps a part of what was read at revision `read` (0:
// there was none): the one that was read, where any is expected. nullopt: what was read is older
// than what is expected, and that part may have been taken away since.
[[nodiscard]] std::optional<std::uint64_t> revision_to_replace(std::uint64_t expected,
                                                               std::uint64_t read);

}  // namespace causeway::api
