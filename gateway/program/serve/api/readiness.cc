#include "gateway/program/serve/api/readiness.h"

#include <cstddef>
#include <filesystem>
#include <system_error>
#include <utility>

#include <spdlog/spdlog.h>
#include <nlohmann/json.hpp>

#include "gateway/program/serve/api/listeners_api.h"
#include "gateway/program/serve/process/data_folder.h"
#include "gateway/program/serve/process/service_manager.h"

namespace causeway::root {
namespace {

constexpr std::uint64_t kLookMs = 10;
constexpr std::uint64_t kLookLateMs = 250;
constexpr std::uint32_t kAloneWaitMs = 10'000;
constexpr std::uint32_t kClusterWaitMs = 2'000;

}  // namespace

std::uint32_t core_wait_ms(const Config& config) {
    return config.node.cluster.empty() ? kAloneWaitMs : kClusterWaitMs;
}

Readiness::Readiness(io::Loop& loop, const Config& config)
    : loop_(loop),
      config_(config),
      file_(config.node.data_dir + "/ports.json"),
      timer_(loop, [this] { look(); }) {}

void Readiness::clear() {
    std::error_code error;
    std::filesystem::remove(file_, error);
}

void Readiness::note_ports(const net::Gateway& gateway, const ApiServer* api, api::Routes& routes,
                           api::Questions& questions) {
    add_listeners_route(config_, gateway.ports(), routes, questions);
    nlohmann::json ports;
    ports["listeners"] = nlohmann::json::array();
    for (std::size_t i = 0; i < config_.listeners.size(); ++i) {
        const ListenerConfig& listener = config_.listeners[i];
        const std::string_view type =
            transport::type_of_listener(listener.tls, listener.websocket, listener.datagrams);
        ports["listeners"].push_back({{"type", type}, {"port", gateway.ports()[i]}});
        const std::string protocol = listener.kafka ? "kafka" : listener.translated;
        if (!protocol.empty()) {
            ports["listeners"].back()["protocol"] = protocol;
        }
        Endpoint bound = listener.bind;
        bound.port = gateway.ports()[i];
        spdlog::info("listening on {} ({}{}{})", bound.text(), type, protocol.empty() ? "" : ", ",
                     protocol);
    }
    if (api != nullptr) {
        ports["api"] = api->port();
        if (api->registration_port() != 0) {
            ports["registration"] = api->registration_port();
            spdlog::info("devices register on port {}", api->registration_port());
        }
        Endpoint bound = config_.api.bind;
        bound.port = api->port();
        spdlog::info("HTTP API on {}://{}",
                     config_.api.access.certificate.empty() ? "http" : "https", bound.text());
    }
    ports_ = ports.dump(2) + "\n";
}

void Readiness::start(const registry::Directory& directory, net::Gateway& gateway,
                      const ApiServer* api) {
    directory_ = &directory;
    gateway_ = &gateway;
    api_ = api;
    late_at_ = loop_.now_ms() + core_wait_ms(config_);
    timer_.start(0, kLookMs);
}

void Readiness::look() {
    // Read first, because the loops get the catalogue before the question that follows it.
    const bool logs_in = !directory_->is_provisional();
    gateway_->status(loop_, [this, logs_in](const net::ShardStatus& status) {
        const bool ready =
            logs_in && status.unavailable == 0 && (api_ == nullptr || api_->available());
        const bool late = loop_.now_ms() >= late_at_;
        if (!timer_.active() || (!ready && !late)) {
            return;
        }
        if (ready) {
            timer_.stop();
            spdlog::info("ready");
        } else if (!told_) {
            timer_.start(kLookLateMs, kLookLateMs);
            spdlog::warn("not every set has a leader{}: clients whose set has none are refused",
                         config_.node.campus.name.empty() ? "" : ", or this campus stands by");
            if (!logs_in) {
                spdlog::warn(
                    "no leader of the control group is heard yet: logins are refused for "
                    "a few seconds, and then follow the tokens and products known here");
            }
        }
        if (!std::exchange(told_, true)) {
            if (auto written = write_private(file_, ports_); !written) {
                spdlog::error("{}", written.error().message);
            }
            notify_service_manager("READY=1");
        }
    });
}

}  // namespace causeway::root
