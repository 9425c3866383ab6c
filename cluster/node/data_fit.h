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

inline constexpr std::string_view kChangedSetCountRemedy =
    "; that key stays the number of the first day, and `causeway cluster grow --sets N` adds sets";

// Checks the stored membership `known`. `has_links` says that the node has a peer certificate.
// Fails with a remedy if the data is another node's, if it has run alone while the configuration
// names others, or if the node has not joined yet.
Result<> check_membership(const NodeOptions& options, const std::optional<Membership>& known,
                          bool has_links, wal::Disk& files);

// Runs check_membership(), and also fails for a damaged identity, membership or control state, or a
// changed founding number of sets. A start accepts that number if the log was written with it.
Result<> check_data_directory(const NodeOptions& options, bool has_links, wal::Disk& files);

}  // namespace causeway::node
