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

// The revision that a PUT is to replace: ?revision=, else the one in its body, where GET has put
// it; kAnyRevision: neither says one. nullopt: it is no number.
[[nodiscard]] std::optional<std::uint64_t> expected_of(const io::HttpRequest& request,
                                                       const Json& body);
// Whether the request has no ?revision=, or this one.
[[nodiscard]] bool is_based_on(const io::HttpRequest& request, std::uint64_t revision);

// Effect: takes out of a device's JSON what GET has put there and nobody can store: its key, its
// revision, its presence, how many secrets it has. So what was read can be changed and sent back.
void take_device_body(Json& device);
// The same of a product.
void take_product_body(Json& product);

// A key that is null names its default. Returns the body without such keys, as the parsers want it.
[[nodiscard]] Json without_nulls(Json body);

// Effect: `device`, which was parsed from `body`, gets from `held` all that `body` does not name,
// except the tags.
void keep_unnamed(const auth::Device& held, const Json& body, auth::Device& device);
// Effect: a credential that `held` has too keeps its expiry, unless `body` names its "until".
void keep_expiries(const auth::Device& held, const Json& body, auth::Device& device);
// Effect: `body` gets the restrictions, registration secrets and claims of the product `held`
// that it does not name.
void keep_unnamed_of_product(const Json& held, Json& body);

// The revision to name when what is stored keeps a part of what was read at revision `read` (0:
// there was none): the one that was read, where any is expected. nullopt: what was read is older
// than what is expected, and that part may have been taken away since.
[[nodiscard]] std::optional<std::uint64_t> revision_to_replace(std::uint64_t expected,
                                                               std::uint64_t read);

}  // namespace causeway::api
