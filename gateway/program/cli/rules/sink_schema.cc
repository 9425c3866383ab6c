// `causeway sink schema`: prints the table that a sink of PostgreSQL or MySQL needs.

#include <iostream>
#include <memory>
#include <string>

#include <CLI/CLI.hpp>

#include "gateway/program/cli/rules/rule_files.h"
#include "gateway/program/cli/rules/rules_offline.h"
#include "gateway/program/cli/shared/api_json.h"
#include "gateway/program/cli/shared/api_url.h"
#include "gateway/program/cli/shared/commands.h"
#include "rules/destination/sql/schema.h"

namespace causeway::root {
namespace {

struct SchemaArguments {
    std::string sink;
    std::string file;
    std::string api = kDefaultApi;
};

int print_sink_schema(const SchemaArguments& arguments) {
    int exit_code = 2;
    const auto set = arguments.file.empty() ? active_rules(arguments.api)
                                            : load_rules(arguments.file, false, exit_code);
    if (set == nullptr) {
        return exit_code;
    }
    const rules::SinkConfig* sink = set->find_sink(arguments.sink);
    if (sink == nullptr ||
        (sink->type != rules::ActionKind::kPostgres && sink->type != rules::ActionKind::kMysql)) {
        return print_error("the rules have no sink '" + arguments.sink +
                           "' of type postgres or mysql");
    }
    std::cout << rules::create_table_statement(*set, *sink);
    return 0;
}

}  // namespace

void add_sink_schema_command(CLI::App& sink, int& exit_code) {
    auto arguments = std::make_shared<SchemaArguments>();
    CLI::App* command =
        sink.add_subcommand("schema", "Print CREATE TABLE for a sink of PostgreSQL or MySQL");
    command->add_option("SINK", arguments->sink, "Its id in the rule files")->required();
    command->add_option("FILE", arguments->file,
                        "A rule file or a folder of them, instead of the hub's active rules");
    add_api_option(*command, arguments->api);
    command->footer(
        "The types come from the rules' SQL and from their tests.\n"
        "Examples:\n"
        "  causeway sink schema readings rules/ | psql plant\n"
        "Exit code: 0 done, 1 the rules are refused, 2 there is no such sink or no answer.");
    command->callback([arguments, &exit_code] { exit_code = print_sink_schema(*arguments); });
}

}  // namespace causeway::root
