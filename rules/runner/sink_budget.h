// Which sinks of a rule set fit into a node's limits of open files and of threads. Pure.
// Source: docs/reference/limits.md, "Open files".
#pragma once

#include <algorithm>
#include <cstddef>
#include <string>

#include "core/base/result.h"
#include "rules/runner/reach.h"

namespace causeway::rules {

// Open files for a socket and a name lookup. All kinds but the databases also have their own loop.
[[nodiscard]] inline std::size_t files_of_connection(ActionKind type) {
    if (type == ActionKind::kPostgres || type == ActionKind::kMysql) {
        return 2;
    }
    return kind_of(type) == nullptr ? 0 : 10;
}

// Sinks may take half of the limit. A connection to a destination is opened when it is needed, and
// clients take whatever is free. So it counts twice: for what it opens, and for as much that is
// kept from clients.
class SinkBudget {
public:
    explicit SinkBudget(const SinkReach& reach)
        : open_files_max_(reach.open_files_max),
          threads_max_(reach.threads_max),
          sets_(std::max<std::size_t>(reach.sets, 1)) {}

    // Effect: counts the sink, unless it does not fit beside the sinks counted before.
    Result<> admit(const SinkConfig& sink) {
        const std::size_t later =
            std::min<std::size_t>(sink.connections, sets_) * files_of_connection(sink.type);
        // libcurl has a pair of sockets for each set, by which it could be woken.
        const std::size_t wanted = sink.type == ActionKind::kHttp ? 2 * sets_ : 2 * later;
        if (open_files_max_ != 0 && taken_ + wanted > open_files_max_ / 2) {
            return fail("the sinks would take more than half of this node's " +
                        std::to_string(open_files_max_) +
                        " open files; raise that limit (ulimit -n, or LimitNOFILE of the service) "
                        "and restart the node, or use fewer sinks");
        }
        // Each connection has one thread that writes, and one that looks up a name.
        const std::size_t threads =
            later == 0 ? 0 : 2 * std::min<std::size_t>(sink.connections, sets_);
        if (threads_max_ != 0 && threads_ + threads > threads_max_ / 2) {
            return fail("the sinks would take more than half of this node's " +
                        std::to_string(threads_max_) +
                        " threads; raise that limit (ulimit -u, or TasksMax of the service) and "
                        "restart the node, or use fewer sinks");
        }
        threads_ += threads;
        taken_ += wanted;
        kept_from_clients_ += later;
        return {};
    }

    [[nodiscard]] std::size_t kept_from_clients() const { return kept_from_clients_; }

private:
    std::size_t open_files_max_;
    std::size_t threads_max_;
    std::size_t sets_;
    std::size_t threads_ = 0;
    std::size_t taken_ = 0;
    std::size_t kept_from_clients_ = 0;
};

}  // namespace causeway::rules
