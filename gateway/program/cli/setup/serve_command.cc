#include <unistd.h>

#include <csignal>
#include <cstdlib>
#include <iostream>
#include <memory>

#include <absl/strings/str_split.h>
#include <CLI/CLI.hpp>

#include "core/base/one_line.h"
#include "gateway/program/cli/setup/init_folder.h"
#include "gateway/program/cli/shared/commands.h"
#include "gateway/program/config/config_paths.h"
#include "gateway/program/config/known_keys.h"
#include "gateway/program/serve/process/program_log.h"
#include "gateway/program/serve/serve.h"
#include "gateway/program/serve/check/serve_check.h"

namespace causeway::root {
namespace {

struct ServeArguments {
    ConfigOptions options;
    bool check = false;
    std::string init_dir;  // empty: none
    std::string described_key;
};

// The credentials do not go into the log, which every reader of the API may see.
bool initialize_if_new(const std::string& dir) {
    if (is_initialized(dir)) {
        close_secrets_to_group(dir);
        return true;
    }
    InitOptions options;
    options.dir = dir;
    if (const char* hosts = std::getenv("CAUSEWAY_INIT_HOST")) {
        options.hosts = absl::StrSplit(hosts, absl::ByAnyChar(", "), absl::SkipEmpty());
    }
    const auto plan = initialize_folder(options);
    if (!plan) {
        std::cerr << "causeway: cannot start: " << one_line(plan.error().message) << "\n";
        return false;
    }
    std::cerr << (may_show_secrets(STDERR_FILENO) ? init_credentials_text(*plan)
                                                  : init_credential_commands_text(*plan))
              << "\n";
    return true;
}

int print_key_description(const std::string& key) {
    const auto text = KnownKeys().describe(key);
    if (!text) {
        std::cerr << "causeway: " << text.error().message << "\n";
        return 2;
    }
    std::cout << *text;
    return 0;
}

int run(const ServeArguments& arguments) {
    if (!arguments.check) {
        // Asks to read files again, and none is read yet: it must not end the process.
        std::signal(SIGHUP, SIG_IGN);
        if (!arguments.init_dir.empty() && !initialize_if_new(arguments.init_dir)) {
            return 2;
        }
    }
    const auto config = load_config(arguments.options);
    if (!config) {
        print_refusal(arguments.check ? LogFormat::kText : log_format_of_refused(arguments.options),
                      config.error().message);
        return 2;
    }
    if (arguments.check) {
        return check_start(*config);
    }
    // What nobody expected ends a hub where it happened, and it is started again: its configuration
    // is not wrong.
    const auto run_hub = [&]() noexcept { return serve(*config, arguments.options); };
    const int status = run_hub();
    end_log();
    return status;
}

}  // namespace

void add_serve_command(CLI::App& app, int& exit_code) {
    auto arguments = std::make_shared<ServeArguments>();
    CLI::App* command = app.add_subcommand("serve", "Run the hub");
    command->add_option("--config", arguments->options.file,
                        "JSON configuration (docs/reference/configuration.md)");
    command
        ->add_option("--init", arguments->init_dir,
                     "Serve causeway.json of this folder, after `causeway init` if it is missing")
        ->excludes("--config")
        ->each([&options = arguments->options](const std::string& dir) {
            options.file = dir + "/causeway.json";
        });
    command->add_option("--data-dir", arguments->options.data_dir,
                        "Where everything durable is kept [data]");
    command->add_option("--rules", arguments->options.rules_dir, "Directory of rule files");
    command->add_flag("--check", arguments->check,
                      "Say whether a start would take the files as they are, and end");
    const CLI::Option* describes =
        command
            ->add_option("--describe", arguments->described_key,
                         "Explain a configuration key or section, such as limits.loops, and exit")
            ->excludes("--check");
    command->footer(
        "Without --config: plaintext on 127.0.0.1:1883, TLS on 127.0.0.1:8883 when\n"
        "DATA/certs holds a server certificate, and the HTTP API on 127.0.0.1:8080, where\n"
        "only root and this user need no token. SIGHUP reads the rules again; SIGTERM stops.\n"
        "--init prints the first credentials only to a terminal, and else how to make them.\n"
        "A variable sets any key, with or without a file: CAUSEWAY__NODE__ID=hub1 is node.id.\n"
        "--check changes nothing, so it may run beside the hub: exit code 0 all is good,\n"
        "1 a file, an address or the data is refused, 2 the configuration is wrong.\n"
        "Exit code: 0 stopped as asked, 2 the configuration is wrong, 3 the disk failed or holds\n"
        "damaged data, 4 it cannot start now and may later: a port taken, a disk full.\n"
        "Examples:\n"
        "  causeway serve --rules docs/examples/rules\n"
        "  causeway serve --config /etc/causeway.json --data-dir /var/lib/causeway");
    command->callback([arguments, describes, &exit_code] {
        exit_code = describes->count() == 0 ? run(*arguments)
                                            : print_key_description(arguments->described_key);
    });
}

}  // namespace causeway::root
