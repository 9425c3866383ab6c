// `causeway rules state|forget`: what the rules with memory of a running hub keep.
#include <iostream>
#include <memory>
#include <optional>
#include <string>

#include <CLI/CLI.hpp>

#include "core/base/one_line.h"
#include "gateway/program/cli/shared/api_json.h"
#include "gateway/program/cli/shared/commands.h"
#include "gateway/program/cli/shared/display.h"
#include "gateway/program/cli/shared/subcommands.h"

namespace causeway::root {
namespace {

struct StateArguments {
    std::string api = kDefaultApi;
    std::string rule;
    std::string prefix;
    std::string after;
    std::optional<std::string> key;
    std::uint32_t limit = 20;
    bool all = false;
    bool json = false;
};

std::string function_text(const nlohmann::json& function) {
    std::string text;
    for (const char* name :
         {"value", "count", "sum", "avg", "min", "max", "median", "first", "last"}) {
        if (function.contains(name)) {
            text.append(text.empty() ? "" : ", ")
                .append(name)
                .append(" ")
                .append(one_line(function[name].dump()));
        }
    }
    if (function.contains("since_ms")) {
        text = "since " + display::cell(function, "since_ms");
    }
    if (function.contains("fires_at_ms")) {
        text += ", fires at " + display::cell(function, "fires_at_ms");
    }
    return function.value("fired", false) ? text + ", has fired" : text;
}

void print_kept_key(const nlohmann::json& key) {
    std::cout << "\n" << (key["key"] == "" ? "(the only key)" : display::cell(key, "key")) << "\n";
    display::Rows rows;
    for (const nlohmann::json& function : key["functions"]) {
        rows.push_back({function["function"].is_null() ? "(of an earlier version)"
                                                       : display::cell(function, "function"),
                        function_text(function)});
    }
    const display::Rows times = display::rows_of(
        key, {"window_end_ms", "held_back_until_ms", "last_message_at_ms", "expires_at_ms"});
    rows.insert(rows.end(), times.begin(), times.end());
    display::print_rows(rows, "  ");
}

int show_rule_state(const StateArguments& arguments) {
    std::string url = arguments.api + "/v1/rules/state";
    if (!arguments.rule.empty()) {
        url += "?rule=" + escape_url(arguments.rule) + "&prefix=" + escape_url(arguments.prefix) +
               "&limit=" + std::to_string(arguments.limit) +
               (arguments.after.empty() ? "" : "&after=" + escape_url(arguments.after));
    }
    nlohmann::json state = ask_api("GET", url);
    if (state.is_null() || arguments.json) {
        return print_answer(state);
    }
    for (nlohmann::json& rule : state["rules"]) {
        rule["rule"] = rule["id"];
        rule["timers_fired"] = rule["timers"];
        rule["by"] = rule["in_use"] == true ? rule["key"] : "(not in use)";
    }
    if (state["rules"].empty()) {
        std::cout << "no rule has memory\n";
    } else {
        display::print_table(state["rules"],
                             {"rule", "by", "keys", "bytes", "timers_fired", "held_back", "late",
                              "repeated", "refused", "expired", "dropped"});
    }
    for (const nlohmann::json& key : state.value("keys", nlohmann::json::array())) {
        print_kept_key(key);
    }
    if (state.value("next", nlohmann::json()).is_string()) {
        std::cout << "\nThere are more: --after " << display::cell(state, "next") << "\n";
    }
    for (const nlohmann::json& set : state["missing_sets"]) {
        std::cerr << "set " << set << " does not answer: its keys are missing\n";
    }
    return 0;
}

int forget_rule_state(const StateArguments& arguments) {
    if (!arguments.key && !arguments.all) {
        throw CLI::RequiredError("--key or --all");
    }
    const nlohmann::json answer =
        ask_api("DELETE", arguments.api + "/v1/rules/state?rule=" + escape_url(arguments.rule) +
                              (arguments.key ? "&key=" + escape_url(*arguments.key) : "&all=true"));
    if (answer.is_null() || arguments.json) {
        return print_answer(answer);
    }
    std::cout << display::counted(answer["forgotten"], "key") << " forgotten\n";
    return 0;
}

}  // namespace

void add_rules_state_commands(CLI::App& rules, int& exit_code) {
    auto arguments = std::make_shared<StateArguments>();
    const Subcommands<StateArguments> verbs{&rules, arguments, &exit_code};
    CLI::App* showing = verbs.add_client(
        "state", "What rules with memory keep: their totals, or the keys of one", show_rule_state);
    CLI::Option* rule = showing->add_option("RULE", arguments->rule, "Show the keys of this rule");
    showing->add_option("--prefix", arguments->prefix, "Only keys that begin so")->needs(rule);
    showing->add_option("--after", arguments->after, "Go on where a list ended")->needs(rule);
    showing->add_option("--limit", arguments->limit, "How many keys [20]")
        ->check(CLI::Range(0, 1'000));

    CLI::App* forgetting = verbs.add_client(
        "forget", "Clear what a rule remembers, with its timers and windows", forget_rule_state);
    forgetting->add_option("RULE", arguments->rule, "The rule's id")->required();
    CLI::Option* key = forgetting->add_option("--key", arguments->key, "Of this key");
    forgetting->add_flag("--all", arguments->all, "Of all keys")->excludes(key);
}

}  // namespace causeway::root
