// `causeway status`: whether all is well, on one screen (docs/operate/operating.md).
#include <array>
#include <iostream>
#include <memory>
#include <thread>
#include <vector>

#include <CLI/CLI.hpp>

#include "gateway/program/cli/shared/api_json.h"
#include "gateway/program/cli/shared/commands.h"
#include "gateway/program/cli/shared/display.h"
#include "gateway/program/cli/shared/subcommands.h"
#include "gateway/program/cli/shared/table.h"
#include "gateway/program/cli/shared/terminal.h"
#include "gateway/program/cli/watch/status_report.h"

namespace causeway::root {
namespace {

struct HubStatusArguments {
    std::string api = kDefaultApi;
    bool json = false;
};

// Asks for all paths at once, because each may wait for nodes that do not answer.
void ask_for_status(const std::string& api, nlohmann::json& answers) {
    std::array<HttpAnswer, kStatusOtherPaths.size()> got;
    std::vector<std::thread> threads;
    threads.reserve(got.size());
    for (std::size_t i = 0; i < got.size(); ++i) {
        threads.emplace_back([&, i] { got[i] = send_request("GET", api + kStatusOtherPaths[i]); });
    }
    for (std::thread& thread : threads) {
        thread.join();
    }
    for (std::size_t i = 0; i < got.size(); ++i) {
        const auto body = nlohmann::json::parse(got[i].body, nullptr, false);
        // The status does not decide, since /healthz sends its usual body with 503.
        if (body.is_object() && !body.contains("error")) {
            answers[kStatusOtherPaths[i]] = body;
        } else if (got[i].status != 404) {
            answers[kStatusOtherPaths[i]] = !got[i].error.empty() ? got[i].error
                                            : body.is_object()
                                                ? display::cell(body, "error")
                                                : "HTTP " + std::to_string(got[i].status);
        }
    }
}

int print_hub_status(const HubStatusArguments& arguments) {
    const HttpAnswer first = send_request("GET", arguments.api + kStatusMainPath);
    const auto overview = good(first);
    if (!overview) {
        if (first.status == 403) {
            std::cerr << "`causeway status` needs the role read-only, operator or admin.\n";
        } else if (first.status == 0) {
            std::cerr << "No hub answers. --api or CAUSEWAY_API names another address.\n"
                         "For a hub that `causeway init DIR` has set up, run `. DIR/env` first.\n"
                         "In a cluster, any other node can answer instead.\n";
        }
        return 2;
    }
    nlohmann::json answers{{kStatusMainPath, nlohmann::json::parse(*overview)}};
    ask_for_status(arguments.api, answers);
    const nlohmann::json report = status_report(answers);
    const bool well = report.at("ok").get<bool>();
    if (arguments.json) {
        display::print_json(report);
        return well ? 0 : 1;
    }
    const std::string verdict =
        well ? "All is well."
             : "Not all is well: " + display::counted(report.at("problems").size(), "problem") +
                   " and " + display::counted(report.at("alarms").size(), "alarm") + ".";
    std::cout << Terminal(1).paint(verdict, well ? Colour::kGreen : Colour::kRed) << "\n\n"
              << status_text(report, terminal_columns());
    return well ? 0 : 1;
}

}  // namespace

void add_status_command(CLI::App& app, int& exit_code) {
    const Subcommands<HubStatusArguments> verbs{&app, std::make_shared<HubStatusArguments>(),
                                                &exit_code};
    verbs.add_client("status", "Whether all is well, and where to connect", print_hub_status)
        ->footer(
            "Examples:\n  causeway status\n  causeway status --json\n"
            "Exit code: 0 all is well, 1 there is a problem or an alarm, 2 the hub cannot be "
            "asked.");
}

}  // namespace causeway::root
