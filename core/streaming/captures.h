// The topic filters whose messages streams store without a rule. Apply makes the list, and the
// leader matches publishes against it. Pure; any thread.
#pragma once

#include <memory>
#include <string>
#include <vector>

namespace causeway::streaming {

struct Capture {
    std::string filter{};
    std::string stream{};

    friend bool operator==(const Capture&, const Capture&) = default;
};
// The list is replaced as a whole when it changes. Null: there are no captures.
using Captures = std::shared_ptr<const std::vector<Capture>>;

}  // namespace causeway::streaming
