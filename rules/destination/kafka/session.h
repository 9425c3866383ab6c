// A producer's talk with one broker, as bytes in and out. It agrees on versions and logs in by
// itself, and then takes one request at a time. Only classic versions are used, which Kafka has
// from 1.0 to 4. Pure; any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/kafka/messages.h"
#include "rules/destination/kafka/scram.h"
#include "rules/sink/sink.h"

namespace causeway::rules {

inline constexpr std::size_t kKafkaAnswerBytesMax = 8U << 20U;

struct KafkaLogin {
    std::string client_id;
    std::string mechanism{};  // as Kafka spells it; empty: there is no login
    std::string user{};
    std::string password{};
};

class KafkaSession {
public:
    // `place` names the broker in faults. `nonce` is for SCRAM. The first request is in the output.
    KafkaSession(KafkaLogin login, std::string place, std::string nonce);

    void receive(std::string_view bytes);
    [[nodiscard]] std::vector<SharedBytes> take_output() { return std::exchange(output_, {}); }

    // Whether the session is logged in, and no request is in flight.
    [[nodiscard]] bool ready() const { return stage_ == Stage::kReady; }
    // Precondition: ready(). The session is ready again when the answer has been taken.
    void ask(const kafka::MetadataRequest& request);
    void ask(const kafka::ProduceRequest& request);
    // False: the answer has not come, or cannot be read, which is a fault.
    [[nodiscard]] bool take(kafka::MetadataResponse& response);
    [[nodiscard]] bool take(kafka::ProduceResponse& response);

    // Effect: ends the session with the reason "`kind`: place: `what`", unless it has a fault.
    void end(std::string_view kind, std::string_view what, std::string_view remedy = {});
    // Why the session has ended; null: it has not.
    [[nodiscard]] const DeliveryOutcome* fault() const { return fault_ ? &*fault_ : nullptr; }

    [[nodiscard]] const std::string& place() const { return place_; }
    [[nodiscard]] kafka::Version produce_version() const { return produce_version_; }
    // How long the broker lets the login last; 0: without end.
    [[nodiscard]] std::int64_t lifetime_ms() const { return lifetime_ms_; }

private:
    // Each stage up to kAsked names the answer that is awaited.
    enum class Stage : std::uint8_t {
        kVersions,
        kHandshake,
        kPlain,
        kChallenge,
        kProof,
        kAsked,
        kAnswered,
        kReady,
        kEnded,
    };

    template <typename Request>
    void send(const Request& request, kafka::Version version, Stage awaited);
    template <typename Response>
    bool decode(Response& response);
    void on_versions();
    void on_handshake();
    void on_authentication();

    KafkaLogin login_;
    std::string place_;
    ScramClient scram_;
    Stage stage_ = Stage::kVersions;
    std::vector<SharedBytes> output_;
    std::string input_;  // at most one frame
    std::int32_t correlation_id_ = 0;
    kafka::Version asked_version_ = 0;
    kafka::Version produce_version_ = 0;
    kafka::Version metadata_version_ = 0;
    kafka::Version authenticate_version_ = 0;
    std::int64_t lifetime_ms_ = 0;
    std::optional<DeliveryOutcome> fault_;
};

}  // namespace causeway::rules
