// Holds the callers that have a scope to it (docs/decisions/0104-scopes.md). scope_guard.cc has the
// table in which a route declares how it applies a scope. The API's guard calls this on any loop.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "core/io/loop.h"
#include "core/message/records.h"
#include "gateway/http/routes.h"

namespace causeway::scopes {

// Where it is looked up whose something is. All of it must outlive the loops' last turn.
struct Hub {
    io::Loop& loop;  // the admin loop, on which the next two are used
    const api::Routes& routes;
    std::function<void(std::string_view key, Records::Take take)> find_record;
    std::function<std::shared_ptr<const access::Tokens>()> tokens;  // any thread; null: not known
    std::string tag_of_sign_ins;                                    // empty: they have none
};

// Returns false, and changes nothing, if the call's route declares no scope. Otherwise the caller
// gets the role that the route lends it, and `go` becomes a handler that applies the scope around
// the former one. Precondition: the caller has a scope.
[[nodiscard]] bool confine(const Hub& hub, api::Call& call, api::Handler& go);

}  // namespace causeway::scopes
