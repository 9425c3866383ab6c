#include "gateway/admin/rulewatch/canary_verdict.h"

#include <map>

#include <absl/strings/str_cat.h>

#include "rules/engine/memory/durations.h"

namespace causeway::rulewatch {
namespace {

// A canary is withdrawn if a rule fails at least so much more often, in more than 1 % of its runs,
constexpr std::uint64_t kMoreFailures = 3;
// or if it has never fired where the active one would have so often.
constexpr std::uint64_t kFiringsMissed = 20;

api::Json counts_by_id(const std::vector<rules::RuleStatistics>& rules) {
    api::Json all = api::Json::object();
    for (const rules::RuleStatistics& rule : rules) {
        const rules::RuleCounters& count = rule.counters;
        std::uint64_t failed = count.failed + count.suspended;
        for (const rules::ActionCounters& action : count.actions) {
            failed += action.failed;
        }
        if (rule.enabled) {
            all[rule.id] = {{"matched", count.matched},
                            {"passed", count.passed},
                            {"remembered", count.remembered},
                            {"failed", failed}};
        }
    }
    return all;
}

std::uint64_t counted(const api::Json& object, const char* name) {
    return object.is_object() ? api::number(object, name, 0, ~std::uint64_t{0}, 0).value_or(0) : 0;
}

std::string fault_of_rule(const api::Json& rule) {
    const api::Json& tried = rule["canary"];
    const api::Json& active = rule["active"];
    const std::uint64_t failed = counted(tried, "failed");
    const std::uint64_t more = failed - std::min(failed, counted(active, "failed"));
    if (more >= kMoreFailures && more * 100 > counted(tried, "matched")) {
        return absl::StrCat("the rule ", rule.value("id", ""), " failed ", failed, " times in ",
                            counted(tried, "matched"), " messages, the active version ",
                            counted(active, "failed"), " times");
    }
    // A rule that has only now got memory may well be waiting for its first timer.
    const bool alike = counted(tried, "remembered") == 0 || counted(active, "remembered") != 0;
    if (tried.is_object() && alike && counted(tried, "passed") == 0 &&
        counted(active, "passed") >= kFiringsMissed) {
        return absl::StrCat("the rule ", rule.value("id", ""),
                            " never fired, the active version would have ",
                            counted(active, "passed"), " times");
    }
    return {};
}

}  // namespace

std::string own_canary_counts(std::uint64_t version, const std::string& fault,
                              const router::CanaryCounts& counts) {
    return api::compact_json({{"version", version},
                              {"fault", fault},
                              {"messages", counts.messages},
                              {"canary", counts_by_id(counts.canary)},
                              {"active", counts_by_id(counts.active)}});
}

api::Json whole_canary_counts(std::uint64_t version, std::span<const api::NodeSays> said) {
    api::Json whole{{"missing_nodes", api::Json::array()}, {"faults", api::Json::array()}};
    std::uint64_t messages = 0;
    std::map<std::string, api::Json> rules;
    for (const api::NodeSays& node : said) {
        api::Json own = api::parse_json(node.text.value_or(""));
        if (counted(own, "version") != version) {
            whole["missing_nodes"].push_back(node.node);
            continue;
        }
        if (own["fault"].is_string() && own["fault"] != "") {
            whole["faults"].push_back(node.node + " refuses it: " + own.value("fault", ""));
        }
        messages += counted(own, "messages");
        for (const char* side : {"active", "canary"}) {
            for (const auto& [id, count] : own[side].items()) {
                api::Json& sum = rules[id][side];
                for (const char* name : {"matched", "passed", "remembered", "failed"}) {
                    const std::uint64_t both = counted(sum, name) + counted(count, name);
                    sum[name] = both;
                }
            }
        }
    }
    whole["messages"] = messages;
    whole["rules"] = api::Json::array();
    for (auto& [id, sides] : rules) {
        const api::Json active = sides["active"];
        whole["rules"].push_back({{"id", id}, {"active", active}, {"canary", sides["canary"]}});
    }
    return whole;
}

CanaryVerdict judge_canary(const api::Canary& canary, const api::Json& counts,
                           std::uint64_t now_ms) {
    using Kind = CanaryVerdict::Kind;
    if (!counts["faults"].empty()) {
        return {Kind::kWithdraw, counts["faults"][0]};
    }
    for (const api::Json& rule : counts["rules"]) {
        if (std::string fault = fault_of_rule(rule); !fault.empty()) {
            return {Kind::kWithdraw, std::move(fault)};
        }
    }
    const std::uint64_t messages = counted(counts, "messages");
    const std::uint64_t end = canary.started_at_ms + canary.for_s * 1000;
    if (now_ms < end) {
        return {Kind::kGoOn, "no fault so far, with " +
                                 rules::duration_text((end - now_ms + 999) / 1000 * 1000) +
                                 " to go"};
    }
    if (messages < canary.min_messages) {
        return {Kind::kGoOn, absl::StrCat("no fault so far, but only ", messages, " of ",
                                          canary.min_messages, " messages have come")};
    }
    return {Kind::kPromote, absl::StrCat("no fault in ", messages, " messages")};
}

}  // namespace causeway::rulewatch
