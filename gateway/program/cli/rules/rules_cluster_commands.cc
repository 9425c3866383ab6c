// `causeway rules apply|activate|rollback|use-folder|versions|pull|status`: the rules of a running
// hub or cluster, by its HTTP API.
#include <algorithm>
#include <chrono>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <memory>
#include <optional>
#include <thread>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "core/base/one_line.h"
#include "core/message/topic.h"
#include "gateway/http/time_text.h"
#include "gateway/program/cli/rules/rule_files.h"
#include "gateway/program/cli/rules/rules_canary.h"
#include "gateway/program/cli/rules/sink_warnings.h"
#include "gateway/program/cli/shared/api_json.h"
#include "gateway/program/cli/shared/api_url.h"
#include "gateway/program/cli/shared/commands.h"
#include "gateway/program/cli/shared/display.h"
#include "gateway/program/cli/shared/http_client.h"
#include "gateway/program/cli/shared/queue_call.h"
#include "gateway/program/cli/shared/subcommands.h"
#include "gateway/program/cli/shared/table.h"
#include "gateway/program/config/rules_directory.h"
#include "rules/engine/set_changes.h"

namespace causeway::root {
namespace {

using Json = nlohmann::json;

// How long every node may take to switch, and how often they are asked.
constexpr std::chrono::seconds kSwitchMax{30};
constexpr std::chrono::milliseconds kAskEvery{200};

struct RulesClusterArguments {
    std::string api = "http://127.0.0.1:8080";
    std::string dir;
    std::string comment;
    std::uint64_t version = 0;
    std::optional<std::uint64_t> base;
    std::string rule;
    std::uint32_t failures = 5;
    bool json = false;
    bool yes = false;
    CanaryOptions canary;
};

// The error is the exit code, and stderr says why. 1: decided and refused, 2: not known.
tl::expected<Json, int> json_or_failure(const HttpAnswer& answer) {
    if (const auto text = good(answer)) {
        return Json::parse(*text);
    }
    return tl::unexpected(answer.status == 409 || answer.status == 422 ? 1 : 2);
}

tl::expected<Json, int> get(const std::string& url) {
    return json_or_failure(send_request("GET", url));
}

// Waits until every node that answers evaluates the version.
int wait_for(const RulesClusterArguments& arguments, std::uint64_t version) {
    const std::string what =
        version == 0 ? "rules_dir" : "rules version " + std::to_string(version);
    const auto end = std::chrono::steady_clock::now() + kSwitchMax;
    while (true) {
        const auto rules = get(arguments.api + "/v1/rules");
        if (!rules) {
            return rules.error();
        }
        std::string behind;
        for (const Json& node : (*rules)["nodes"]) {
            if (node["active"] != version) {
                behind += " " + node["node"].dump();
            }
        }
        if (behind.empty()) {
            std::cout << what << " is active on " << (*rules)["nodes"].size() << " node(s)\n";
            warn_of_unmade_sinks(arguments.api);
            return 0;
        }
        if (std::chrono::steady_clock::now() >= end) {
            std::cerr << what << " is decided; not yet evaluated by node(s)" << behind
                      << ": see their logs\n";
            return 1;
        }
        std::this_thread::sleep_for(kAskEvery);
    }
}

// Not an object: the hub has not answered.
Json rules_now(const RulesClusterArguments& arguments) {
    return Json::parse(fetch(arguments.api, "/v1/rules").value_or(""), nullptr, false);
}

// The hub refuses the change if its rules are no longer as `seen`, as after a long question.
int send(const RulesClusterArguments& arguments, const Json& seen, const std::string& path,
         Json body, bool put) {
    body.update(basis_of(seen));
    if (arguments.base) {
        body["base"] = *arguments.base;
    }
    const auto answer = queue_cli::send_confirming(put ? "PUT" : "POST", arguments.api + path,
                                                   body.dump(), arguments.yes)
                            .and_then(json_or_failure);
    if (!answer) {
        return answer.error();
    }
    const Json& done = *answer;
    if (done.contains("unchanged")) {
        std::cout << "the files are unchanged, so no new version was made\n";
    }
    if (done.contains("folder_version")) {
        std::cout << "the rules of rules_dir are kept as version " << done["folder_version"]
                  << "\n";
    }
    return done.contains("canary") ? follow_canary(arguments.api, done["canary"]["version"])
                                   : wait_for(arguments, done["active"].get<std::uint64_t>());
}

// A folder without rule files: the wrong one, or one whose disk is away. The exit code, 0 if no
// rule ends by it.
int take_none(const RulesClusterArguments& arguments) {
    const auto rules = get(arguments.api + "/v1/rules");
    if (!rules) {
        return rules.error();
    }
    const Json set = rules->value("evaluated", Json());
    if (set.is_null() || set["rules"].empty()) {
        return 0;
    }
    std::cerr << arguments.dir << ": there is no *.json below it, and " << set["rules"].size()
              << " rule(s) would end; if they are to, put a file there that holds []\n";
    return 2;
}

bool is_text(const rules::SourceFile& source) { return valid_utf8(source.text); }

int apply(const RulesClusterArguments& arguments) {
    const auto sources = read_rules(arguments.dir);
    if (!sources) {
        return print_error(sources.error());
    }
    if (const int refused = sources->empty() ? take_none(arguments) : 0; refused != 0) {
        return refused;
    }
    const auto set = rules::RuleSet::compile(*sources);
    if (set) {
        for (const rules::Diagnostic& warning : (*set)->warnings()) {
            std::cerr << "warning: " << rules::to_string(warning, *sources) << "\n";
        }
        warn_of_backlogs(arguments.api, **set);
    } else if (!std::all_of(sources->begin(), sources->end(), is_text)) {
        // The hub decides what it takes, but this cannot be sent.
        for (const rules::Diagnostic& fault : set.error()) {
            std::cerr << "error: " << rules::to_string(fault, *sources) << "\n";
        }
        return 1;
    }
    Json files = Json::array();
    for (const rules::SourceFile& source : *sources) {
        const auto name = std::filesystem::path(source.path).lexically_relative(arguments.dir);
        files.push_back(
            Json{{"name", name == "." ? source.path : name.string()}, {"text", source.text}});
    }
    Json body{{"files", files}, {"comment", arguments.comment}};
    if (!arguments.canary.share.empty()) {
        body["canary"] = canary_wishes(arguments.canary);
    }
    return send(arguments, rules_now(arguments), "/v1/rules", body, true);
}

// Nothing: the version is not kept, or the hub does not show its files.
std::optional<std::vector<rules::SourceFile>> stored_files(const Json& rules,
                                                           std::uint64_t number) {
    for (const Json& version : rules.is_object() ? rules.value("versions", Json()) : Json()) {
        if (version.value("version", std::uint64_t{0}) == number) {
            std::vector<rules::SourceFile> sources;
            for (const Json& file : version.value("files", Json())) {
                if (!file.contains("text")) {
                    return std::nullopt;
                }
                sources.push_back({file.value("name", ""), file.value("text", "")});
            }
            return sources;
        }
    }
    return std::nullopt;
}

// Version 0 is each node's rules_dir.
int activate_over(const Json& rules, const RulesClusterArguments& arguments) {
    if (const auto files = stored_files(rules, arguments.version)) {
        if (const auto set = rules::RuleSet::compile(*files)) {
            warn_of_backlogs(arguments.api, **set);
        }
    }
    return send(arguments, rules, "/v1/rules/activate", Json{{"version", arguments.version}},
                false);
}

int activate(const RulesClusterArguments& arguments) {
    return activate_over(rules_now(arguments), arguments);
}

bool define_the_same(const Json& rules, std::uint64_t one, std::uint64_t other) {
    const auto first = stored_files(rules, one);
    const auto second = stored_files(rules, other);
    if (!first || !second) {
        return false;
    }
    const rules::SetChanges changes = rules::changes_between(*first, *second);
    return changes.added.empty() && changes.changed.empty() && changes.removed.empty();
}

// The newest version below the active one that has other rules, and was more than a canary.
int rollback(const RulesClusterArguments& arguments) {
    const auto rules = get(arguments.api + "/v1/rules");
    if (!rules) {
        return rules.error();
    }
    const auto active = arguments.base.value_or((*rules)["active"].get<std::uint64_t>());
    RulesClusterArguments to = arguments;
    for (const Json& version : (*rules)["versions"]) {
        const auto number = version["version"].get<std::uint64_t>();
        if (number < active && !version.contains("only_tried") &&
            !define_the_same(*rules, number, active)) {
            to.version = std::max(to.version, number);
        }
    }
    if (to.version == 0) {
        std::cerr << (active == 0 ? "no version is active, since the nodes run their rules_dir"
                                  : "there is no version before " + std::to_string(active) +
                                        " with other rules")
                  << "; causeway rules versions lists what is kept\n";
        return 1;
    }
    return activate_over(*rules, to);
}

int versions(const RulesClusterArguments& arguments) {
    const auto rules = get(arguments.api + "/v1/rules");
    if (!rules) {
        return rules.error();
    }
    if (arguments.json) {
        return print_answer((*rules)["versions"]);
    }
    std::vector<TableRow> rows{{"", "VERSION", "TIME", "FILES", "COMMENT"}};
    for (const Json& version : (*rules)["versions"]) {
        rows.push_back({version["version"] == (*rules)["active"] ? "*"
                        : version.contains("only_tried")         ? "?"
                                                                 : " ",
                        version["version"].dump(),
                        api::time_text(version["at_ms"].get<std::uint64_t>()),
                        std::to_string(version["files"].size()), version["comment"]});
    }
    print_list(rows, {"% %  %  % file(s)  %", false});
    if ((*rules)["versions"].empty()) {
        std::cout << "no versions: each node evaluates its own rules_dir\n";
    }
    return 0;
}

int pull_rules(const RulesClusterArguments& arguments) {
    namespace fs = std::filesystem;
    if (fs::exists(arguments.dir) && !fs::is_empty(arguments.dir)) {
        return print_error(arguments.dir + " is not empty; name a new folder");
    }
    const auto rules = get(arguments.api + "/v1/rules");
    const Json files = rules ? files_of_version(*rules, arguments.version) : Json();
    if (files.is_null()) {
        return rules ? 1 : rules.error();
    }
    if (fs::create_directories(arguments.dir)) {
        fs::permissions(arguments.dir, fs::perms::owner_all);  // a sink may hold a secret
    }
    for (const Json& file : files) {
        // The API takes any name. This one stays in the folder, and apply reads it again.
        fs::path path = fs::path(arguments.dir) / "";
        for (const fs::path& part : fs::path(one_line(file.value("name", ""))).relative_path()) {
            path /= (part.native().starts_with('.') ? "_" : "") + part.native();
        }
        path += path.has_filename() ? "" : "rules";
        while (path.extension() != ".json" || fs::exists(path)) {
            path += ".json";
        }
        fs::create_directories(path.parent_path());
        if (!(std::ofstream(path) << file.value("text", "") << std::flush)) {
            return print_error(path.native() + ": cannot be written");
        }
        std::cout << path.native() << "\n";
    }
    std::cerr << "apply them with --base " << (*rules)["active"]
              << ", so that you undo no change that somebody makes meanwhile\n";
    return 0;
}

void print_rule_failure(const Json& failure) {
    using display::cell;
    std::cout << cell(failure, "at_ms") << " rule " << cell(failure, "rule") << " on "
              << cell(failure, "node") << "\n";
    display::Rows rows = display::rows_of(failure, {"error", "event", "topic", "client_id"});
    const Json& sql = failure["sql"];
    rows.push_back({"place", cell(failure, "file") + ":" + cell(failure, "line") + ":" +
                                 cell(failure, "column") +
                                 (sql.is_null() ? ", the " + cell(failure, "action") + " action"
                                                : ", line " + cell(sql, "line") + " and column " +
                                                      cell(sql, "column") + " of the SQL")});
    display::print_rows(rows, "  ");
    if (sql.is_null()) {
        return;
    }
    const std::string excerpt = cell(sql, "excerpt");
    std::size_t before = sql["caret"];
    const auto caret = std::find_if(excerpt.begin(), excerpt.end(), [&before](unsigned char byte) {
        return (byte & 0xC0U) != 0x80 && before-- == 0;
    });
    std::cout << "    " << excerpt << "\n    "
              << std::string(display_width(std::string(excerpt.begin(), caret)), ' ') << "^\n";
}

Json last_rule_failures(const RulesClusterArguments& arguments) {
    const auto answer = send_request(
        "GET", arguments.api + "/v1/rules/failures?limit=" + std::to_string(arguments.failures) +
                   "&rule=" + escape_url(arguments.rule));
    return Json::parse(good(answer).value_or(R"({"failures": [], "suspended": []})"));
}

void print_rule_failures(const Json& last) {
    for (const Json& one : last["suspended"]) {
        std::cout << "rule " << display::cell(one, "rule") << " is suspended on "
                  << display::cell(one, "node") << ": make it cheaper, and apply the rules again\n";
    }
    for (const Json& one : last.value("failing", Json::array())) {
        std::cout << "rule " << display::cell(one, "rule") << " fails for " << one["percent"]
                  << " % of its last messages on " << display::cell(one, "node") << "\n";
    }
    std::cout << (last["failures"].empty() ? "" : "\nThe last failures, newest first:\n");
    for (const Json& failure : last["failures"]) {
        print_rule_failure(failure);
    }
}

void print_counters(const Json& rule) {
    std::cout << rule["id"].get<std::string>() << ": matched " << rule["matched"] << ", passed "
              << rule["passed"] << ", no result " << rule["no_result"] << ", failed "
              << rule["failed"] << ", cut " << rule["cut"] << ", suspended " << rule["suspended"];
    if (rule.value("remembered", std::uint64_t{0}) != 0) {
        std::cout << ", remembered " << rule["remembered"] << ", recalled " << rule["recalled"];
    }
    std::cout << "\n";
    for (const auto& [list, title] :
         {std::pair("actions", "  action "), std::pair("error_actions", "  error action ")}) {
        for (std::size_t i = 0; i < rule[list].size(); ++i) {
            const Json& action = rule[list][i];
            std::cout << title << i + 1 << " (" << action["kind"].get<std::string>() << "): sent "
                      << action["sent"] << ", failed " << action["failed"] << ", cut "
                      << action["cut"] << "\n";
        }
    }
}

void print_all_counters(const Json& counted) {
    if (terminal_columns() == 0 || counted.empty()) {
        std::for_each(counted.begin(), counted.end(), print_counters);
        return;
    }
    Json rows = Json::array();
    for (const Json& rule : counted) {
        rows.emplace_back(rule)["rule"] = rule["id"];
        for (const auto& [list, mark] :
             {std::pair("actions", "  -> "), std::pair("error_actions", "  on error -> ")}) {
            for (const Json& action : rule[list]) {
                rows.emplace_back(action)["rule"] = mark + action.value("kind", "");
            }
        }
    }
    std::cout << "\n";
    display::print_table(
        rows, {"rule", "matched", "passed", "no_result", "sent", "failed", "cut", "suspended"});
}

// What one of "nodes" evaluates.
std::string evaluated_text(const Json& node) {
    const Json set = node.value("set", Json());
    if (node["active"] != 0) {
        return "version " + node["active"].dump();
    }
    if (!set.is_string()) {
        return "its own files";  // an older program does not name them
    }
    return set == "" ? "no rules" : "its own files, set " + set.get<std::string>();
}

int status(const RulesClusterArguments& arguments) {
    auto rules = get(arguments.api + "/v1/rules");
    const auto metrics = rules ? get(arguments.api + "/v1/rules/metrics") : rules;
    if (!metrics) {
        return metrics.error();
    }
    Json counted = Json::array();
    for (const Json& rule : (*metrics)["rules"]) {
        if (arguments.rule.empty() || rule["id"] == arguments.rule) {
            counted.push_back(rule);
        }
    }
    const Json last = last_rule_failures(arguments);
    if (arguments.json) {
        rules->erase("versions");
        if (Json& evaluated = (*rules)["evaluated"]; evaluated.is_object()) {
            evaluated.erase("files");  // they may hold secrets
        }
        rules->update(last);
        (*rules)["rules"] = counted;
        (*rules)["missing_nodes"] = metrics->value("missing_nodes", Json::array());
        std::cout << rules->dump(2, ' ', terminal_columns() != 0) << "\n";
        return 0;
    }
    const Json& set = (*rules)["evaluated"];
    std::cout << "active version: "
              << ((*rules)["active"] == 0 ? "none, each node evaluates its own rules_dir"
                                          : (*rules)["active"].dump())
              << "\n";
    for (const Json& node : (*rules)["nodes"]) {
        std::cout << "node " << node["node"] << ": " << evaluated_text(node) << "\n";
    }
    if (set.is_null()) {
        std::cout << "this node evaluates no rules\n";
    } else {
        std::cout << "this node: " << set["rules"].size() << " rules, " << set["sinks"]
                  << " sinks, set " << set["hash"].get<std::string>() << "\n";
        for (const Json& one : set.value("decoders", Json::array())) {
            std::cout << "payloads of the product " << display::cell(one, "product")
                      << " are read as " << display::cell(one, "decoder") << "\n";
        }
    }
    print_all_counters(counted);
    print_rule_failures(last);
    for (const Json& node : metrics->value("missing_nodes", Json::array())) {
        std::cerr << node.get<std::string>() << " does not answer: what it counted is missing\n";
    }
    return 0;
}

}  // namespace

void add_rules_cluster_commands(CLI::App& rules, int& exit_code) {
    auto arguments = std::make_shared<RulesClusterArguments>();
    const Subcommands<RulesClusterArguments> verbs{&rules, arguments, &exit_code};
    const auto add = [&](const char* name, const char* help, decltype(verbs)::Function run) {
        CLI::App* command = verbs.add(name, help, run);
        add_api_option(*command, arguments->api, "The HTTP API of any node");
        command->footer(
            "Exit code: 0 done, 1 refused or not on every node yet, 2 the request failed.");
        return command;
    };
    CLI::App* applying = add(
        "apply", "Put a set of rule files as a new version on every node, and activate it", apply);
    applying->add_option("DIR", arguments->dir, "Directory of rule files")->required();
    applying->add_option("--comment", arguments->comment, "Kept with the version");
    add_canary_options(*applying, arguments->canary);
    CLI::App* activating = add("activate", "Make a kept version the active one", activate);
    activating->add_option("VERSION", arguments->version, "Its number")->required();
    for (CLI::App* command :
         {applying, activating,
          add("rollback", "Activate the last earlier version that has other rules", rollback),
          add("use-folder", "Return every node to the rules of its rules_dir", activate)}) {
        command->add_flag("-y,--yes", arguments->yes,
                          "Do not ask if running rules end, or a declaration deletes at once");
        command->add_option("--base", arguments->base,
                            "Only if this version is still the active one; 0 for rules_dir");
    }
    CLI::App* listing = add("versions", "List the kept versions", versions);
    CLI::App* showing = add(
        "status", "What each node evaluates, what rules counted, and their last failures", status);
    showing->add_option("--rule", arguments->rule, "Only of this rule");
    showing->add_option("--failures", arguments->failures, "How many failures [5]")
        ->check(CLI::Range(1, 1'000));
    CLI::App* pulling =
        add("pull", "Write the files of the active rules into a new folder", pull_rules);
    pulling->add_option("DIR", arguments->dir, "The folder")->required();
    pulling->add_option("VERSION", arguments->version, "Those of this version instead");
    for (CLI::App* command : {listing, showing}) {
        command->add_flag("--json", arguments->json, "Print JSON");
    }
}

}  // namespace causeway::root
