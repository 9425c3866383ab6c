// Asks the system's resolver for all addresses of a name, on one of libuv's worker threads, so that
// no loop waits for it.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include <absl/functional/any_invocable.h>

#include "core/base/result.h"
#include "core/io/loop.h"

namespace causeway::io {

// Made and destroyed on the loop's thread, before the loop.
class NameLookup {
public:
    // Gets at least one address as text, in the resolver's order, or the resolver's error.
    using Found = absl::AnyInvocable<void(Result<std::vector<std::string>>)>;

    // Effect: calls `found` once in a later turn, unless the lookup is destroyed before. `found`
    // may destroy the lookup.
    NameLookup(Loop& loop, const std::string& name, Found found);
    ~NameLookup();
    NameLookup(const NameLookup&) = delete;
    NameLookup& operator=(const NameLookup&) = delete;

private:
    struct Request;
    std::shared_ptr<Request> request_;
};

}  // namespace causeway::io
