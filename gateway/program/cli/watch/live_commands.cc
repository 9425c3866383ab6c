// `causeway top`, `log`, `subscribe` and `publish`: a running hub as it goes
// (docs/operate/live.md).
#include <cstdint>
#include <iostream>
#include <iterator>
#include <limits>
#include <memory>

#include <CLI/CLI.hpp>

#include "core/base/digits.h"
#include "core/base/one_line.h"
#include "gateway/program/cli/shared/api_json.h"
#include "gateway/program/cli/shared/commands.h"
#include "gateway/program/cli/shared/display.h"
#include "gateway/program/cli/shared/event_stream.h"
#include "gateway/program/cli/shared/subcommands.h"
#include "gateway/program/cli/watch/screen.h"
#include "gateway/program/cli/watch/top_text.h"

namespace causeway::root {
namespace {

using Json = nlohmann::json;

struct LiveArguments {
    std::string api = kDefaultApi;
    bool json = false;
    bool once = false;
    bool follow = false;
    std::string level = "debug";
    std::string node;
    std::uint32_t lines = 100;
    std::vector<std::string> filters;
    std::uint64_t count = 0;
    std::uint32_t rate = 1'000;
    bool retain = false;
    std::string topic;
    std::string payload;
};

int exit_code_of_stream(const std::optional<HttpAnswer>& refusal) {
    return refusal && !good(*refusal) ? 2 : 0;
}

int print_top(const LiveArguments& arguments) {
    const Json overview = ask_api("GET", arguments.api + "/v1/overview");
    if (overview.is_null()) {
        return 2;
    }
    if (arguments.json) {
        display::print_json(overview);
    } else {
        for (const std::string& line :
             top_lines(overview, 80, std::numeric_limits<std::size_t>::max(), Terminal(1))) {
            std::cout << line << "\n";
        }
    }
    return overview.at("health").at("status") == "ok" ? 0 : 1;
}

std::optional<HttpAnswer> watch_top(const LiveArguments& arguments) {
    constexpr std::size_t kReasonsShown = 4;
    const Terminal terminal(1);
    Json overview;
    bool lost = false;
    Screen screen([&](std::size_t columns) {
        auto lines = overview.is_null() ? std::vector<std::string>()
                                        : top_lines(overview, columns, kReasonsShown, terminal);
        lines.insert(lines.begin(),
                     lost ? terminal.paint(
                                "The node does not answer, so this is old. Trying again; q quits.",
                                Colour::kRed)
                          : "Causeway   " + arguments.api + "; q quits");
        return lines;
    });
    const auto on_event = [&](const std::string& name, const Json& data) {
        if (name == "watch" || name == "lost") {
            lost = name == "lost";
            overview = data.value("body", overview);
            screen.draw();
        }
    };
    return follow_events(arguments.api, {[] { return "watch=/v1/overview"; }, on_event,
                                         [&screen] { return screen.attend(); }});
}

int run_top(const LiveArguments& arguments) {
    const bool once = arguments.once || arguments.json || !Screen::possible();
    return once ? print_top(arguments) : exit_code_of_stream(watch_top(arguments));
}

// `missing`: the nodes that were last said to be.
void print_log_page(const Json& page, bool json, Json& missing) {
    if (page.at("lost") != 0) {
        std::cerr << page.at("lost") << " lines were overwritten before they were read\n";
    }
    if (page.at("missing_nodes") != missing && !page.at("missing_nodes").empty()) {
        std::cerr << "The lines of " << display::cell(page, "missing_nodes")
                  << " are missing: no answer, or a version before 1.2\n";
    }
    missing = page.at("missing_nodes");
    for (const Json& line : page.at("lines")) {
        if (json) {
            display::print_json(line);
            continue;
        }
        std::string level = display::cell(line, "level");
        level.resize(sizeof "warning", ' ');
        if (!level.starts_with("info") && !level.starts_with("debug")) {
            level = Terminal(1).paint(level,
                                      level.starts_with("error") ? Colour::kRed : Colour::kYellow);
        }
        std::cout << display::cell(line, "time_ms") << " " << display::cell(line, "node") << " "
                  << level << one_line(line.value("text", "")) << "\n";
    }
}

int run_log(const LiveArguments& arguments) {
    const std::string node = escape_url(arguments.node);
    const Json page =
        ask_api("GET", arguments.api + "/v1/log?level=" + arguments.level + "&node=" + node +
                           "&limit=" + std::to_string(arguments.lines));
    if (page.is_null()) {
        return 2;
    }
    Json missing;
    print_log_page(page, arguments.json, missing);
    std::string after = page.value("next", "");
    const auto query = [&] {
        return "log=" + arguments.level + "&log_node=" + node + "&log_after=" + after;
    };
    const auto on_event = [&](const std::string& name, const Json& data) {
        if (name == "log") {
            print_log_page(data, arguments.json, missing);
            after = data.value("next", "");
        } else if (name == "lost") {
            std::cerr << "The node does not answer. Trying again.\n";
        }
    };
    const auto goes_on = [&] { return arguments.follow && std::cout.flush().good(); };
    return exit_code_of_stream(follow_events(
        arguments.api,
        {.query = query, .on_event = on_event, .goes_on = goes_on, .node_has_answered = true}));
}

void print_live_message(const Json& message, bool json) {
    if (json) {
        display::print_json(message);
        return;
    }
    std::cout << one_line(message.value("topic", "")) << "  "
              << (message.at("encoding") == "base64" ? "(base64) " : "")
              << one_line(message.value("payload", ""));
    if (message.at("truncated") == true) {
        std::cout << "… (" << message.at("bytes") << " bytes)";
    }
    std::cout << "\n";
}

int run_subscribe(const LiveArguments& arguments) {
    std::string query =
        "rate=" + std::to_string(arguments.rate) + (arguments.retain ? "&retained=1" : "");
    for (const std::string& filter : arguments.filters) {
        query.append("&subscribe=").append(escape_url(filter));
    }
    std::uint64_t printed = 0;
    const auto on_event = [&](const std::string& name, const Json& data) {
        if (name == "message") {
            print_live_message(data, arguments.json);
            ++printed;
        } else if (name == "subscribed") {
            std::cerr << "Subscribed.\n";
        } else if (name == "dropped") {
            const Json& count = data.at("messages");
            std::cerr << "Missed "
                      << (count.is_null() ? "what comes now"
                                          : display::counted(count.get<std::uint64_t>(), "message"))
                      << ": " << one_line(data.value("reason", "")) << "\n";
        } else if (name == "lost") {
            std::cerr << "The node does not answer, so messages are missed. Trying again.\n";
        }
    };
    const auto goes_on = [&] {
        return std::cout.flush().good() && (arguments.count == 0 || printed < arguments.count);
    };
    return exit_code_of_stream(
        follow_events(arguments.api, {[&query] { return query; }, on_event, goes_on}));
}

int run_publish(const LiveArguments& arguments) {
    const std::string payload = arguments.payload == "-"
                                    ? std::string(std::istreambuf_iterator<char>(std::cin), {})
                                    : arguments.payload;
    const Json body{{"topic", arguments.topic},
                    {"payload", to_base64(payload)},
                    {"encoding", "base64"},
                    {"retain", arguments.retain}};
    const Json answer = ask_api("POST", arguments.api + "/v1/publish", body.dump());
    if (answer.is_null() || arguments.json) {
        return print_answer(answer);
    }
    std::cout << (answer.value("subscribers", true) ? "Published.\n"
                                                    : "Published; nobody subscribes to it.\n");
    return 0;
}

}  // namespace

void add_live_commands(CLI::App& app, int& exit_code) {
    auto arguments = std::make_shared<LiveArguments>();
    const Subcommands<LiveArguments> verbs{&app, arguments, &exit_code};
    CLI::App* top =
        verbs.add_client("top", "Health, rates, nodes and sets of the cluster, live", run_top);
    top->add_flag("--once", arguments->once, "Print it once, as without a terminal");
    top->footer(
        "Examples:\n  causeway top\n  causeway top --once\n"
        "Exit code when it is printed once: 0 healthy, 1 not healthy, 2 no answer.");

    CLI::App* log = verbs.add_client("log", "The newest lines of the logs of all nodes", run_log);
    log->add_flag("-f,--follow", arguments->follow, "Go on with new lines");
    log->add_option("--level", arguments->level, "Only from this level on")
        ->check(CLI::IsMember({"debug", "info", "warn", "warning", "error"}));
    log->add_option("--node", arguments->node, "Only of the node with this name");
    log->add_option("-n,--lines", arguments->lines, "Begin with so many [100]")
        ->check(CLI::Range(0, 1'000));
    log->footer("Examples:\n  causeway log --follow --level warning");

    CLI::App* subscribe = verbs.add_client(
        "subscribe", "Show the messages of MQTT topics as they come", run_subscribe);
    subscribe->add_option("FILTER", arguments->filters, "Topic filters")->required();
    subscribe->add_flag("--retained", arguments->retain, "Begin with the retained messages");
    subscribe->add_option("--count", arguments->count, "End after so many messages");
    subscribe->add_option("--rate", arguments->rate, "Show at most so many a second [1000]")
        ->check(CLI::Range(1, 5'000));
    subscribe->footer(
        "Examples:\n  causeway subscribe 'plant/+/up'\n"
        "It is for looking: what it misses is told on standard error, and not sent again.");

    CLI::App* publish =
        verbs.add_client("publish", "Publish one message to an MQTT topic, at QoS 1", run_publish);
    publish->add_option("TOPIC", arguments->topic, "The topic")->required();
    publish->add_option("PAYLOAD", arguments->payload, "The payload, or - for standard input")
        ->required();
    publish->add_flag("--retain", arguments->retain, "Keep it as the topic's retained message");
    publish->footer("Examples:\n  causeway publish plant/dev7/down '{\"valve\": \"open\"}'");
}

}  // namespace causeway::root
