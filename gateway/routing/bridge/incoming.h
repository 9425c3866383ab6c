// The half of an MQTT bridge that receives. Every node with sets has one for each sink with `in`
// maps, and only the leader of the set that is home to the sink's name connects. Its loop's thread.
// Source: docs/rules/mqtt-bridge.md.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/io/loop.h"
#include "gateway/routing/bridge/connection.h"
#include "gateway/routing/bridge/intake.h"
#include "gateway/routing/bridge/shared_connection.h"
#include "gateway/routing/bridge/subscriptions.h"

namespace causeway::bridge {

struct IncomingOptions {
    rules::DestinationOptions destination;
    std::uint32_t retry_initial_ms = 1'000;
    std::uint32_t retry_max_ms = 60'000;

    friend bool operator==(const IncomingOptions&, const IncomingOptions&) = default;
};

// The state of a bridge's receiving half, which outlasts changes of the sink.
struct IncomingStatus {
    bool wanted = false;     // this node is to hold the connection
    bool connected = false;  // the broker has also answered the subscriptions
    IntakeCounts counts;
    std::string session;  // the name of the session that the broker should have; empty: unknown
    std::uint64_t sessions_lost = 0;
    std::optional<MonoMs> failing_since;
    std::string last_error;
    MonoMs last_error_at = 0;
};

class Incoming final : private Connection::Listener {
public:
    struct Parts {
        io::Loop& loop;
        Here& here;
        IncomingStatus& status;
        std::function<void(const std::string& line)> log;
        std::shared_ptr<SharedConnection> shared{};  // null: each half has its own connection
    };

    // `former` are filters that the session at the other broker may still have. `number` is the
    // generation in the tags of this bridge's commands.
    Incoming(Parts parts, std::uint32_t number, IncomingOptions options,
             std::vector<std::string> former);

    ~Incoming() override;
    Incoming(const Incoming&) = delete;
    Incoming& operator=(const Incoming&) = delete;

    // Call it at the end of every turn, and at least ten times a second.
    void step(bool wanted);
    // No `code`: the command's outcome is lost. Results for other bridges are ignored.
    void on_result(const CommandTag& tag, std::optional<ResultCode> code);
    // Effect: ends the back-off before the next try to connect or subscribe.
    void retry_now() { retry_at_ = 0; }

    [[nodiscard]] const IncomingOptions& options() const { return options_; }
    // The filters still to be unsubscribed. Empty once the broker has answered.
    [[nodiscard]] const std::vector<std::string>& former() const { return former_; }

private:
    void on_packet(const mqtt::Packet& packet) override;
    void on_unfit(const mqtt::Publish& head, std::string_view why) override;

    void keep_connected(MonoMs now);
    void keep_subscribed(MonoMs now);
    void disconnect();
    void share(bool held);
    void note_session(MonoMs now);
    void back_off(MonoMs now);
    // No `trouble`: all is well.
    void report(const std::optional<rules::DeliveryOutcome>& trouble, MonoMs now);
    void log_dropped(std::string_view topic, std::string_view why);

    Parts parts_;
    std::uint32_t number_;
    IncomingOptions options_;
    std::vector<std::string> former_;
    Intake intake_;
    std::unique_ptr<Connection> connection_;
    std::optional<Subscriptions> subscriptions_;  // of `connection_`
    MonoMs connected_at_ = 0;
    MonoMs retry_at_ = 0;
    std::uint32_t failures_ = 0;  // in a row
    MonoMs failures_quiet_until_ = 0;
    MonoMs drops_quiet_until_ = 0;
    bool said_failing_ = false;
    bool sharing_ = false;
};

}  // namespace causeway::bridge
