// Adds the subcommands of one parent to the command line. For the files of commands.h, on the main
// thread.
#pragma once

#include <memory>

#include <CLI/CLI.hpp>

#include "gateway/program/cli/shared/api_json.h"
#include "gateway/program/cli/shared/display.h"

namespace causeway::root {

// Only one subcommand runs, so all fill the same arguments.
template <typename Arguments>
struct Subcommands {
    // Picks among overloads of a name, which the files of one unit may have.
    using Function = int (*)(const Arguments&);

    CLI::App* parent;
    std::shared_ptr<Arguments> arguments;
    int* exit_code;

    // Effect: once the subcommand is parsed, `run` gets the arguments and returns the exit code.
    template <typename Run = Function>
    CLI::App* add(const char* name, const char* help, Run run) const {
        return parent->add_subcommand(name, help)
            ->callback([given = arguments, code = exit_code, run] { *code = run(*given); });
    }
    // The same for a client of the API, with the options of add_api().
    template <typename Run = Function>
    CLI::App* add_client(const char* name, const char* help, Run run) const {
        CLI::App* command = add(name, help, run);
        add_api(command, arguments->api, arguments->json);
        return command;
    }
};

// An option such as --since, which sets `ms` to a time in the past.
template <typename Milliseconds>
CLI::Option* add_time_option(CLI::App& command, const char* flag, Milliseconds& ms,
                             const char* help) {
    return command.add_option(flag, ms, help)
        ->type_name("TIME")
        ->transform(CLI::Validator(display::to_past_ms, ""));
}

}  // namespace causeway::root
