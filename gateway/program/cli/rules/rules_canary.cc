#include "gateway/program/cli/rules/rules_canary.h"

#include <charconv>
#include <chrono>
#include <iostream>
#include <memory>
#include <optional>
#include <thread>

#include <CLI/CLI.hpp>

#include "gateway/program/cli/rules/rule_files.h"
#include "gateway/program/cli/shared/api_json.h"
#include "gateway/program/cli/shared/display.h"
#include "gateway/program/cli/shared/queue_call.h"

namespace causeway::root {
namespace {

constexpr const char* kCanaryPath = "/v1/rules/canary";

struct CanaryArguments {
    std::string api = kDefaultApi;
    std::uint64_t version = 0;  // 0: whichever is being tried
    bool promote = false;
    bool withdraw = false;
    bool json = false;
    bool yes = false;
};

std::optional<double> percent_of(std::string_view text) {
    double percent = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), percent);
    const bool sound =
        error == std::errc() && std::string_view(end, text.data() + text.size()) == "%";
    return sound && percent >= 0.01 && percent <= 100 ? std::optional(percent) : std::nullopt;
}

void print_canary_line(const nlohmann::json& canary) {
    std::cout << "version " << canary["version"];
    if (canary["state"] == "running") {
        std::cout << " runs for " << canary["percent"].get<double>() << " % of the clients";
    } else {
        std::cout << " was " << display::cell(canary, "state");
    }
    std::cout << (canary["reason"] == "" ? "" : ": " + display::cell(canary, "reason")) << '\n'
              << std::flush;
}

void print_canary(const nlohmann::json& canary) {
    if (canary["state"] == "none") {
        std::cout
            << "there has been no canary; `causeway rules apply DIR --canary 5%` begins one\n";
        return;
    }
    print_canary_line(canary);
    if (!canary.contains("rules")) {
        return;
    }
    std::cout << display::counted(canary["messages"], "message")
              << " so far. Each count is that of version " << canary["base"] << " -> "
              << canary["version"] << ", for the same messages.\n";
    nlohmann::json rows = nlohmann::json::array();
    for (const nlohmann::json& rule : canary["rules"]) {
        nlohmann::json& row = rows.emplace_back();
        row["rule"] = rule["id"];
        for (const char* name : {"matched", "passed", "failed"}) {
            const auto of = [&](const char* side) {
                return rule[side].is_null() ? "none" : rule[side][name].dump();
            };
            row[name] = of("active") + " -> " + of("canary");
        }
    }
    display::print_table(rows, {"rule", "matched", "passed", "failed"});
    for (const nlohmann::json& node : canary["missing_nodes"]) {
        std::cerr << node.get<std::string>() << " does not answer: what it counted is missing\n";
    }
    if (canary["manual"] == true) {
        std::cout << "End it with `causeway rules canary --promote` or `--withdraw`.\n";
    }
}

int steer_canary(const CanaryArguments& arguments) {
    const bool named = arguments.version != 0;
    const std::string url = arguments.api + kCanaryPath;
    nlohmann::json canary =
        arguments.withdraw
            ? ask_api("DELETE", named ? url + "?version=" + std::to_string(arguments.version) : url)
            : ask_api("GET", url);
    if (!canary.is_null() && arguments.promote) {
        if (canary["state"] != "running") {
            return print_error("no canary runs; `causeway rules canary` tells of the last");
        }
        if (named && canary["version"] != arguments.version) {
            std::cerr << "version " << canary["version"] << " is being tried, and not version "
                      << arguments.version << ", so nothing was done\n";
            return 2;
        }
        nlohmann::json body{{"version", canary["version"]}};
        if (!basis_of(ask_api("GET", arguments.api + "/v1/rules")).empty()) {
            body.update({{"base", canary["base"]}, {"base_canary", canary["version"]}});
        }
        const auto answer = queue_cli::send_confirming("POST", arguments.api + "/v1/rules/activate",
                                                       body.dump(), arguments.yes);
        if (!answer || !good(*answer)) {
            return answer ? 2 : answer.error();
        }
        canary.update({{"state", "promoted"}, {"reason", ""}});
        canary.erase("rules");
    }
    if (canary.is_null() || arguments.json) {
        return print_answer(canary);
    }
    print_canary(canary);
    return 0;
}

}  // namespace

void add_canary_options(CLI::App& apply, CanaryOptions& options) {
    CLI::Option* share =
        apply
            .add_option("--canary", options.share,
                        "First try them on this share of the clients, as 5%")
            ->check([](const std::string& text) {
                return percent_of(text) ? "" : "a share is written as 5%, from 0.01% to 100%";
            });
    apply.add_option("--for", options.time, "How long the canary must do well [5m]")
        ->needs(share)
        ->check([](const std::string& text) {
            return display::seconds_of(text).value_or(0) != 0
                       ? ""
                       : "a time is written as 90s, 5m or 1h";
        });
    apply.add_option("--min-messages", options.min_messages, "And for how many messages [100]")
        ->needs(share);
    apply.add_flag("--manual", options.manual, "Leave the canary's end to `causeway rules canary`")
        ->needs(share);
}

nlohmann::json canary_wishes(const CanaryOptions& options) {
    return {{"percent", percent_of(options.share).value_or(0)},
            {"for_s", display::seconds_of(options.time).value_or(0)},
            {"min_messages", options.min_messages},
            {"manual", options.manual}};
}

int follow_canary(const std::string& api, std::uint64_t version) {
    constexpr std::chrono::milliseconds kRound{500};
    constexpr unsigned kRoundsOfLine = 60;
    for (unsigned round = 0;; ++round, std::this_thread::sleep_for(kRound)) {
        const nlohmann::json canary = ask_api("GET", api + kCanaryPath);
        if (canary.is_null()) {
            return print_error(
                "the canary goes on without this command; `causeway rules canary` tells how");
        }
        if (canary["version"] > version) {
            std::cerr << "another canary has begun meanwhile; `causeway rules versions` tells what "
                         "is active\n";
            return 1;
        }
        if (canary["version"] != version) {
            continue;  // This node does not know of it yet.
        }
        if (canary["state"] != "running" || canary["manual"] == true) {
            print_canary(canary);
            return canary["state"] == "withdrawn" ? 1 : 0;
        }
        if (round % kRoundsOfLine == 0) {
            print_canary_line(canary);
        }
    }
}

void add_rules_canary_command(CLI::App& rules, int& exit_code) {
    auto arguments = std::make_shared<CanaryArguments>();
    CLI::App* command = rules.add_subcommand(
        "canary", "How the version that is tried on a share of the clients does; end its trial");
    add_api(command, arguments->api, arguments->json);
    CLI::Option* promote =
        command->add_flag("--promote", arguments->promote, "Activate it for all now");
    command->add_flag("-y,--yes", arguments->yes, "Do not ask if that deletes something at once")
        ->needs(promote);
    command->add_flag("--withdraw", arguments->withdraw, "Go back to the active version")
        ->excludes(promote);
    command->add_option("VERSION", arguments->version,
                        "Promote or withdraw only if this version is the one being tried");
    command->callback([arguments, &exit_code] { exit_code = steer_canary(*arguments); });
}

}  // namespace causeway::root
