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
    // The addresses as text, at least one, in the resolver's order. The error is its reason.
    using Found = absl::AnyInvocable<void(Result<std::vector<std::string>>)>;

    // Effect: `found` is called once in a later turn, unless this is destroyed before. It may
    // destroy this.
    NameLookup(Loop& loop, const std::string& name, Found found);
    ~NameLookup();
    NameLookup(const NameLookup&) = delete;
    NameLookup& operator=(const NameLookup&) = delete;

private:
    struct Request;
    std::shared_ptr<Request> request_;
};

}  // namespace causeway::io
