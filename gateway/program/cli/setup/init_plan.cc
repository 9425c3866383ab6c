#include "gateway/program/cli/setup/init_plan.h"

#include <arpa/inet.h>

#include <algorithm>
#include <set>
#include <string_view>
#include <utility>

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>
#include <absl/strings/str_replace.h>
#include <nlohmann/json.hpp>

#include "core/io/loopback.h"
#include "gateway/access/auth/device.h"
#include "gateway/access/auth/hmac_login.h"
#include "gateway/access/tokens/token.h"
#include "gateway/program/cli/setup/init_platforms.h"

namespace causeway::root {
namespace {

constexpr const char* kInitApps = "apps";
constexpr std::uint16_t kInitNodePort = 7000;
constexpr std::size_t kInitNodesMin = 3;
constexpr std::size_t kInitNodesMax = 7;

constexpr const char* kInitConfig =
    R"(// Made by `causeway init`. `man causeway.json` and docs/reference/configuration.md describe every key.
{
  "strict_paths": true,
  "node": { "id": "<id>",<zone> "data_dir": "data" },
  // Permissions belong to the products. One that you give to a listener applies to all its clients.
  "listeners": [
<listeners>
  ],
  "api": { "bind": "<api>", "auth": "required",
           "certificate": "certs/server.crt", "private_key": "certs/server.key" },<est><cluster>
  "issuer_dir": "certs/issuers",
  "rules_dir": "rules",
  "bootstrap_file": "bootstrap.json"
}
)";

constexpr const char* kInitEst = R"(
  "registration": { "bind": "<bind>",
                    "certificate": "certs/server.crt", "private_key": "certs/server.key",
                    "client_ca": "certs/ca.crt", "crl": "certs/ca.crl" },)";

constexpr const char* kInitRegistration = R"(
  "registration": { "bind": "<bind>",
                    "certificate": "certs/server.crt", "private_key": "certs/server.key" },)";

constexpr const char* kInitEstSteps = R"(
Let it enrol by EST with a one-time secret, and publish with the certificate that it gets:

    secret=$(causeway device enrolment-secret <product>/<name>)
    openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -out <name>.key
    openssl req -new -key <name>.key -subj /CN=<name> -outform DER | base64 > <name>.csr
    curl -sS --fail-with-body --cacert <ca> -u "<product>/<name>:$secret" -H 'Content-Type: application/pkcs10' --data-binary @<name>.csr -o <name>.p7 <url>
    tr -d '\r' < <name>.p7 | base64 -d | openssl pkcs7 -inform DER -print_certs -out <name>.crt
    mosquitto_pub <where> --cert <name>.crt --key <name>.key -q 1 -t <product>/<name>/up -m enrolled
)";

constexpr const char* kInitCluster = R"(
  "cluster": {
    "name": "causeway", "sets": <sets>,<bind>
    "nodes": [
<nodes>
    ],
    "ca": "certs/ca.crt", "crl": "certs/ca.crl",
    "certificate": "certs/node.crt", "private_key": "certs/node.key"
  },)";

constexpr const char* kInitProduct = R"("auth": [<auth>], "commands": true,<enrolment>
      "description": "Each device has its own topics, up to the hub and down from it.",
      "permissions": [
        { "effect": "allow", "action": "publish", "topics": ["<product>/${device}/up/#"] },
        { "effect": "allow", "action": "subscribe", "topics": ["<product>/${device}/down/#"] },)";

// Each list ends with a denial, so that no permission that a listener gets later widens it.
constexpr const char* kInitBootstrap =
    R"(// A new hub takes this once. After that, use `causeway product`, `causeway device` and `causeway token`.
{
  "products": [
    { "name": "<product>", <keys>
        { "effect": "deny", "action": "both", "topics": ["#"] } ] },
    { "name": "apps", "auth": [<auth>], "any_client_id": true,
      "description": "Apps read all topics and queues, and send commands down to devices.",
      "permissions": [
        { "effect": "allow", "action": "publish", "topics": [<app topics>] },
        { "effect": "allow", "action": "subscribe", "topics": ["#", "$queue/#"<app filters>] },
        { "effect": "deny", "action": "both", "topics": ["#"] } ] }
  ],
  "devices": [
<devices>
  ],
  "tokens": [
    { "role": "admin", "description": "made by causeway init", "id": "<id>",
      "sha256": "<sha256>" }
  ]
}
)";

bool init_is_ipv6(const std::string& host) { return host.find(':') != std::string::npos; }

bool init_is_address(const std::string& host) {
    in6_addr parsed{};
    return ::inet_pton(init_is_ipv6(host) ? AF_INET6 : AF_INET, host.c_str(), &parsed) == 1;
}

bool init_is_host_name(const std::string& host) {
    return host.find_first_of("*:") == std::string::npos &&
           host.find_first_not_of("0123456789.") != std::string::npos;
}

bool init_is_any(const std::string& host) { return host == "0.0.0.0" || host == "::"; }

std::string init_shell_word(const std::string& word) {
    const bool plain = std::all_of(word.begin(), word.end(), [](char c) {
        return c == '/' || auth::is_name(std::string_view(&c, 1));
    });
    return plain ? word : "'" + absl::StrReplaceAll(word, {{"'", "'\\''"}}) + "'";
}

// As a shell takes it where `init` was typed.
std::string init_path(const InitPlan& plan, const std::string& file) {
    const std::string& dir = plan.options.dir;
    return init_shell_word((dir.starts_with('-') ? "./" : "") + dir +
                           (dir.ends_with('/') ? "" : "/") + file);
}

InitNode init_node(const InitOptions& options, std::string name, Endpoint address,
                   const std::string& bind) {
    InitNode node{std::move(name), std::move(address), bind, "", {}};
    node.host = !node.name.empty() ? node.address.host : init_is_any(bind) ? "localhost" : bind;
    std::vector<std::string> names = options.hosts;
    names.insert(names.end(), {node.host, "localhost", "127.0.0.1", "::1"});
    for (std::string& one : names) {
        if (std::find(node.certified.begin(), node.certified.end(), one) == node.certified.end()) {
            node.certified.push_back(std::move(one));
        }
    }
    return node;
}

Result<Endpoint> init_node_address(const std::string& text) {
    const bool bracketed = text.starts_with('[');
    const bool has_port =
        bracketed ? !text.ends_with(']') : std::count(text.begin(), text.end(), ':') == 1;
    auto address = parse_endpoint(has_port ? text : absl::StrCat(text, ":", kInitNodePort));
    if (!address || address->port == 0 || init_is_any(address->host) ||
        !(init_is_address(address->host) || init_is_host_name(address->host))) {
        return fail("--nodes: '" + text +
                    "' is no address at which others can reach a node; write HOST or HOST:PORT");
    }
    return address;
}

Result<std::vector<InitNode>> init_nodes(const InitOptions& options) {
    if (options.nodes.empty()) {
        return std::vector<InitNode>{init_node(options, "", {}, options.bind)};
    }
    if (options.nodes.size() < kInitNodesMin || options.nodes.size() > kInitNodesMax) {
        return fail(
            "--nodes: name 3 to 7 nodes, with commas; fewer cannot tolerate the loss of one");
    }
    if (!options.zones.empty() && options.zones.size() != options.nodes.size()) {
        return fail(absl::StrCat("--zones: name one zone for each of the ", options.nodes.size(),
                                 " nodes, in their order; a zone may be repeated"));
    }
    std::vector<InitNode> nodes;
    std::set<std::string> hosts;
    for (const std::string& text : options.nodes) {
        const auto address = init_node_address(text);
        if (!address) {
            return tl::unexpected(address.error());
        }
        const std::string& host = address->host;
        if (!hosts.insert(host).second) {
            return fail("--nodes: " + host +
                        " is given twice; on one machine, use 127.0.1.1,127.0.1.2,127.0.1.3");
        }
        const bool shares_machine = init_is_address(host) && io::is_loopback(host);
        const std::string bind = shares_machine ? host : init_is_ipv6(host) ? "::" : "0.0.0.0";
        nodes.push_back(init_node(options, absl::StrCat("n", nodes.size() + 1), *address, bind));
        nodes.back().zone = options.zones.empty() ? "" : options.zones[nodes.size() - 1];
    }
    return nodes;
}

Result<> init_check_names(const char* option, const std::vector<std::string>& names) {
    std::set<std::string> seen;
    for (const std::string& name : names) {
        if (!auth::is_name(name)) {
            return fail(absl::StrCat(option, ": '", name,
                                     "' must be 1 to 64 characters of A-Z a-z 0-9 _ . : -"));
        }
        if (!seen.insert(name).second) {
            return fail(absl::StrCat(option, ": ", name, " is given twice"));
        }
    }
    return names.empty() ? fail(absl::StrCat(option, ": needs a name")) : Result<>();
}

Result<> init_check_platform(const InitOptions& options) {
    const bool is_tencent = options.from.name == "tencent";
    if (is_tencent && options.product.size() != auth::kTencentProductBytes) {
        return fail("--from tencent: give --product the product's id, which has 10 characters");
    }
    if (!is_tencent && !options.from.product_secret.empty()) {
        return fail("--product-secret-file: only --from tencent has such a secret");
    }
    if (options.from.name == "aws" && options.plaintext_port) {
        return fail("--plaintext-port: the devices of AWS need TLS; leave it out");
    }
    return {};
}

Result<> init_check(const InitOptions& options) {
    if (options.dir.empty()) {
        return fail("DIR is empty; name a folder, or . for this one");
    }
    if (options.product == kInitApps) {
        return fail("--product: apps is the product of the apps; choose another name");
    }
    if (options.plaintext_port && !options.passwords) {
        return fail("--plaintext-port: certificates need TLS; add --passwords, or leave it out");
    }
    if (options.est && options.product.find(':') != std::string::npos) {
        return fail("--product: the user name of EST cannot have a colon; choose another name");
    }
    if (!init_is_address(options.bind)) {
        return fail("--bind: must be an IP address, such as 0.0.0.0; names go into --host");
    }
    for (const std::string& zone : options.zones) {
        if (auto checked = init_check_names("--zones", {zone}); !checked) {
            return checked;
        }
    }
    return init_check_names("--product", {options.product})
        .and_then([&] {
            return options.from.name.empty() ? init_check_names("--device", options.devices)
                                             : init_check_platform(options);
        })
        .and_then([&] { return init_check_names("--app", options.apps); });
}

bool init_takes_certificates(const InitOptions& options) {
    return options.certificates || options.est;
}

const char* init_schemes(const InitOptions& options) {
    return !init_takes_certificates(options) ? R"("password")"
           : options.passwords               ? R"("x509", "password")"
                                             : R"("x509")";
}

std::string init_listener(const InitOptions& options, const char* type, const Endpoint& bind) {
    const bool tls = std::string_view(type) != "tcp";
    std::string text =
        absl::StrCat(R"(    { "type": ")", type, R"(", "bind": ")", bind.text(), R"(", "auth": [)");
    if (const InitPlatform* platform = init_platform(options.from.name)) {
        absl::StrAppend(&text, tls ? platform->schemes : R"("hmac")", ", \"password\"],\n      ");
        if (tls) {
            absl::StrAppend(
                &text, absl::StrReplaceAll(platform->listener, {{"<product>", options.product}}),
                ",\n      ");
        }
    } else {
        absl::StrAppend(&text, tls ? init_schemes(options) : R"("password")", R"(], "product": ")",
                        options.product, "\",\n      ");
    }
    text += tls ? R"("certificate": "certs/server.crt", "private_key": "certs/server.key")"
                : R"("plaintext": true)";
    if (tls && init_takes_certificates(options)) {
        absl::StrAppend(&text, ",\n      ",
                        R"("client_ca": "certs/ca.crt", "crl": "certs/ca.crl", "verify": ")",
                        options.passwords ? "optional" : "required", "\"");
    }
    return text + " }";
}

std::string init_cluster(const InitPlan& plan, const InitNode& node) {
    const bool alone = plan.nodes.size() == 1;
    const std::uint32_t fitting = std::max(lanes_for(plan.options.processors), alone ? 1U : 3U);
    const std::uint32_t sets = plan.options.sets != 0 ? plan.options.sets : fitting;
    if (alone) {
        return sets == 1 ? "" : absl::StrCat("\n  ", R"("cluster": { "sets": )", sets, " },");
    }
    std::vector<std::string> lines;
    lines.reserve(plan.nodes.size());
    for (const InitNode& one : plan.nodes) {
        lines.push_back(absl::StrCat(R"(      { "id": )", lines.size() + 1, R"(, "name": ")",
                                     one.name, R"(", "address": ")", one.address.text(), "\" }"));
    }
    const std::string bind =
        init_is_address(node.address.host)
            ? ""
            : absl::StrCat(R"( "bind": ")", Endpoint{node.bind, node.address.port}.text(), "\",");
    return absl::StrReplaceAll(kInitCluster, {{"<sets>", std::to_string(sets)},
                                              {"<bind>", bind},
                                              {"<nodes>", absl::StrJoin(lines, ",\n")}});
}

// The options of mosquitto's clients with which they reach and verify the hub.
std::string init_hub_options(const InitPlan& plan) {
    return absl::StrCat("-h ", plan.nodes.front().host, " -p ", plan.options.port, " --cafile ",
                        init_path(plan, "certs/ca.crt"));
}

std::string init_est_url(const InitPlan& plan) {
    return absl::StrCat("https://", Endpoint{plan.nodes.front().host, plan.options.est_port}.text(),
                        "/.well-known/est");
}

// The options of mosquitto's clients with which `login` gets in.
std::string init_client_options(const InitPlan& plan, const InitLogin& login) {
    const std::string where = init_hub_options(plan);
    return plan.options.passwords
               ? absl::StrCat(where, " -u ", login.user, " -P ", login.password)
               : absl::StrCat(where, " --cert ", init_path(plan, login.certificate + ".crt"),
                              " --key ", init_path(plan, login.certificate + ".key"));
}

std::string init_start_text(const InitPlan& plan) {
    if (plan.nodes.size() == 1) {
        return absl::StrCat("Start the hub, and wait until it says \"ready\":\n\n",
                            "    causeway serve --config ", init_path(plan, "causeway.json"), "\n");
    }
    std::string text =
        "Copy each node's folder to its machine with cp -a or scp -rp, and keep the rest, which "
        "has\n"
        "the CA's key. Start all nodes, and wait until they say \"ready\":\n\n";
    for (const InitNode& node : plan.nodes) {
        absl::StrAppend(&text, "    causeway serve --config ",
                        init_path(plan, node.name + "/causeway.json"), "    # on ", node.host,
                        "\n");
    }
    return text;
}

// What the first logins may do, and where.
std::string init_access_text(const InitPlan& plan) {
    const InitNode& node = plan.nodes.front();
    const std::string& product = plan.options.product;
    std::vector<std::string> names = node.certified;
    for (const InitNode& other : plan.nodes) {
        std::erase_if(names, [&](const std::string& name) {
            return std::ranges::count(other.certified, name) == 0;
        });
    }
    const InitPlatform* platform = init_platform(plan.options.from.name);
    const char* const access =
        platform != nullptr
            ? platform->access
            : "A device may publish to <product>/NAME/up/# and subscribe to <product>/NAME/down/#."
              "\nAn app may read everything, and publish to <product>/+/down/#.\n";
    std::string text = absl::StrCat(
        absl::StrReplaceAll(access, {{"<product>", product}}), "Clients verify the hub with ",
        init_path(plan, "certs/ca.crt"),
        plan.nodes.size() > 1 ? ", under a node's own address or" : ",",
        " under these names: ", absl::StrJoin(names, " "), "\nThe console is at https://",
        Endpoint{node.host, plan.options.api_port}.text(), "/ and takes the token.\n");
    if (plan.options.est) {
        absl::StrAppend(&text, "Devices enrol by EST at ", init_est_url(plan), "/.\n");
    }
    if (!plan.options.from.product_secret.empty()) {
        absl::StrAppend(&text, "Imported devices without a secret register on port ",
                        plan.options.est_port, ".\n");
    }
    if (plan.options.plaintext_port) {
        absl::StrAppend(&text, "On port ", *plan.options.plaintext_port,
                        ", passwords and messages cross the network unencrypted.\n");
    }
    return text;
}

}  // namespace

Result<InitPlan> plan_init(InitOptions options) {
    options.passwords = options.passwords || !options.certificates;
    if (!options.from.name.empty()) {
        options.devices.clear();  // They are imported.
    }
    auto nodes = init_check(options).and_then([&] { return init_nodes(options); });
    if (!nodes) {
        return tl::unexpected(nodes.error());
    }
    InitPlan plan{std::move(options), std::move(*nodes), {}};
    for (const std::string& name : plan.options.devices) {
        plan.logins.push_back({plan.options.product, name, name});
    }
    for (const std::string& name : plan.options.apps) {
        plan.logins.push_back({kInitApps, name, absl::StrCat(kInitApps, "/", name)});
    }
    return plan;
}

std::string init_config_text(const InitPlan& plan, const InitNode& node) {
    const InitOptions& options = plan.options;
    std::vector<std::string> listeners{init_listener(options, "tls", {node.bind, options.port})};
    if (options.kafka_port) {
        listeners.push_back(absl::StrCat(
            R"(    { "protocol": "kafka", "type": "tls", "bind": ")",
            Endpoint{node.bind, *options.kafka_port}.text(), "\",\n      ",
            R"("certificate": "certs/server.crt", "private_key": "certs/server.key" })"));
    }
    if (options.websocket_port) {
        listeners.push_back(init_listener(options, "wss", {node.bind, *options.websocket_port}));
    }
    if (options.plaintext_port) {
        listeners.push_back(init_listener(options, "tcp", {node.bind, *options.plaintext_port}));
    }
    const std::string zone = node.zone.empty() ? "" : R"( "zone": ")" + node.zone + "\",";
    const bool registers = options.est || !options.from.product_secret.empty();
    const std::string est =
        absl::StrReplaceAll(options.est ? kInitEst : kInitRegistration,
                            {{"<bind>", Endpoint{node.bind, options.est_port}.text()}});
    return absl::StrReplaceAll(kInitConfig,
                               {{"<id>", node.name.empty() ? "node1" : node.name},
                                {"<zone>", zone},
                                {"<listeners>", absl::StrJoin(listeners, ",\n")},
                                {"<api>", Endpoint{node.bind, options.api_port}.text()},
                                {"<est>", registers ? est : ""},
                                {"<cluster>", init_cluster(plan, node)}});
}

std::string init_bootstrap_text(const InitPlan& plan) {
    std::vector<std::string> devices;
    devices.reserve(plan.logins.size());
    for (const InitLogin& login : plan.logins) {
        devices.push_back(absl::StrCat(
            R"(    { "product": ")", login.product, R"(", "name": ")", login.name,
            login.hash.empty() ? "\" }" : R"(", "passwords": [")" + login.hash + "\"] }"));
    }
    const InitPlatform* platform = init_platform(plan.options.from.name);
    const std::string text = absl::StrReplaceAll(
        kInitBootstrap,
        {{"<keys>", platform != nullptr ? platform->product : kInitProduct},
         {"<app filters>", platform != nullptr ? platform->app_filters : ""},
         {"<app topics>", platform != nullptr ? platform->app_topics : R"("<product>/+/down/#")"}});
    const std::string registration =
        absl::StrCat("\n      ", R"("registration": { "enabled": true, "secrets": [)",
                     nlohmann::json(plan.options.from.product_secret).dump(), "] },");
    return absl::StrReplaceAll(
        text, {{"<product>", plan.options.product},
               {"<registration>", plan.options.from.product_secret.empty() ? "" : registration},
               {"<auth>", init_schemes(plan.options)},
               {"<enrolment>", plan.options.est ? R"( "enrolment": { "enabled": true },)" : ""},
               {"<devices>", absl::StrJoin(devices, ",\n")},
               {"<id>", plan.token.substr(plan.token.find('_') + 1, access::kTokenIdBytes)},
               {"<sha256>", access::hash_of(plan.token)}});
}

std::string init_env_text(const InitPlan& plan, const std::string& full_dir) {
    std::string apis;
    for (const InitNode& node : plan.nodes) {
        absl::StrAppend(
            &apis, apis.empty() ? "" : "\n# Or, while that node is down: ", "export CAUSEWAY_API=",
            init_shell_word("https://" + Endpoint{node.host, plan.options.api_port}.text()));
    }
    return absl::StrCat(
        "# After `. ./env`, the commands of causeway reach this hub as its first admin.\n", apis,
        "\nexport CAUSEWAY_API_CA=", init_shell_word(full_dir + "/certs/ca.crt"),
        "\nexport CAUSEWAY_TOKEN=@", init_shell_word(full_dir + "/admin-token"), "\n");
}

std::string init_credentials_text(const InitPlan& plan) {
    std::string text =
        plan.options.passwords
            ? "These are the first credentials. The passwords are shown only now.\n\n"
            : "These are the first credentials.\n\n";
    for (const InitLogin& login : plan.logins) {
        absl::StrAppend(&text, login.product == kInitApps ? "  app " : "  device ", login.user);
        if (!login.password.empty()) {
            absl::StrAppend(&text, "  password ", login.password);
        }
        if (!login.certificate.empty()) {
            absl::StrAppend(&text, "  certificate ", init_path(plan, login.certificate + ".crt"));
        }
        text += "\n";
    }
    return absl::StrCat(text, "  admin  token ", plan.token, "\n\n", init_access_text(plan));
}

std::string init_credential_commands_text(const InitPlan& plan) {
    std::string text = absl::StrCat(
        "No credentials are shown, because this output may be kept in a log. Once the hub runs,\n"
        "these commands print new ones. Run them in its container, or else after `. ",
        init_path(plan, "env"), "`:\n\n");
    for (const InitLogin& login : plan.logins) {
        if (!login.password.empty()) {
            absl::StrAppend(&text, "    causeway device rotate ", login.product, "/", login.name,
                            " --grace 0\n");
        }
    }
    return absl::StrCat(text, "    causeway token create admin\n\n", init_access_text(plan));
}

std::string init_next_steps_text(const InitPlan& plan) {
    const InitOptions& options = plan.options;
    constexpr const char* kStatus =
        "\nIn that terminal, `causeway status` says whether all is well.\n";
    if (const InitPlatform* platform = init_platform(options.from.name)) {
        return absl::StrCat(
            init_start_text(plan),
            absl::StrReplaceAll(platform->import_steps, {{"<product>", options.product},
                                                         {"<env>", init_path(plan, "env")}}),
            " Then read as the app:\n\n    mosquitto_sub ",
            init_client_options(plan, plan.logins.back()), " -t '#' -v -C 1\n", kStatus);
    }
    const InitLogin& device = plan.logins.front();
    std::string next = "dev2";
    while (std::find(options.devices.begin(), options.devices.end(), next) !=
           options.devices.end()) {
        next += "b";
    }
    std::string text =
        absl::StrCat(init_start_text(plan),
                     "\nIn another terminal, publish as the device and read as the app:\n\n",
                     "    mosquitto_pub ", init_client_options(plan, device), " -q 1 -t ",
                     options.product, "/", device.name, "/up -m hello -r\n    mosquitto_sub ",
                     init_client_options(plan, plan.logins.back()), " -t '", options.product,
                     "/#' -v -C 1\n", "\nAdd another device:\n\n    . ", init_path(plan, "env"),
                     "\n    causeway device add ", options.product, "/", next,
                     options.passwords && !options.est ? " --generate-password\n" : "\n");
    if (options.est) {
        text += absl::StrReplaceAll(
            kInitEstSteps, {{"<product>", options.product},
                            {"<name>", next},
                            {"<ca>", init_path(plan, "certs/ca.crt")},
                            {"<url>", init_shell_word(init_est_url(plan) + "/simpleenroll")},
                            {"<where>", init_hub_options(plan)}});
    } else if (options.certificates) {
        absl::StrAppend(&text, "    causeway cert issue-device --dir ", init_path(plan, "certs"),
                        " --id ", next, "\n");
    }
    return text + kStatus;
}

}  // namespace causeway::root
