// `causeway device`: a client of the HTTP API.
#include <unistd.h>

#include <iostream>
#include <memory>
#include <sstream>
#include <utility>
#include <vector>

#include <CLI/CLI.hpp>

#include "core/io/text_file.h"
#include "gateway/access/auth/device.h"
#include "gateway/program/cli/devices/certificate_arguments.h"
#include "gateway/program/cli/devices/device_erase.h"
#include "gateway/program/cli/devices/device_import.h"
#include "gateway/program/cli/devices/device_list.h"
#include "gateway/program/cli/devices/rotate.h"
#include "gateway/program/cli/shared/api_json.h"
#include "gateway/program/cli/shared/commands.h"
#include "gateway/program/cli/shared/display.h"
#include "gateway/program/cli/shared/password.h"
#include "gateway/program/cli/shared/queue_call.h"
#include "gateway/program/cli/shared/standard_output.h"
#include "gateway/program/cli/shared/subcommands.h"
#include "gateway/program/cli/shared/table.h"

namespace causeway::root {
namespace {

using Json = nlohmann::json;

constexpr std::size_t kPasswordsBytesMax = std::size_t{64} << 20;

struct DeviceArguments {
    std::string api = kDefaultApi;
    std::string key;  // PRODUCT/DEVICE
    std::string secret;
    std::string fingerprint;
    std::string subject;
    std::string password_file;
    std::string client_id;
    std::string gateway;
    std::vector<std::string> tags;
    std::uint32_t grace_s = 86'400;
    std::uint32_t password_grace_s = 0;
    std::uint64_t again = 0;  // a revision
    bool disabled = false;
    bool yes = false;
    bool json = false;
    ImportArguments import;
    DeviceListArguments list;
    EraseArguments erase;

    [[nodiscard]] std::string url(const char* action = "") const {
        return device_url(api, key) + action;
    }
};

std::optional<Json> device_of(const DeviceArguments& arguments) {
    const std::size_t slash = arguments.key.find('/');
    if (slash == std::string::npos) {
        std::cerr << "a device is named PRODUCT/DEVICE\n";
        return std::nullopt;
    }
    if (!auth::is_device_name(arguments.key.substr(slash + 1))) {
        std::cerr << "a device's name has 1 to 128 bytes of UTF-8, and no control characters\n";
        return std::nullopt;
    }
    if (const std::string blank = auth::outer_blank(arguments.key.substr(slash + 1));
        !blank.empty()) {
        std::cerr << "the name " << blank
                  << ": remove it, or import the device if it belongs to the name\n";
        return std::nullopt;
    }
    Json device{{"product", arguments.key.substr(0, slash)},
                {"name", arguments.key.substr(slash + 1)}};
    const auto credential = [](const std::string& value) {
        return Json::array({Json{{"value", value}}});
    };
    if (!arguments.secret.empty()) {
        device["secrets"] = credential(arguments.secret);
    }
    if (!arguments.fingerprint.empty()) {
        device["certificates"] = credential(arguments.fingerprint);
    }
    if (!arguments.password_file.empty()) {
        const auto password = read_password(arguments.password_file, arguments.key);
        if (!password) {
            return std::nullopt;
        }
        device["passwords"] = credential(hash_of(*password));
    }
    if (!arguments.subject.empty()) {
        device["subject"] = arguments.subject;
    }
    if (!arguments.client_id.empty()) {
        device["client_id"] = arguments.client_id;
    }
    if (!arguments.gateway.empty()) {
        device["gateway"] = arguments.gateway;
    }
    if (arguments.disabled) {
        device["enabled"] = false;
    }
    for (const std::string& tag : arguments.tags) {
        const std::size_t equals = tag.find('=');
        if (device["tags"].contains(tag.substr(0, equals))) {
            std::cerr << "--tag " << tag << ": a device has only one value for each tag\n";
            return std::nullopt;
        }
        device["tags"][tag.substr(0, equals)] =
            equals == std::string::npos ? "" : tag.substr(equals + 1);
    }
    return device;
}

int add(const DeviceArguments& arguments) {
    const auto device = device_of(arguments);
    if (!device) {
        return 2;
    }
    ImportArguments import = arguments.import;
    import.api = arguments.api;
    HttpClient client;
    const Json answer = json_or_null(send_import(client, import, device->dump() + "\n"));
    if (answer.is_null()) {
        return 2;
    }
    for (const Json& secret : answer.value("secrets", Json::array())) {
        std::cout << secret.dump() << "\n";
    }
    if (answer.value("failed", 1) != 0) {
        std::cerr << answer["failures"][0].value("error", "refused") << "\n";
        return 1;
    }
    const std::string remedy = import.remedy() + arguments.key;
    if (import.generate_enrolment_secret && answer.value("kept", 0) != 0) {
        std::cerr << "it is there already, and got no new secret: " << remedy << " makes one\n";
        return 1;
    }
    if (import.generates()) {
        return end_output("the device is there, but nobody knows its secret: " + remedy +
                          " makes another");
    }
    if (!arguments.json) {
        std::cout << arguments.key
                  << (answer.value("unchanged", 0) == 0 ? " is there\n" : " is there already\n");
    }
    return 0;
}

int set_password(const DeviceArguments& arguments) {
    const auto password = read_password(arguments.password_file, arguments.key);
    if (!password) {
        return 2;
    }
    const Json answer = rotate_credential(
        {arguments.url(), arguments.password_grace_s, arguments.again, hash_of(*password)});
    if (answer.is_null() || arguments.json) {
        return print_answer(answer);
    }
    std::cout << arguments.key << " has this password now\n";
    if (answer.contains("warning")) {
        std::cerr << "But " << answer["warning"].get<std::string>() << "\n";
    }
    return 0;
}

int hash_passwords(const std::string& path) {
    if (path.empty() && ::isatty(STDIN_FILENO) == 1) {
        const auto password = read_password(path, "a device");
        if (password) {
            std::cout << hash_of(*password) << "\n";
        }
        return password ? 0 : 2;
    }
    if (path.empty() || path == "-") {
        return hash_lines(std::cin, std::cout) ? 0 : 2;
    }
    auto text = io::read_text(path, kPasswordsBytesMax);
    if (!text) {
        return print_error(text.error());
    }
    std::istringstream in(std::move(*text));
    return hash_lines(in, std::cout) ? 0 : 2;
}

CLI::App* command(CLI::App* of, const char* name, const char* help, DeviceArguments& arguments,
                  bool named) {
    CLI::App* made = of->add_subcommand(name, help);
    add_api(made, arguments.api, arguments.json);
    if (named) {
        made->add_option("DEVICE", arguments.key, "PRODUCT/DEVICE")->required();
    }
    return made;
}

void add_adding(CLI::App* device, const std::shared_ptr<DeviceArguments>& arguments,
                int& exit_code) {
    CLI::App* adding = command(device, "add", "Add one device", *arguments, true);
    CLI::Option* generating = adding->add_flag("--generate", arguments->import.generate,
                                               "Make its secret; it is shown once");
    CLI::Option* generating_password =
        adding->add_flag("--generate-password", arguments->import.generate_password,
                         "Make its password; it is shown once");
    generating_password->excludes(generating);
    adding
        ->add_flag("--generate-enrolment-secret", arguments->import.generate_enrolment_secret,
                   "Make the one-time secret with which it gets a certificate; it is shown once")
        ->excludes(generating, generating_password);
    adding->add_option("--secret", arguments->secret, "Its secret (16 to 256 characters)");
    adding
        ->add_option("--password-file", arguments->password_file,
                     "File with its password in the first line, or -; only a hash is sent")
        ->excludes(generating_password);
    adding->add_option("--fingerprint", arguments->fingerprint,
                       "SHA-256 of its certificate, in hexadecimal digits");
    adding->add_option("--subject", arguments->subject, "Subject of its certificate (RFC 2253)");
    adding->add_option("--client-id", arguments->client_id, "A client id it may use");
    adding->add_option("--gateway", arguments->gateway,
                       "PRODUCT/DEVICE of the gateway that may speak for it");
    adding->add_option("--tag", arguments->tags, "NAME=VALUE; may be repeated");
    adding->add_flag("--disabled", arguments->disabled, "Do not let it in yet");
    adding->callback([arguments, &exit_code] { exit_code = add(*arguments); });
}

void add_importing(CLI::App* device, const std::shared_ptr<DeviceArguments>& arguments,
                   int& exit_code) {
    CLI::App* importing = command(
        device, "import", "Add many: from JSON Lines, a JSON array or CSV", *arguments, false);
    ImportArguments& import = arguments->import;
    importing->add_option("FILE", import.file, "The list, or - for standard input")->required();
    importing->add_option("--product", import.product, "For a table that has no such column");
    importing->add_option("--from-line", import.from_line, "Go on behind those before it")
        ->check(CLI::PositiveNumber);
    importing->add_option("--batch", import.batch, "Lines of a request")
        ->check(CLI::Range(1, 2'000));
    importing->add_option("--parallel", import.parallel, "Requests at once")
        ->check(CLI::Range(1, 16));
    CLI::Option* replacing = importing->add_flag(
        "--replace", import.replace,
        "Change devices that are there; what a line does not name stays, except tags");
    CLI::Option* generating = importing->add_flag(
        "--generate", import.generate,
        "Make secrets for devices without; each is printed once, a line of JSON");
    CLI::Option* generating_passwords =
        importing
            ->add_flag("--generate-password", import.generate_password,
                       "Make passwords for devices without; each is printed once")
            ->excludes(generating);
    importing
        ->add_flag("--generate-enrolment-secret", import.generate_enrolment_secret,
                   "Make one-time secrets with which new devices get certificates; each is printed "
                   "once")
        ->excludes(generating, generating_passwords, replacing);
    importing
        ->add_option("--cost", import.cost,
                     "Of hashing clear passwords: light is 16 times as fast, also for a thief of "
                     "the hashes; none is for long, random ones [full]")
        ->check(CLI::IsMember({"full", "light", "none"}));
    importing->add_flag("--quiet", import.quiet, "No progress");
    importing->callback([arguments, &exit_code] {
        arguments->import.api = arguments->api;
        arguments->import.json = arguments->json;
        exit_code = import_devices(arguments->import);
    });
}

// A number alone counts days, as in `causeway cert list`.
std::string to_span_of_time(std::string& text) {
    text += text.find_first_not_of("0123456789") == std::string::npos ? "d" : "";
    const auto seconds = display::seconds_of(text);
    text = std::to_string(seconds.value_or(0)) + "s";
    return seconds ? "" : "expected a span of time, such as 30d or 12h";
}

void add_search_options(CLI::App* of, DeviceListArguments& asked,
                        const char* gateway_flag = "--gateway") {
    const auto add_conditions = [of](const char* flag, std::vector<std::string>& conditions,
                                          const char* help) {
        of->add_option(flag, conditions, help)
            ->type_name("CONDITION")
            ->allow_extra_args(false);
    };
    add_conditions("--tag", asked.tags, "On a tag, such as site=north");
    add_conditions("--reported", asked.reported,
                   "On the shadow's reported state, such as firmware=2.0");
    add_conditions("--desired", asked.desired, "On the shadow's desired state");
    of->add_option("--shadow", asked.shadow_name, "Search the shadow of this name");
    CLI::Option* online = of->add_flag("--online", asked.online, "Only connected devices");
    of->add_flag("--offline", asked.offline, "Only the others")->excludes(online);
    CLI::Option* enabled = of->add_flag("--enabled", asked.enabled, "Only enabled devices");
    of->add_flag("--disabled", asked.disabled, "Only the others")->excludes(enabled);
    add_time_option(*of, "--seen-since", asked.seen.since_ms,
                    "Only those connected since then: 2h, or 2026-03-01T12:00:00Z");
    add_time_option(*of, "--not-seen-since", asked.seen.not_since_ms,
                    "Only those not connected since then, or never");
    CLI::Option* seen = of->add_flag("--seen", asked.seen.ever, "Only those that ever connected");
    of->add_flag("--never-seen", asked.seen.never, "Only the others")->excludes(seen);
    of->add_option("--expires-within", asked.expires_within,
                   "Only those whose certificate ends within this time, such as 30d, or has ended")
        ->type_name("DURATION")
        ->transform(CLI::Validator(to_span_of_time, ""));
    of->add_option(gateway_flag, asked.gateway, "Only those bound to this PRODUCT/DEVICE")
        ->check([](const std::string& key) -> std::string {
            return auth::parse_device_key(key) ? "" : "must be PRODUCT/DEVICE";
        });
    of->add_option("--issuer", asked.issuer, "Only those that use a certificate of this issuer")
        ->transform(CLI::Validator(to_plain_hex, ""));
}

void add_listing(CLI::App* device, const std::shared_ptr<DeviceArguments>& arguments,
                 int& exit_code) {
    CLI::App* listing = command(device, "list", "List, search or count devices", *arguments, false);
    DeviceListArguments& asked = arguments->list;
    CLI::Option* named = listing->add_option("PRODUCT", asked.product, "Of this product only");
    listing->add_option("--product", asked.product, "The same as PRODUCT")->excludes(named);
    add_search_options(listing, asked);
    listing->add_flag("--last-seen", asked.last_seen,
                      "Show who is online, and when the others last were, also in a pipe");
    listing->add_flag("--count", asked.count, "Count them by product: all, online and disabled");
    listing->add_option("--max", asked.max, "So many a page")->check(CLI::Range(1, 1'000));
    listing->add_option("--after", asked.after, "Behind this PRODUCT/DEVICE");
    listing->add_flag("--all", asked.all, "All of them");
    listing->footer(
        "Examples:\n"
        "  causeway device list --count\n"
        "  causeway device list --not-seen-since 7d\n"
        "  causeway device list --expires-within 30d\n"
        "  causeway device list thermo --reported firmware=2.0 --tag site=north\n"
        "  causeway device list thermo --reported 'firmware<2.10' --reported 'net.kind!=lte'\n"
        "A condition is NAME=VALUE, or has !=, <, <=, > or >=. NAME alone asks for any value, and\n"
        "!NAME for none. Conditions may be repeated, and all must hold. Quote them for the shell.\n"
        "Of several values for the same tag, a device needs one.\n"
        "More: docs/devices/devices.md.");
    listing->callback([arguments, &exit_code] {
        arguments->list.api = arguments->api;
        arguments->list.json = arguments->json;
        exit_code = print_devices(arguments->list);
    });
}

// Standard output stays the JSON that scripts read, so a sentence for people goes to stderr.
int show_device(const DeviceArguments& arguments) {
    const Json device = ask_api("GET", arguments.url("?presence=true"));
    const int code = print_answer(device);
    if (device.contains("certificate_ends_s") && !arguments.json && terminal_columns() != 0) {
        std::cerr << "Its certificate is valid until "
                  << display::date_cell(device, "certificate_ends_s") << ".\n";
    }
    if (device.contains("barred") && !arguments.json) {
        std::cerr << barred_sentence(arguments.key) << "\n";
    }
    return code;
}

int delete_device(const DeviceArguments& arguments) {
    const Json answer = ask_api("DELETE", arguments.url());
    const int code = print_answer(answer);
    if (code != 0 || arguments.json) {
        return code;
    }
    if (const auto revoked = answer.value("revoked", std::uint64_t{0}); revoked != 0) {
        std::cerr << "This has revoked " << display::counted(revoked, "certificate") << ".\n";
    }
    if (answer.value("barred", false)) {
        std::cerr << barred_sentence(arguments.key) << "\n";
    }
    return 0;
}

int erase_device(const DeviceArguments& arguments) {
    if (!auth::parse_device_key(arguments.key)) {
        return print_error("a device is named PRODUCT/DEVICE");
    }
    if (const int no = arguments.yes ? 0 : queue_cli::Call().confirm("erase " + arguments.key)) {
        return no;
    }
    const Json answer = ask_api("POST", arguments.url("/erase"), arguments.erase.body());
    return answer.is_null() ? 2 : report_erasure(answer, arguments.erase);
}

int change_binding(const DeviceArguments& arguments, const std::string& verb,
                   const std::string& body) {
    const Json device = ask_api("GET", arguments.url());
    const Json answer =
        device.is_null() ? device : ask_api("POST", arguments.url() + "/" + verb, body);
    if (answer.is_null() || arguments.json) {
        return print_answer(answer);
    }
    const std::string before = device.value("gateway", "");
    const std::string now = answer.value("gateway", "");
    std::cout << arguments.key;
    if (before == now) {
        std::cout << (now.empty() ? " has no gateway" : " is bound to " + now + " already")
                  << ", so nothing has changed\n";
    } else if (now.empty()) {
        std::cout << " is no longer bound to " << before << "\n";
    } else {
        std::cout << " is now bound to " << now
                  << (before.empty() ? "" : ", and no longer to " + before) << "\n";
    }
    return 0;
}

int change_one_or_many(DeviceArguments& arguments, const std::string& verb) {
    DeviceListArguments& search = arguments.list;
    const bool many = selects_devices(search) || search.all;
    if (!many && arguments.key.empty() && (arguments.erase.now || arguments.erase.wait)) {
        return print_error(
            "name the device as PRODUCT/DEVICE; to hurry earlier erasures, name one of their "
            "devices again");
    }
    if (many != arguments.key.empty()) {
        return print_error(
            "name one device as PRODUCT/DEVICE, or select many with --product, --tag or "
            "another condition, or all with --all");
    }
    const std::string body =
        verb == "bind" ? Json{{"gateway", arguments.gateway}}.dump(-1, ' ', false, Json::error_handler_t::replace) : "{}";
    search.api = arguments.erase.api = arguments.api;
    search.json = arguments.erase.json = arguments.json;
    if (verb == "erase") {
        return many ? erase_devices(search, arguments.erase, arguments.yes)
                    : erase_device(arguments);
    }
    if (!many && verb.ends_with("bind")) {
        return change_binding(arguments, verb, body);
    }
    if (!many) {
        return verb == "delete" ? delete_device(arguments)
                                : print_answer(ask_api("POST", arguments.url() + "/" + verb, body));
    }
    return change_devices(search, verb, arguments.yes, body);
}

void add_changing(CLI::App* device, const std::shared_ptr<DeviceArguments>& arguments,
                  int& exit_code) {
    for (const auto& [name, help] :
         {std::pair("enable", "Let it in again, or all that a search finds"),
          std::pair("disable", "Let it in no more, or all that a search finds"),
          std::pair("bind", "Let a gateway speak for it, or for all that a search finds"),
          std::pair("unbind", "Take it from its gateway, or all that a search finds"),
          std::pair("delete", "Forget it, or all that a search finds, and revoke its certificates"),
          std::pair("erase", "Delete it, or all that a search finds, with all data that it has left")}) {
        const std::string verb = name;
        CLI::App* changing = command(device, name, help, *arguments, false);
        changing->add_option("DEVICE", arguments->key, "PRODUCT/DEVICE");
        const std::string example = verb == "bind" ? "bind --to gw/g1" : verb;
        if (verb == "bind") {
            changing
                ->add_option("--to,--gateway", arguments->gateway, "PRODUCT/DEVICE of the gateway")
                ->required();
        }
        changing->add_option("--product", arguments->list.product, "The devices of this product")
            ->check([](const std::string& product) -> std::string {
                return auth::is_name(product) ? "" : "must be the name of a product";
            });
        add_search_options(changing, arguments->list, verb == "bind" ? "--from" : "--gateway");
        changing->add_flag("--all", arguments->list.all, "All devices, if no condition is given");
        changing->add_flag("-y,--yes", arguments->yes, "Do not count them and ask first");
        if (verb == "erase") {
            changing->add_flag("--now", arguments->erase.now,
                               "Rewrite every node's files at once, and not within an hour");
            changing->add_flag("--wait", arguments->erase.wait,
                               "As --now, and return when the bytes have left every node");
        }
        changing->footer("Examples:\n  causeway device " + example +
                         " pump/p7\n  causeway device " + example +
                         " --product pump --tag site=north\n"
                         "The conditions are those of `causeway device list`.\n"
                         "Exit code: 0 done, 1 some devices were not changed, 2 a request failed.");
        changing->callback(
            [arguments, &exit_code, verb] { exit_code = change_one_or_many(*arguments, verb); });
    }
}

int kick_connections(const DeviceArguments& arguments) {
    const Json answer = ask_api("POST", arguments.url("/kick"), "{}");
    const int code = print_answer(answer);
    return code != 0 || answer.value("kicked", false) ? code : 1;
}

void add_again(CLI::App* of, const std::shared_ptr<DeviceArguments>& arguments) {
    of->add_option("--again", arguments->again,
                   "The newest one never arrived: replace it, and keep the one before it; with the "
                   "number that was printed beside it")
        ->check(CLI::PositiveNumber);
}

void add_rotating(CLI::App* device, const std::shared_ptr<DeviceArguments>& arguments,
                  int& exit_code) {
    const CLI::Range grace(0, 30 * 86'400);
    CLI::App* rotating = command(
        device, "rotate", "A new secret, or password if it has that instead; it is shown once",
        *arguments, true);
    rotating->add_option("--grace", arguments->grace_s, "Seconds the old one is still taken")
        ->check(grace);
    add_again(rotating, arguments);
    rotating->callback([arguments, &exit_code] {
        exit_code = print_rotated(
            rotate_credential({arguments->url(), arguments->grace_s, arguments->again, ""}));
    });
    CLI::App* setting = command(device, "password", "Give it a password, in place of those it has",
                                *arguments, true);
    setting->add_option("--password-file", arguments->password_file,
                        "File with it in the first line, or - for standard input [the terminal]");
    setting
        ->add_option("--grace", arguments->password_grace_s,
                     "Seconds the old one is still taken [0]")
        ->check(grace);
    add_again(setting, arguments);
    setting->footer(
        "Only a hash is sent. Example, from a script:\n"
        "  pass show pump/p7 | causeway device password pump/p7");
    setting->callback([arguments, &exit_code] { exit_code = set_password(*arguments); });
    CLI::App* hashing = device->add_subcommand(
        "hash-password", "Print the hash of a password, as an import and the HTTP API want it");
    hashing->add_option("FILE", arguments->password_file,
                        "One a line, or - for standard input [the terminal]");
    hashing->callback(
        [arguments, &exit_code] { exit_code = hash_passwords(arguments->password_file); });
}

}  // namespace

void add_device_commands(CLI::App& app, int& exit_code) {
    auto arguments = std::make_shared<DeviceArguments>();
    CLI::App* device = app.add_subcommand("device", "Who may connect, and with what proof");
    device->require_subcommand(1);
    device->footer(
        "Examples:\n"
        "  causeway device add pump/p7 --generate\n"
        "  causeway device import devices.jsonl\n"
        "  causeway device list pump --reported firmware=2.0 --count\n"
        "  causeway device disable pump/p7\n"
        "  causeway device rotate pump/p7 --grace 3600\n"
        "  causeway device password pump/p7\n"
        "  causeway device revoke pump/p7 --reason keyCompromise\n"
        "The form of a device: docs/devices/devices.md. Passwords and hashes: "
        "docs/devices/passwords.md.\n"
        "Exit code: 0 done, 1 some devices were refused, 2 the request failed.");
    add_adding(device, arguments, exit_code);
    add_importing(device, arguments, exit_code);
    add_listing(device, arguments, exit_code);
    CLI::App* showing = command(device, "show", "One device, without secrets", *arguments, true);
    showing->callback([arguments, &exit_code] { exit_code = show_device(*arguments); });
    add_changing(device, arguments, exit_code);
    command(device, "erasure", "Whether the bytes of erased devices have left every node's files",
            *arguments, false)
        ->footer("Exit code: 0 they have, 1 not yet, 2 the request failed.")
        ->callback([arguments, &exit_code] {
            exit_code = show_erasure({arguments->api, false, false, arguments->json});
        });
    command(device, "kick", "Close all its connections; it may return", *arguments, true)
        ->callback([arguments, &exit_code] { exit_code = kick_connections(*arguments); });
    add_rotating(device, arguments, exit_code);
}

}  // namespace causeway::root
