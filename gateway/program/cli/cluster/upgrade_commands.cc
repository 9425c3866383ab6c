// `causeway cluster upgrade`: leads an operator through replacing the program node by node, and
// lets the level rise afterwards (docs/operate/operating.md, "Upgrade").
#include <algorithm>
#include <chrono>
#include <iostream>
#include <memory>
#include <thread>
#include <utility>

#include <CLI/CLI.hpp>

#include "gateway/program/cli/cluster/upgrade_plan.h"
#include "gateway/program/cli/shared/api_json.h"
#include "gateway/program/cli/shared/commands.h"
#include "gateway/program/serve/process/program.h"

namespace causeway::root {
namespace {

using Json = nlohmann::json;

struct UpgradeArguments {
    std::string api = kDefaultApi;
    std::string node;
    std::string version;
    std::uint32_t wait_s = 600;
    bool dry_run = false;
    bool json = false;
};

// Paces a loop that looks at the cluster, and tells on stderr what it waits for.
class Patience {
public:
    explicit Patience(std::uint32_t seconds) : seconds_(seconds) {}

    // False: the time is over.
    bool wait_for(const std::string& what) {
        const auto now = Clock::now();
        if (now - began_ >= std::chrono::seconds(seconds_)) {
            std::cerr << "not within " << seconds_ << " s: " << what << "\n";
            return false;
        }
        if (now - told_at_ >= std::chrono::seconds(2) && std::exchange(told_, what) != what) {
            told_at_ = now;
            std::cerr << "waiting: " << what << "\n";
        }
        std::this_thread::sleep_for(std::chrono::milliseconds(200));
        return true;
    }

private:
    using Clock = std::chrono::steady_clock;
    std::uint32_t seconds_;
    Clock::time_point began_ = Clock::now();
    Clock::time_point told_at_ = began_;
    std::string told_;
};

void print_plan(const UpgradeArguments& arguments, const Json& view, const std::string& version,
                const std::string& next, const StopPlan& plan) {
    std::vector<std::string> later = nodes_to_replace(view, version);
    std::erase(later, next);
    if (arguments.json) {
        std::cout << Json{{"version", version},
                          {"next", next.empty() ? Json() : Json(next)},
                          {"later", later},
                          {"interrupts", plan.interrupts}}
                         .dump(2)
                  << "\n";
        return;
    }
    if (next.empty()) {
        std::cout << "Every node runs " << version << ".\n" << level_text(view);
        return;
    }
    if (!plan.handovers.empty()) {
        std::cout << next << " is next. It would hand over " << plan.handovers.size()
                  << " of the leaderships first.\n";
    } else if (!plan.interrupts) {
        std::cout << next
                  << " can be stopped now: every set is at full strength, and it leads none.\n";
    }
    if (plan.interrupts) {
        std::cout
            << "While " << next
            << " is stopped, clients are not served: that would take three replicas of each set.\n";
    }
    if (arguments.node.empty()) {
        if (view.contains("level") && newest_version(view, version) != version) {
            std::cout << "Mind that " << version
                      << " is an older version: it starts only if it knows level "
                      << view.at("level") << ". A finished upgrade cannot be taken back.\n";
        }
        std::cout << "Stop " << next << ", install version " << version
                  << ", start it, and run this command again.\n";
        for (const std::string& name : later) {
            std::cout << (name == later.front() ? "After it: " : ", ") << name
                      << (name == later.back() ? ".\n" : "");
        }
    }
}

// False: the request failed, and asking again later will not help.
bool post_or_defer(const std::string& url, const Json& body) {
    const HttpAnswer answer = send_request("POST", url, body.dump());
    return answer.status == 409 || answer.status == 503 || good(answer);
}

bool ask_for_handovers(const std::string& api, const StopPlan& plan) {
    return std::all_of(plan.handovers.begin(), plan.handovers.end(), [&api](const Handover& one) {
        return post_or_defer(api + "/v1/cluster/transfer", {{"set", one.set}, {"node", one.to}});
    });
}

int plan_upgrade(const UpgradeArguments& arguments) {
    Patience patience(arguments.wait_s);
    std::string next;
    for (;;) {
        const Json view = ask_api("GET", arguments.api + "/v1/cluster");
        if (view.is_null()) {
            return 2;
        }
        const std::string version =
            arguments.version.empty() ? newest_version(view, program_version()) : arguments.version;
        const std::vector<std::string> left = nodes_to_replace(view, version);
        if (!arguments.node.empty()) {
            const Json* named = find_node(view, arguments.node);
            if (named == nullptr) {
                return print_error("there is no node " + arguments.node +
                                   ": causeway cluster status lists them");
            }
            next = named->at("name").get<std::string>();
        } else if (std::find(left.begin(), left.end(), next) == left.end()) {
            next = left.empty() ? "" : left.front();
        }
        const StopPlan plan = plan_stop(view, next, version);
        if (plan.waits_for.empty() && (plan.handovers.empty() || arguments.dry_run)) {
            print_plan(arguments, view, version, next, plan);
            return 0;
        }
        if (plan.waits_for.empty() && !ask_for_handovers(arguments.api, plan)) {
            return 2;
        }
        if (!patience.wait_for(plan.waits_for.empty() ? next + " hands its leaderships over"
                                                      : plan.waits_for.front())) {
            return 1;
        }
    }
}

bool is_finished(const Json& view) {
    const Json& sets = view.at("sets");
    return view.at("upgrade").is_null() && !sets.empty() &&
           std::none_of(sets.begin(), sets.end(),
                        [](const Json& set) { return set.at("leader") == 0; });
}

int finish_upgrade(const UpgradeArguments& arguments) {
    Patience patience(arguments.wait_s);
    for (;;) {
        const Json view = ask_api("GET", arguments.api + "/v1/cluster");
        if (view.is_null()) {
            return 2;
        }
        if (is_finished(view)) {
            std::cout << (arguments.json ? Json{{"level", view.at("level")}}.dump(2) + "\n"
                                         : level_text(view));
            return 0;
        }
        const Json upgrade = view.at("upgrade").is_null() ? Json::object() : view.at("upgrade");
        const std::string stage = upgrade.value("stage", "");
        // A node that is silent may be starting; one that answers with an older program is not.
        if (stage == "replacing" && view.at("healthy").get<bool>()) {
            std::cerr << level_text(view);
            return 1;
        }
        if (stage == "ready" &&
            !post_or_defer(arguments.api + "/v1/cluster/finish-upgrade", Json::object())) {
            return 2;
        }
        Json reasons = upgrade.value("waits_for", Json::array());
        reasons = reasons.empty() ? view.at("problems") : reasons;
        if (!patience.wait_for(reasons.empty() ? "the sets take up the level"
                                               : reasons.front().get<std::string>())) {
            return 1;
        }
    }
}

}  // namespace

void add_upgrade_commands(CLI::App& cluster, int& exit_code) {
    auto arguments = std::make_shared<UpgradeArguments>();
    CLI::App* upgrade = cluster.add_subcommand(
        "upgrade", "Replace the program node by node, while the cluster serves");
    upgrade->require_subcommand(1);
    upgrade->footer(
        "Examples:\n"
        "  causeway cluster upgrade plan --to X.Y.Z   before each node\n"
        "  causeway cluster upgrade plan n2           before n2 is stopped for any reason\n"
        "  causeway cluster upgrade finish            after the last node\n"
        "Exit code: 0 done, 1 refused or not done in time, 2 the request failed.");
    CLI::App* plan = upgrade->add_subcommand(
        "plan", "Say which node is next, hand its leaderships over, and wait until it may stop");
    plan->add_option("NODE", arguments->node, "Take this node next, by name or number");
    plan->add_option(
        "--to", arguments->version,
        "The version that all nodes are to run [the newest of this program and the nodes]");
    plan->add_flag("--dry-run", arguments->dry_run, "Hand nothing over");
    plan->callback([arguments, &exit_code] { exit_code = plan_upgrade(*arguments); });
    CLI::App* finish = upgrade->add_subcommand(
        "finish", "Let the level rise now; the older program cannot come back afterwards");
    finish->callback([arguments, &exit_code] { exit_code = finish_upgrade(*arguments); });
    for (CLI::App* command : {plan, finish}) {
        add_api(command, arguments->api, arguments->json);
        command->add_option("--wait", arguments->wait_s, "Seconds to wait until it is done [600]");
    }
}

}  // namespace causeway::root
