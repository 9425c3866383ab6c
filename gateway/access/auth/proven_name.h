// Which name a client has proven, and what follows from it for its user name, its client id and its
// session. Pure; any thread. docs/decisions/0078-proven-names.md.
#pragma once

#include <cstdint>
#include <string_view>

#include "core/message/command.h"
#include "gateway/access/auth/authenticate.h"

namespace causeway::auth {

struct ProvenName {
    std::uint64_t identity = kAnonymous;  // as in Opener (core/message/command.h)
    bool is_client_id = false;            // the client id is that name
    bool is_user_name = false;            // the user name of its CONNECT is proven
};

// Of a client that has logged in as `device`. `client_id` is that of its session.
[[nodiscard]] ProvenName proven_name(const Presented& presented, Scheme scheme,
                                     const Device& device, const Product& product,
                                     std::string_view client_id);
// Of a client that is no device. A certificate that names a device has that device's identity.
[[nodiscard]] ProvenName proven_name(const Presented& presented);

}  // namespace causeway::auth
