#include "gateway/program/cli/setup/demo_fleet.h"

#include <cmath>
#include <csignal>
#include <iostream>
#include <memory>
#include <utility>

#include <absl/strings/str_cat.h>
#include <nlohmann/json.hpp>

#include "certs/context.h"
#include "core/base/one_line.h"
#include "core/io/loop.h"
#include "core/io/signals.h"
#include "core/io/timer.h"
#include "gateway/devices/mqtt/encode.h"
#include "gateway/program/bench/client.h"

namespace causeway::root {
namespace {

constexpr MonoMs kDemoReadingMs = 2'000;
constexpr MonoMs kDemoSilenceMsMax = 30'000;
constexpr MonoMs kDemoTickMs = 100;

// One device with its connection. It sends a reading only when all before it is acknowledged.
class DemoPlayer final : private bench::ClientOwner {
public:
    DemoPlayer(io::Loop& loop, const DemoFleet& fleet, std::size_t index,
               std::shared_ptr<ssl_ctx_st> tls)
        : loop_(loop),
          device_(kDemoDevices.at(index)),
          key_(fleet.product + "/" + device_.name),
          topic_(demo_topic(fleet.product, device_)),
          setup_{&plan_, std::move(tls)},
          client_(setup_, *this, {}),
          heard_at_ms_(loop.now_ms()) {
        plan_.client = fleet.address;
        plan_.client.version = mqtt::Version::k5;
        // Only a registered device may have a client id that begins with its product and a slash.
        plan_.client.client_id = absl::StrCat("causeway-", fleet.product, "-", device_.name);
        if (!fleet.passwords.empty()) {
            plan_.client.client_id = plan_.client.user_name = key_;
            plan_.client.password = fleet.passwords.at(index);
        }
        client_.connect(loop, "");
    }

    // Sends the next reading if it is due. Once `ending`, only a first one is.
    void tick(bool ending) {
        const MonoMs now_ms = loop_.now_ms();
        if (unanswered_ != 0 && now_ms - heard_at_ms_ > kDemoSilenceMsMax) {
            client_.fail("the hub has not answered for 30 s");
        } else if (unanswered_ == 0 && now_ms >= due_at_ms_ && (!ending || readings_ == 0)) {
            due_at_ms_ = now_ms + kDemoReadingMs;
            publish_reading();
        }
    }
    void disconnect() { client_.disconnect(); }

    [[nodiscard]] bool is_settled() const { return unanswered_ == 0 && readings_ != 0; }
    [[nodiscard]] std::uint64_t readings() const { return readings_; }
    [[nodiscard]] const std::string& fault() const { return fault_; }

private:
    void on_connack(bench::Client& /*client*/, const mqtt::Connack& /*connack*/,
                    std::uint64_t /*now_ns*/) override {
        unanswered_ = 0;
        if (!plan_.client.user_name.empty()) {
            const std::string filter = key_ + "/$commands/+/request";
            mqtt::Subscribe subscribe{.packet_id = next_packet_id()};
            subscribe.subscriptions.push_back({.filter = filter, .qos = 1});
            send(subscribe);
        }
    }
    void on_packet(bench::Client& /*client*/, const mqtt::Packet& packet,
                   std::uint64_t /*now_ns*/) override {
        if (const auto* request = std::get_if<mqtt::Publish>(&packet)) {
            answer(*request);
            return;
        }
        heard_at_ms_ = loop_.now_ms();
        unanswered_ -= unanswered_ != 0 ? 1 : 0;
        const auto* puback = std::get_if<mqtt::Puback>(&packet);
        if (puback != nullptr && mqtt::is_error(puback->reason_code)) {
            client_.fail(absl::StrCat("a publish was refused (",
                                      std::string(mqtt::name(puback->reason_code)),
                                      "); it must be able to publish to ", topic_));
        } else if (puback != nullptr && puback->packet_id == reading_id_) {
            ++readings_;
        }
    }
    void on_gone(bench::Client& /*client*/, std::string_view why) override {
        fault_ = absl::StrCat(plan_.client.client_id, ": ", std::string(why));
    }
    void on_pingresp(bench::Client& /*client*/, std::uint64_t /*mark*/,
                     std::uint64_t /*now_ns*/) override {}
    void on_room(bench::Client& /*client*/) override {}

    void publish_reading() {
        constexpr double kRadiansPerReading = 0.3;
        const double celsius =
            device_.celsius +
            device_.swing * std::cos(static_cast<double>(readings_) * kRadiansPerReading);
        const double degrees = device_.fahrenheit ? celsius * 9 / 5 + 32 : celsius;
        reading_ = {{device_.fahrenheit ? "temp_f" : "temp", std::round(degrees * 10) / 10}};
        publish(topic_, reading_);
        reading_id_ = packet_id_;
    }

    // Every command succeeds. That of a firmware job also changes the reported version.
    void answer(const mqtt::Publish& request) {
        if (request.qos != 0) {
            send(mqtt::Puback{.packet_id = request.packet_id});
        }
        const auto command = nlohmann::json::parse(request.payload, nullptr, false);
        if (!command.is_object()) {
            return;
        }
        const std::string name = command.value("name", "");
        if (const auto payload = command.value("payload", nlohmann::json());
            name == "firmware" && payload.contains("version")) {
            nlohmann::json update;
            update["state"]["reported"]["firmware"] = payload.at("version");
            publish(key_ + "/$shadow/update", update);
        }
        const std::string base(request.topic.substr(0, request.topic.rfind('/')));
        publish(base + "/succeeded", {{"done", name}, {"reading", reading_}});
        std::cout << key_ << " has answered the command " << one_line(name) << ".\n" << std::flush;
    }

    void publish(const std::string& topic, const nlohmann::json& body) {
        const std::string payload = body.dump();
        send(mqtt::Publish{
            .topic = topic, .packet_id = next_packet_id(), .qos = 1, .payload = payload});
    }
    // Returns the id for a packet that the hub must answer.
    std::uint16_t next_packet_id() {
        heard_at_ms_ = unanswered_++ == 0 ? loop_.now_ms() : heard_at_ms_;
        packet_id_ = static_cast<std::uint16_t>(packet_id_ % UINT16_MAX + 1);
        return packet_id_;
    }
    void send(const mqtt::Packet& packet) {
        if (std::string bytes; mqtt::encode(packet, mqtt::Version::k5, bytes)) {
            client_.write(std::string_view{bytes});
        }
    }

    io::Loop& loop_;
    const DemoDevice& device_;
    std::string key_;
    std::string topic_;
    bench::Plan plan_;
    bench::ClientSetup setup_;
    bench::Client client_;
    MonoMs heard_at_ms_;
    MonoMs due_at_ms_ = 0;
    std::uint32_t unanswered_ = 1;  // CONNECT is the first.
    std::uint16_t packet_id_ = 0;
    std::uint16_t reading_id_ = 0;
    std::uint64_t readings_ = 0;
    nlohmann::json reading_;  // the last one
    std::string fault_;
};

}  // namespace

std::string demo_topic(const std::string& product, const DemoDevice& device) {
    return absl::StrCat("plant/", product, "-", device.name, device.fahrenheit ? "/raw" : "/up");
}

Result<std::uint64_t> play_demo_fleet(const DemoFleet& fleet) {
    std::shared_ptr<ssl_ctx_st> tls;
    if (fleet.address.tls) {
        auto context = certs::make_client_context({.ca = fleet.address.ca,
                                                   .certificate = fleet.address.certificate,
                                                   .private_key = fleet.address.private_key});
        if (!context) {
            return tl::unexpected(context.error());
        }
        tls = std::move(*context);
    }
    io::Loop loop;
    std::vector<std::unique_ptr<DemoPlayer>> players;
    players.reserve(kDemoDevices.size());
    for (std::size_t i = 0; i < kDemoDevices.size(); ++i) {
        players.push_back(std::make_unique<DemoPlayer>(loop, fleet, i, tls));
    }
    const io::SignalWatcher signals(loop, {SIGINT, SIGTERM}, [&loop](int) { loop.stop(); });
    const MonoMs end_ms = loop.now_ms() + MonoMs{fleet.seconds} * 1000;
    std::string fault;
    io::Timer timer(loop, [&] {
        const bool ending = fleet.seconds != 0 && loop.now_ms() >= end_ms;
        bool settled = true;
        for (const auto& player : players) {
            player->tick(ending);
            fault = fault.empty() ? player->fault() : fault;
            settled = settled && player->is_settled();
        }
        if (!fault.empty() || (ending && settled)) {
            loop.stop();
        }
    });
    timer.start(kDemoTickMs, kDemoTickMs);
    loop.run();
    std::uint64_t readings = 0;
    for (const auto& player : players) {
        readings += player->readings();
        player->disconnect();
    }
    loop.turn();  // sends the DISCONNECTs
    return fault.empty() ? Result<std::uint64_t>(readings) : fail(fault);
}

}  // namespace causeway::root
