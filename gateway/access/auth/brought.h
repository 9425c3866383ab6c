// What a client's token, or the answer of its login service, brings beside its name: permissions,
// tags and an end (docs/devices/identity-providers.md). Pure; any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <tl/expected.hpp>

#include "gateway/access/auth/permission.h"
#include "gateway/access/auth/product.h"

namespace causeway::auth {

struct Brought {
    // The client may do only what these allow too. None: the product's permissions decide alone.
    std::optional<std::vector<Permission>> permissions;
    std::vector<std::pair<std::string, std::string>> tags;  // for a client without a record
    std::optional<std::uint64_t> expires_s;                 // of an answer; since 1970
};

// Whether the product reads anything of a login by this scheme.
[[nodiscard]] bool reads_login(const Product& product, Scheme scheme);

// Reads the claims of a verified token (kJwt), or an answer that allows (kHttp). Empty `json` has
// nothing. Either must bring permissions if the product has a permissions_claim. The error is a
// static text for the log and the history, and holds no value.
[[nodiscard]] tl::expected<Brought, std::string_view> read_brought(const Product& product,
                                                                   Scheme scheme,
                                                                   std::string_view json);

}  // namespace causeway::auth
