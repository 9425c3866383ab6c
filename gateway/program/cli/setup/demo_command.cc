// `causeway demo`: registers a small fleet and plays it, or removes it (docs/start/tutorial.md).
// It changes only a product, devices and a stream that it recognizes as its own.
#include <algorithm>
#include <iostream>
#include <memory>
#include <optional>

#include <absl/strings/str_cat.h>
#include <CLI/CLI.hpp>

#include "core/base/one_line.h"
#include "core/io/loopback.h"
#include "gateway/program/cli/setup/demo_fleet.h"
#include "gateway/program/cli/shared/api_json.h"
#include "gateway/program/cli/shared/api_url.h"
#include "gateway/program/cli/shared/commands.h"
#include "gateway/program/cli/shared/display.h"
#include "gateway/program/cli/shared/table.h"
#include "gateway/program/config/config.h"

namespace causeway::root {
namespace {

using Json = nlohmann::json;

constexpr const char* kDemoDescription = "Made by `causeway demo`.";
constexpr const char* kDemoTag = "causeway-demo";

struct DemoArguments {
    std::string api = kDefaultApi;
    std::string name = "demo";
    std::string host;
    std::string ca;
    std::string certificate;
    std::string private_key;
    std::uint32_t seconds = 0;
    bool remove = false;
};

// A product, device or stream of the demo.
struct DemoRecord {
    std::string what;  // for people
    std::string url;
    Json wanted;
    const char* mark;  // The record is the demo's if it has the wanted value at this JSON pointer.
    Json found = nullptr;

    [[nodiscard]] bool is_own() const {
        const Json::json_pointer at(mark);
        return found.contains(at) && found.at(at) == wanted.at(at);
    }
    [[nodiscard]] bool is_device() const { return wanted.contains("tags"); }
};

// Returns the product, then kDemoDevices in order, then the stream.
std::vector<DemoRecord> demo_records(const DemoArguments& arguments) {
    constexpr std::uint64_t kRetentionMs = 86'400'000;
    const std::string& name = arguments.name;
    const Json permission{{"effect", "allow"},
                          {"action", "publish"},
                          {"topics", Json::array({"plant/${product}-${device}/+"})}};
    const Json product{{"description", kDemoDescription},
                       {"auth", Json::array({"password"})},
                       {"shadows", true},
                       {"commands", true},
                       {"permissions", Json::array({permission})}};
    std::vector<DemoRecord> records;
    records.push_back(
        {"product " + name, arguments.api + "/v1/products/" + name, product, "/description"});
    Json stream{{"retention_ms", kRetentionMs}};
    for (const DemoDevice& device : kDemoDevices) {
        const std::string key = name + "/" + device.name;
        Json wanted{{"passwords", Json::array()}};  // Each run has new ones generated.
        wanted["tags"] = {{"site", device.site}, {"made_by", kDemoTag}};
        records.push_back(
            {"device " + key, arguments.api + "/v1/devices/" + key, wanted, "/tags/made_by"});
        stream["captures"].push_back(demo_topic(name, device));
    }
    records.push_back(
        {"stream " + name, arguments.api + "/v1/streams/" + name, stream, "/captures"});
    return records;
}

// Reads what the hub has under these names. If it returns false, standard error says why.
bool find_demo_records(std::vector<DemoRecord>& records) {
    for (DemoRecord& record : records) {
        const HttpAnswer answer = send_request("GET", record.url);
        if (answer.status != 404) {
            record.found = json_or_null(answer);
            if (record.found.is_null()) {
                return false;
            }
        }
    }
    return true;
}

// The revision makes the hub refuse a change if somebody has written the record since it was read.
std::string demo_url_at_revision(const DemoRecord& record) {
    return record.url +
           "?revision=" + (record.found.is_null() ? "0" : record.found.at("revision").dump());
}

int remove_demo(const std::vector<DemoRecord>& records) {
    bool any = false;
    for (auto record = records.rbegin(); record != records.rend(); ++record) {
        if (record->is_own()) {
            if (ask_api("DELETE", record->url).is_null()) {
                return 2;
            }
            std::cout << "Removed the " << record->what << ".\n";
            any = true;
        } else if (!record->found.is_null()) {
            std::cout << "Left the " << record->what << ", which the demo has not made.\n";
        }
    }
    std::cout
        << (any ? "What the rules have put into queues stays; `causeway queue purge` deletes it.\n"
                : "There is nothing of the demo to remove.\n");
    return 0;
}

bool demo_can_log_in(const Json& listener) {
    const Json& schemes = listener.at("auth");
    // Where the one client certificate counts as a login, the hub would not look at a password.
    return std::count(schemes.begin(), schemes.end(), "password") != 0 &&
           (listener.at("client_certificate") != "required" ||
            std::count(schemes.begin(), schemes.end(), "x509") == 0);
}

// Returns why the demo cannot use the listener, or an empty text.
std::string demo_obstacle(const Json& listener, const DemoArguments& arguments) {
    const bool needs_certificate = listener.at("client_certificate") == "required";
    if (listener.at("protocol") != "mqtt" ||
        (listener.at("type") != "tcp" && listener.at("type") != "tls")) {
        return "is not MQTT over TCP or TLS";
    }
    if (listener.at("proxy_protocol") == true) {
        return "takes clients only through its load balancer";
    }
    if (!demo_can_log_in(listener) && listener.at("anonymous") != true &&
        !(needs_certificate && listener.at("auth").empty())) {
        return "takes neither passwords nor anonymous clients";
    }
    if (needs_certificate && arguments.certificate.empty()) {
        return "needs a client certificate: make one with `causeway cert issue-device`, and give "
               "--ca, --cert and --key";
    }
    const auto bound = parse_endpoint(listener.value("bind", ""));
    if (bound && bound->is_loopback() && arguments.host.empty() &&
        !io::is_loopback(api_host(arguments.api))) {
        return "is for the hub's own machine: run the demo there, with --host " + bound->host;
    }
    return "";
}

// Chooses among the listeners of the node that is asked. It prefers one where devices can log in,
// and then TLS if a CA is known. If it returns null, standard error says why.
Json choose_demo_listener(const Json& listeners, const DemoArguments& arguments) {
    const auto rank = [&](const Json& listener) {
        return std::pair(demo_can_log_in(listener),
                         (listener.at("type") == "tls") != arguments.ca.empty());
    };
    Json best;
    std::string obstacles;
    for (const Json& listener : listeners) {
        if (const std::string why = demo_obstacle(listener, arguments); !why.empty()) {
            absl::StrAppend(&obstacles, "  ", display::cell(listener, "bind"), " ", why, "\n");
        } else if (best.is_null() || rank(listener) > rank(best)) {
            best = listener;
        }
    }
    if (best.is_null()) {
        std::cerr << "The node has no listener that the demo can use.\n"
                  << obstacles << "This one in its `listeners` would do:\n"
                  << R"(  {"bind": "127.0.0.1:1884", "auth": ["password"]})"
                  << "\n";
    }
    return best;
}

bench::ClientOptions demo_address(const Json& listener, const DemoArguments& arguments) {
    const std::string bind = listener.value("bind", "");
    const bool everywhere = bind.starts_with("0.0.0.0:") || bind.starts_with("[::]:");
    // "localhost" may resolve to ::1 first, where a listener on 0.0.0.0 is not found.
    const std::string asked = api_host(arguments.api);
    const std::string same_host = asked == "localhost" ? "127.0.0.1" : asked;
    bench::ClientOptions address;
    address.host = !arguments.host.empty() ? arguments.host
                   : everywhere            ? same_host
                                           : listener.value("host", "");
    address.port = listener.at("port").get<std::uint16_t>();
    address.tls = listener.at("type") == "tls";
    address.ca = arguments.ca;
    if (listener.at("client_certificate") == "required") {
        address.certificate = arguments.certificate;
        address.private_key = arguments.private_key;
    }
    return address;
}

// Makes what is missing, and returns the devices' new passwords. Standard error explains a failure.
std::optional<std::vector<std::string>> make_demo(const std::vector<DemoRecord>& records) {
    std::vector<std::string> passwords;
    for (const DemoRecord& record : records) {
        if (!record.is_device() && !record.found.is_null()) {
            continue;
        }
        const Json made = ask_api(
            "PUT", demo_url_at_revision(record) + (record.is_device() ? "&generate=password" : ""),
            record.wanted.dump());
        if (made.is_null()) {
            return std::nullopt;
        }
        if (record.is_device()) {
            Json shadow;
            shadow["state"]["reported"]["firmware"] = kDemoDevices.at(passwords.size()).firmware;
            shadow["state"]["desired"]["firmware"] = kDemoDevices.front().firmware;
            if (ask_api("PATCH", record.url + "/shadow", shadow.dump()).is_null()) {
                return std::nullopt;
            }
            passwords.push_back(made.value("password", ""));
        }
    }
    return passwords;
}

void print_demo_guide(const DemoFleet& fleet, const std::string& api, const Json& rules) {
    const std::string& name = fleet.product;
    const Json::json_pointer at("/evaluated/rules");
    const Json active = rules.contains(at) ? rules.at(at) : Json::array();
    const bool has_examples = std::any_of(active.begin(), active.end(), [](const Json& rule) {
        return rule.at("id") == "high-temp";
    });
    display::Rows next{{(api.starts_with("//") ? api.substr(2) : api) + "/", "the console"},
                       {"causeway status", "the hub on one screen"},
                       {"causeway stream read " + name + " --follow", "the readings as they come"},
                       {"causeway shadow show " + name + "/press-1", "firmware that is behind"}};
    std::cout << "The hub has the product " << name << ", " << kDemoDevices.size()
              << " devices with shadows, and the stream " << name << ".\nThey connect to "
              << Endpoint{fleet.address.host, fleet.address.port}.text() << " and publish to plant/"
              << name << "-NAME/… every 2 s.\n";
    if (fleet.passwords.empty()) {
        std::cout
            << "That listener takes no passwords, so they are listed as offline and answer no "
               "commands.\nA listener with \"auth\": [\"password\"] would change that.\n";
    } else {
        next.push_back(
            {"causeway device call " + name + "/oven-1 ping", "a command and its answer"});
    }
    if (has_examples) {
        next.push_back({"causeway queue receive alarms", "oven-1 above 30 degrees"});
        std::cout
            << "The example sink ops-webhook fails, and `causeway status` says so, until you\n"
               "run scripts/show_hooks or /usr/share/causeway/examples/show_hooks.\n";
    } else {
        std::cout << "The example rules are not active, so they fill no queue. They are in\n"
                     "docs/examples/rules, or /usr/share/causeway/examples/rules.\n";
    }
    std::cout << "\nLook at these, from another terminal or afterwards:\n"
              << table_text(next, 0, "  ")
              << "\nCtrl-C stops the devices, and `causeway demo --remove"
              << (name == "demo" ? "" : " --name " + name) << "` removes them.\n"
              << std::flush;
}

int play_demo(const DemoArguments& arguments, const std::vector<DemoRecord>& records) {
    for (const DemoRecord& record : records) {
        if (!record.found.is_null() && !record.is_own()) {
            std::cerr << "The hub has a " << record.what
                      << " that the demo has not made, so nothing "
                      << "was changed. Choose another name with --name.\n";
            return 1;
        }
    }
    const auto all = json_or_exit_code(send_request("GET", arguments.api + "/v1/listeners"));
    const Json rules = all ? ask_api("GET", arguments.api + "/v1/rules") : Json();
    if (rules.is_null()) {
        return 2;
    }
    const Json listener = choose_demo_listener(all->at("nodes").at(0).at("listeners"), arguments);
    if (listener.is_null()) {
        return 1;
    }
    DemoFleet fleet{arguments.name, demo_address(listener, arguments), {}, arguments.seconds};
    const auto passwords = make_demo(records);
    if (!passwords) {
        return 2;
    }
    if (demo_can_log_in(listener)) {
        fleet.passwords = *passwords;
        if (ask_api("POST", records.at(1).url + "/commands", R"({"name": "self-test"})")
                .is_null()) {
            return 2;
        }
    }
    print_demo_guide(fleet, arguments.api, rules);
    const auto readings = play_demo_fleet(fleet);
    if (!readings) {
        std::cerr << "The demo has stopped. " << one_line(readings.error().message) << "\n"
                  << (fleet.address.tls
                          ? "If TLS fails, --ca names the hub's CA, and --host a name "
                            "that its certificate has.\n"
                          : "");
        return 1;
    }
    std::cout << "The hub has acknowledged " << display::counted(*readings, "reading") << ".\n";
    return 0;
}

std::string fault_of_demo_name(const std::string& name) {
    constexpr std::size_t kNameBytesMax = 32;
    const bool plain =
        name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_") == std::string::npos;
    return plain && !name.empty() && name.size() <= kNameBytesMax ? ""
                                                                  : "must be 1 to 32 of a-z 0-9 _";
}

}  // namespace

void add_demo_command(CLI::App& app, int& exit_code) {
    auto arguments = std::make_shared<DemoArguments>();
    CLI::App* command =
        app.add_subcommand("demo", "Play a small fleet of devices against a running hub");
    add_api_option(*command, arguments->api);
    command->add_option("--seconds", arguments->seconds, "Stop after this time [at Ctrl-C]")
        ->check(CLI::Range(1, 31'536'000));
    command
        ->add_flag("--remove", arguments->remove, "Remove the demo's product, devices and stream")
        ->excludes("--seconds");
    command->add_option("--name", arguments->name, "Name of the product and the stream [demo]")
        ->check(fault_of_demo_name);
    command->add_option("--host", arguments->host, "Where the devices connect [as the hub says]");
    command->add_option("--ca", arguments->ca, "PEM file of the CA of a TLS listener [--api-ca]");
    command->add_option("--cert", arguments->certificate,
                        "PEM file of a client certificate, if the listener needs one");
    command->add_option("--key", arguments->private_key, "PEM file of its key")->needs("--cert");
    command->get_option("--cert")->needs("--key");
    command->footer(
        "The readings go to plant/demo-NAME/up and /raw, and through whatever rules the hub has.\n"
        "It needs the role operator or admin.\n"
        "Examples:\n  causeway demo\n  causeway demo --seconds 10\n  causeway demo --remove\n"
        "Exit code: 0 done, 1 the name is taken or the devices cannot publish, 2 the API refuses "
        "or\n"
        "cannot be asked.");
    command->callback([arguments, &exit_code] {
        arguments->ca = arguments->ca.empty() ? api_ca_file() : arguments->ca;
        std::vector<DemoRecord> records = demo_records(*arguments);
        exit_code = !find_demo_records(records) ? 2
                    : arguments->remove         ? remove_demo(records)
                                                : play_demo(*arguments, records);
    });
}

}  // namespace causeway::root
