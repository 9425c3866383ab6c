// The last failures of rules on one node, the lines for its log, and the list of all nodes. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <vector>

#include "gateway/admin/api/nodes/questions.h"
#include "gateway/http/json_body.h"
#include "gateway/routing/router/failure_sampler.h"

namespace causeway::rulewatch {

using api::Json;

class Failures {
public:
    static constexpr std::size_t kOfRuleMax = 5;
    static constexpr std::size_t kKeptMax = 200;
    static constexpr std::size_t kLinesMax = 20;  // in a minute, and one of each rule

    // Records the failure and returns its log line; empty: the log's rate limit is reached.
    std::string note(const router::FailedRule& failed, MonoMs now, std::uint64_t wall_ms);
    // The kept failures, newest first; of all rules if `rule` is empty.
    [[nodiscard]] Json newest(const std::string& rule, std::size_t limit) const;

private:
    struct Said {
        MonoMs quiet_until = 0;
        std::uint64_t unsaid = 0;
    };
    struct Kept {
        std::string rule;
        Json json;
    };
    void keep(const std::string& rule, Json json);

    std::deque<Kept> kept_;               // newest first
    std::uint64_t version_ = 0;           // of the rule set that `said_` is about
    std::map<std::uint32_t, Said> said_;  // by rule
    MonoMs minute_ends_ = 0;
    std::size_t lines_ = 0;  // logged in the current minute
};

// Each node says {"failures", "suspended", "failing"}. `strings`: excerpts show the strings of the
// SQL.
[[nodiscard]] Json whole_failures(const std::vector<api::NodeSays>& said, std::size_t limit,
                                  bool strings);

}  // namespace causeway::rulewatch
