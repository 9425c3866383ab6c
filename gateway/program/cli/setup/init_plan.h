// What `causeway init` writes and prints, as texts made of what was asked for (docs/start/init.md).
// Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/base/result.h"
#include "gateway/program/config/config.h"

namespace causeway::root {

struct InitOptions {
    std::string dir = ".";
    struct {
        std::string name;            // empty: the devices were made for no other platform
        std::string product_secret;  // Tencent's devices register by it on `est_port`.
    } from;
    bool passwords = false;  // also if `certificates` is false
    bool certificates = false;
    bool est = false;                // Devices may enrol, also by EST on `est_port`.
    std::vector<std::string> hosts;  // further names of the server's certificate
    std::vector<std::string> nodes;  // HOST or HOST:PORT; none: one hub alone
    std::vector<std::string> zones;  // none, or one for each of `nodes`
    std::uint32_t sets = 0;          // 0: as many as fit `processors`
    unsigned processors = 1;
    std::string product = "devices";
    std::vector<std::string> devices{"dev1"};
    std::vector<std::string> apps{"app1"};
    std::string bind = "0.0.0.0";
    std::uint16_t port = 8883;
    std::uint16_t api_port = 8080;
    std::uint16_t est_port = 8443;
    std::optional<std::uint16_t> plaintext_port;
    std::optional<std::uint16_t> websocket_port;
    std::optional<std::uint16_t> kafka_port;
};

struct InitNode {
    std::string name;                    // also that of its folder; empty: the hub is alone
    Endpoint address;                    // at which the other nodes reach it
    std::string bind;                    // the address of its listeners and its API
    std::string host;                    // by which the printed commands reach it
    std::vector<std::string> certified;  // the names of its server certificate
    std::string zone{};                  // empty: it has none
};

struct InitLogin {
    std::string product;
    std::string name;
    std::string user;           // its user name, and the name in its certificate
    std::string password{};     // empty: the hub takes none
    std::string hash{};         // of the password
    std::string certificate{};  // below the folder and without .crt; empty: the hub takes none
};

struct InitPlan {
    InitOptions options;
    std::vector<InitNode> nodes;    // at least one
    std::vector<InitLogin> logins;  // the devices, which only `from` lacks, then at least one app
    std::string token{};            // of the first admin
};

// The plan without its secrets. Errors: one line that names the option to fix.
[[nodiscard]] Result<InitPlan> plan_init(InitOptions options);

[[nodiscard]] std::string init_config_text(const InitPlan& plan, const InitNode& node);
// The bootstrap file holds only hashes of the plan's secrets, except for the product's.
[[nodiscard]] std::string init_bootstrap_text(const InitPlan& plan);
// Environment variables for a shell. `full_dir`: the folder's full path.
[[nodiscard]] std::string init_env_text(const InitPlan& plan, const std::string& full_dir);
// These texts are for people to read. The first holds no secret, and so may go into a log.
[[nodiscard]] std::string init_credential_commands_text(const InitPlan& plan);
[[nodiscard]] std::string init_credentials_text(const InitPlan& plan);
[[nodiscard]] std::string init_next_steps_text(const InitPlan& plan);

}  // namespace causeway::root
