// `causeway migrate`: docs/start/moving-in.md.
#include <cerrno>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <memory>
#include <system_error>

#include <CLI/CLI.hpp>

#include "certs/files.h"
#include "gateway/program/cli/setup/retained_copy.h"
#include "gateway/program/cli/shared/api_json.h"
#include "gateway/program/cli/shared/api_url.h"
#include "gateway/program/cli/shared/commands.h"
#include "gateway/program/cli/shared/display.h"
#include "gateway/program/cli/shared/terminal.h"
#include "gateway/program/migrate/migrate.h"

namespace causeway::root {
namespace {

struct MigrateArguments {
    std::string conf;
    std::vector<std::string> inputs;
    std::string out;
    bool force = false;
    RetainedCopyOptions retained;
};

class MigratingMachine final : public migrate::Machine {
public:
    [[nodiscard]] bool exists(const std::string& path) const override {
        std::error_code code;
        // What may not be looked at is not replaced by a guess.
        return std::filesystem::exists(path, code) || code == std::errc::permission_denied;
    }
    [[nodiscard]] Result<std::string> read(const std::string& path) const override {
        constexpr std::size_t kBytesMax = std::size_t{1} << 30U;
        std::ifstream file(path, std::ios::binary);
        std::string bytes;
        std::string chunk(std::size_t{64} << 10U, '\0');
        while (file && bytes.size() <= kBytesMax) {
            file.read(chunk.data(), static_cast<std::streamsize>(chunk.size()));
            bytes.append(chunk, 0, static_cast<std::size_t>(file.gcount()));
        }
        if (!file.eof()) {
            return unreadable(path, {file ? EFBIG : errno, std::generic_category()});
        }
        return bytes;
    }
    [[nodiscard]] Result<std::vector<std::string>> list(const std::string& path) const override {
        std::error_code code;
        std::vector<std::string> names;
        for (std::filesystem::directory_iterator entry(path, code), end; !code && entry != end;
             entry.increment(code)) {
            names.push_back(entry->path().filename().string());
        }
        return code ? unreadable(path, code) : Result<std::vector<std::string>>(std::move(names));
    }
    [[nodiscard]] bool has_ipv6() const override { return exists("/proc/net/if_inet6"); }

private:
    static tl::unexpected<Error> unreadable(const std::string& path, std::error_code code) {
        return fail(path + " cannot be read: " + code.message() +
                    (code == std::errc::permission_denied
                         ? ". Run this as a user who may read it, as with sudo."
                         : ". Put it there, or write the path that it has."));
    }
};

// Several files hold secrets, so all are for their owner alone.
Result<> write_migration(const migrate::Migration& made, const MigrateArguments& arguments) {
    const std::filesystem::path folder = arguments.out;
    std::error_code code;
    for (const migrate::MadeFile& file : made.files) {
        if (!arguments.force && std::filesystem::exists(folder / file.path, code)) {
            return fail((folder / file.path).string() +
                        " is there already. Name another folder, or replace it with --force.");
        }
    }
    for (const migrate::MadeFile& file : made.files) {
        const std::filesystem::path path = folder / file.path;
        std::filesystem::create_directories(path.parent_path(), code);
        auto written = certs::write_file(path.string(), file.bytes, {.mode = 0600, .force = true});
        if (!written) {
            return written;
        }
    }
    return {};
}

int finish_migration(const migrate::Migration& made, const MigrateArguments& arguments) {
    using Kind = migrate::Note::Kind;
    const Terminal terminal(2);
    const bool failed = made.count(Kind::kError) != 0;
    for (const migrate::Note& note : made.notes) {
        const std::string text = migrate::to_text(note);
        std::cerr << (note.kind >= Kind::kNotCarried ? terminal.paint(text, Colour::kRed) : text)
                  << "\n";
    }
    const auto written = failed ? fail("Nothing was written. Fix the errors, and run this again.")
                                : write_migration(made, arguments);
    if (!written) {
        return print_error(written.error());
    }
    const auto in_folder = [&](const std::string& name) {
        return (std::filesystem::path(arguments.out) / name).string();
    };
    std::cout << "Wrote " << display::counted(made.listener_count, "listener") << ", "
              << display::counted(made.products.size(), "product") << " and "
              << display::counted(made.user_count, "user") << " to " << arguments.out
              << ". Not carried over: " << made.count(Kind::kNotCarried)
              << ". Warnings: " << made.count(Kind::kWarning) << ". See " << in_folder("report.txt")
              << ".\nStart the hub on other ports beside the old broker, and fill it:\n"
              << "  causeway serve --config " << in_folder("beside.json") << "\n";
    for (const std::string& product : made.products) {
        std::cout << "  causeway product add " << in_folder("products/" + product + ".json")
                  << "\n";
    }
    if (made.user_count != 0) {
        std::cout << "  causeway device import " << in_folder("devices.jsonl")
                  << (arguments.force ? " --replace\n" : "\n");
    }
    for (const std::string& product : made.disabled_products) {
        std::cout << "  causeway product enable " << product
                  << "    # only after you have replaced the denials that it lacks\n";
    }
    std::cout << "  causeway migrate retained --from mqtt://HOST:PORT --user NAME "
                 "--password-file FILE\n"
              << "Then stop both, and start the hub on the old ports:\n"
              << "  causeway serve --config " << in_folder("causeway.json") << "\n";
    if (made.bridge_count != 0) {
        std::cout << "Only that start runs the " << display::counted(made.bridge_count, "bridge")
                  << " of " << in_folder(migrate::kBridgesFile) << ".\n";
    }
    return made.count(Kind::kNotCarried) == 0 ? 0 : 1;
}

void add_migration_options(CLI::App& command, MigrateArguments& arguments,
                           const std::string& example) {
    command.add_option("--out", arguments.out, "The folder for the result")->required();
    command.add_flag("--force", arguments.force,
                     "Replace the files that an earlier run wrote there");
    command.footer(
        "What is not known to mean the same is listed with its file and line.\n"
        "Exit code: 0 all is carried over, 1 something is not, 2 nothing was written.\n"
        "Example:\n  " +
        example);
}

void add_retained_copy_options(CLI::App& command, RetainedCopyOptions& options) {
    command
        .add_option("--from", options.from, "The broker: mqtt://HOST[:PORT], or mqtts:// for TLS")
        ->required();
    command.add_option("--user", options.user_name, "A user of the broker who may read everything");
    command.add_option("--password-file", options.password_file,
                       "File with its password, or - for standard input");
    command.add_option("--client-id", options.client_id, "The client id to use [a random one]");
    command.add_option("--ca", options.ca, "PEM file of the broker's CA [the system's CAs]");
    command.add_option("--cert", options.certificate, "PEM file of a client certificate");
    command.add_option("--key", options.private_key, "PEM file of its key");
    command.add_option("--topic", options.filters, "Copy only this filter; may be repeated [#]");
    command
        .add_option("--wait", options.quiet_s, "Seconds of silence that end the broker's answer")
        ->capture_default_str()
        ->check(CLI::Range(1, 600));
    command.add_flag("--only-missing", options.only_missing,
                     "Leave the topics alone for which the hub has a retained message");
    options.api = kDefaultApi;
    add_api_option(command, options.api, "Where the hub's HTTP API is");
    command.footer(
        "Exit code: 0 all is copied, 1 something is or may be missing, 2 it failed.\n"
        "Example:\n"
        "  causeway migrate retained --from mqtts://old.example.com --user admin --password-file "
        "-");
}

}  // namespace

void add_migrate_commands(CLI::App& app, int& exit_code) {
    auto arguments = std::make_shared<MigrateArguments>();
    CLI::App* family =
        app.add_subcommand("migrate", "Move in from mosquitto, EMQX or another broker");
    family->require_subcommand(1);

    CLI::App* mosquitto = family->add_subcommand(
        "mosquitto", "Write a configuration, products and devices from mosquitto's files");
    mosquitto->add_option("FILE", arguments->conf, "mosquitto.conf")->required();
    add_migration_options(*mosquitto, *arguments,
                          "causeway migrate mosquitto /etc/mosquitto/mosquitto.conf --out hub");
    mosquitto->callback([arguments, &exit_code] {
        exit_code = finish_migration(migrate::from_mosquitto(MigratingMachine(), arguments->conf),
                                     *arguments);
    });

    CLI::App* emqx = family->add_subcommand(
        "emqx", "Write a configuration, a product and devices from EMQX's users and ACL");
    emqx->add_option("FILE", arguments->inputs,
                     "An unpacked export, users or rules in JSON or CSV, acl.conf, cluster.hocon")
        ->required();
    add_migration_options(*emqx, *arguments,
                          "causeway migrate emqx emqx-export acl.conf --out hub");
    emqx->callback([arguments, &exit_code] {
        exit_code =
            finish_migration(migrate::from_emqx(MigratingMachine(), arguments->inputs), *arguments);
    });

    CLI::App* retained =
        family->add_subcommand("retained", "Copy the retained messages of a running broker");
    add_retained_copy_options(*retained, arguments->retained);
    retained->callback([arguments, &exit_code] { exit_code = copy_retained(arguments->retained); });
}

}  // namespace causeway::root
