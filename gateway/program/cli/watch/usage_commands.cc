// `causeway usage` and `causeway quota`: who uses what, and how much each may
// (docs/operate/quotas.md).
#include <algorithm>
#include <iostream>
#include <memory>
#include <optional>

#include <CLI/CLI.hpp>

#include "core/base/one_line.h"
#include "gateway/access/auth/quota.h"
#include "gateway/program/cli/shared/commands.h"
#include "gateway/program/cli/shared/verb.h"

namespace causeway::root {
namespace {

using Json = nlohmann::json;

constexpr std::uint32_t kUsageOwnersShown = 10;
constexpr std::size_t kUsageHoldingsShown = 3;  // of each owner, unless one was asked for
constexpr std::size_t kUsageNameBytesMax = 64;
constexpr const char* kOwnerHelp =
    "A product, token:ID, oidc:NAME, cert:NAME, local, loopback or files";

struct UsageArguments {
    std::string api = kDefaultApi;
    std::optional<std::string> owner{};
    std::uint32_t limit = 0;  // 0: not given
    bool json = false;
};

std::string amount_text(const std::string& budget, const Json& amount) {
    if (!amount.is_number_unsigned()) {
        return "-";
    }
    return budget.find("_bytes") != std::string::npos ? display::size_text(amount) : amount.dump();
}

std::string amount_in(const Json& row, const char* key) {
    return amount_text(row.at("budget"), row.value(key, Json()));
}

std::string owner_text(const Json& owner) {
    const std::string called = owner.at("owner");
    const std::string note =
        owner.contains("gone") ? "does not exist" : owner.value("description", std::string());
    return called.empty() ? "(no owner)"
           : note.empty() ? called
                          : called + " (" + first_words(note, kUsageNameBytesMax / 2) + ")";
}

void print_budgets_in_use(const Json& budgets) {
    display::Rows rows{{"BUDGET", "USED", "LIMIT", "FULLEST"}};
    auto sorted = budgets.get<Json::array_t>();
    std::ranges::stable_sort(sorted, std::greater{},
                             [](const Json& one) { return one.value("fullest_percent", 0.0); });
    for (const Json& one : sorted) {
        if (one.at("used") != 0) {
            rows.push_back(
                {one.at("budget").get<std::string>(), amount_in(one, "used"),
                 amount_in(one, "limit"),
                 (one.contains("fullest_percent") ? one.at("fullest_percent").dump() + " %" : "-") +
                     (one.contains("fullest_set") ? " in set " + one.at("fullest_set").dump()
                                                  : "")});
        }
    }
    if (rows.size() > 1) {
        display::print_rows(rows);
        std::cout << "\n";
    }
}

// Connections and rates, whose quotas are for each node.
void add_rows_of_nodes(const Json& owner, display::Rows& rows) {
    const Json quota = owner.value("quota", Json::object());
    const auto of_node = [&quota](const char* key) {
        return quota.contains(key) ? amount_text(key, quota.at(key)) + " a node" : "-";
    };
    if (owner.contains("connections")) {
        rows.push_back({owner_text(owner), "connections", owner.at("connections").dump(),
                        of_node("connections"),
                        "node " + owner.value("busiest_node", "") + " (" +
                            owner.at("busiest_node_connections").dump() + ")"});
    } else if (quota.contains("connections")) {
        rows.push_back({owner_text(owner), "connections", "0", of_node("connections"), "-"});
    }
    for (const char* rate : {"publish_rate", "publish_bytes_rate"}) {
        if (quota.contains(rate)) {
            rows.push_back({owner_text(owner), rate, "-", of_node(rate), "-"});
        }
    }
}

void print_owners_of_usage(const Json& usage, std::size_t holdings_max) {
    display::Rows rows{{"OWNER", "BUDGET", "USED", "QUOTA", "LARGEST"}};
    for (const Json& owner : usage.at("owners")) {
        auto holdings = owner.at("holdings").get<Json::array_t>();
        holdings.resize(std::min(holdings.size(), holdings_max));
        const std::size_t before = rows.size();
        for (const Json& one : holdings) {
            std::string quota = one.contains("quota") ? amount_in(one, "quota") : "";
            if (one.contains("device_quota")) {
                quota += (quota.empty() ? "" : ", ") + amount_in(one, "device_quota") + " a device";
            }
            rows.push_back({owner_text(owner), one.at("budget").get<std::string>(),
                            amount_in(one, "used"), quota.empty() ? "-" : quota,
                            one.contains("largest")
                                ? first_words(one.value("largest", ""), kUsageNameBytesMax) + " (" +
                                      amount_in(one, "largest_used") + ")"
                                : "-"});
        }
        add_rows_of_nodes(owner, rows);
        if (rows.size() == before) {
            rows.push_back({owner_text(owner), "-", "0", "-", "-"});
        }
    }
    if (rows.size() == 1) {
        std::cout << "Nothing is stored.\n";
    } else {
        display::print_rows(rows);
    }
}

int show_usage(const UsageArguments& arguments) {
    const std::uint32_t limit =
        arguments.limit != 0 || arguments.json ? arguments.limit : kUsageOwnersShown;
    const std::string query = arguments.owner ? "?owner=" + escape_url(*arguments.owner)
                              : limit != 0    ? "?limit=" + std::to_string(limit)
                                              : "";
    const auto usage = json_or_exit_code(send_request("GET", arguments.api + "/v1/usage" + query));
    if (!usage) {
        return usage.error();
    }
    if (arguments.json) {
        display::print_json(*usage);
        return 0;
    }
    if (!arguments.owner) {
        print_budgets_in_use(usage->at("budgets"));
    }
    print_owners_of_usage(*usage, arguments.owner ? kBudgets : kUsageHoldingsShown);
    if (!arguments.owner && !usage->at("owners").empty()) {
        std::cout << "\n`causeway usage OWNER` shows all budgets of one"
                  << (usage->at("more") == true ? ", and --limit shows more owners.\n" : ".\n");
    }
    if (arguments.owner && arguments.owner->find('/') != std::string::npos &&
        !usage->at("owners").at(0).value("owner", "").starts_with('@')) {
        std::cout << "\nThis is the whole product. LARGEST names the device that holds most, and "
                     "`causeway client show` has the inbox of any one.\n";
    }
    queue_cli::warn_of_missing_sets(*usage);
    for (const Json& node : usage->at("missing_nodes")) {
        std::cerr << "node " << node.get<std::string>()
                  << " did not answer: its connections are not counted\n";
    }
    if (usage->at("splitting") == true) {
        std::cerr << "a set has just split: some things are counted twice\n";
    }
    return 0;
}

// --- quotas ------------------------------------------------------------------------------------

// Each key with its amount.
display::Rows quota_rows(const Json& quota) {
    display::Rows rows;
    const Json flat = quota.flatten();
    for (const auto& item : flat.items()) {
        std::string key = item.key().substr(1);
        std::ranges::replace(key, '/', '.');
        if (key != "owner" && key != "revision") {
            rows.push_back({key, amount_text(key, item.value())});
        }
    }
    return rows;
}

std::string quota_line(const Json& quota) {
    std::string line;
    for (const auto& row : quota_rows(quota)) {
        line += (line.empty() ? "" : ", ") + row[0] + " " + row[1];
    }
    return line.empty() ? "no limits" : line;
}

int list_quotas(const queue_cli::Call& call) {
    const Json answer = call.ask("GET", "");
    if (answer.is_null() || call.json || answer.at("quotas").empty()) {
        return call.report(answer, "There is no quota.");
    }
    display::Rows rows{{"OWNER", "QUOTA"}};
    for (const Json& quota : answer.at("quotas")) {
        rows.push_back({quota.at("owner").get<std::string>(), quota_line(quota)});
    }
    display::print_rows(rows);
    return 0;
}

int show_quota(const queue_cli::Call& call) {
    return call.show("", [](const Json& quota) {
        display::Rows rows = quota_rows(quota);
        rows.insert(rows.begin(), {"owner", quota.at("owner").get<std::string>()});
        display::print_rows(rows);
    });
}

// What is not named stays. The revision makes sure that nobody has changed it meanwhile.
int set_quota(const queue_cli::Call& call) {
    Json changes = call.body;
    if (!call.filter.empty()) {
        changes["per_device"] = call.filter;
    }
    if (changes.empty()) {
        return print_error("Name at least one limit, such as --sessions 1000. --help lists them.");
    }
    const HttpAnswer held = send_request("GET", call.url(""));
    Json quota = held.status == 404 ? Json{{"revision", 0}} : json_or_null(held);
    if (quota.is_null()) {
        return 2;
    }
    quota.update(changes, true);
    const Json answer = call.ask("PUT", "", quota);
    return call.report(answer, answer.is_null() ? ""
                                                : answer.at("owner").get<std::string>() + " has " +
                                                      quota_line(answer));
}

int delete_quota(const queue_cli::Call& call) {
    return call.report(call.ask("DELETE", ""), "deleted the quota of " + call.name);
}

// For "unlimited" the member stays null, which takes its key out of the quota.
bool put_quota_amount(const std::string& text, Json& member) {
    const std::size_t first = std::min(text.find_first_not_of('0'), text.size() - 1);  // not octal
    return !text.empty() &&
           (text == "unlimited" || queue_cli::put_number(text.substr(first), member));
}

void add_quota_flags(const queue_cli::Verb& verb) {
    constexpr queue_cli::Form kAmount{"UINT", "a whole number, or unlimited", put_quota_amount};
    const auto flag_for = [](std::string key) {
        std::ranges::replace(key, '_', '-');
        return "--" + key;
    };
    verb.option("--connections", "connections", kAmount, "Connections to each node");
    verb.option("--publish-rate", "publish_rate", kAmount, "Messages a second at each node");
    verb.option("--publish-bytes-rate", "publish_bytes_rate", kAmount,
                "Bytes a second at each node");
    for (std::size_t i = 0; i < kBudgets; ++i) {
        const std::string key(name(static_cast<Budget>(i)));
        verb.option(flag_for(key), key, kAmount, "The most of " + key + " in the whole hub");
        if (auth::is_per_device(static_cast<Budget>(i))) {
            verb.into(verb.call->filter, flag_for("per_device_" + key), key, kAmount,
                      "The same for each of its devices");
        }
    }
}

}  // namespace

void add_usage_commands(CLI::App& app, int& exit_code) {
    auto arguments = std::make_shared<UsageArguments>();
    CLI::App* usage = app.add_subcommand("usage", "Who uses what, the largest first");
    add_api(usage, arguments->api, arguments->json);
    // CLI11 would read an empty word into an optional as no value.
    CLI::Option* owner = usage->add_option_function<std::string>(
        "OWNER", [arguments](const std::string& given) { arguments->owner = given; },
        std::string(kOwnerHelp) + "; '' is what has no owner");
    usage->add_option("--limit", arguments->limit, "How many owners to show [10]")
        ->check(CLI::Range(1, 100'000))
        ->excludes(owner);
    usage->footer("Examples:\n  causeway usage\n  causeway usage thermo");
    usage->callback([arguments, &exit_code] { exit_code = show_usage(*arguments); });

    CLI::App* quota = app.add_subcommand("quota", "How much a product or a token may use");
    quota->require_subcommand(1);
    quota->footer(
        "Examples:\n"
        "  causeway quota set thermo --sessions 10000 --per-device-retained-messages 100\n"
        "  causeway quota set token:0a1b2c3d4e5f --streams 20 --stream-bytes 1000000000\n"
        "  causeway quota set thermo --sessions unlimited\n"
        "  causeway quota list");
    const auto add = [&](const char* verb, const char* help, int (*run)(const queue_cli::Call&)) {
        const queue_cli::Verb added =
            queue_cli::add_verb(*quota, "quota", verb, help, run, exit_code);
        added.app->add_option("OWNER", added.call->name, kOwnerHelp)
            ->required()
            ->check([](const std::string& text) -> std::string {
                return text.empty() ? "must not be empty" : "";
            });
        return added;
    };
    add_quota_flags(add("set", "Set some limits of an owner, and keep its others", set_quota));
    add("show", "The quota of an owner", show_quota);
    queue_cli::add_verb(*quota, "quota", "list", "All quotas", list_quotas, exit_code);
    add("delete", "Lift all limits of an owner's quota", delete_quota);
}

}  // namespace causeway::root
