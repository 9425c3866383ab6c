// `causeway cluster rebalance`, by the HTTP API of any node (docs/operate/balancers.md).
#include <algorithm>
#include <chrono>
#include <iostream>
#include <memory>
#include <thread>
#include <utility>

#include <CLI/CLI.hpp>

#include "gateway/program/cli/shared/api_json.h"
#include "gateway/program/cli/shared/commands.h"
#include "gateway/program/cli/shared/display.h"

namespace causeway::root {
namespace {

struct RebalanceArguments {
    std::string api = kDefaultApi;
    std::uint32_t clients_per_s = 0;  // 0: the hub's default
    bool json = false;
    bool cancel = false;
    bool no_wait = false;
};

bool is_rebalancing(const nlohmann::json& gateways) {
    return std::ranges::any_of(gateways,
                               [](const auto& one) { return one.at("rebalancing") == true; });
}

// The fullest gateway has at most a tenth more than the mean.
bool are_even(const nlohmann::json& gateways) {
    std::uint64_t all = 0;
    std::uint64_t most = 0;
    for (const nlohmann::json& one : gateways) {
        all += one.at("clients").get<std::uint64_t>();
        most = std::max(most, one.at("clients").get<std::uint64_t>());
    }
    return most * gateways.size() <= all + all / 10 + gateways.size();
}

void print_clients(const nlohmann::json& gateways) {
    std::string line;
    for (const nlohmann::json& one : gateways) {
        line += (line.empty() ? "clients: " : ", ") + display::cell(one, "node") + " " +
                one.at("clients").dump();
    }
    std::cout << line << '\n' << std::flush;
}

int rebalance(const RebalanceArguments& arguments) {
    constexpr auto kLook = std::chrono::seconds(2);
    const std::string url = arguments.api + "/v1/cluster/rebalance";
    nlohmann::json body = nlohmann::json::object();
    if (arguments.clients_per_s != 0) {
        body["clients_per_s"] = arguments.clients_per_s;
    }
    auto text = good(send_request("POST", url + (arguments.cancel ? "/cancel" : ""), body.dump()));
    const bool waits = !arguments.no_wait && !arguments.cancel;
    int looks_left = 5;  // for the last clients that were sent away to arrive
    for (nlohmann::json shown; text; text = good(send_request("GET", url))) {
        const nlohmann::json answer = nlohmann::json::parse(*text);
        const nlohmann::json& gateways = answer.at("gateways");
        if (!arguments.json && shown.is_null() && is_rebalancing(gateways)) {
            std::cout << "The full gateways turn unready, and send clients away after "
                         "leave.notice_s.\n";
        }
        if (!arguments.json && std::exchange(shown, gateways) != gateways) {
            print_clients(gateways);
        }
        if (waits && (is_rebalancing(gateways) || (!are_even(gateways) && looks_left-- > 0))) {
            std::this_thread::sleep_for(kLook);
            continue;
        }
        if (arguments.json) {
            print_answer(answer);
        }
        if (waits && !are_even(gateways)) {
            std::cerr << "The gateways are not even. Unless this was cancelled, check that clients "
                         "connect through a balancer that asks /readyz, and notices a change "
                         "within leave.notice_s.\n";
            return 1;
        }
        return 0;
    }
    return 2;
}

}  // namespace

void add_rebalance_command(CLI::App& cluster, int& exit_code) {
    auto arguments = std::make_shared<RebalanceArguments>();
    CLI::App* command = cluster.add_subcommand("rebalance", "Even out the clients of the gateways");
    add_api(command, arguments->api, arguments->json);
    CLI::Option* rate = command
                            ->add_option("--clients-per-s", arguments->clients_per_s,
                                         "So many are sent away in a second [leave.clients_per_s]")
                            ->check(CLI::Range(1, 1'000'000));
    command->add_flag("--cancel", arguments->cancel, "End the one that is under way")
        ->excludes(rate);
    command->add_flag("--no-wait", arguments->no_wait, "Return once it has begun");
    command->footer(
        "Gateways with more clients than the mean turn unready, and send their surplus away. Those "
        "clients connect again through your load balancer, and their wills are published.");
    command->callback([arguments, &exit_code] { exit_code = rebalance(*arguments); });
}

}  // namespace causeway::root
