// `causeway sink list|show|retry|pause|resume`: the sinks of the whole cluster, by the HTTP API of
// any node.
#include <iostream>
#include <memory>
#include <string>

#include <CLI/CLI.hpp>

#include "gateway/program/cli/rules/sink_trial.h"
#include "gateway/program/cli/shared/commands.h"
#include "gateway/program/cli/shared/queue_call.h"
#include "gateway/program/cli/shared/verb.h"

namespace causeway::root {
namespace {

using Json = nlohmann::json;
using display::cell;

// Empty if it is not paused.
std::string pause_text(const Json& sink) {
    const Json pause = sink.value("paused", Json());
    return pause.is_object() ? "since " + cell(pause, "at_ms") + " by " + cell(pause, "by") : "";
}

void print_sink_list(const Json& answer) {
    display::Rows rows{
        {"SINK", "STATE", "BACKLOG", "OLDEST", "DELIVERED", "FAILED", "DEAD", "TARGET"}};
    display::Rows reasons;
    for (const Json& sink : answer.at("sinks")) {
        rows.push_back({cell(sink, "id"), cell(sink, "state"), cell(sink, "backlog"),
                        sink.at("backlog") == 0 ? "-" : cell(sink, "oldest_age_s"),
                        cell(sink, "delivered"), cell(sink, "failed"), cell(sink, "dead_lettered"),
                        cell(sink, "target")});
        if (const std::string pause = pause_text(sink); !pause.empty()) {
            reasons.push_back({cell(sink, "id") + ":", "paused " + pause});
        }
        if (!sink.value("problem", "").empty()) {
            reasons.push_back({cell(sink, "id") + ":", cell(sink, "problem")});
        } else if (sink.at("state") == "failing" && sink.at("last_error").is_object()) {
            reasons.push_back({cell(sink, "id") + ":", cell(sink.at("last_error"), "error")});
        }
    }
    display::print_rows(rows);
    std::cout << (reasons.empty() ? "" : "\n");
    display::print_rows(reasons);
}

void print_one_sink(const Json& answer) {
    Json sink = answer;
    if (sink.at("state") != "failing") {
        sink.erase("failing_for_s");
    }
    display::Rows rows =
        display::rows_of(sink, {"kind", "target", "state", "problem", "failing_for_s", "breaker",
                                "backlog", "backlog_bytes", "oldest_age_s", "in_flight",
                                "delivered", "failed", "dead_lettered", "dead_letter"});
    if (const std::string pause = pause_text(sink); !pause.empty()) {
        rows.push_back({"paused", pause});
    }
    if (sink.value("given_up_percent", 0) != 0) {
        rows.push_back({"given up", sink["given_up_percent"].dump() + " % of the last deliveries"});
    }
    if (const Json in = sink.value("incoming", Json()); in.is_object()) {
        const std::string where = in.value("node", "").empty() ? "" : " on " + cell(in, "node");
        rows.push_back({"incoming", cell(in, "state") + where + ": " + cell(in, "taken") +
                                        " taken, " + cell(in, "dropped") + " dropped, " +
                                        cell(in, "returned") + " returned"});
        if (in.value("sessions_lost", 0) != 0) {
            rows.push_back({"sessions lost", cell(in, "sessions_lost")});
        }
    }
    if (const Json& last = sink.at("last_error"); last.is_object()) {
        rows.push_back({"last error", cell(last, "at_ms") + " on " + cell(last, "node") + ": " +
                                          cell(last, "error")});
    }
    std::cout << "Sink " << cell(sink, "id") << "\n";
    display::print_rows(rows, "  ");
}

void print_sink_retry(const Json& answer) {
    std::cout << "what waits for " << cell(answer, "id")
              << " is tried again now; see causeway sink show " << cell(answer, "id") << "\n";
}

void print_sink_pause(const Json& answer) {
    if (!answer.value("changed", true)) {
        std::cout << cell(answer, "id")
                  << (answer.at("paused") == true ? " is paused already\n" : " was not paused\n");
        return;
    }
    std::cout
        << cell(answer, "id")
        << (answer.at("paused") == true
                ? " is paused: what is in flight ends, and the rest waits up to retry.max_age_s\n"
                : " is resumed\n");
}

int ask_about_sinks(const queue_cli::Call& call, void (*print)(const Json&)) {
    const Json answer = call.verb == "list" || call.verb == "show"
                            ? call.ask("GET", "")
                            : call.ask("POST", "/" + call.verb, Json::object());
    if (answer.is_null()) {
        return 2;
    }
    (call.json ? display::print_json : print)(answer);
    for (const Json& node : answer.at("missing_nodes")) {
        std::cerr << node.get<std::string>() << " does not answer\n";
    }
    queue_cli::warn_of_missing_sets(answer);
    return 0;
}

void add_sink_test(CLI::App& sink, int& exit_code) {
    auto arguments = std::make_shared<SinkTrialArguments>();
    CLI::App* test = sink.add_subcommand(
        "test", "Try the sinks of a rule file step by step, from this machine and without a hub");
    test->add_option("FILE", arguments->file, "A rule file, or a folder of them")->required();
    test->add_option("--sink", arguments->sink, "Only this one");
    CLI::Option* write = test->add_flag("--write", arguments->write,
                                        "Also send a real delivery, which the receiver acts on");
    test->add_flag_callback(
            "--no-write", [] {}, "Send nothing, which is the default")
        ->excludes(write);
    test->add_flag("--json", arguments->json, "Print JSON");
    test->footer(
        "With --write, the last step sends what a rule's first test makes for the sink.\n"
        "Exit code: 0 all steps passed, 1 one failed, 2 the file cannot be read.");
    test->callback([arguments, &exit_code] { exit_code = try_sinks(*arguments); });
}

}  // namespace

void add_sink_commands(CLI::App& app, int& exit_code) {
    CLI::App* sink =
        app.add_subcommand("sink", "The endpoints, databases and brokers that rules deliver to");
    sink->require_subcommand(1)->footer(
        "Examples:\n"
        "  causeway sink list\n"
        "  causeway sink retry billing\n"
        "Exit code: 0 done, 2 the request failed.");
    const auto add = [&](const char* verb, const char* help, void (*print)(const Json&)) {
        const auto run = [print](const queue_cli::Call& call) {
            return ask_about_sinks(call, print);
        };
        const queue_cli::Verb added =
            queue_cli::add_verb(*sink, "sink", verb, help, run, exit_code);
        if (added.call->verb != "list") {
            added.app->add_option("SINK", added.call->name, "Its id in the rule files")
                ->required()
                ->check(
                    [](const std::string& id) { return id.empty() ? "must not be empty" : ""; });
        }
    };
    add("list", "Every sink with its backlog, and why those fail that do", print_sink_list);
    add("show", "One sink with its breaker and its last error", print_one_sink);
    add("retry", "Try what waits now, without waiting for the back-off", print_sink_retry);
    add("pause", "Hold its deliveries on all nodes, also over restarts", print_sink_pause);
    add("resume", "End the pause, and deliver what has waited", print_sink_pause);
    add_sink_test(*sink, exit_code);
    add_sink_schema_command(*sink, exit_code);
}

}  // namespace causeway::root
