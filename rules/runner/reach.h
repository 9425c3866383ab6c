// Which files and variables the sinks of a rule set may name. Rules that come by the HTTP API are
// written by operators, who need not have rights on the machine: without this a sink would send any
// file that the hub can read, or write over any that it can write. What counts is where a set came
// from, not who asks, so it holds for versions that are activated again and on every node.
//
//                             rule files of this machine    rules of the API
//   {"file"}                  any, not in data_dir          below secrets_dir
//   files of "tls"            any                           below secrets_dir
//   {"env"}                   any                           names that begin with kSinkVariables
//   path of a file sink       any, not in data_dir          below output_dir, not in data_dir
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"
#include "rules/engine/rule_set.h"

namespace causeway::rules {

inline constexpr std::string_view kSinkVariables = "CAUSEWAY_SINK_";

// As it is made it reaches nothing. Folders as the configuration has them; empty: none.
struct SinkReach {
    bool own_files = false;  // the rules are files of this machine
    std::string data_dir;
    std::string secrets_dir;
    std::string output_dir;
    std::string beside{};  // where relative paths lead from (rules/sink/real_path.h)
    // These three are for SinkBudget.
    std::size_t open_files_max = 0;  // 0: there is no limit
    std::size_t sets = 1;
    std::size_t threads_max = 0;  // 0: there is no limit
};

struct OutOfReach {
    std::string message;  // one line that names the reference and not what is there
    bool away = false;  // only for now: a folder it names is not there, as before a disk is mounted
};

// The sink with its paths resolved, so that what was looked at is what is opened. Looks at folders,
// opens nothing; any thread.
[[nodiscard]] tl::expected<SinkConfig, OutOfReach> within(const SinkReach& reach, SinkConfig sink);

// The files that the sink reads, by the names it has for them: links are not followed, so that a
// look at them also shows when one leads elsewhere.
[[nodiscard]] std::vector<std::string> files_read(const SinkReach& reach, const SinkConfig& sink);

}  // namespace causeway::rules
