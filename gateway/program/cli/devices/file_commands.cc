// The subcommands of `causeway file`.

#include <filesystem>

#include <CLI/CLI.hpp>

#include "gateway/files/store/reader.h"
#include "gateway/program/cli/devices/file_transfer.h"
#include "gateway/program/cli/shared/commands.h"
#include "gateway/program/cli/shared/verb.h"

namespace causeway::root::file_cli {
namespace {

using display::Json;
using queue_cli::Call;

// Call::payload is the path on this machine.
int put_file(const Call& call) {
    const std::string name = call.name.empty() ? name_for_path(call.payload) : call.name;
    const Json file = upload({call.api, name, call.payload});
    return call.report(file, file.is_null() ? "" : upload_text(file));
}

int get_file(const Call& call) {
    std::error_code unknown;
    const auto kind =
        std::filesystem::status(call.payload.empty() ? call.name : call.payload, unknown);
    if (std::filesystem::exists(kind) && call.payload.empty()) {
        return print_error(call.name +
                           " exists here already: name the path to write with --output");
    }
    if (call.payload == "-" ||
        (std::filesystem::exists(kind) && !std::filesystem::is_regular_file(kind))) {
        return print_error("--output must be the path of a regular file, not " + call.payload);
    }
    const std::string& path = call.payload.empty() ? call.name : call.payload;
    return call.report(download({call.api, call.name, path}),
                       "wrote " + path + ", and verified its SHA-256");
}

int list_files(const Call& call) {
    return call.show("", [](const Json& answer) {
        display::Rows rows{{"NAME", "STATE", "SIZE", "CREATED", "SHA256"}};
        for (const Json& file : answer.at("files")) {
            rows.push_back({display::cell(file, "name"), display::cell(file, "state"),
                            display::size_text(file.at("size")), display::cell(file, "created_ms"),
                            display::cell(file, "sha256")});
        }
        display::print_rows(rows);
    });
}

int show_file(const Call& call) {
    return call.show("", [](const Json& file) {
        display::print_rows(
            display::rows_of(file, {"name", "state", "size", "sha256", "md5", "created_ms"}));
    });
}

int delete_file(const Call& call) {
    if (const int refused = call.confirm("delete the file " + call.name); refused != 0) {
        return refused;
    }
    return call.report(call.ask("DELETE", ""), "the file is deleted");
}

std::string problem_of_file_name(const std::string& name) {
    return files::is_file_name(name) ? "" : std::string(files::kNameForm);
}

}  // namespace
}  // namespace causeway::root::file_cli

namespace causeway::root {

void add_file_commands(CLI::App& app, int& exit_code) {
    using queue_cli::Verb;
    CLI::App* family = app.add_subcommand("file", "Files that the hub stores for jobs");
    family->require_subcommand(1)->footer(
        "Examples:\n"
        "  causeway file put build/fw.bin --name fw-2.1.bin\n"
        "  causeway file get fw-2.1.bin --output copy.bin\n"
        "More: docs/devices/files.md. Exit code: 0 done, 2 the request failed.");
    const auto add = [&](const char* verb, const char* help, int (*run)(const queue_cli::Call&)) {
        return queue_cli::add_verb(*family, "file", verb, help, run, exit_code);
    };
    const Verb putting = add("put", "Upload a file, unless the hub has it", file_cli::put_file);
    putting.app->add_option("PATH", putting.call->payload, "A file of up to 1 GiB")->required();
    putting.app->add_option("--name", putting.call->name, "Its name in the hub [the path's end]")
        ->check(file_cli::problem_of_file_name);
    add("list", "All files and unfinished uploads", file_cli::list_files);
    const Verb showing = add("show", "Its size and hashes", file_cli::show_file);
    const Verb getting = add("get", "Download a file and verify it", file_cli::get_file);
    getting.app->add_option("-o,--output", getting.call->payload, "The path to write [its name]");
    const Verb deleting = add("delete", "Delete one that no open job needs", file_cli::delete_file);
    deleting.asks();
    for (const Verb& verb : {showing, getting, deleting}) {
        verb.app->add_option("FILE", verb.call->name, "Name of the file")
            ->required()
            ->check(file_cli::problem_of_file_name);
    }
}

}  // namespace causeway::root
