// `causeway cluster grow` and `causeway cluster replicas`: more sets and more replicas while the
// hub runs, by the HTTP API of any node (docs/operate/growing.md).
#include <chrono>
#include <iostream>
#include <memory>
#include <optional>
#include <thread>

#include <absl/strings/str_cat.h>
#include <CLI/CLI.hpp>

#include "gateway/program/cli/shared/api_json.h"
#include "gateway/program/cli/shared/api_url.h"
#include "gateway/program/cli/shared/commands.h"
#include "gateway/program/cli/shared/display.h"
#include "gateway/program/config/config_paths.h"

namespace causeway::root {
namespace {

using Json = nlohmann::json;

constexpr auto kGrowthLook = std::chrono::milliseconds(250);
constexpr auto kGrowthTell = std::chrono::seconds(2);
// A node that restarts is back within this.
constexpr auto kGrowthSilence = std::chrono::seconds(60);
// A node may know the answer to a request before its own copy of the control state has it.
constexpr auto kGrowthNews = std::chrono::seconds(5);

struct GrowthArguments {
    std::string api = kDefaultApi;
    std::string config{};
    std::uint32_t sets = 0;
    std::uint32_t replicas = 0;
    std::optional<std::uint32_t> mib_per_s{};
    std::uint32_t wait_s = 0;  // 0: until it is done
    bool plan = false;
    bool cancel = false;
    bool status = false;
    bool no_wait = false;
    bool json = false;

    [[nodiscard]] std::string url() const { return api + "/v1/cluster/grow"; }
};

std::string growth_plan_text(const Json& plan) {
    if (plan.at("splits").empty()) {
        return "no set needs to split\n";
    }
    std::string text;
    for (const Json& split : plan.at("splits")) {
        absl::StrAppend(&text, "set ", split.at("parent").dump(), " gives ",
                        split.at("slots").dump(), " slots to set ", split.at("child").dump(),
                        ", which copies ", display::size_text(split.at("bytes")), "\n");
    }
    const std::uint64_t limit = plan.at("bytes_per_s");
    absl::StrAppend(&text, display::counted(plan.at("splits").size(), "split"), " will copy ",
                    display::size_text(plan.at("bytes")),
                    limit == 0 ? "" : " at up to " + display::size_text(limit) + "/s",
                    ", and should take ", display::duration_text(plan.at("seconds")),
                    plan.at("warnings").empty() ? "\n" : " once it can begin\n");
    for (const Json& warning : plan.at("warnings")) {
        absl::StrAppend(&text, "warning: ", warning.get<std::string>(), "\n");
    }
    return text;
}

std::string growth_text(const Json& state) {
    std::string text = state.at("summary");
    if (state.value("blocked", false)) {
        absl::StrAppend(&text, " (", display::size_text(state.at("left_bytes")),
                        " are left, and nothing is copied until then)");
    } else if (state.at("growing") == true && state.at("left_bytes") != 0) {
        absl::StrAppend(&text, " (", display::size_text(state.at("left_bytes")), " and about ",
                        display::duration_text(state.at("left_s")), " are left)");
    }
    const std::string gave_up = state.at("gave_up");
    return gave_up.empty() ? text : text + "; the last try was given up: " + gave_up;
}

int show_growth(const GrowthArguments& arguments) {
    const auto state = json_or_exit_code(send_request("GET", arguments.url()));
    if (!state) {
        return state.error();
    }
    if (arguments.json) {
        print_answer(*state);
    } else {
        std::cout << growth_text(*state) << "\n";
        display::print_lines(state->at("advice"), "");
    }
    return state->at("failed") == true ? 1 : 0;
}

// Prints the progress until growth has ended, and returns the last state.
tl::expected<Json, int> follow_growth(const GrowthArguments& arguments) {
    HttpClient client;
    const auto begun = std::chrono::steady_clock::now();
    auto heard_at = begun;
    auto told_at = begun;
    std::string told;
    for (;; std::this_thread::sleep_for(kGrowthLook)) {
        const HttpAnswer answer = client.request("GET", arguments.url());
        const auto now = std::chrono::steady_clock::now();
        const bool away = !answer.error.empty() || answer.status >= 500;
        if (!away || now > heard_at + kGrowthSilence) {
            auto state = json_or_exit_code(answer);
            if (!state || (state->at("growing") == false &&
                           (state->at("sets") >= arguments.sets || now > begun + kGrowthNews))) {
                return state;
            }
            heard_at = now;
            if (!arguments.json && state->at("growing") == true && now > told_at + kGrowthTell &&
                growth_text(*state) != told) {
                told = growth_text(*state);
                told_at = now;
                std::cout << told << '\n' << std::flush;
            }
        }
        if (arguments.wait_s != 0 && now > begun + std::chrono::seconds(arguments.wait_s)) {
            std::cerr << "It is not done after " << arguments.wait_s << " s.\n";
            return tl::unexpected(1);
        }
    }
}

int change_growth(const GrowthArguments& arguments, const std::string& url, const Json& body) {
    const auto answer = json_or_exit_code(send_request("POST", url, body.dump()));
    if (!answer) {
        return answer.error();
    }
    if (!arguments.json) {
        std::cout << answer->at("done").get<std::string>() << '\n' << std::flush;
    }
    if (arguments.no_wait) {
        return arguments.json ? print_answer(*answer) : 0;
    }
    const auto state = follow_growth(arguments);
    if (!state) {
        std::cerr << "The hub goes on by itself: see `causeway cluster grow --status`.\n";
        return state.error();
    }
    std::cout << (arguments.json ? state->dump(2) : growth_text(*state)) << "\n";
    return state->at("sets") >= arguments.sets ? 0 : 1;
}

int split_sets(const GrowthArguments& arguments) {
    Json body{{"sets", arguments.sets}};
    std::string url = absl::StrCat(arguments.url(), "/plan?sets=", arguments.sets);
    if (arguments.mib_per_s) {
        body["bytes_per_s"] = std::uint64_t{*arguments.mib_per_s} << 20U;
        url += "&bytes_per_s=" + body["bytes_per_s"].dump();
    }
    const auto plan = json_or_exit_code(send_request("GET", url));
    if (!plan) {
        return plan.error();
    }
    if (arguments.plan) {
        std::cout << (arguments.json ? plan->dump(2)
                                     : growth_plan_text(*plan) + "nothing was changed")
                  << "\n";
        return 0;
    }
    std::cout << (arguments.json ? "" : growth_plan_text(*plan));
    return change_growth(arguments, arguments.url(), body);
}

int run_grow(const GrowthArguments& arguments) {
    if (arguments.sets != 0) {
        return split_sets(arguments);
    }
    if (arguments.cancel) {
        return change_growth(arguments, arguments.url() + "/cancel", Json::object());
    }
    // Variables of the configuration stand for --config, unless an option speaks of a running hub.
    const bool asks = arguments.status || arguments.json ||
                      arguments.api != api_url(api_of_environment()).value_or(kDefaultApi);
    if (!arguments.config.empty() || (has_config_variables() && !asks)) {
        return grow_into_cluster(arguments.config);
    }
    return show_growth(arguments);
}

void add_grow_options(CLI::App& command, GrowthArguments& arguments) {
    add_api(&command, arguments.api, arguments.json);
    CLI::Option* sets =
        command.add_option("--sets", arguments.sets, "Split sets until there are so many in all")
            ->check([](const std::string& given) -> std::string {
                // CLI11 reads 010 as 8, and sets never merge.
                return given.starts_with('0') ? "write a number from 1 without a leading 0" : "";
            })
            ->check(CLI::Range(1U, control::kSetsMax));
    command
        .add_flag("--plan", arguments.plan,
                  "Only say what would be copied, and how long that takes")
        ->needs(sets);
    command
        .add_option("--mb-per-s", arguments.mib_per_s,
                    "MiB a second for each copy; 0: no limit [50]")
        ->check(CLI::Range(0, 1 << 20))
        ->needs(sets);
    CLI::Option* cancel = command
                              .add_flag("--cancel", arguments.cancel,
                                        "Stop growing, and keep the sets that there are")
                              ->excludes(sets);
    CLI::Option* status =
        command
            .add_flag("--status", arguments.status, "Show how far growth is, as without options")
            ->excludes(sets, cancel);
    CLI::Option* no_wait =
        command.add_flag("--no-wait", arguments.no_wait, "Return once it is decided");
    command.add_option("--wait", arguments.wait_s, "Seconds to wait at most [until it is done]")
        ->check(CLI::Range(1, 31'536'000))
        ->excludes(no_wait);
    command
        .add_option("--config", arguments.config,
                    "Make the stopped hub of this configuration the first node of a cluster")
        ->excludes(sets, cancel, status);
}

}  // namespace

void add_growth_commands(CLI::App& cluster, int& exit_code) {
    auto arguments = std::make_shared<GrowthArguments>();
    CLI::App* growing = cluster.add_subcommand(
        "grow", "Split sets while the hub runs, or make a cluster of a hub that ran alone");
    add_grow_options(*growing, *arguments);
    growing->footer(
        "Examples:\n"
        "  causeway cluster grow --sets 8 --plan\n"
        "  causeway cluster grow --sets 8 --mb-per-s 20\n"
        "  causeway cluster grow --config n1.json\n"
        "Clients stay connected while sets split, and the hub goes on if this command is ended. "
        "Sets never merge. With --config the hub keeps all data, and the other nodes then come by "
        "`causeway cluster join`.");
    growing->callback([arguments, &exit_code] { exit_code = run_grow(*arguments); });

    CLI::App* raising = cluster.add_subcommand("replicas", "Give every set more replicas");
    add_api(raising, arguments->api, arguments->json);
    raising->add_option("COUNT", arguments->replicas, "3, 5 or 7; it never falls")->required();
    raising->footer(
        "It returns once that is decided. `causeway cluster status` shows the progress.");
    raising->callback([arguments, &exit_code] {
        arguments->no_wait = true;
        exit_code = change_growth(*arguments, arguments->api + "/v1/cluster/replicas",
                                  Json{{"replicas", arguments->replicas}});
    });
}

}  // namespace causeway::root
