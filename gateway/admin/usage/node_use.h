// The connections that owners have at each node, and how often their quotas of connections and
// rates have held them back here (docs/operate/quotas.md). Admin loop, which must not run after
// this has ended.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include <absl/functional/any_invocable.h>

#include "gateway/access/auth/rate_book.h"
#include "gateway/access/identity/product_counts.h"
#include "gateway/admin/api/nodes/questions.h"
#include "gateway/admin/registry/directory.h"

namespace causeway::usage {

struct Connected {
    struct Owner {
        std::uint64_t connections = 0;
        std::string busiest_node{};
        std::uint64_t busiest_node_connections = 0;
    };
    std::map<std::string, Owner> owners{};
    std::vector<std::string> missing_nodes{};
};

class NodeUse {
public:
    struct Parts {
        identity::ProductCounts& counts;
        auth::RateBook& rates;
        api::Questions& questions;
    };
    // Effect: this node answers the others. All must outlive it.
    NodeUse(Parts parts, const registry::Directory& directory);

    // Effect: `take` is called later with the connections at all nodes.
    void ask_all(absl::AnyInvocable<void(Connected)> take) const;
    // Of this node, in the Prometheus text format.
    [[nodiscard]] std::string metrics() const;

private:
    Parts parts_;
    const registry::Directory& directory_;
};

}  // namespace causeway::usage
