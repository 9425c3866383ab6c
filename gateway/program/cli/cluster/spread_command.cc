// `causeway cluster spread`: spreads a prefix of topics over the sets, or lists those that are, by
// the HTTP API of any node (docs/decisions/0070-spread-prefixes.md).
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <iostream>
#include <memory>
#include <optional>
#include <thread>

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>
#include <CLI/CLI.hpp>

#include "core/base/shell_word.h"
#include "core/message/spread.h"
#include "gateway/program/cli/shared/api_json.h"
#include "gateway/program/cli/shared/commands.h"
#include "gateway/program/cli/shared/display.h"

namespace causeway::root {
namespace {

using Json = nlohmann::json;

// A spread mostly takes a few round trips. One that takes longer is looked at less often, and the
// command says what it waits for.
constexpr auto kSpreadQuickLook = std::chrono::milliseconds(50);
constexpr auto kSpreadSlowLook = std::chrono::milliseconds(250);
constexpr auto kSpreadTell = std::chrono::seconds(2);
constexpr std::size_t kSpreadHintsShown = 3;

constexpr const char* kWhatSpreadingChanges =
    "  - Order then holds for each client id, and no longer for each topic. A queue keeps a\n"
    "    client's order only if it is an ordered queue.\n"
    "  - It cannot be undone.\n"
    "  - Retained messages and plain subscriptions still pass one set. Apps that take all of it\n"
    "    should use $share, rules, queues or streams.\n";

constexpr const char* kWhatAHintIs =
    "A hint stands for plain subscriptions, and what matches it still passes the owner. An app "
    "that\n"
    "takes a fleet's messages avoids that with $share.\n";

struct SpreadArguments {
    std::string api = kDefaultApi;
    std::optional<std::string> prefix{};
    std::uint32_t wait_s = 120;
    bool yes = false;
    bool exact = false;
    bool no_wait = false;
    bool json = false;

    [[nodiscard]] std::string url() const { return api + "/v1/cluster/spread"; }
};

// Null: the prefix is not listed.
Json spread_entry(const Json& list, const std::string& prefix) {
    for (const Json& entry : list.at("prefixes")) {
        if (entry.at("prefix") == prefix) {
            return entry;
        }
    }
    return nullptr;
}

std::string spread_hints_text(const Json& hints) {
    std::vector<std::string> shown;
    for (const Json& hint : hints) {
        if (shown.size() == kSpreadHintsShown) {
            shown.emplace_back("…");
            break;
        }
        shown.push_back(absl::StrCat(hint.at("filter").get<std::string>(), " (",
                                     display::counted(hint.at("filters"), "filter"), ")"));
    }
    return shown.empty() ? "-" : absl::StrJoin(shown, ", ");
}

// Empty also if the hub does not answer, or is too old to say.
Json busy_prefixes(const SpreadArguments& arguments) {
    const Json growth =
        Json::parse(send_request("GET", arguments.api + "/v1/cluster/grow").body, nullptr, false);
    return growth.is_object() ? growth.value("busy_prefixes", Json::array()) : Json::array();
}

void print_busy_prefixes(const Json& busy, std::ostream& out) {
    for (const Json& one : busy) {
        out << "Set " << one.at("set") << " takes " << one.at("per_s") << " messages a second, or "
            << one.at("percent") << " % of its messages, under "
            << shell_word(one.at("prefix").get<std::string>()) << ".\n";
    }
}

int show_spread(const SpreadArguments& arguments, const Json& list) {
    if (arguments.json) {
        return print_answer(list);
    }
    for (const Json& set : list.at("missing_sets")) {
        std::cerr << "set " << set << " does not answer, so no prefix is known to be spread\n";
    }
    if (list.at("prefixes").empty()) {
        std::cout << (list.at("missing_sets").empty() ? "no prefix is spread\n" : "");
        print_busy_prefixes(busy_prefixes(arguments), std::cout);
        return 0;
    }
    display::Rows rows{{"PREFIX", "STATE", "OWNER", "WIDEST HINTS"}};
    std::string waits;
    bool has_hints = false;
    for (const Json& entry : list.at("prefixes")) {
        rows.push_back({shell_word(entry.at("prefix").get<std::string>()),
                        entry.at("state").get<std::string>(), "set " + entry.at("owner").dump(),
                        spread_hints_text(entry.at("hints"))});
        has_hints = has_hints || !entry.at("hints").empty();
        if (waits.empty() && !entry.at("waits_for").empty()) {
            waits =
                rows.back().front() + ": " + display::joined(entry.at("waits_for"), "; ") + "\n";
        }
    }
    display::print_rows(rows);
    std::cout << waits << (has_hints ? kWhatAHintIs : "");
    print_busy_prefixes(busy_prefixes(arguments), std::cout);
    return 0;
}

// Effect: says what changes, and asks if a person is there. False: the answer is no.
bool agrees_to_spread(const SpreadArguments& arguments, const std::string& prefix) {
    std::ostream& out = arguments.json ? std::cerr : std::cout;
    out << "What clients publish under " << shell_word(prefix) << " will be spread over all sets.\n"
        << kWhatSpreadingChanges;
    const Json busy = busy_prefixes(arguments);
    print_busy_prefixes(busy, out);
    if (std::ranges::none_of(busy, [&](const Json& one) { return one.at("prefix") == prefix; })) {
        out << "No set is busy with " << shell_word(prefix)
            << " now, so check its spelling. Upper and lower case differ.\n";
    }
    out << std::flush;
    if (arguments.yes || ::isatty(STDIN_FILENO) != 1) {
        return true;
    }
    std::cerr << "Go on? [y/N] ";
    std::string answer;
    std::getline(std::cin, answer);
    return answer == "y" || answer == "Y" || answer == "yes";
}

// Returns the prefix's entry once it is spread. A node that is away for a while is waited for.
tl::expected<Json, int> follow_spread(const SpreadArguments& arguments, const std::string& prefix) {
    HttpClient client;
    const auto begun = std::chrono::steady_clock::now();
    auto told_at = begun;
    std::string told;
    for (;;) {
        const HttpAnswer answer = client.request("GET", arguments.url());
        std::string waits = "the API does not answer";
        if (answer.error.empty() && answer.status < 500) {
            auto list = json_or_exit_code(answer);
            if (!list) {
                return list;
            }
            Json entry = spread_entry(*list, prefix);
            if (!entry.is_null() && entry.at("state") == "spread") {
                return entry;
            }
            waits = entry.is_null() ? "no set that answers has the prefix"
                                    : display::joined(entry.at("waits_for"), "; ");
        }
        const auto now = std::chrono::steady_clock::now();
        if (now > begun + std::chrono::seconds(arguments.wait_s)) {
            std::cerr << "It is not spread after " << arguments.wait_s << " s"
                      << (waits.empty() ? "" : ": ") << waits << ".\n";
            return tl::unexpected(1);
        }
        if (!arguments.json && now > told_at + kSpreadTell && !waits.empty() && waits != told) {
            told = waits;
            told_at = now;
            std::cout << told << '\n' << std::flush;
        }
        std::this_thread::sleep_for(now < begun + kSpreadTell ? kSpreadQuickLook : kSpreadSlowLook);
    }
}

// Such topics exist, but a slip is more likely, and it could not be undone. Empty: no doubt.
std::string doubt_about_prefix(std::string_view prefix) {
    if (prefix.find('/') == std::string_view::npos || prefix.ends_with('/')) {
        return "is only one level of the topics: name the first two, such as acme/dallas";
    }
    if (prefix.ends_with("/*")) {
        return "has a *, which is no wildcard here: spread each second level by itself";
    }
    constexpr std::string_view kStray = " \t\r\n\"'";
    const bool stray = kStray.find(prefix.front()) != std::string_view::npos ||
                       kStray.find(prefix.back()) != std::string_view::npos;
    return stray ? "begins or ends with a space or a quote" : "";
}

int spread_prefix(const SpreadArguments& arguments, const std::string& prefix, const Json& list) {
    if (const std::string doubt = doubt_about_prefix(prefix);
        !doubt.empty() && !arguments.exact && spread_entry(list, prefix).is_null()) {
        std::cerr << shell_word(prefix) << " " << doubt
                  << ". If the topics are really named so, add --exact.\n";
        return 2;
    }
    if (spread_entry(list, prefix).is_null() && !agrees_to_spread(arguments, prefix)) {
        std::cerr << "nothing was done\n";
        return 1;
    }
    const auto answer =
        json_or_exit_code(send_request("POST", arguments.url(), Json{{"prefix", prefix}}.dump()));
    if (!answer) {
        return answer.error();
    }
    if (!arguments.json) {
        std::cout << answer->at("done").get<std::string>() << '\n' << std::flush;
    }
    if (arguments.no_wait) {
        return arguments.json ? print_answer(*answer) : 0;
    }
    const auto entry = follow_spread(arguments, prefix);
    if (!entry) {
        std::cerr << "The spread goes on by itself: see `causeway cluster spread`.\n";
        return entry.error();
    }
    std::cout << (arguments.json ? entry->dump(2) : shell_word(prefix) + " is spread") << "\n";
    return 0;
}

int run_spread(const SpreadArguments& arguments) {
    if (const std::string why = arguments.prefix ? why_not_a_prefix(*arguments.prefix) : "";
        !why.empty()) {
        return print_error(why);
    }
    const auto list = json_or_exit_code(send_request("GET", arguments.url()));
    if (!list) {
        return list.error();
    }
    return arguments.prefix ? spread_prefix(arguments, *arguments.prefix, *list)
                            : show_spread(arguments, *list);
}

}  // namespace

void add_spread_command(CLI::App& cluster, int& exit_code) {
    auto arguments = std::make_shared<SpreadArguments>();
    CLI::App* command = cluster.add_subcommand(
        "spread", "Let all sets take what is published under a prefix, or list such prefixes");
    add_api(command, arguments->api, arguments->json);
    // CLI11 would read an empty word into an optional as no value.
    CLI::Option* prefix = command->add_option_function<std::string>(
        "PREFIX", [arguments](const std::string& given) { arguments->prefix = given; },
        "The first two levels of the topics, such as acme/dallas");
    command->add_flag("-y,--yes", arguments->yes, "Do not ask")->needs(prefix);
    command->add_flag("--exact", arguments->exact, "Take a prefix that looks like a slip")
        ->needs(prefix);
    CLI::Option* no_wait =
        command->add_flag("--no-wait", arguments->no_wait, "Return once it is decided")
            ->needs(prefix);
    command->add_option("--wait", arguments->wait_s, "Seconds to wait at most [120]")
        ->check(CLI::Range(1, 31'536'000))
        ->needs(prefix)
        ->excludes(no_wait);
    command->footer(
        "Examples:\n"
        "  causeway cluster spread acme/dallas\n"
        "  causeway cluster spread '$thing/up' --yes\n"
        "  causeway cluster spread\n"
        "Order then holds for each client id, and no longer for each topic. It cannot be undone, "
        "and only a terminal is asked first. Clients stay connected, and the hub goes on if this "
        "command is ended.");
    command->callback([arguments, &exit_code] { exit_code = run_spread(*arguments); });
}

}  // namespace causeway::root
