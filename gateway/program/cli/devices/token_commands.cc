// `causeway token` and `causeway ban`: clients of the HTTP API.
#include <iostream>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include <CLI/CLI.hpp>

#include "core/io/clock.h"
#include "gateway/access/tokens/scope.h"
#include "gateway/http/time_text.h"
#include "gateway/program/cli/shared/api_json.h"
#include "gateway/program/cli/shared/commands.h"
#include "gateway/program/cli/shared/standard_output.h"
#include "gateway/program/cli/shared/subcommands.h"
#include "gateway/program/cli/shared/table.h"

namespace causeway::root {
namespace {

using Json = nlohmann::json;

struct TokenArguments {
    std::string api = kDefaultApi;
    std::string role;
    std::string description;
    std::string id;
    std::map<std::string, std::vector<std::string>> lists;  // by their keys in the request
    std::vector<std::string> products;
    std::optional<std::string> tag;
    std::uint64_t expires_in_s = 0;
    bool sqs = false;
    bool json = false;
};

struct BanArguments {
    std::string api = kDefaultApi;
    std::string kind;
    std::string value;
    std::string reason;
    std::uint64_t for_s = 0;
    bool exact = false;
    bool json = false;
};

int create(const TokenArguments& arguments) {
    Json body{{"role", arguments.role}};
    if (!arguments.description.empty()) {
        body["description"] = arguments.description;
    }
    if (arguments.expires_in_s != 0) {
        body["expires_in_s"] = arguments.expires_in_s;
    }
    for (const auto& [key, list] : arguments.lists) {
        if (!list.empty()) {
            body[key] = list;
        }
    }
    if (!arguments.products.empty() || arguments.tag) {
        body["scope"]["products"] = arguments.products;
    }
    if (arguments.tag) {
        body["scope"]["tag"] = *arguments.tag;
    }
    if (arguments.sqs) {
        body["sqs"] = true;
    }
    const Json made = ask_api("POST", arguments.api + "/v1/tokens", body.dump());
    if (made.is_null()) {
        return 2;
    }
    if (arguments.sqs && !arguments.json) {
        std::cout << "AWS_ACCESS_KEY_ID=" << made.value("access_key_id", "")
                  << "\nAWS_SECRET_ACCESS_KEY=" << made.value("secret_access_key", "")
                  << "\nCAUSEWAY_TOKEN=";
    }
    std::cout << (arguments.json ? made.dump(2) : made["token"].get<std::string>()) << "\n";
    return end_output("nobody knows the token: make another, and causeway token revoke " +
                      made.value("id", "ID"));
}

int list_tokens(const TokenArguments& arguments) {
    const Json answer = ask_api("GET", arguments.api + "/v1/tokens");
    if (answer.is_null() || arguments.json) {
        return print_answer(answer);
    }
    std::vector<TableRow> rows{{"ID", "ROLE", "EXPIRES", "DESCRIPTION (AREAS)"}};
    for (const Json& token : answer["tokens"]) {
        const bool expires = token.contains("expires_s");
        const std::string until =
            !expires ? "never"
                     : api::time_text(token["expires_s"].get<std::uint64_t>() * 1000) +
                           (token.value("expired", false) ? " (over)" : "");
        std::string text = token.value("description", "");
        for (const Json& area : token.value("areas", Json::array())) {
            text += " (" + area.get<std::string>() + ")";
        }
        if (const auto scope = token.find("scope"); scope != token.end()) {
            const access::Scope held = access::Scope::of(scope->at("products"), scope->value("tag", ""));
            text += " [only " + held.text() + "]";
        }
        text += token.value("sqs", false) ? " [has keys for SQS]" : "";
        rows.push_back({token["id"], token["role"], until, text});
    }
    print_list(rows, {"%-13 %-10 %-28 %"});
    return 0;
}

int revoke_token(const TokenArguments& arguments) {
    return print_answer(
        ask_api("DELETE", arguments.api + "/v1/tokens/" + escape_url(arguments.id)));
}

// A pipe gets JSON also without --json.
int list_bans(const BanArguments& arguments) {
    const Json answer = ask_api("GET", arguments.api + "/v1/bans");
    if (answer.is_null() || arguments.json || terminal_columns() == 0) {
        return print_answer(answer);
    }
    std::vector<TableRow> rows{{"KIND", "VALUE", "UNTIL", "REASON"}};
    for (const Json& ban : answer["bans"]) {
        const auto until_s = ban.value("until_s", std::uint64_t{0});
        rows.push_back({ban.value("kind", ""), ban.value("value", ""),
                        until_s == 0 ? "forever" : api::time_text(until_s * 1000),
                        ban.value("reason", "")});
    }
    std::cout << table_text(rows, terminal_columns());
    return 0;
}

int change_ban(const BanArguments& arguments, const std::string& method) {
    Json body{{"kind", arguments.kind}, {"value", arguments.value}};
    if (arguments.for_s != 0) {
        body["until_s"] = io::SystemClock().wall_ms() / 1000 + arguments.for_s;
    }
    if (!arguments.reason.empty()) {
        body["reason"] = arguments.reason;
    }
    const char* path = arguments.exact ? "/v1/bans?exact=true" : "/v1/bans";
    return print_answer(ask_api(method, arguments.api + path, body.dump()));
}

void add_bans(CLI::App& app, int& exit_code) {
    auto arguments = std::make_shared<BanArguments>();
    CLI::App* ban = app.add_subcommand("ban", "Who is not let in, whatever they show");
    ban->require_subcommand(1);
    ban->footer(
        "Examples:\n"
        "  causeway ban add address 192.0.2.7 --for 3600 --reason scanning\n"
        "  causeway ban remove device pump/p7\n"
        "Exit code: 0 done, 2 the request failed.");
    const Subcommands<BanArguments> verbs{ban, arguments, &exit_code};
    verbs.add_client("list", "Every ban", list_bans);
    for (const auto& [name, method, help] : {std::tuple("add", "POST", "Ban, or change a ban"),
                                             std::tuple("remove", "DELETE", "Let in again")}) {
        const auto run = [how = std::string(method)](const BanArguments& given) {
            return change_ban(given, how);
        };
        CLI::App* changing = verbs.add_client(name, help, run);
        changing->add_option("KIND", arguments->kind, "address, device, product or client_id")
            ->required()
            ->check(CLI::IsMember({"address", "device", "product", "client_id"}));
        changing->add_option("VALUE", arguments->value, "Which")->required();
        changing->add_option("--for", arguments->for_s, "Seconds [until it is removed]");
        changing->add_option("--reason", arguments->reason, "For whoever reads the list");
        changing->add_flag("--exact", arguments->exact, "A blank at its ends belongs to the value");
    }
}

}  // namespace

void add_token_commands(CLI::App& app, int& exit_code) {
    auto arguments = std::make_shared<TokenArguments>();
    CLI::App* token = app.add_subcommand("token", "Who may use the HTTP API");
    token->require_subcommand(1);
    token->footer(
        "Examples:\n"
        "  causeway token create operator --description \"night shift\" --expires-in 86400\n"
        "  causeway token create app --queue alarms --topic 'plant/+/cmd'\n"
        "  causeway token create app --queue 'orders*' --sqs > orders.env\n"
        "  causeway token create app --read-stream plant --group 'billing*'\n"
        "  causeway token create operator --area rules --area queues\n"
        "  causeway token create operator --product charger --tag customer=acme\n"
        "  causeway token revoke 0a1b2c3d4e5f\n"
        "A token is shown once, when it is made. Exit code: 0 done, 2 the request failed.");
    const Subcommands<TokenArguments> verbs{token, arguments, &exit_code};
    CLI::App* creating = verbs.add_client("create", "Make a token; it is shown once", create);
    creating->add_option("ROLE", arguments->role, "read-only, app, operator or admin")
        ->required()
        ->check(CLI::IsMember({"read-only", "app", "operator", "admin"}));
    creating->add_option("--description", arguments->description, "Whose, what for");
    creating->add_option("--expires-in", arguments->expires_in_s, "Seconds [never]");
    creating->add_option("--product", arguments->products,
                         "A product that it is held to. With such a scope, any role may be given "
                         "queues, topics and streams to read, as an app is");
    creating->add_option_function<std::string>(
        "--tag", [arguments](const std::string& tag) { arguments->tag = tag; },
        "NAME=VALUE: of those products, only the devices with this tag");
    creating->add_option("--queue", arguments->lists["queues"],
                         "Of an app: a queue's name, or the beginning of one and *");
    creating->add_option("--topic", arguments->lists["topics"],
                         "Of an app: a topic filter it may publish to");
    creating->add_option("--subscribe", arguments->lists["subscribe"],
                         "Of an app: a topic filter it may subscribe to");
    creating->add_option("--read-stream", arguments->lists["read_streams"],
                         "Of an app: a stream it may read, or the beginning of a name and *");
    creating->add_option("--write-stream", arguments->lists["write_streams"],
                         "Of an app: a stream it may create and write to, in the same form");
    creating->add_option("--group", arguments->lists["groups"],
                         "Of an app: a consumer group it may use, in the same form");
    creating->add_option("--read-shadow", arguments->lists["read_shadows"],
                         "Of an app: a device whose shadows it may read, or PRODUCT/*");
    creating->add_option("--write-shadow", arguments->lists["write_shadows"],
                         "Of an app: a device whose shadows it may change, in the same form");
    creating->add_option("--call-device", arguments->lists["call_devices"],
                         "Of an app: a device that it may send commands, in the same form");
    creating
        ->add_option("--area", arguments->lists["areas"],
                     "Of an operator or admin: what it may change [all its role may]")
        ->check(CLI::IsMember(
            {"rules", "products", "devices", "bans", "queues", "streams", "publish", "cluster"}));
    creating->add_flag("--sqs", arguments->sqs,
                       "Also make keys for clients of SQS, and print all as NAME=VALUE lines");
    verbs.add_client("list", "Every token, without what it is", list_tokens);
    CLI::App* revoking = verbs.add_client("revoke", "Take a token back, now", revoke_token);
    revoking->add_option("ID", arguments->id, "As list shows it")->required();
    add_bans(app, exit_code);
}

}  // namespace causeway::root
