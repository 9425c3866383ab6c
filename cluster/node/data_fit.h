// Whether a data directory belongs to the node that a configuration describes. A start asks, and so
// does `causeway serve --check`. Reads only the small files, and writes nothing.
#pragma once

#include <optional>
#include <string_view>

#include "cluster/members/control_image.h"
#include "cluster/node/node.h"
#include "core/base/result.h"
#include "core/wal/disk.h"

namespace causeway::node {

// The end of the error message that refuses a changed cluster.sets.
inline constexpr std::string_view kSetsAreTheFirst =
    "; that key stays the number of the first day, and `causeway cluster grow --sets N` adds sets";

// `known`: as load_membership() gave it. `has_links`: the node has a certificate for other nodes.
// Errors, with the remedy: the data is another node's, or has run alone while the configuration
// names others; the node has not joined yet.
Result<> check_membership(const NodeOptions& options, const std::optional<Membership>& known,
                          bool has_links, wal::Disk& files);

// As check_membership(), plus errors for a damaged identity, membership or control state, and for a
// changed founding number of sets. A start accepts that number if the log was written with it.
Result<> check_data(const NodeOptions& options, bool has_links, wal::Disk& files);

}  // namespace causeway::node
