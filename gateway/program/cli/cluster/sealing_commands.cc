// `causeway sealing`: making keys, and how far the sealing of secrets is (docs/operate/sealing.md).
#include <fcntl.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>

#include <chrono>
#include <filesystem>
#include <iostream>
#include <memory>
#include <thread>

#include <CLI/CLI.hpp>

#include "certs/files.h"
#include "core/io/text_file.h"
#include "core/keyring/key.h"
#include "gateway/program/cli/shared/api_json.h"
#include "gateway/program/cli/shared/commands.h"
#include "gateway/program/cli/shared/display.h"
#include "gateway/program/cli/shared/table.h"

namespace causeway::root {
namespace {

struct SealingArguments {
    std::string api = kDefaultApi;
    std::string file;
    std::uint32_t wait_s = 0;
    bool json = false;
};

// Effect: the file begins with `line`, durably. It keeps its keys, its owner and its mode.
Result<> put_key_in_front(const std::string& name, const std::string& line) {
    constexpr std::size_t kFileBytesMax = std::size_t{64} << 10;
    std::error_code ignored;
    const std::filesystem::path file =
        std::filesystem::weakly_canonical(std::filesystem::absolute(name, ignored), ignored);
    struct stat before{};
    const bool there = ::stat(file.c_str(), &before) == 0;
    const auto old = there ? io::read_text(file, kFileBytesMax) : std::string();
    if (!old) {
        return tl::unexpected(old.error());
    }
    if (const auto keys = keyring::parse_keys(line + *old); !keys) {
        const auto own = keyring::parse_keys(*old);
        return fail(name + " stays as it is: " + (own ? keys : own).error().message);
    }
    return certs::write_file(file, line + *old, {there ? before.st_mode & 0777U : 0600U, true});
}

int make_sealing_key(const SealingArguments& arguments) {
    std::string bytes(keyring::kKeyBytes, '\0');
    if (::getentropy(bytes.data(), bytes.size()) != 0) {
        return print_error("no key was made: the system gives no random bytes");
    }
    if (arguments.file.empty()) {
        std::cout << keyring::key_text(bytes) << "\n";
        return 0;
    }
    const std::string id = keyring::Key(bytes).id();
    const std::string line = keyring::key_text(bytes) + "  # " + id + "\n";
    if (const auto put = put_key_in_front(arguments.file, line); !put) {
        return print_error("no key was made: " + put.error().message);
    }
    std::cout
        << "Key " << id << " is now the first in " << arguments.file << ".\n"
        << "Give the same file to every node, and keep a copy apart from the backups: without "
           "it neither the hub nor its backups can be opened.\n";
    return 0;
}

void print_sealing_status(const nlohmann::json& status) {
    const std::string state = status.at("state");
    const std::string key = display::cell(status, "key");
    if (state == "off") {
        std::cout << "off: no node has a sealing key, so secrets are stored in the clear\n";
    } else if (state == "sealed") {
        std::cout << "sealed: all secrets are sealed with key " << key << "\n";
    } else if (state == "sealing") {
        std::cout << "sealing: new secrets are sealed with key " << key
                  << ", and those that were stored before are following\n";
    } else {
        std::cout << "waiting: the new key is not in use yet, and secrets are "
                  << (status.at("key").is_null() ? "stored in the clear" : "sealed with key " + key)
                  << "\n";
    }
    display::print_lines(status.at("waits"), "  ");
    std::vector<TableRow> rows{{"NODE", "KEYS"}};
    for (const nlohmann::json& node : status.at("nodes")) {
        const std::string keys = display::joined(node.at("keys"), " ");
        const char* none = node.value("answers", false) ? "none" : "(it does not answer)";
        rows.push_back({display::cell(node, "name"), keys.empty() ? none : keys});
        for (const nlohmann::json& folder : node.at("leftovers")) {
            std::cerr << "warning: DATA/" << folder.get<std::string>() << " of node "
                      << display::cell(node, "name")
                      << " may hold secrets in the clear; the hub does not need it, so delete it\n";
        }
    }
    std::cout << "\n" << table_text(rows, terminal_columns());
}

int show_sealing_status(const SealingArguments& arguments) {
    // A node notices a changed file within 2 s, so an earlier "sealed" may be of the former key.
    constexpr std::chrono::seconds kNoticed(3);
    const auto began = std::chrono::steady_clock::now();
    const std::chrono::seconds wait(arguments.wait_s);
    std::this_thread::sleep_for(std::min(wait, kNoticed));
    while (true) {
        const nlohmann::json status = ask_api("GET", arguments.api + "/v1/sealing");
        if (status.is_null()) {
            return 2;
        }
        const bool sealed = status.at("state") == "sealed";
        if (sealed || std::chrono::steady_clock::now() - began >= wait) {
            arguments.json ? display::print_json(status) : print_sealing_status(status);
            return sealed ? 0 : 1;
        }
        std::this_thread::sleep_for(std::chrono::milliseconds(500));
    }
}

}  // namespace

void add_sealing_commands(CLI::App& app, int& exit_code) {
    auto arguments = std::make_shared<SealingArguments>();
    CLI::App* all = app.add_subcommand("sealing", "Encrypt the secrets that the hub stores");
    all->require_subcommand(1);
    all->footer(
        "Examples:\n"
        "  causeway sealing new-key /etc/causeway/sealing.key\n"
        "  causeway sealing status --wait 600\n"
        "The hub seals with the first key of sealing.key_file, once every node has it first.\n"
        "So new-key on a file that is in use rotates the key.\n"
        "Exit code: 0 done, 1 not all secrets are sealed, 2 it was not done.");
    CLI::App* make = all->add_subcommand("new-key", "Make a key, and print it or add it to a file");
    make->add_option("FILE", arguments->file, "The file that gets it in front of its other keys");
    make->callback([arguments, &exit_code] { exit_code = make_sealing_key(*arguments); });
    CLI::App* status = all->add_subcommand("status", "How far sealing is, and what it waits for");
    add_api(status, arguments->api, arguments->json);
    status->add_option("--wait", arguments->wait_s, "Seconds to wait until all is sealed");
    status->callback([arguments, &exit_code] { exit_code = show_sealing_status(*arguments); });
}

}  // namespace causeway::root
