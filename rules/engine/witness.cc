#include "rules/engine/witness.h"

#include <algorithm>
#include <span>
#include <utility>

#include "core/message/topic.h"
#include "rules/engine/bridges.h"
#include "rules/engine/failure_place.h"
#include "rules/engine/machine.h"
#include "rules/engine/rule.h"
#include "rules/sql/printer.h"

namespace causeway::rules {
namespace {

std::string outputs_in_words(std::span<const Output> outputs) {
    constexpr std::size_t kNamedMax = 4;
    std::string words = outputs.empty() ? "no output" : "";
    for (const Output& one : outputs.first(std::min(outputs.size(), kNamedMax))) {
        words.append(words.empty() ? "" : ", ")
            .append(name(one.kind))
            .append(one.target.empty() ? "" : " ")
            .append(one.target);
    }
    if (outputs.size() > kNamedMax) {
        words.append(" and ").append(std::to_string(outputs.size() - kNamedMax)).append(" more");
    }
    return words;
}

Value value_again(Machine& machine, const Rule& rule, sql::ExprId id) {
    const std::uint32_t node = rule.program.node_of[id];
    return node == kNoNode || machine.failed() ? Value{} : machine.evaluate(node);
}

}  // namespace

Witness::Witness(std::size_t detailed_max) : detailed_max_(detailed_max) {
    const EvalLimits limits;
    machine_ = std::make_unique<Machine>(
        MachineLimits{limits.steps_per_rule, limits.steps, limits.scratch_bytes,
                      limits.payload_bytes_as_json, limits.payload_depth});
}

Witness::~Witness() = default;

void Witness::begin(const RuleSet& set, std::string_view topic, std::uint64_t now_ms) {
    set_ = &set;
    context_.now_ms = now_ms;
    accounts_.clear();
    machine_->refill_steps();
    const auto fits = [topic](const sql::Source& from) {
        return topic_matches(from.filter, topic);
    };
    for (const Rule& rule : set.impl().rules) {
        if (!rule.enabled &&
            std::any_of(rule.query.sources.begin(), rule.query.sources.end(), fits)) {
            accounts_.push_back({rule.id, Verdict::kDisabled, "it is disabled"});
        }
    }
}

void Witness::before(const RuleCounters& counters, const Evaluation& evaluation) {
    counters_ = counters;
    outputs_ = evaluation.outputs.size();
    failures_ = evaluation.failures.size();
}

void Witness::after(std::uint32_t rule, const MessageView& message, const RuleCounters& counters,
                    const Evaluation& evaluation) {
    constexpr std::size_t kAccountsMax = 4'096;
    if (accounts_.size() >= kAccountsMax) {
        return;
    }
    Account account{set_->impl().rules[rule].id, Verdict::kNoResult, {}};
    if (evaluation.failures.size() > failures_) {
        const Failure& first = evaluation.failures[failures_];
        account.verdict = Verdict::kFailed;
        account.reason = first.resource.empty()
                             ? first.error
                             : first.action + " " + first.resource + ": " + first.error;
    } else if (counters.passed != counters_.passed) {
        account.verdict = Verdict::kFired;
        account.reason = outputs_in_words(std::span(evaluation.outputs).subspan(outputs_));
        for (const Action& action : set_->impl().rules[rule].actions) {
            if (has_passed_bridge(action, message)) {
                account.reason += "; it has passed the bridge " + action.target + " before";
            }
        }
    } else if (counters.remembered != counters_.remembered) {
        account.reason = "not in this run, which only gives the message to the rule's memory";
    } else if (counters.recalled != counters_.recalled) {
        account.reason = "with what is remembered, the condition is not true";
    } else if (counters.cut != counters_.cut) {
        account.reason = "it has made this message itself";
    } else {
        account.reason = why_not(rule, message);
    }
    if (counters.not_json != counters_.not_json && account.verdict != Verdict::kFailed) {
        account.reason += "; the payload is not JSON";
    }
    if (message.republished.hops != 0) {
        account.reason.append("; as republished to ").append(message.topic);
    }
    accounts_.push_back(std::move(account));
}

std::string Witness::why_not(std::uint32_t index, const MessageView& message) {
    constexpr std::size_t kParsedAgainBytesMax = 1U << 20;
    const Rule& rule = set_->impl().rules[index];
    const sql::Query& query = rule.query;
    const char* no_element = "FOREACH finds no element";
    if (!query.where) {
        return no_element;
    }
    const char* vague =
        query.loop ? "WHERE is not true, or FOREACH finds no element" : "WHERE is not true";
    if (accounts_.size() >= detailed_max_ ||
        accounts_.size() * message.payload.size() > kParsedAgainBytesMax) {
        return vague;
    }
    machine_->begin_message(message, context_);
    machine_->begin_rule(rule.program);
    const sql::Expr& where = query.nodes[*query.where];
    const auto conditions =
        where.kind == sql::ExprKind::kAnd ? std::span(where.args) : std::span(&*query.where, 1);
    const auto untrue = std::find_if(conditions.begin(), conditions.end(), [&](sql::ExprId id) {
        return !value_again(*machine_, rule, id).is_true();
    });
    if (untrue == conditions.end()) {
        return query.loop ? no_element : vague;
    }
    std::string why = masked_sql(sql::print(query, *untrue)) + " is not true";
    for (const sql::ExprId operand : query.nodes[*untrue].args) {
        if (query.nodes[operand].kind == sql::ExprKind::kPath) {
            const Type type = value_again(*machine_, rule, operand).type();
            why.append("; ").append(sql::print(query, operand));
            why.append(type <= Type::kNull ? " is " : " has the type ").append(name(type));
        }
    }
    return machine_->failed() ? vague : why;
}

}  // namespace causeway::rules
