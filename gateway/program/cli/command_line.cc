// The program: one binary, a subcommand for each thing it does. See commands.h.
#include "gateway/program/cli/command_line.h"

#include <exception>
#include <iostream>
#include <span>
#include <string>

#include <CLI/CLI.hpp>

#include "core/base/one_line.h"
#include "core/io/heap.h"
#include "gateway/program/bench/cli.h"
#include "gateway/program/cli/command_help.h"
#include "gateway/program/cli/shared/commands.h"
#include "gateway/program/cli/shared/harmless_output.h"
#include "gateway/program/cli/shared/http_client.h"
#include "gateway/program/cli/shared/standard_output.h"
#include "gateway/program/serve/process/program.h"

namespace causeway::root {
namespace {

// Prints the help, the version or the mistake, and returns the exit status.
int report_parse_error(const CLI::App& app, const CLI::ParseError& error,
                       std::span<char* const> words) {
    const std::string why = error.get_exit_code() == 0 ? "" : explain_command(app, words);
    std::cerr << why;
    if (why.empty() && app.exit(error) == 0) {
        return 0;
    }
    std::cerr << suggest_flags(app);
    return 2;
}

}  // namespace

int run_command_line(int argc, char** argv) {
    hold_standard_streams();
    io::count_tls_heap();
    const HarmlessOutput harmless_output(std::cout);
    const HarmlessOutput harmless_errors(std::cerr);
    CLI::App app{"Causeway: an MQTT device-access hub whose PUBACK means durable.", "causeway"};
    app.require_subcommand(1);
    app.set_version_flag("--version", "causeway " + program_version());
    app.footer(
        "Examples:\n"
        "  causeway serve                         a complete hub on this machine, data in ./data\n"
        "  causeway init hub                      write a hub for a network, with TLS and "
        "passwords\n"
        "  causeway serve --config causeway.json  as the file says "
        "(docs/reference/configuration.md)\n"
        "  causeway status                        whether all is well, and where to connect\n"
        "  causeway rules test docs/examples/rules\n"
        "  causeway queue receive alarms\n"
        "  causeway bench pub --port 1883 --connections 64 --qos 1 --duration 10\n"
        "Each subcommand has its own --help. The package has docs/ in /usr/share/doc/causeway.");
    app.fallthrough();  // what says who asks may stand behind any subcommand
    add_access_options(app);
    int exit_code = 0;
    add_init_command(app, exit_code);
    add_serve_command(app, exit_code);
    add_demo_command(app, exit_code);
    add_status_command(app, exit_code);
    add_live_commands(app, exit_code);
    add_cert_commands(app, exit_code);
    add_rules_commands(app, exit_code);
    add_apply_commands(app, exit_code);
    add_sink_commands(app, exit_code);
    add_product_commands(app, exit_code);
    add_device_commands(app, exit_code);
    add_fleet_commands(app, exit_code);
    add_file_commands(app, exit_code);
    add_enrolment_commands(app, exit_code);
    add_issuer_commands(app, exit_code);
    add_token_commands(app, exit_code);
    add_audit_commands(app, exit_code);
    add_queue_commands(app, exit_code);
    add_stream_commands(app, exit_code);
    add_client_commands(app, exit_code);
    add_trace_commands(app, exit_code);
    add_cluster_commands(app, exit_code);
    add_alarm_commands(app, exit_code);
    add_usage_commands(app, exit_code);
    add_backup_commands(app, exit_code);
    add_migrate_commands(app, exit_code);
    add_campus_commands(app, exit_code);
    add_sealing_commands(app, exit_code);
    bench::add_bench_commands(app, exit_code, fetch);
    add_completion_command(app, exit_code);
    group_commands(app);
    try {
        app.parse(argc, argv);
    } catch (const CLI::ParseError& error) {
        exit_code = report_parse_error(app, error, {argv + 1, argv + argc});
    } catch (const std::exception& error) {  // that a subcommand did not expect
        std::cerr << "causeway: " << one_line(error.what()) << "\n";
        exit_code = 2;
    }
    // A hub's own output is its log, whose disk may have been full for a while.
    if (exit_code == 2 || app.got_subcommand("serve")) {
        return exit_code;
    }
    const int told = end_output();
    return told == 0 ? exit_code : told;
}

}  // namespace causeway::root
