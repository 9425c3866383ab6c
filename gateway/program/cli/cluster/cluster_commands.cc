// `causeway cluster`: what a cluster does and what an operator asks of it, by the HTTP API of any
// of its nodes (docs/operate/cluster.md). Only `join` speaks to the nodes themselves.
#include <algorithm>
#include <chrono>
#include <cmath>
#include <cstdio>
#include <functional>
#include <iostream>
#include <map>
#include <memory>
#include <thread>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "gateway/program/cli/cluster/upgrade_plan.h"
#include "gateway/program/cli/shared/api_json.h"
#include "gateway/program/cli/shared/api_url.h"
#include "gateway/program/cli/shared/commands.h"
#include "gateway/program/cli/shared/display.h"
#include "gateway/program/cli/shared/http_client.h"
#include "gateway/program/cli/shared/subcommands.h"
#include "gateway/program/cli/shared/table.h"
#include "gateway/program/config/config_paths.h"
#include "gateway/program/serve/cluster/joining.h"

namespace causeway::root {
namespace {

using Json = nlohmann::json;

constexpr auto kLookAgain = std::chrono::milliseconds(200);
constexpr std::uint32_t kTransferWaitS = 10;

struct ClusterArguments {
    std::string api = "http://127.0.0.1:8080";
    std::string node;
    std::string address;
    std::string config;
    std::uint32_t set = 0;
    std::uint32_t wait_s = 600;
    bool undo = false;
    bool json = false;
};

Json view_of(const ClusterArguments& arguments) {
    return ask_api("GET", arguments.api + "/v1/cluster");
}

// False: stderr says why it was not taken.
bool post_change(const ClusterArguments& arguments, const char* verb, const Json& body) {
    return !ask_api("POST", arguments.api + "/v1/cluster/" + verb, body.dump()).is_null();
}

std::string name_of(const Json& view, const Json& id) {
    const Json* node = find_node(view, id.dump());
    return node == nullptr ? "node " + id.dump() : (*node)["name"].get<std::string>();
}

// --- status ------------------------------------------------------------------------------------

void print_nodes(const Json& view) {
    std::vector<TableRow> rows{
        {"ID", "NODE", "ADDRESS", "ROLES", "STATE", "VERSION", "REPLICAS", "LEADS", "LEVEL"}};
    for (const Json& node : view["nodes"]) {
        const std::string roles = display::joined(node["roles"], ",");
        const bool alive = node["alive"].get<bool>();
        const char* state = !alive                          ? "silent"
                            : node.value("leaving", false)  ? "leaving"
                            : node["draining"].get<bool>()  ? "draining"
                            : node.value("disk_low", false) ? "disk low"
                                                            : "alive";
        const std::string address = node.value("has_links", true) ? node.value("address", "") : "-";
        rows.push_back({node["id"].dump(), node["name"], address, roles, state,
                        node.value("version", "-"), node["replicas"].dump(), node["leads"].dump(),
                        node.contains("level") ? node["level"].dump() : "-"});
    }
    print_list(rows, {"%-4 %-16 %-22 %-13 %-9 %-10 %8 %6 %6"});
}

std::string replica_text(const Json& view, const Json& replica) {
    std::string text = name_of(view, replica["node"]);
    if (replica["role"] == "learner") {
        text += " (learner)";
    }
    if (replica.contains("alive") && !replica["alive"].get<bool>()) {
        return text + " gone";
    }
    const std::uint64_t lag = replica.value("lag", std::uint64_t{0});
    return lag == 0 ? text : text + " -" + std::to_string(lag);
}

void print_sets(const Json& view) {
    std::vector<TableRow> rows{{"SET", "LEADER", "TERM", "ENTRIES", "REPLICAS (entries behind)"}};
    for (const Json& set : view["sets"]) {
        const bool control = set["set"] == 0;
        std::string replicas;
        for (const Json& replica : set["replicas"]) {
            replicas += (replicas.empty() ? "" : ", ") + replica_text(view, replica);
        }
        rows.push_back({control ? "control" : set["set"].dump(),
                        set["leader"] == 0 ? "-" : name_of(view, set["leader"]),
                        std::to_string(set.value("term", 0ULL)),
                        std::to_string(set.value("commit_index", 0ULL)), replicas});
    }
    std::cout << "\n";
    print_list(rows, {"%-8 %-16 %8 %12  %"});
}

// A table of its own, because scripts may count on the columns of the one above.
void print_shares(const Json& view) {
    std::vector<TableRow> rows{{"DATA", "SLOTS", "LOAD", "SIZE"}};
    for (const Json& set : view["sets"]) {
        if (!set.contains("slots")) {
            continue;
        }
        const bool measured = set.contains("load");
        rows.push_back(
            {"set " + set["set"].dump(),
             set.contains("mirror_of") ? "mirror of set " + set["mirror_of"].dump()
                                       : set["slots"].dump(),
             measured ? std::to_string(std::lround(100 * set["load"].get<double>())) + " %" : "-",
             measured ? display::size_text(set["bytes"]) : "-"});
    }
    if (rows.size() > 1) {
        std::cout << "\n";
        print_list(rows, {"%-8 %-16 %8 %12"});
    }
}

// A zone is unknown until its node has reported it and the control group has recorded it.
bool awaits_zones(const Json& view) {
    const auto is_recording = [](const Json& line) {
        return line.get<std::string>().starts_with("the zone of ");
    };
    const auto may_have_one = [](const Json& node) {
        return !node.contains("zone") && !node.value("alive", true);
    };
    return std::any_of(view["under_way"].begin(), view["under_way"].end(), is_recording) ||
           std::any_of(view["nodes"].begin(), view["nodes"].end(), may_have_one);
}

void print_survival(const Json& view) {
    std::vector<TableRow> rows{{"ZONE", "NODES", "IF IT IS LOST"}};
    std::map<std::string, std::string> nodes_of;
    for (const Json& node : view["nodes"]) {
        std::string& names = nodes_of[node.value("zone", "")];
        names += (names.empty() ? "" : ",") + node["name"].get<std::string>();
    }
    for (const Json& zone : view["survives"]["zones"]) {
        std::string lost;
        for (const Json& set : zone["lost_sets"]) {
            lost += (lost.empty() ? "no majority in: " : ", ") +
                    (set == 0 ? "the control group" : "set " + set.dump());
        }
        rows.push_back(
            {zone["zone"], nodes_of[zone["zone"]], lost.empty() ? "the cluster goes on" : lost});
    }
    if (rows.size() > 1 && nodes_of.contains("")) {
        rows.push_back(
            {"-", nodes_of[""],
             awaits_zones(view) ? "not known yet" : "not known: give these nodes a node.zone"});
    }
    if (rows.size() > 1) {
        std::cout << "\n";
        print_list(rows, {"%-16 %-24 %"});
    }
    const std::uint64_t nodes = view["survives"]["nodes"];
    std::cout << (nodes == 0 ? "\nThe cluster has no node to spare: the loss of one can stop it."
                             : "\nThe cluster survives the loss of any " +
                                   (nodes == 1 ? "one node." : std::to_string(nodes) + " nodes."))
              << "\n";
}

int status(const ClusterArguments& arguments) {
    const Json view = view_of(arguments);
    if (view.is_null()) {
        return 2;
    }
    const bool healthy = view["healthy"].get<bool>();
    if (arguments.json) {
        std::cout << view.dump(2) << "\n";
        return healthy ? 0 : 1;
    }
    print_nodes(view);
    print_sets(view);
    print_shares(view);
    print_survival(view);
    if (const std::string level = level_text(view); !level.empty()) {
        std::cout << "\n" << level;
    }
    for (const auto& [key, title] :
         {std::pair{"under_way", "Under way"}, {"problems", "Problems"}}) {
        if (!view[key].empty()) {
            std::cout << "\n" << title << ":\n";
        }
        display::print_lines(view[key], "  ");
    }
    return healthy ? 0 : 1;
}

// --- changes -----------------------------------------------------------------------------------

// Asks until `is_done` says yes, or the time is over.
bool wait(const ClusterArguments& arguments, std::uint32_t seconds,
          const std::function<bool(const Json&)>& is_done) {
    const auto until = std::chrono::steady_clock::now() + std::chrono::seconds(seconds);
    for (;;) {
        const Json view = view_of(arguments);
        if (!view.is_null() && is_done(view)) {
            return true;
        }
        if (std::chrono::steady_clock::now() >= until) {
            return false;
        }
        std::this_thread::sleep_for(kLookAgain);
    }
}

int transfer(const ClusterArguments& arguments) {
    if (!post_change(arguments, "transfer", {{"set", arguments.set}, {"node", arguments.node}})) {
        return 2;
    }
    std::string why =
        "it declined for a passing reason, or has no time on which the clocks "
        "agree: look at `causeway alarm list`, and try again";
    const bool done = wait(arguments, kTransferWaitS, [&](const Json& view) {
        const Json* node = find_node(view, arguments.node);
        for (const Json& set : view["sets"]) {
            if (set["set"] != arguments.set || node == nullptr) {
                continue;
            }
            for (const Json& replica : set["replicas"]) {
                why =
                    replica["node"] == (*node)["id"] ? replica.value("against_leading", why) : why;
            }
            return set["leader"] == (*node)["id"];
        }
        return false;
    });
    std::cout << "set " << arguments.set
              << (done ? " is led by " : ": the handover did not happen; it is not led by ")
              << arguments.node << (done ? "" : ", because " + why) << "\n";
    return done ? 0 : 1;
}

// Effect: the node is to hold nothing. 0: and holds nothing now.
int empty_node(const ClusterArguments& arguments) {
    if (!post_change(arguments, "drain", {{"node", arguments.node}, {"draining", true}})) {
        return 2;
    }
    std::string told;
    const bool done = wait(arguments, arguments.wait_s, [&](const Json& view) {
        const Json* node = find_node(view, arguments.node);
        if (node == nullptr || (*node)["replicas"] == 0) {
            return true;
        }
        const std::string now = std::to_string((*node)["replicas"].get<std::uint64_t>());
        if (now != std::exchange(told, now)) {
            std::cout << arguments.node << " holds " << now << " replicas" << std::endl;
        }
        return false;
    });
    if (!done) {
        std::cerr << arguments.node << " still holds replicas after " << arguments.wait_s
                  << " s; the cluster goes on; causeway cluster status says what it waits for\n";
    }
    return done ? 0 : 1;
}

int drain(const ClusterArguments& arguments) {
    if (arguments.undo) {
        const Json body{{"node", arguments.node}, {"draining", false}};
        const bool done = post_change(arguments, "drain", body);
        std::cout << (done ? arguments.node + " may hold replicas again\n" : "");
        return done ? 0 : 2;
    }
    const int code = empty_node(arguments);
    if (code == 0) {
        std::cout << arguments.node << " holds nothing now\n";
    }
    return code;
}

int remove(const ClusterArguments& arguments) {
    if (const int code = empty_node(arguments); code != 0) {
        return code;
    }
    if (!post_change(arguments, "remove", {{"node", arguments.node}})) {
        return 2;
    }
    std::cout << arguments.node << " is no member any more; its data directory is of no use\n";
    return 0;
}

int move_address(const ClusterArguments& arguments) {
    if (!post_change(arguments, "move-address",
                     {{"node", arguments.node}, {"address", arguments.address}})) {
        return 2;
    }
    std::cout << "the other nodes look for " << arguments.node << " at " << arguments.address
              << " when they have no link to it; its own configuration has to say the same "
                 "address\n";
    return 0;
}

int repair(const ClusterArguments& arguments) {
    const Json view = view_of(arguments);
    if (view.is_null()) {
        return 2;
    }
    const Json* node = find_node(view, arguments.node);
    if (node == nullptr) {
        return print_error("there is no node " + arguments.node);
    }
    if ((*node)["alive"].get<bool>()) {
        return print_error(
            arguments.node +
            " is alive, so there is nothing to give up; to move its replicas away: causeway "
            "cluster drain " +
            arguments.node);
    }
    if (const int code = remove(arguments); code != 0) {
        return code;
    }
    std::cout << "On the machine of " << arguments.node
              << ", with an empty data directory:\n"
                 "  causeway cluster join --config FILE\n"
                 "  causeway serve --config FILE\n"
                 "It gets another number and its replicas from the others.\n";
    return 0;
}

// --- join --------------------------------------------------------------------------------------

int join(const ClusterArguments& arguments) {
    const auto config = load_config({arguments.config, "", ""});
    if (!config) {
        return print_error(config.error());
    }
    for (const std::string& line : config->warnings) {
        std::cerr << line << "\n";
    }
    const node::NodeOptions& own = config->node;
    if ((own.seeds.empty() && own.members.size() < 2) || own.port == 0) {
        std::cerr << arguments.config << (arguments.config.empty() ? "" : ": ")
                  << "cluster.seeds: to join, the address of a member and "
                     "cluster.address are needed\n";
        return 2;
    }
    const auto options = join_options(*config);
    if (!options) {
        return print_error(options.error());
    }
    io::Loop loop;
    const auto id = node::join(loop, *options);
    if (!id) {
        std::cerr << "not joined: " << id.error().message << "\n";
        return 1;
    }
    std::cout << config->node.name << " is node " << id->value() << " of cluster " << own.cluster
              << "; start it: causeway serve" << (arguments.config.empty() ? "" : " --config ")
              << arguments.config << "\n";
    return 0;
}

CLI::App* add_for_any_node(const Subcommands<ClusterArguments>& verbs, const char* name,
                           const char* help, int (*run)(const ClusterArguments&)) {
    CLI::App* command = verbs.add(name, help, run);
    add_api_option(*command, verbs.arguments->api, "The HTTP API of any node");
    return command;
}

CLI::App* add_node_command(const Subcommands<ClusterArguments>& verbs, const char* name,
                           const char* help, int (*run)(const ClusterArguments&)) {
    CLI::App* command = add_for_any_node(verbs, name, help, run);
    command->add_option("NODE", verbs.arguments->node, "Name or number of the node")->required();
    command->add_option("--wait", verbs.arguments->wait_s,
                        "Seconds to wait until it is done [600]");
    return command;
}

}  // namespace

void add_cluster_commands(CLI::App& app, int& exit_code) {
    auto arguments = std::make_shared<ClusterArguments>();
    CLI::App* cluster = app.add_subcommand("cluster", "See and change who belongs to a cluster");
    cluster->require_subcommand(1);
    cluster->footer(
        "Examples:\n"
        "  causeway cluster status --api http://10.0.0.1:8080\n"
        "  causeway cluster grow --sets 8 --plan\n"
        "  causeway cluster transfer 2 n3\n"
        "  causeway cluster join --config /etc/causeway.json\n"
        "  causeway cluster drain n1 && causeway cluster remove n1\n"
        "  causeway cluster move-address n3 10.0.1.3:7000\n"
        "Exit code: 0 done (status: all is well), 1 not done in time or refused (status: something "
        "is not well), 2 the request failed.");
    const Subcommands<ClusterArguments> verbs{cluster, arguments, &exit_code};
    CLI::App* showing =
        add_for_any_node(verbs, "status", "Nodes, sets, leaders, what is under way", status);
    showing->add_flag("--json", arguments->json, "Print JSON");
    CLI::App* moving =
        add_for_any_node(verbs, "transfer", "Hand the leadership of a set over", transfer);
    moving->add_option("SET", arguments->set, "Number of the set; 0: the control group")
        ->required();
    moving->add_option("NODE", arguments->node, "Name or number of a node with a replica")
        ->required();
    CLI::App* readdressing = add_for_any_node(
        verbs, "move-address", "Say where a node is that the others do not find", move_address);
    readdressing->add_option("NODE", arguments->node, "Name or number of the node")->required();
    readdressing->add_option("ADDRESS", arguments->address, "ADDRESS:PORT for the other nodes")
        ->required();
    CLI::App* joining = verbs.add("join", "Make this machine's node a member", join);
    joining->add_option("--config", arguments->config, "The configuration it will serve with")
        ->required(!has_config_variables());
    add_node_command(verbs, "drain", "Move everything a node holds to others", drain)
        ->add_flag("--undo", arguments->undo, "It may hold replicas again");
    add_node_command(verbs, "remove", "Drain a node and take it out of the cluster", remove);
    add_node_command(verbs, "repair",
                     "Give up a dead node's replicas, so that it can join again, empty", repair);
    add_growth_commands(*cluster, exit_code);
    add_spread_command(*cluster, exit_code);
    add_rebalance_command(*cluster, exit_code);
    add_recover_commands(*cluster, exit_code);
    add_refill_command(*cluster, exit_code);
    add_upgrade_commands(*cluster, exit_code);
}

}  // namespace causeway::root
