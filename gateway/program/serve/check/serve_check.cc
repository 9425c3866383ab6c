#include "gateway/program/serve/check/serve_check.h"

#include <filesystem>
#include <iostream>
#include <memory>
#include <string>
#include <vector>

#include <spdlog/sinks/stdout_sinks.h>
#include <spdlog/spdlog.h>

#include "certs/peer_tls.h"
#include "certs/watch.h"
#include "core/base/one_line.h"
#include "core/io/loop.h"
#include "gateway/http/system.h"
#include "gateway/program/config/rules_directory.h"
#include "gateway/program/serve/access/auth_setup.h"
#include "gateway/program/serve/access/sealing_keys.h"
#include "gateway/program/serve/check/start_obstacles.h"
#include "gateway/program/serve/files/kept_files.h"
#include "gateway/program/serve/rules/sinks.h"
#include "gateway/program/serve/tls/api_tls.h"
#include "gateway/program/serve/tls/issuer_files.h"
#include "gateway/program/serve/tls/link_tls.h"
#include "gateway/program/serve/tls/listeners_tls.h"
#include "rules/runner/runner.h"

namespace causeway::root {
namespace {

class Check {
public:
    explicit Check(const Config& config) : config_(config) {}

    int run() {
        warn("configuration", config_.warnings);
        warn("configuration", without_permissions(config_.listeners));
        check_machine();
        check_rules();
        check_listeners();
        check_auth();
        check_api();
        check_link("cluster", config_.tls.link, config_.node.name);
        check_link("campus", config_.tls.campus, config_.node.campus.name);
        check_collector();
        check_sealing();
        std::cout << (refused_ == 0 ? "a start would take the configuration and its files as they "
                                      "are; data in "
                                    : "a start would refuse something, and fail or use what was "
                                      "good before; data in ")
                  << std::filesystem::absolute(config_.node.data_dir).string() << "\n";
        return refused_ == 0 ? 0 : 1;
    }

private:
    void refuse(const std::string& part, const std::string& why) {
        ++refused_;
        std::cerr << part << ": " << one_line(why) << "\n";
    }
    static void warn(const std::string& part, const std::string& what) {
        std::cerr << "warning: " << part << ": " << one_line(what) << "\n";
    }
    static void warn(const std::string& part, const std::vector<std::string>& lines) {
        for (const std::string& line : lines) {
            warn(part, line);
        }
    }
    // Whether it is good.
    bool take(const auto& result, const std::string& part) {
        if (!result) {
            refuse(part, result.error().message);
        }
        return result.has_value();
    }

    void check_listeners() {
        for (std::size_t i = 0; i < config_.listeners.size(); ++i) {
            const std::string part = "listeners[" + std::to_string(i) + "]";
            ListenersTls one;
            if (take(one.open({config_.listeners[i]}, now_s_, none_), part)) {
                warn(part, one.warnings(0, now_s_));
            }
        }
    }
    void check_auth() {
        registry::Directory directory;
        net::AuthOptions ignored;
        take(AuthSetup().open(config_.auth, directory, ignored), "auth");
    }
    void check_api() {
        if (!config_.api.enabled) {
            return;
        }
        if (!config_.api.access.oidc.issuer.empty()) {
            take(read_oidc_files(config_.api.access), "api.oidc");
        }
        take(read_own_issuers(config_), "issuer_dir");
        ApiTls tls;
        if (take(tls.open(config_, now_s_, none_), "api")) {
            warn("api", tls.warnings(now_s_));
        }
    }
    void check_link(const char* part, const certs::PeerTlsConfig& files, const std::string& name) {
        if (files.certificate.empty()) {
            return;
        }
        const auto links = certs::PeerTls::open(files);
        if (take(links, part)) {
            warn(part, links->warnings(now_s_, kWarnDays));
            take(links->check_fit(name), part);
        }
    }
    void check_collector() const {
        if (config_.trace.otlp_url.empty() || config_.trace.otlp_ca_file.empty()) {
            return;
        }
        if (const auto read = certs::check_pem_authorities(config_.trace.otlp_ca_file); !read) {
            warn("trace", read.error().message + "; no span would reach the collector");
        }
    }
    void check_sealing() {
        SealingKeys keys(config_);
        if (take(keys.open(), "sealing")) {
            std::cout << keys.outlook() << "\n";
        }
    }
    void check_machine() {
        for (const Obstacle& obstacle : start_obstacles(config_)) {
            if (obstacle.certain) {
                refuse(obstacle.part, obstacle.what);
            } else {
                warn(obstacle.part, obstacle.what);
            }
        }
    }
    void check_rules() {
        if (config_.rules_dir.empty()) {
            return;
        }
        const auto sources = read_rules(config_.rules_dir);
        if (!sources) {
            return refuse("rules", sources.error().message);
        }
        for (const std::string& path : misnamed_rules(config_.rules_dir)) {
            warn("rules", path + " is not read: the name of a rule file ends in .json");
        }
        const auto set = rules::RuleSet::compile_new(*sources);
        if (!set) {
            for (const rules::Diagnostic& diagnostic : set.error()) {
                refuse("rules", rules::to_string(diagnostic));
            }
            return;
        }
        for (const rules::Diagnostic& warning : (*set)->warnings()) {
            warn("rules", rules::to_string(warning));
        }
        for (const rules::SinkConfig& sink : (*set)->sinks()) {
            check_sink(sink);
        }
    }
    void check_sink(const rules::SinkConfig& config) {
        const auto resolved = rules::within(sink_reach(config_, true, 0, 1), config);
        if (!resolved) {
            return refuse("sink " + config.id, resolved.error().message);
        }
        if (rules::kind_of(config.type) != nullptr) {
            const auto options = rules::destination_options(*resolved, config_.node.name);
            return options ? void() : refuse("sink " + config.id, options.error().message);
        }
        // That of a file would make it.
        if (config.type != rules::ActionKind::kHttp) {
            return;
        }
        io::Loop loop;
        const auto sink = rules::all_sinks(loop, {}, nullptr)(*resolved);
        if (!sink) {
            return refuse("sink " + config.id, sink.error().message);
        }
        (*sink)->close();
    }

    const Config& config_;
    KeptFiles none_{"", false};
    const std::int64_t now_s_ = static_cast<std::int64_t>(api::now_s());
    int refused_ = 0;
};

}  // namespace

int check_start(const Config& config) {
    // What the parts say of themselves stands beside what is said here.
    spdlog::set_default_logger(
        std::make_shared<spdlog::logger>("", std::make_shared<spdlog::sinks::stderr_sink_st>()));
    spdlog::set_level(spdlog::level::warn);
    spdlog::set_pattern("warning: %v");
    return Check(config).run();
}

}  // namespace causeway::root
