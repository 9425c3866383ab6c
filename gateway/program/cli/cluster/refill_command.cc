// `causeway cluster refill`: a stopped node gives up its damaged sets, and gets them from the other
// nodes when it starts (docs/operate/refill.md).
#include <cstdlib>
#include <iostream>
#include <memory>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "gateway/admin/backup/refill.h"
#include "gateway/program/cli/shared/api_json.h"
#include "gateway/program/cli/shared/api_url.h"
#include "gateway/program/cli/shared/commands.h"
#include "gateway/program/cli/shared/http_client.h"
#include "gateway/program/config/config_paths.h"
#include "gateway/program/serve/process/program.h"

namespace causeway::root {
namespace {

struct RefillArguments {
    std::string config{};
    std::string api = "http://127.0.0.1:8080";
    std::vector<std::uint32_t> sets{};
};

// A leader has every entry that was acknowledged, and this node is not it: its data is locked.
Result<> check_served(const std::string& api, const node::NodeOptions& own, GroupId set) {
    const auto text = fetch(api, "/v1/cluster");
    if (!text) {
        return fail(text.error().message + "; name a node that runs with --api");
    }
    auto view = nlohmann::json::parse(*text, nullptr, false);
    bool member = false;
    if (view.is_object() && view["cluster"] == own.cluster) {
        for (auto& node : view["nodes"]) {
            member = member || (node["name"] == own.name && !node.value("alive", false));
        }
    }
    if (!member) {
        return fail(api + " is of no cluster " + own.cluster + " in which " + own.name +
                    " has stopped");
    }
    for (auto& one : view["sets"]) {
        int majority = 0;
        for (auto& replica : one["replicas"]) {
            if (replica["role"] != "learner") {
                majority += replica.value("alive", false) ? 1 : -1;
            }
        }
        if (one["set"] == set.value() && one["leader"] != 0 && majority > 0) {
            return {};
        }
    }
    return fail("the other nodes do not serve it; start them first, or restore a backup");
}

int refill_sets(const RefillArguments& arguments) {
    const auto config = load_config({arguments.config, "", ""});
    if (!config) {
        return print_error(config.error());
    }
    const auto failed = [](const std::string& line) {
        std::cerr << "not refilled: " << line << '\n';
        return 1;
    };
    backup::RefillOptions options;
    options.node = config->node;
    options.node.level = program_level();
    for (const std::uint32_t set : arguments.sets) {
        options.also.emplace_back(set);
    }
    options.served_elsewhere = [&](GroupId set) {
        return check_served(arguments.api, config->node, set);
    };
    options.fatal = [failed](const std::string& line) { std::_Exit(failed(line)); };
    const auto done = backup::refill(options);
    if (!done) {
        return failed(done.error().message);
    }
    if (done->given_up.empty() && !done->rewritten) {
        return failed("no damage was found; if the node's log names a set, give that with --set");
    }
    for (const auto& [set, why] : done->given_up) {
        std::cout << "set " << set.value() << " is given up on this node: " << why << "\n";
    }
    std::cout
        << (done->given_up.empty()
                ? "No set needed what was damaged, and it is gone. Start the node.\n"
                : "The other sets stay. Start the node, and it gets the rest from the others.\n");
    return 0;
}

}  // namespace

void add_refill_command(CLI::App& cluster, int& exit_code) {
    auto arguments = std::make_shared<RefillArguments>();
    CLI::App* command = cluster.add_subcommand(
        "refill", "Have the damaged sets of a stopped node refilled from the others");
    command->add_option("--config", arguments->config, "The configuration it serves with")
        ->required(!has_config_variables());
    add_api_option(*command, arguments->api, "The HTTP API of another node, which runs");
    command->add_option("--set", arguments->sets, "Also this set, even if its files are sound");
    command->footer(
        "Run this on the node's machine as the hub's user. It reads all sets, and gives up a "
        "damaged one only while the other nodes serve it. It needs room for a copy of the sound "
        "sets.");
    command->callback([arguments, &exit_code] { exit_code = refill_sets(*arguments); });
}

}  // namespace causeway::root
