// `causeway init`.
#include <unistd.h>

#include <algorithm>
#include <iostream>
#include <memory>

#include <absl/strings/ascii.h>
#include <CLI/CLI.hpp>

#include "core/base/one_line.h"
#include "core/io/processors.h"
#include "gateway/program/cli/setup/init_folder.h"
#include "gateway/program/cli/shared/commands.h"
#include "gateway/program/cli/shared/saved_lists.h"
#include "gateway/program/cli/shared/standard_output.h"

namespace causeway::root {
namespace {

struct InitArguments {
    InitOptions options;
    bool if_missing = false;
    std::string product_secret_file;
};

Result<InitOptions> init_options_of(const InitArguments& arguments) {
    InitOptions options = arguments.options;
    if (arguments.product_secret_file.empty()) {
        return options;
    }
    constexpr std::size_t kSecretFileBytesMax = 4'096;
    auto secret = read_input(arguments.product_secret_file, kSecretFileBytesMax);
    if (!secret) {
        return tl::unexpected(secret.error());
    }
    absl::StripAsciiWhitespace(&*secret);
    if (secret->size() < 16 || secret->size() > 256 ||
        !std::ranges::all_of(*secret, absl::ascii_isgraph)) {
        return fail("--product-secret-file: the secret has 16 to 256 printable characters");
    }
    options.from.product_secret = std::move(*secret);
    return options;
}

int run_init(const InitArguments& arguments) {
    const std::string& dir = arguments.options.dir;
    if (arguments.if_missing && is_initialized(dir)) {
        std::cout << dir << " has a configuration already, and stays as it is.\n";
        return 0;
    }
    const auto plan = init_options_of(arguments).and_then(initialize_folder);
    if (!plan) {
        std::cerr << "causeway init: " << one_line(plan.error().message) << "\n";
        return 2;
    }
    // This is the form that a container or a unit runs at each start.
    if (arguments.if_missing && !may_show_secrets(STDOUT_FILENO)) {
        std::cout << init_credential_commands_text(*plan);
        return 0;
    }
    std::cout << init_credentials_text(*plan) << "\n" << init_next_steps_text(*plan);
    return end_output(
        "the files are there, but nobody knows the passwords: delete them, and repeat");
}

void add_platform_options(CLI::App& command, InitArguments& arguments) {
    CLI::Option* from = command.add_option("--from", arguments.options.from.name,
                                           "Serve devices that were made for this platform");
    from->check(CLI::IsMember({"aws", "tencent"}))->excludes("--certificates", "--est", "--device");
    CLI::Option* secret =
        command.add_option("--product-secret-file", arguments.product_secret_file,
                           "Let Tencent's devices register with the secret in this file, or in -");
    command.add_option("--registration-port", arguments.options.est_port, "Of that [8443]")
        ->needs(secret);
}

}  // namespace

void add_init_command(CLI::App& app, int& exit_code) {
    auto arguments = std::make_shared<InitArguments>();
    InitOptions& options = arguments->options;
    CLI::App* command = app.add_subcommand(
        "init", "Write a working configuration, with its certificates and first logins");
    const auto add_list = [command](const char* name, std::vector<std::string>& list,
                                    const char* help) {
        return command->add_option(name, list, help)->delimiter(',')->allow_extra_args(false);
    };
    command->add_option("DIR", options.dir, "The folder to write [.]");
    command->add_flag("--passwords", options.passwords,
                      "Clients log in with a password; the default");
    command->add_flag("--certificates", options.certificates,
                      "Clients log in with a certificate; with --passwords, with either");
    add_list("--host", options.hosts,
             "Names and addresses by which clients reach the hub [those of this machine]");
    CLI::Option* nodes = add_list("--nodes", options.nodes,
                                  "Make a cluster: HOST or HOST:PORT of 3 to 7 nodes, with commas");
    add_list("--zones", options.zones, "The availability zone of each node, with commas")
        ->needs(nodes);
    command
        ->add_option("--sets", options.sets,
                     "The sets that the hub begins with [as many as fit this machine]")
        ->check(CLI::Range(1, 64));
    options.processors = io::usable_processors();
    command->add_option("--product", options.product,
                        "The devices' product, and the first level of their topics [devices]");
    add_list("--device", options.devices, "The first devices [dev1]");
    add_list("--app", options.apps, "The first apps [app1]");
    command->add_option("--bind", options.bind, "The address to listen on [0.0.0.0]")
        ->excludes(nodes);
    command->add_option("--port", options.port, "Of MQTT over TLS [8883]");
    command->add_option("--api-port", options.api_port, "Of the HTTP API and the console [8080]");
    command->add_option("--websocket-port", options.websocket_port,
                        "Also take MQTT over WebSocket with TLS, usually on 8084");
    command->add_option("--plaintext-port", options.plaintext_port,
                        "Also take passwords without TLS, usually on 1883");
    command->add_option("--kafka-port", options.kafka_port,
                        "Also take Kafka's clients with TLS and tokens, usually on 9093");
    CLI::Option* est = command->add_flag(
        "--est", options.est, "Let devices enrol, also by EST, and log in with what they get");
    command->add_option("--est-port", options.est_port, "Of EST [8443]")->needs(est);
    add_platform_options(*command, *arguments);
    command->add_flag("--if-missing", arguments->if_missing,
                      "Do nothing, and succeed, if DIR has a configuration; print credentials only "
                      "to a terminal");
    command->footer(
        "Examples:\n"
        "  causeway init hub\n"
        "  causeway init hub --certificates --host hub.example.com --device pump1,pump2\n"
        "  causeway init hub --est\n"
        "  causeway init hub --from tencent --product ABCDE12345\n"
        "  causeway init plant --nodes 10.0.0.1,10.0.0.2,10.0.0.3 --zones a,b,c\n"
        "It prints the first credentials and the next commands, and never overwrites a file.\n"
        "What it writes: docs/start/init.md. Exit code: 0 done, 2 refused.");
    command->callback([command, arguments, &exit_code] {
        if (arguments->options.from.name == "aws" && command->count("--product") == 0) {
            arguments->options.product = "things";
        }
        exit_code = run_init(*arguments);
    });
}

}  // namespace causeway::root
