// `causeway rules backfill`: one rule runs over the records of a stream.
#include <chrono>
#include <iostream>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <thread>

#include <CLI/CLI.hpp>

#include "gateway/program/cli/shared/api_json.h"
#include "gateway/program/cli/shared/commands.h"
#include "gateway/program/cli/shared/display.h"
#include "gateway/program/cli/shared/subcommands.h"

namespace causeway::root {
namespace {

struct BackfillArguments {
    std::string api = kDefaultApi;
    std::string rule;
    std::string stream;
    std::string id;
    std::map<std::string, std::optional<std::uint64_t>> numbers;  // by their keys in the request
    bool all = false;
    bool wait = false;
    bool json = false;

    [[nodiscard]] std::string url() const { return api + "/v1/rules/backfills"; }
};

std::string backfill_progress(const nlohmann::json& job) {
    const std::uint64_t offsets = job["offsets"];
    const std::uint64_t passed = job["passed"];
    return std::to_string(passed >= offsets ? 100 : 100 * passed / offsets) + " % of " +
           std::to_string(offsets);
}

std::string backfill_line(const nlohmann::json& job) {
    std::string line = "backfill " + display::cell(job, "id") + ": " + display::cell(job, "state") +
                       ", " + backfill_progress(job) + ", " + job["fired"].dump() + " fired";
    for (const char* count : {"ignored", "failed", "unfit", "missed"}) {
        line += job[count] == 0 ? "" : ", " + job[count].dump() + " " + count;
    }
    return job.contains("reason") ? line + ": " + display::cell(job, "reason") : line;
}

// A change of leader or a restart of the node does not end the wait.
nlohmann::json await_backfill(const BackfillArguments& arguments, nlohmann::json job) {
    constexpr int kSilenceMax = 60;
    const std::string url = arguments.url() + "/" + escape_url(job["id"]);
    std::string shown;
    for (int silence = 0; job["state"] == "running" || job["state"] == "waiting";) {
        if (!arguments.json && shown != backfill_line(job)) {
            shown = backfill_line(job);
            std::cout << shown << "\n" << std::flush;
        }
        std::this_thread::sleep_for(std::chrono::seconds(1));
        const HttpAnswer answer = send_request("GET", url);
        silence = answer.error.empty() && answer.status != 503 ? 0 : silence + 1;
        if (silence == 0 || silence == kSilenceMax) {
            job = json_or_null(answer);
            if (job.is_null()) {
                return {};
            }
        }
    }
    return job;
}

int tell_backfill(const BackfillArguments& arguments, nlohmann::json job) {
    if (arguments.wait && !job.is_null()) {
        job = await_backfill(arguments, std::move(job));
    }
    if (job.is_null()) {
        return 2;
    }
    if (arguments.json) {
        print_answer(job);
    } else {
        std::cout << backfill_line(job) << "\n";
    }
    return arguments.wait && job["state"] != "done" ? 1 : 0;
}

int start_backfill(const BackfillArguments& arguments) {
    nlohmann::json body{{"rule", arguments.rule}, {"stream", arguments.stream}};
    for (const auto& [key, number] : arguments.numbers) {
        if (number) {
            body[key] = *number;
        }
    }
    if (!arguments.all && !body.contains("since_ms") && !body.contains("from")) {
        throw CLI::RequiredError("--since, --from or --all");
    }
    const std::string text = body.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
    return tell_backfill(arguments, ask_api("POST", arguments.url(), text));
}

int list_backfills(const BackfillArguments& arguments) {
    nlohmann::json all = ask_api("GET", arguments.url());
    if (all.is_null() || arguments.json) {
        return print_answer(all);
    }
    for (nlohmann::json& job : all["backfills"]) {
        job["progress"] = backfill_progress(job);
    }
    if (all["backfills"].empty()) {
        std::cout << "there are no backfills\n";
    } else {
        display::print_table(all["backfills"], {"id", "rule", "stream", "state", "progress",
                                                "fired", "failed", "missed", "started_at_ms"});
    }
    for (const nlohmann::json& set : all["missing_sets"]) {
        std::cerr << "set " << set << " does not answer: its backfills are missing\n";
    }
    return 0;
}

void add_backfill_range(CLI::App& start, BackfillArguments& arguments) {
    auto& numbers = arguments.numbers;
    start.add_option("RULE", arguments.rule, "The id of an active rule")->required();
    start.add_option("--stream", arguments.stream, "A stream of messages as they came")->required();
    CLI::Option* all = start.add_flag("--all", arguments.all, "From the oldest record");
    add_time_option(start, "--since", numbers["since_ms"],
                    "From then: 24h, or 2026-03-01T12:00:00Z")
        ->excludes(all);
    add_time_option(start, "--until", numbers["until_ms"], "Only before then");
    start.add_option("--partition", numbers["partition"], "Only this partition");
    start.add_option("--from", numbers["from"], "From this offset")->excludes(all);
    start.add_option("--to", numbers["to"], "Only before this offset");
    start.add_option("--rate", numbers["rate"], "Records a second [1000]");
}

}  // namespace

void add_rules_backfill_commands(CLI::App& rules, int& exit_code) {
    auto arguments = std::make_shared<BackfillArguments>();
    CLI::App* family =
        rules.add_subcommand("backfill", "Run one rule once for each past record of a stream");
    family->require_subcommand(1);
    family->footer(
        "Example:\n  causeway rules backfill start hot --stream plant --since 24h --wait");
    const Subcommands<BackfillArguments> verbs{family, arguments, &exit_code};
    const auto by_id = [](const char* method, const char* tail) {
        return [method, tail](const BackfillArguments& given) {
            return tell_backfill(given,
                                 ask_api(method, given.url() + "/" + escape_url(given.id) + tail));
        };
    };
    CLI::App* start =
        verbs.add_client("start", "Begin one, which the hub then sees through", start_backfill);
    add_backfill_range(*start, *arguments);
    verbs.add_client("list", "Those that run, and the last that have ended", list_backfills);
    CLI::App* show = verbs.add_client("show", "How far one has come", by_id("GET", ""));
    CLI::App* resume =
        verbs.add_client("resume", "Go on with a rule that has changed", by_id("POST", "/resume"));
    CLI::App* cancel = verbs.add_client("cancel", "End one where it is", by_id("DELETE", ""));
    for (CLI::App* command : {show, resume, cancel}) {
        command->add_option("ID", arguments->id, "The backfill's id")->required();
    }
    for (CLI::App* command : {start, show, resume}) {
        command->add_flag("--wait", arguments->wait,
                          "Show progress until it ends or pauses; exit code 1 unless it is done");
    }
}

}  // namespace causeway::root
