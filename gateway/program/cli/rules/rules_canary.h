// The canary of rules on the command line: the options of `causeway rules apply`, and `causeway
// rules canary`.
#pragma once

#include <cstdint>
#include <string>

#include <nlohmann/json.hpp>

namespace CLI {
class App;
}

namespace causeway::root {

struct CanaryOptions {
    std::string share;  // empty: no canary
    std::string time = "5m";
    std::uint64_t min_messages = 100;
    bool manual = false;
};

void add_canary_options(CLI::App& apply, CanaryOptions& options);
// The options as the API takes them. Precondition: the command line was read, and has a share.
[[nodiscard]] nlohmann::json canary_wishes(const CanaryOptions& options);
// Effect: tells how the canary of that version does until it ends, or at once if it is manual. The
// exit code: 0 it was promoted or goes on, 1 it was withdrawn, 2 the hub cannot be asked.
int follow_canary(const std::string& api, std::uint64_t version);

void add_rules_canary_command(CLI::App& rules, int& exit_code);

}  // namespace causeway::root
