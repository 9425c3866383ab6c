// `causeway trace`: which messages are traced, and the way that each took (docs/operate/trace.md).
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <iostream>
#include <memory>
#include <set>
#include <thread>

#include <CLI/CLI.hpp>

#include "gateway/program/cli/shared/api_json.h"
#include "gateway/program/cli/shared/commands.h"
#include "gateway/program/cli/shared/display.h"
#include "gateway/program/cli/shared/standard_output.h"
#include "gateway/program/cli/shared/subcommands.h"
#include "gateway/program/cli/watch/trace_tree.h"

namespace causeway::root {
namespace {

using Json = nlohmann::json;

struct TraceArguments {
    std::string api = kDefaultApi;
    std::string id;
    std::string message;
    std::string client;
    std::string topic;
    std::string duration = "10m";
    std::uint32_t one_in = 0;
    std::size_t limit = 20;
    bool follow = false;
    bool json = false;
    bool otlp = false;
};

// One run of `causeway trace show`.
class TraceShow {
public:
    explicit TraceShow(TraceArguments arguments) : arguments_(std::move(arguments)) {}

    int run() {
        // The ids of traces and of messages look alike.
        if (!arguments_.id.empty() && arguments_.message.empty() &&
            (arguments_.id.size() > 16 ||
             http_.request("GET", url_of(arguments_.id)).status == 200)) {
            std::swap(arguments_.id, arguments_.message);
        }
        Json stories = Json::array();
        if (!read_newest(stories) || !print(stories)) {
            return 2;
        }
        if (stories.empty() && !arguments_.id.empty() &&
            http_.request("GET", arguments_.api + "/v1/traces/" + arguments_.id).status == 404) {
            std::cerr
                << "There is no such trace or message. `causeway trace list` shows the traces.\n";
            return 1;
        }
        if (arguments_.follow) {
            return follow();
        }
        if (stories.empty()) {
            std::cerr << "No node remembers such a message. Only messages that are published after "
                         "`causeway trace start` are traced.\n";
        } else if (more_) {
            std::cerr << "These are the newest " << stories.size() << "; --limit shows more.\n";
        }
        return stories.empty() ? 1 : 0;
    }

private:
    [[nodiscard]] std::string url_of(const std::string& message) const {
        return arguments_.api + "/v1/traces/messages/" + escape_url(message);
    }

    // Null when it failed, and stderr says why.
    Json page(const char* cursor_name, const std::string& cursor, std::size_t limit) {
        Json answer = json_or_null(http_.request(
            "GET", arguments_.api + "/v1/traces/messages?trace=" + escape_url(arguments_.id) +
                       "&message=" + escape_url(arguments_.message) + "&client=" +
                       escape_url(arguments_.client) + "&topic=" + escape_url(arguments_.topic) +
                       "&limit=" + std::to_string(limit) + "&" + cursor_name + "=" + cursor));
        if (answer.is_null()) {
            return {};
        }
        more_ = answer.at("more");
        const std::set<std::string> said = std::exchange(gaps_, {});
        for (const Json& gap : answer.at("gaps")) {
            if (!said.contains(*gaps_.insert(gap.value("node", "") + gap.value("why", "")).first)) {
                std::cerr << "Messages may be missing: " << display::cell(gap, "text") << ".\n";
            }
        }
        return answer;
    }

    bool read_newest(Json& stories) {
        std::set<std::string> known;
        for (std::string after; more_ && stories.size() < arguments_.limit;) {
            Json answer = page("after", after, std::min(arguments_.limit - stories.size(), kPage));
            if (answer.is_null()) {
                return false;
            }
            for (Json& story : answer.at("messages")) {
                if (known.insert(story.value("id", "")).second) {
                    stories.push_back(std::move(story));
                }
            }
            changed_ = after.empty() ? answer.value("changed", "") : changed_;
            after = answer.value("next", "");
        }
        return true;
    }

    // The newest last, where a terminal shows it.
    bool print(const Json& stories) {
        for (auto story = stories.rbegin(); story != stories.rend(); ++story) {
            if (arguments_.otlp) {
                const auto spans =
                    good(http_.request("GET", url_of(story->value("id", "")) + "?format=otlp"));
                if (!spans) {
                    return false;
                }
                display::print_json(Json::parse(*spans));
            } else if (arguments_.json) {
                display::print_json(*story);
            } else {
                std::cout << trace_tree(*story, Terminal(STDOUT_FILENO)) << "\n";
            }
        }
        return end_output() == 0;
    }

    int follow() {
        while (true) {
            std::this_thread::sleep_for(std::chrono::milliseconds(more_ ? 10 : 500));
            const Json answer = page("changed", changed_, kPage);
            if (answer.is_null() || !print(answer.at("messages"))) {
                return 2;
            }
            changed_ = answer.value("changed", "");
        }
    }

    static constexpr std::size_t kPage = 200;
    TraceArguments arguments_;
    HttpClient http_;
    bool more_ = true;
    std::string changed_;
    std::set<std::string> gaps_;  // of the last answer
};

int show_trace(const TraceArguments& arguments) { return TraceShow(arguments).run(); }

int start_trace(const TraceArguments& arguments) {
    const auto seconds = display::seconds_of(arguments.duration);
    if (!seconds ||
        (arguments.client.empty() && arguments.topic.empty() && arguments.one_in == 0)) {
        std::cerr << (seconds ? "Say which messages to trace, with --client, --topic or --one-in.\n"
                              : "--for: must be a duration, such as 90s, 10m or 1h30m\n");
        return 2;
    }
    const Json body{{"client", arguments.client},
                    {"topic", arguments.topic},
                    {"one_in", std::max(arguments.one_in, 1U)},
                    {"for_s", *seconds}};
    const Json trace = ask_api("POST", arguments.api + "/v1/traces", body.dump());
    if (trace.is_null() || (arguments.json && !arguments.follow)) {
        return print_answer(trace);
    }
    TraceArguments showing = arguments;
    showing.id = trace.value("id", "");
    showing.client = showing.topic = "";
    (arguments.follow ? std::cerr : std::cout)
        << "Trace " << showing.id << " runs for " << display::duration_text(*seconds)
        << ". `causeway trace show " << showing.id << "` prints its messages.\n";
    return arguments.follow ? show_trace(showing) : 0;
}

int stop_trace(const TraceArguments& arguments) {
    const Json trace = ask_api("DELETE", arguments.api + "/v1/traces/" + escape_url(arguments.id));
    if (trace.is_null() || arguments.json) {
        return print_answer(trace);
    }
    std::cout << "Trace " << arguments.id << " has stopped. Its messages can still be shown.\n";
    return 0;
}

int list_traces(const TraceArguments& arguments) {
    const Json answer = ask_api("GET", arguments.api + "/v1/traces");
    if (answer.is_null() || arguments.json) {
        return print_answer(answer);
    }
    if (answer.at("traces").empty()) {
        std::cout << "There is no trace. `causeway trace start` begins one.\n";
    } else {
        display::print_table(answer.at("traces"),
                             {"id", "running", "client", "topic", "one_in", "ends_ms", "by"});
    }
    if (answer.value("sample_one_in", 0U) != 0) {
        std::cout << "This node also traces 1 in " << answer.at("sample_one_in")
                  << " of all messages.\n";
    }
    return 0;
}

}  // namespace

void add_trace_commands(CLI::App& app, int& exit_code) {
    auto arguments = std::make_shared<TraceArguments>();
    CLI::App* trace = app.add_subcommand("trace", "The whole way of single messages");
    trace->require_subcommand(1);
    trace->footer(
        "Examples:\n"
        "  causeway trace start --client dev7 --follow\n"
        "  causeway trace start --topic 'plant/7/#' --one-in 100 --for 1h\n"
        "  causeway trace show --client dev7 --limit 1\n"
        "Exit code: 0 done, 1 no message was found, 2 it failed.");
    const Subcommands<TraceArguments> verbs{trace, arguments, &exit_code};
    CLI::App* starting =
        verbs.add_client("start", "Trace messages from now on, on all nodes", start_trace);
    verbs.add_client("stop", "End a trace before its time", stop_trace)
        ->add_option("ID", arguments->id, "The trace")
        ->required();
    verbs.add_client("list", "The traces that run, or have ended within an hour", list_traces);
    CLI::App* showing = verbs.add_client("show", "Print the way of traced messages", show_trace);
    for (CLI::App* command : {starting, showing}) {
        command->add_option("--client", arguments->client, "Only what this client id publishes");
        command->add_option("--topic", arguments->topic, "Only topics that this filter matches");
        command->add_flag("--follow", arguments->follow,
                          "Go on, and print each message whenever it has new steps");
    }
    starting->add_option("--one-in", arguments->one_in, "Only one in so many")
        ->check(CLI::Range(1, 1'000'000'000));
    starting->add_option("--for", arguments->duration, "How long it runs")->capture_default_str();
    showing->add_option("ID", arguments->id, "A trace or a message; without it, all");
    showing->add_option("--message", arguments->message,
                        "A message's id, a W3C trace id or a traceparent");
    showing->add_option("--limit", arguments->limit, "So many of the newest")
        ->check(CLI::Range(1, 100'000))
        ->capture_default_str();
    showing->add_flag("--otlp", arguments->otlp, "Print OTLP's JSON, a message a line")
        ->excludes("--follow");
}

}  // namespace causeway::root
