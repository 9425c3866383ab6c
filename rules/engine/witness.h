// Says in one line for each rule what it did with a traced message. Unlike explain.h it watches the
// evaluation that counts, so it is right about chance, budgets and chains of republishes. It has a
// machine and chance of its own to find the condition that was not true, and so changes nothing.
// It names the types of values and not the values, since a trace is no right to read payloads.
// Pure; one thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "rules/engine/evaluation.h"
#include "rules/engine/explain.h"

namespace causeway::rules {

class Machine;

class Witness {
public:
    struct Account {
        std::string_view rule;
        Verdict verdict{};  // kFailed also if only an action failed
        std::string reason;
    };

    // After `detailed_max` accounts, the condition that was not true is no longer looked for.
    explicit Witness(std::size_t detailed_max);
    ~Witness();

    // Effect: forgets the last message, and accounts for the disabled rules that match this one.
    // `set` lives as long as the accounts are used.
    void begin(const RuleSet& set, std::string_view topic, std::uint64_t now_ms);
    [[nodiscard]] const std::vector<Account>& accounts() const { return accounts_; }

    // For the Evaluator, around each rule.
    void before(const RuleCounters& counters, const Evaluation& evaluation);
    void after(std::uint32_t rule, const MessageView& message, const RuleCounters& counters,
               const Evaluation& evaluation);
    void forget_accounts() { accounts_.clear(); }

private:
    std::string why_not(std::uint32_t index, const MessageView& message);

    std::size_t detailed_max_;
    std::unique_ptr<Machine> machine_;
    Random random_{0};
    const RuleSet* set_ = nullptr;
    EvalContext context_{0, random_};
    std::vector<Account> accounts_;
    // The counters and sizes as they were before the current rule ran.
    RuleCounters counters_;
    std::size_t outputs_ = 0;
    std::size_t failures_ = 0;
};

}  // namespace causeway::rules
