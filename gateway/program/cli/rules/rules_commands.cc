#include <fstream>
#include <iostream>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "gateway/program/cli/rules/rules_canary.h"
#include "gateway/program/cli/rules/rules_offline.h"
#include "gateway/program/cli/shared/commands.h"
#include "gateway/program/cli/shared/subcommands.h"
#include "gateway/program/cli/shared/terminal.h"
#include "rules/engine/check.h"
#include "rules/engine/memory/durations.h"
#include "rules/engine/run_tests.h"

namespace causeway::root {
namespace {

int check(const RulesArguments& arguments) {
    int exit_code = 0;
    const auto set = load_rules(arguments.dir, arguments.json, exit_code);
    if (!set) {
        return exit_code;
    }
    const rules::CheckReport report = rules::check(*set);
    if (!arguments.json) {
        std::cout << rules::to_text(report);
        return 0;
    }
    nlohmann::json hints = nlohmann::json::array();
    for (const rules::Hint& hint : report.hints) {
        hints.push_back({{"kind", rules::name(hint.kind)},
                         {"file", hint.diagnostic.file},
                         {"line", hint.diagnostic.line},
                         {"column", hint.diagnostic.column},
                         {"message", hint.diagnostic.message}});
    }
    nlohmann::json names = nlohmann::json::array();
    for (const rules::RuleInfo& rule : report.rules) {
        names.push_back({{"id", rule.id},
                         {"enabled", rule.enabled},
                         {"sql", rule.sql},
                         {"sources", rule.sources},
                         {"tests", rule.tests}});
    }
    std::cout << nlohmann::json{{"errors", nlohmann::json::array()},
                                {"rules", names},
                                {"hints", hints}}
                     .dump(2)
              << "\n";
    return 0;
}

int test(const RulesArguments& arguments) {
    int exit_code = 0;
    const auto set = load_rules(arguments.dir, arguments.json, exit_code);
    if (!set) {
        return exit_code;
    }
    const auto devices = load_devices(arguments.devices);
    if (!devices) {
        return 2;
    }
    const rules::TestReport report = rules::run_tests(*set, *devices);
    if (!arguments.junit.empty()) {
        std::ofstream out(arguments.junit);
        out << rules::to_junit(report);
        out.close();  // a small report is written now
        if (!out) {
            std::cerr << arguments.junit << ": cannot be written\n";
            return 2;
        }
    }
    if (arguments.json) {
        std::cout << rules::to_json(report);
    } else if (set->rules().empty()) {
        std::cout << arguments.dir << " holds no rule, so nothing was tested\n";
    } else {
        std::cout << Terminal(1).paint(rules::to_text(report),
                                       report.failed == 0 ? Colour::kGreen : Colour::kRed);
    }
    return report.failed == 0 ? 0 : 1;
}

using RulesVerbs = Subcommands<RulesArguments>;

// Of a subcommand that reads rule files.
CLI::App* add_reader(const RulesVerbs& verbs, const char* name, const char* help,
                     int (*run)(const RulesArguments&)) {
    CLI::App* command = verbs.add(name, help, run);
    command->add_option("DIR", verbs.arguments->dir, "Directory of rule files, or one file")
        ->required();
    return command;
}

void add_offline_commands(const RulesVerbs& verbs) {
    CLI::App* checking = add_reader(
        verbs, "check", "Names, types, loops: what a hub would refuse, and hints", check);
    checking->add_flag("--json", verbs.arguments->json, "Print a JSON report");
    checking->footer("Exit code: 0 the set is good, 1 it is refused, 2 it cannot be read.");

    CLI::App* testing = add_reader(verbs, "test", "Run the tests in the rule files", test);
    testing->add_option("--junit", verbs.arguments->junit,
                        "Also write a JUnit report to this file");
    testing->add_flag("--json", verbs.arguments->json, "Print a JSON report");
    add_devices_option(*testing, verbs.arguments->devices);
    testing->footer(
        "Exit code: 0 all passed, 1 a test failed or the set is refused, 2 it cannot be read.");

    CLI::App* explaining = add_reader(
        verbs, "explain",
        "Why rules fire for a message or do not, with the value of each expression", explain_rules);
    explaining
        ->add_option("--message", verbs.arguments->message,
                     "A message as JSON, or a file that holds one (keys: topic, payload, …)")
        ->required();
    explaining->add_flag("--all", verbs.arguments->all, "Also rules that the topic does not reach");
    explaining->add_flag("--json", verbs.arguments->json, "Print JSON");
    add_devices_option(*explaining, verbs.arguments->devices);
    explaining->footer(
        "Exit code: 0 a rule fired, 1 none fired or the set is refused, 2 something cannot be "
        "read.");

    CLI::App* running = add_reader(
        verbs, "run", "Give the messages of a capture to the rules and print what they make",
        run_rules);
    running
        ->add_option("--input", verbs.arguments->input,
                     "JSON Lines, one message a line; - for stdin")
        ->required();
    add_devices_option(*running, verbs.arguments->devices);
    add_then_option(*running, verbs.arguments->then_ms);
    running->footer(
        "Prints one JSON object a line; sums go to standard error.\n"
        "Exit code: 0 done, 1 something failed or the set is refused, 2 something cannot be read.");
}

}  // namespace

void add_devices_option(CLI::App& command, std::string& path) {
    command.add_option("--devices", path,
                       "A list as for `device import`, which stands in for the registry");
}

void add_then_option(CLI::App& command, std::uint64_t& then_ms) {
    command.add_option_function<std::string>(
        "--then",
        [&then_ms](const std::string& text) {
            const auto ms = rules::parse_duration(text);
            if (!ms) {
                throw CLI::ValidationError("--then",
                                           "must be " + std::string(rules::kDurationsAre));
            }
            then_ms = *ms;
        },
        "Let this time, as 1h, pass after the last message, for timers and windows");
}

void add_rules_commands(CLI::App& app, int& exit_code) {
    CLI::App* command = app.add_subcommand(
        "rules", "Check, test, explain, replay and convert rule files; give them to a cluster");
    command->require_subcommand(1);
    command->footer(
        "Examples:\n"
        "  causeway rules check docs/examples/rules\n"
        "  causeway rules test docs/examples/rules --junit report.xml\n"
        "  causeway rules explain docs/examples/rules --message "
        "'{\"topic\": \"plant/7/up\", \"payload\": {\"temp\": 31}}'\n"
        "  causeway rules run docs/examples/rules --input messages.jsonl\n"
        "  causeway rules diff rules-old rules-new --input messages.jsonl\n"
        "  causeway rules diff rules-new --stream plant --since 24h\n"
        "  causeway rules apply docs/examples/rules --api http://10.0.0.1:8080");
    const RulesVerbs verbs{command, std::make_shared<RulesArguments>(), &exit_code};
    add_offline_commands(verbs);
    add_rules_diff_command(*command, exit_code);
    add_rules_convert_command(*command, exit_code);
    add_rules_replay_command(*command, exit_code);
    add_rules_try_command(*command, exit_code);
    add_rules_cluster_commands(*command, exit_code);
    add_rules_canary_command(*command, exit_code);
    add_rules_state_commands(*command, exit_code);
    add_rules_backfill_commands(*command, exit_code);
}

}  // namespace causeway::root
