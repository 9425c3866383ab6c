#include "gateway/routing/router/rule_metrics.h"

#include <algorithm>
#include <cstdint>
#include <string_view>

namespace causeway::router {
namespace {

class Text {
public:
    void family(std::string_view name, std::string_view type, std::string_view help) {
        name_ = name;
        out_.append("# HELP ").append(name).append(" ").append(help).append("\n");
        out_.append("# TYPE ").append(name).append(" ").append(type).append("\n");
    }
    // Ids of rules and the other values need no escapes: letters, digits, '_', '.', '-'.
    void line(std::string_view labels, std::uint64_t value) {
        out_.append(name_).append("{").append(labels).append("} ");
        out_.append(std::to_string(value)).append("\n");
    }
    std::string take() { return std::move(out_); }

private:
    std::string name_;
    std::string out_;
};

std::string rule_label(const rules::RuleStatistics& rule) { return "rule=\"" + rule.id + "\""; }

void results(std::span<const rules::RuleStatistics> rules, Text& text) {
    const auto counter = [&](std::string_view family, auto member, std::string_view help) {
        text.family(family, "counter", help);
        for (const rules::RuleStatistics& rule : rules) {
            text.line(rule_label(rule), rule.counters.*member);
        }
    };
    counter("causeway_rule_matched_total", &rules::RuleCounters::matched,
            "Messages on a rule's sources. Labels: rule");
    text.family("causeway_rule_results_total", "counter",
                "What became of each matched message, and of each run that a rule's state started. "
                "Labels: rule");
    for (const rules::RuleStatistics& rule : rules) {
        const rules::RuleCounters& count = rule.counters;
        const auto outcome = [&](std::string_view name, std::uint64_t value) {
            text.line(rule_label(rule) + ",outcome=\"" + std::string(name) + "\"", value);
        };
        outcome("passed", count.passed);
        outcome("no_result", count.no_result);
        outcome("failed", count.failed);
        outcome("cut", count.cut);
        outcome("suspended", count.suspended);
        outcome("remembered", count.remembered);
    }
    counter("causeway_rule_recalled_total", &rules::RuleCounters::recalled,
            "Runs of a rule with memory that its state started, such as by a timer or at the "
            "end of a window. Labels: rule");
    text.family("causeway_rule_failures_total", "counter",
                "Failures of a rule's SQL, where late is a message that came after its window. "
                "Labels: rule");
    for (const rules::RuleStatistics& rule : rules) {
        for (std::size_t i = 0; i < rules::kFailReasons; ++i) {
            const auto reason = name(static_cast<rules::FailReason>(i));
            text.line(rule_label(rule) + ",reason=\"" + std::string(reason) + "\"",
                      rule.counters.failed_by_reason[i]);
        }
    }
    counter("causeway_rule_outputs_total", &rules::RuleCounters::outputs,
            "Outputs of a rule, of which FOREACH makes several for a message. Labels: rule");
    counter("causeway_rule_payload_not_json_total", &rules::RuleCounters::not_json,
            "Times that a rule looked into a payload that is not JSON. Labels: rule");
    counter("causeway_rule_number_as_text_total", &rules::RuleCounters::number_as_text,
            "Messages in which a rule compared a number with one sent as text. Labels: rule");
    counter("causeway_rule_birth_missing_total", &rules::RuleCounters::unborn,
            "Sparkplug messages with a metric whose name or type no known birth has. Labels: rule");
}

void actions_of(const rules::RuleStatistics& rule, bool error, Text& text) {
    const auto& kinds = error ? rule.error_actions : rule.actions;
    const auto& counts = error ? rule.counters.error_actions : rule.counters.actions;
    for (std::size_t i = 0; i < std::min(kinds.size(), counts.size()); ++i) {
        const std::string labels = rule_label(rule) + ",action=\"" + (error ? "error_" : "") +
                                   std::to_string(i + 1) + "\",kind=\"" +
                                   std::string(name(kinds[i])) + "\",outcome=\"";
        text.line(labels + "sent\"", counts[i].sent);
        text.line(labels + "failed\"", counts[i].failed);
        text.line(labels + "cut\"", counts[i].cut);
    }
}

}  // namespace

std::string untaken_metric(std::uint64_t recalls) {
    Text text;
    text.family("causeway_rule_recalls_untaken_total", "counter",
                "Runs that a state started whose rule was removed, was changed, or had not reached "
                "this node yet. It counts from the node's start");
    return text.take() + "causeway_rule_recalls_untaken_total " + std::to_string(recalls) + "\n";
}

std::string rule_metrics(std::span<const rules::RuleStatistics> rules) {
    Text text;
    results(rules, text);
    text.family(
        "causeway_rule_actions_total", "counter",
        "What each action of a rule did with the outputs, where the actions are numbered 1, 2 and "
        "so on, and the error actions from error_1 on. Labels: rule, action, kind");
    for (const rules::RuleStatistics& rule : rules) {
        actions_of(rule, false, text);
        actions_of(rule, true, text);
    }
    return text.take();
}

}  // namespace causeway::router
