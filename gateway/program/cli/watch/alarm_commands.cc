// `causeway alarm`: what needs a person.
#include <algorithm>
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
    std::string duration;
    std::string reason;
    bool critical = false;
    bool cleared = false;
    bool json = false;
};

std::string silence_text(const nlohmann::json& silence) {
    using display::cell;
    return "until " + cell(silence, "until_ms") + " by " + cell(silence, "by") + ": " +
           cell(silence, "reason");
}

// Prints the silences that hold back no alarm now.
void print_idle_silences(const nlohmann::json& answer) {
    for (const nlohmann::json& silence : answer.value("silences", nlohmann::json::array())) {
        if (std::ranges::none_of(answer.at("alarms"), [&silence](const nlohmann::json& alarm) {
                return alarm.value("silence", nlohmann::json()) == silence;
            })) {
            std::cout << display::cell(silence, "alarm") << " is silenced up to the severity "
                      << display::cell(silence, "severity") << " " << silence_text(silence) << "\n";
        }
    }
}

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
        if (alarm.contains("silence")) {
            print_sentence("  silent  ", silence_text(alarm.at("silence")));
        }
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
    if (!arguments.json && !arguments.cleared) {
        print_idle_silences(answer);
    }
    if (!arguments.json && answer.contains("note")) {
        std::cerr << display::cell(answer, "note") << "\n";
    }
    const auto is_silenced = [](const nlohmann::json& alarm) { return alarm.contains("silence"); };
    return arguments.cleared || std::ranges::all_of(listed, is_silenced) ? 0 : 1;
}

int silence_alarm(const AlarmArguments& arguments) {
    const auto for_s = display::seconds_of(arguments.duration);
    if (!for_s) {
        return print_error("--for: expected a time such as 90m, 2h or 7d");
    }
    const nlohmann::json body{{"alarm", arguments.id},
                              {"for_s", *for_s},
                              {"reason", arguments.reason},
                              {"critical", arguments.critical}};
    const nlohmann::json answer =
        ask_api("POST", arguments.api + "/v1/alarms/silences",
                body.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace));
    if (answer.is_null() || arguments.json) {
        return print_answer(answer);
    }
    std::cout << display::cell(answer, "alarm") << " is silenced until "
              << display::cell(answer, "until_ms")
              << (answer.at("severity") == "warning" ? ", unless it becomes critical.\n" : ".\n")
              << (answer.at("raised") == true ? ""
                                              : "No alarm of exactly this id is raised now.\n");
    return 0;
}

int unsilence_alarm(const AlarmArguments& arguments) {
    const nlohmann::json answer =
        ask_api("DELETE", arguments.api + "/v1/alarms/silences?alarm=" + escape_url(arguments.id));
    if (answer.is_null() || arguments.json) {
        return print_answer(answer);
    }
    std::cout << display::cell(answer, "alarm") << " is no longer silenced.\n";
    return 0;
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
        "  causeway alarm silence queue_old/jobs --for 2h --reason 'the workers move'\n"
        "  causeway alarm losses\n"
        "  causeway alarm clear\n"
        "Exit code: 0 done, 1 an alarm is not silenced or losses are left, 2 the request failed.");
    const Subcommands<AlarmArguments> verbs{alarm, arguments, &exit_code};
    CLI::App* listing = verbs.add_client(
        "list", "The alarms of the cluster, with cause, effect and remedy", list_alarms);
    listing->add_flag("--cleared", arguments->cleared, "The last that are over, newest first");
    CLI::App* silence = verbs.add_client("silence", "Silence one alarm for a time", silence_alarm);
    silence->add_option("--for", arguments->duration, "How long, such as 2h; at most 30d")
        ->required();
    silence->add_option("--reason", arguments->reason, "Why, for the other operators")->required();
    silence->add_flag("--critical", arguments->critical, "Also if a warning becomes critical");
    for (CLI::App* command :
         {silence, verbs.add_client("unsilence", "End a silence early", unsilence_alarm)}) {
        command->add_option("id", arguments->id, "The alarm's id, as `list` shows it")->required();
    }
    verbs.add_client("losses", "Which acknowledged messages were lost, when and why", list_losses);
    CLI::App* clear =
        verbs.add("clear", "Show the losses once more, and clear their alarm", clear_losses);
    clear->add_option("id", arguments->id, "messages_lost, the only alarm that is cleared by hand");
    add_api(clear, arguments->api, arguments->json);
}

}  // namespace causeway::root
