// `causeway alarm`: what needs a person.
#include <iostream>
#include <memory>

#include <CLI/CLI.hpp>

#include "gateway/program/cli/shared/api_json.h"
#include "gateway/program/cli/shared/commands.h"
#include "gateway/program/cli/shared/display.h"
#include "gateway/program/cli/shared/subcommands.h"
#include "gateway/program/cli/shared/table.h"

namespace causeway::root {
namespace {

constexpr const char* kAlarmOfLosses = "messages_lost";

struct AlarmArguments {
    std::string api = kDefaultApi;
    std::string id = kAlarmOfLosses;
    bool cleared = false;
    bool json = false;
};

void print_raised_alarms(const nlohmann::json& raised) {
    using display::cell;
    const char* between = "";
    for (const nlohmann::json& alarm : raised) {
        std::cout << between << cell(alarm, "severity") << "  " << cell(alarm, "id") << "  since "
                  << cell(alarm, "raised_ms")
                  << (alarm.contains("clearing") ? ", clearing\n" : "\n");
        print_sentence("  cause   ", cell(alarm, "cause"));
        print_sentence("  effect  ", cell(alarm, "effect"));
        print_sentence("  remedy  ", cell(alarm, "remedy"));
        between = "\n";
    }
}

void print_cleared_alarms(const nlohmann::json& cleared) {
    using display::cell;
    for (const nlohmann::json& alarm : cleared) {
        std::cout << cell(alarm, "raised_ms") << " to " << cell(alarm, "cleared_ms") << "  "
                  << cell(alarm, "id") << "\n";
        print_sentence("  ", cell(alarm, "cause"));
    }
}

int list_alarms(const AlarmArguments& arguments) {
    const nlohmann::json answer = ask_api("GET", arguments.api + "/v1/alarms");
    if (answer.is_null()) {
        return 2;
    }
    const nlohmann::json& listed = answer.at(arguments.cleared ? "cleared" : "alarms");
    if (arguments.json) {
        display::print_json(answer);
    } else if (listed.empty()) {
        std::cout << (arguments.cleared ? "No alarm has cleared.\n" : "No alarm is raised.\n");
    } else if (arguments.cleared) {
        print_cleared_alarms(listed);
    } else {
        print_raised_alarms(listed);
    }
    if (!arguments.json && answer.contains("note")) {
        std::cerr << display::cell(answer, "note") << "\n";
    }
    return arguments.cleared || listed.empty() ? 0 : 1;
}

void print_losses(const nlohmann::json& losses) {
    using display::cell;
    for (const nlohmann::json& loss : losses) {
        std::cout << cell(loss, "first_ms") << " to " << cell(loss, "last_ms") << "  "
                  << cell(loss, "cause") << " in set " << cell(loss, "set") << "\n";
        print_sentence("  loss    ", cell(loss, "text"));
        print_sentence("  remedy  ", cell(loss, "remedy"));
    }
}

int list_losses(const AlarmArguments& arguments) {
    const nlohmann::json answer = ask_api("GET", arguments.api + "/v1/losses");
    if (answer.is_null()) {
        return 2;
    }
    const bool whole = !answer.contains("missing_sets");
    if (arguments.json) {
        display::print_json(answer);
    } else if (whole && answer.at("losses").empty()) {
        std::cout << "No loss is recorded.\n";
    } else {
        print_losses(answer.at("losses"));
    }
    if (!whole) {
        std::cerr << "The sets " << answer.at("missing_sets")
                  << " did not answer, and may have more. See `causeway cluster status`.\n";
        return 2;
    }
    return answer.at("losses").empty() ? 0 : 1;
}

int clear_losses(const AlarmArguments& arguments) {
    if (arguments.id != kAlarmOfLosses) {
        std::cerr << "Only " << kAlarmOfLosses
                  << " is cleared by hand. Any other alarm clears when its cause is gone, and "
                     "`causeway alarm list` has the remedy.\n";
        return 2;
    }
    const nlohmann::json answer = ask_api("DELETE", arguments.api + "/v1/losses");
    if (answer.is_null()) {
        return 2;
    }
    if (arguments.json) {
        display::print_json(answer);
    } else if (answer.at("count") == 0 && answer.at("left") == 0) {
        std::cout << "No loss is recorded.\n";
    } else {
        print_losses(answer.at("losses"));
        std::cout << "Cleared the record of "
                  << display::counted(answer.at("count"), "lost message") << ".\n";
    }
    if (answer.at("left") != 0) {
        std::cerr << "The alarm stays, because the hub is still losing messages. See `causeway "
                     "alarm losses`.\n";
        return 1;
    }
    return 0;
}

}  // namespace

void add_alarm_commands(CLI::App& app, int& exit_code) {
    auto arguments = std::make_shared<AlarmArguments>();
    CLI::App* alarm = app.add_subcommand("alarm", "What needs a person, and what to do about it");
    alarm->require_subcommand(1);
    alarm->footer(
        "Examples:\n"
        "  causeway alarm list\n"
        "  causeway alarm list --cleared\n"
        "  causeway alarm losses\n"
        "  causeway alarm clear\n"
        "Exit code: 0 done, 1 `list` shows alarms or losses are left, 2 the hub cannot be asked.");
    const Subcommands<AlarmArguments> verbs{alarm, arguments, &exit_code};
    CLI::App* listing = verbs.add_client(
        "list", "The alarms of the cluster, with cause, effect and remedy", list_alarms);
    listing->add_flag("--cleared", arguments->cleared, "The last that are over, newest first");
    verbs.add_client("losses", "Which acknowledged messages were lost, when and why", list_losses);
    CLI::App* clear =
        verbs.add("clear", "Show the losses once more, and clear their alarm", clear_losses);
    clear->add_option("id", arguments->id, "messages_lost, the only alarm that is cleared by hand");
    add_api(clear, arguments->api, arguments->json);
}

}  // namespace causeway::root
