// `causeway product`: a client of the HTTP API.
#include <iostream>
#include <memory>

#include <CLI/CLI.hpp>

#include "gateway/program/cli/devices/rotate.h"
#include "gateway/program/cli/shared/api_json.h"
#include "gateway/program/cli/shared/commands.h"
#include "gateway/program/cli/shared/display.h"
#include "gateway/program/cli/shared/saved_lists.h"
#include "gateway/program/cli/shared/subcommands.h"
#include "gateway/program/cli/shared/table.h"
#include "gateway/program/config/written_json.h"

namespace causeway::root {
namespace {

using Json = nlohmann::json;

struct ProductArguments {
    std::string api = kDefaultApi;
    std::string name;
    std::string file;
    std::uint32_t grace_s = 86'400;
    std::uint64_t again = 0;  // a revision
    bool force = false;
    bool json = false;

    [[nodiscard]] std::string url() const {
        return api + "/v1/products" + (name.empty() ? "" : "/" + escape_url(name));
    }
};

constexpr std::size_t kFileBytesMax = std::size_t{1} << 20;

Result<Json> read_product(const std::string& path) {
    auto product = read_input(path, kFileBytesMax).and_then([&path](const std::string& text) {
        return parse_written_json(path, text);
    });
    if (!product) {
        return tl::unexpected(product.error());
    }
    if (!product->value.is_object()) {
        return fail(path + ": is not a JSON object");
    }
    if (!product->repeated_key.empty()) {
        return fail(path + ": " + product->repeated_key + ": is given twice");
    }
    return std::move(product->value);
}

// Tells what the stored product has though its file does not name it.
void note_what_stays(const Json& file, const Json& stored) {
    std::string kept;
    const auto note = [&kept](const std::string& path, const Json& named, const Json& has) {
        for (const auto& one : has.items()) {
            if (!named.contains(one.key()) && one.value() != 0 && !one.value().is_object() &&
                one.key() != "name" && one.key() != "enabled" && one.key() != "warning") {
                kept += (kept.empty() ? "" : ", ") + path + one.key();
            }
        }
    };
    note("", file, stored);
    note("limits.", file.value("limits", Json::object()), stored.value("limits", Json::object()));
    if (!kept.empty()) {
        std::cerr << "It keeps what the file does not name: " << kept
                  << ". To remove a key, set it to null.\n";
    }
    if (stored.contains("warning")) {
        std::cerr << "But " << stored.value("warning", "") << ".\n";
    }
    if (!stored.value("enabled", true)) {
        std::cerr << "It is disabled: causeway product enable " << stored.value("name", "")
                  << " lets its devices in.\n";
    }
}

// `over`: only the revision that the file was read from is replaced, if it says one.
int store(ProductArguments& arguments, bool over) {
    auto read = read_product(arguments.file);
    if (!read) {
        return print_error(read.error());
    }
    Json& product = *read;
    if (arguments.name.empty() && product.contains("name") && product["name"].is_string()) {
        arguments.name = product["name"].get<std::string>();
    }
    if (arguments.name.empty()) {
        return print_error("the product's name is in the file (\"name\") or --name");
    }
    if (!over || arguments.force) {
        product.erase("revision");
    }
    const Json done = ask_api("PUT", arguments.url(), product.dump());
    if (done.is_null()) {
        return 2;
    }
    std::cout << (arguments.json ? done.dump(2) : "product " + arguments.name + " is stored")
              << "\n";
    note_what_stays(product, done);
    return 0;
}

int list(const ProductArguments& arguments) {
    const Json answer = ask_api("GET", arguments.url());
    if (answer.is_null() || arguments.json) {
        return print_answer(answer);
    }
    std::vector<TableRow> rows{{"PRODUCT", "ENABLED", "REGISTERS", "SCHEMES"}};
    for (const Json& product : answer["products"]) {
        const std::string schemes = display::joined(product.value("auth", Json::array()), ",");
        const bool registers =
            product.contains("registration") && product["registration"].value("enabled", false);
        rows.push_back({product["name"], product.value("enabled", true) ? "yes" : "no",
                        registers ? "yes" : "no", product.value("problem", schemes)});
    }
    print_list(rows, {"%-32 %-8 %-10 %"});
    return 0;
}

}  // namespace

void add_product_commands(CLI::App& app, int& exit_code) {
    auto arguments = std::make_shared<ProductArguments>();
    CLI::App* product = app.add_subcommand("product", "What is common to many devices");
    product->require_subcommand(1);
    product->footer(
        "Examples:\n"
        "  causeway product add pump.json\n"
        "  causeway product show pump > pump.json       change it, and then\n"
        "  causeway product put pump.json               refused if somebody else did, too\n"
        "  causeway product rotate pump --grace 3600    a new secret for registration\n"
        "The form of a product: docs/devices/devices.md. Exit code: 0 done, 2 the request failed.");
    const Subcommands<ProductArguments> verbs{product, arguments, &exit_code};
    const auto add_for_one = [&](const char* name, const char* help, auto run) {
        CLI::App* made = verbs.add_client(name, help, run);
        made->add_option("NAME", arguments->name, "The product")->required();
        return made;
    };
    CLI::App* adding =
        verbs.add_client("add", "Store a product; restrictions that the file does not name stay",
                         [](ProductArguments& given) { return store(given, false); });
    adding->add_option("FILE", arguments->file, "Its JSON, or - for standard input")->required();
    adding->add_option("--name", arguments->name, "Its name, if the file does not say it");
    CLI::App* putting =
        verbs.add_client("put", "Store what show has printed, with changes",
                         [](ProductArguments& given) { return store(given, true); });
    putting->add_option("FILE", arguments->file, "Its JSON, or - for standard input")->required();
    putting->add_flag("--force", arguments->force, "Also over what others have changed since");
    for (const auto& [name, help] : {std::pair("enable", "Let its devices in again"),
                                     std::pair("disable", "Let none of its devices in")}) {
        add_for_one(name, help, [action = "/" + std::string(name)](const ProductArguments& given) {
            return print_answer(ask_api("POST", given.url() + action, "{}"));
        });
    }
    verbs.add_client("list", "Every product", list);
    add_for_one("show", "One product, without its secrets", [](const ProductArguments& given) {
        return print_answer(ask_api("GET", given.url()));
    });
    CLI::App* rotating = add_for_one(
        "rotate", "A new secret for registration; it is shown once",
        [](const ProductArguments& given) {
            return print_rotated(rotate_credential({given.url(), given.grace_s, given.again, ""}));
        });
    rotating->add_option("--grace", arguments->grace_s, "Seconds the old one is still taken")
        ->check(CLI::Range(0, 30 * 86'400));
    rotating
        ->add_option("--again", arguments->again,
                     "The newest secret never arrived: replace it, and keep the one before it; "
                     "with the number that was printed beside it")
        ->check(CLI::PositiveNumber);
    add_for_one(
        "delete", "Delete a product that has no devices",
        [](const ProductArguments& given) { return print_answer(ask_api("DELETE", given.url())); });
}

}  // namespace causeway::root
