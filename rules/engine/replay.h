// Captured messages through a rule set, or through two to see what a change would route otherwise:
// `causeway rules run` and `diff`. Deterministic: chance starts from the message's number, now is
// in the message. Pure; one thread.
#pragma once

#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/keyed/offline.h"
#include "rules/engine/capture.h"
#include "rules/engine/evaluation.h"
#include "rules/engine/rule_set.h"

namespace causeway::rules {

// One output as a JSON object: {"rule", "action", "name" | "topic" | "sink", …, "body"}. A body
// that is JSON stands as it is, other text as {"text": …}, bytes as {"base64": …}: as in a test's
// "expect".
[[nodiscard]] std::string to_json(const RuleSet& set, const Output& output);
// {"rule", "failed": {"action", "resource", "reason", "error"}}
[[nodiscard]] std::string to_json(const RuleSet& set, const Failure& failure);

class Replay {
public:
    // `bounded`: for a request to a hub. Rules with memory stop when they have done too much.
    explicit Replay(std::shared_ptr<const RuleSet> set, bool bounded = false);
    [[nodiscard]] bool exhausted() const;
    ~Replay();
    Replay(const Replay&) = delete;
    Replay& operator=(const Replay&) = delete;

    // Message `n` (from 1) as the hub would route it, republishes followed. Valid until the next.
    const Evaluation& run(const CapturedMessage& message, std::uint64_t n);
    // Effect: time passes up to the next timer or end of a window, and its rule runs. Null: there
    // is none by `until_ms`. Call it up to each message's time stamp before run().
    const Evaluation* next_timer(std::uint64_t until_ms);
    // With the time that has been reached, and what the rules' memory has counted.
    [[nodiscard]] const keyed::InMemoryRuleState& keys() const;
    // The outputs and failures of the last run or timer, as JSON objects in order.
    [[nodiscard]] std::vector<std::string> lines() const;
    // Per rule, since the beginning.
    [[nodiscard]] const std::vector<RuleCounters>& counters() const;
    [[nodiscard]] const RuleSet& set() const;

private:
    struct Impl;
    std::unique_ptr<Impl> impl_;
};

// What only one of two lists has, each in its order; a line given twice counts twice.
struct LineDifference {
    std::vector<std::string> removed;  // in `a` only
    std::vector<std::string> added;    // in `b` only
};
[[nodiscard]] LineDifference difference(const std::vector<std::string>& a,
                                        const std::vector<std::string>& b);

// Two sets on the same messages.
class Comparison {
public:
    Comparison(std::shared_ptr<const RuleSet> before, std::shared_ptr<const RuleSet> after,
               bool bounded = false)
        : before_(std::move(before), bounded), after_(std::move(after), bounded) {}
    [[nodiscard]] bool exhausted() const { return before_.exhausted() || after_.exhausted(); }
    // Of the message, and of the timers and windows that were due before it.
    LineDifference run(const CapturedMessage& message, std::uint64_t n);
    // Of those that are due by then.
    LineDifference pass_time(std::uint64_t until_ms);
    [[nodiscard]] std::uint64_t now_ms() const { return after_.keys().now(); }
    // Returns the ids of the rules that have fired or failed so far, in either set.
    [[nodiscard]] std::set<std::string> fired_rules() const;

private:
    Replay before_;
    Replay after_;
};

// The payload as JSON, by the decoder of that product. The error says why not.
[[nodiscard]] tl::expected<std::string, std::string> decoded_payload(const RuleSet& set,
                                                                     std::string_view product,
                                                                     std::string_view payload);

}  // namespace causeway::rules
