// `causeway audit`: what was changed, by whom; and whether the log is whole.
#include <algorithm>
#include <iostream>
#include <map>
#include <memory>
#include <set>

#include <CLI/CLI.hpp>

#include "core/base/one_line.h"
#include "gateway/http/time_text.h"
#include "gateway/admin/audit/log.h"
#include "gateway/program/cli/shared/api_json.h"
#include "gateway/program/cli/shared/api_url.h"
#include "gateway/program/cli/shared/commands.h"
#include "gateway/program/cli/shared/display.h"
#include "gateway/program/cli/shared/subcommands.h"
#include "gateway/program/cli/shared/table.h"

namespace causeway::root {
namespace {

using Json = nlohmann::json;

struct AuditArguments {
    std::string api = kDefaultApi;
    std::string directory = "data/audit";
    std::uint64_t from = 0;
    std::uint32_t max = 100;
    std::map<std::string, std::string> filter;  // under the names that the API has
    bool all = false;
    bool json = false;
};

std::string audit_result(const Json& record) {
    std::string text = record.contains("status") ? record["status"].dump() : "asked";
    const Json details = record.value("details", Json::object());
    for (const auto& [name, value] : details.items()) {
        text.append("  ").append(name).append("=").append(value.get<std::string>());
    }
    return text;
}

int list(const AuditArguments& arguments) {
    const Json answer =
        ask_api("GET", arguments.api + "/v1/audit?max=" + std::to_string(arguments.max) +
                           "&from=" + std::to_string(arguments.from));
    if (answer.is_null()) {
        return 2;
    }
    std::vector<TableRow> rows{{"SEQ", "TIME", "WHO", "FROM", "ACTION", "RESULT"}};
    for (const Json& record : answer["records"]) {
        if (arguments.json) {
            std::cout << record.dump() << "\n";
            continue;
        }
        rows.push_back({record["seq"].dump(),
                        api::time_text(record.value("at_ms", std::uint64_t{0})),
                        record.value("who", ""), record.value("from", ""),
                        record.value("action", ""), audit_result(record)});
    }
    print_list(rows, {"%  %  %  %  %  %", false});
    return 0;
}

void print_audit_records(const Json& records) {
    std::vector<TableRow> rows{{"TIME", "NODE", "WHO", "WHAT"}};
    for (const Json& record : records) {
        const std::string named = record.value("who_name", "");
        const std::string from = record.value("from", "");
        std::string who = display::cell(record, "who");
        who.append(named.empty() ? "" : " (" + named + ")")
            .append(from.empty() ? "" : " from " + from);
        rows.push_back(
            {display::cell(record, "at_ms"), display::cell(record, "node"), one_line(who),
             one_line(record.value("action", "").append("  ").append(audit_result(record)))});
    }
    display::print_rows(rows);
}

int search_audit(const AuditArguments& arguments) {
    std::string url = arguments.api + "/v1/audit/search?all=" + (arguments.all ? "true" : "false");
    for (const auto& [key, value] : arguments.filter) {
        if (!value.empty()) {
            url.append("&").append(key).append("=").append(escape_url(value));
        }
    }
    Json records = Json::array();
    std::set<std::string> missing;
    std::string after;
    do {
        std::string query = "&limit=" + std::to_string(arguments.max - records.size());
        const Json page = ask_api("GET", url + query.append("&after=").append(after));
        if (page.is_null()) {
            return 2;
        }
        records.insert(records.end(), page.at("records").begin(), page.at("records").end());
        missing.merge(page.at("missing_nodes").get<std::set<std::string>>());
        after = page.value("next", "");
    } while (!after.empty() && records.size() < arguments.max);
    if (records.empty()) {
        std::cerr << "no record matches\n";
    } else if (arguments.json) {
        std::for_each(records.begin(), records.end(), display::print_json);
    } else {
        print_audit_records(records);
    }
    if (!after.empty()) {
        std::cerr << "There may be older ones: raise --max, or use --until\n";
    }
    for (const std::string& node : missing) {
        std::cerr << node << " does not answer: its records are missing\n";
    }
    return records.empty() ? 1 : 0;
}

void add_audit_search_options(CLI::App& command, AuditArguments& arguments) {
    auto& filter = arguments.filter;
    add_api_option(command, arguments.api);
    command.add_option("--rule", filter["rule"],
                       "Where this rule, sink:ID or queue:NAME was added, changed or removed");
    command.add_option("--who", filter["who"], "Only of this caller, by its id or description");
    command.add_option("--text", filter["text"], "Only with this in the request or its details");
    command.add_option("--node", filter["node"], "Only what was asked of this node");
    const CLI::Validator when(display::to_past_ms, "");
    command
        .add_option("--since", filter["since_ms"], "Only since then: 2h, or 2026-03-01T12:00:00Z")
        ->transform(when);
    command.add_option("--until", filter["until_ms"], "Only until then")->transform(when);
    command.add_flag("--all", arguments.all, "Also the records that announce a change");
    command.add_option("--max", arguments.max, "At most so many [100]")
        ->check(CLI::Range(1, 1'000));
    command.add_flag("--json", arguments.json, "Print JSON, a record a line");
}

int check(const AuditArguments& arguments) {
    const auto found = audit::verify(arguments.directory);
    if (!found) {
        return print_error(found.error());
    }
    if (arguments.json) {
        std::cout << Json{{"files", found->files},    {"records", found->records},
                          {"first", found->first},    {"last", found->head.seq},
                          {"hash", found->head.hash}, {"problem", found->problem}}
                         .dump()
                  << "\n";
    } else if (found->problem.empty()) {
        std::cout << found->records << " records, " << found->first << " to " << found->head.seq
                  << ", follow each other; the last one's hash is " << found->head.hash << "\n";
    } else {
        std::cerr << found->problem << "\n";
    }
    return found->problem.empty() ? 0 : 1;
}

}  // namespace

void add_audit_commands(CLI::App& app, int& exit_code) {
    auto arguments = std::make_shared<AuditArguments>();
    CLI::App* audit = app.add_subcommand("audit", "What was changed through the API, and by whom");
    audit->require_subcommand(1);
    audit->footer(
        "Examples:\n"
        "  causeway audit search --rule overheated\n"
        "  causeway audit list --max 20\n"
        "  causeway audit verify data/audit\n"
        "Each node has a log of its own, and search reads them all.\n"
        "Exit code: 0 done, 1 no record matches or the log is not whole, 2 it cannot be read.");
    const Subcommands<AuditArguments> verbs{audit, arguments, &exit_code};
    CLI::App* searching =
        verbs.add("search", "Who changed what on any node, newest first", search_audit);
    add_audit_search_options(*searching, *arguments);
    CLI::App* listing = verbs.add("list", "The newest records of a node", list);
    add_api_option(*listing, arguments->api);
    listing->add_option("--from", arguments->from, "From this record on");
    listing->add_option("--max", arguments->max, "At most so many")->check(CLI::Range(1, 1'000));
    listing->add_flag("--json", arguments->json, "Print JSON, a record a line");
    CLI::App* verifying = verbs.add(
        "verify", "Whether every record follows the one before it, from the files", check);
    verifying->add_option("DIRECTORY", arguments->directory, "The folder audit of a node's data");
    verifying->add_flag("--json", arguments->json, "Print JSON");
}

}  // namespace causeway::root
