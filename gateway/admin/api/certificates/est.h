// EST («RFC 7030») and the issuers' revocation lists, at the listener that devices register at.
// The API's loop.
#pragma once

#include "gateway/admin/api/certificates/enroller.h"
#include "gateway/admin/api/devices/register_api.h"

namespace causeway::api {

// Effect: the listener has these routes. All arguments must outlive its last request.
void add_est_routes(RegisterApi& listener, const registry::Directory& directory, Issuers& issuers,
                    Enroller& enroller);

}  // namespace causeway::api
