// Translates the datagrams of one CoAP client to MQTT 5.0
// (docs/decisions/0054-http-for-devices.md). Its first request becomes a CONNECT, a POST or PUT a
// PUBLISH at QoS 1, and an observation a SUBSCRIBE. A plain GET is a PUBLISH that the hub answers
// itself. A response is sent when the session has answered that packet. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "gateway/devices/coap/observations.h"
#include "gateway/devices/translation/translator.h"

namespace causeway::coap {

class Translator final : public translation::Translator {
public:
    // A client that is silent for so long is forgotten, or pinged if it observes. Its requests
    // cannot be repeated any more by then.
    static constexpr MonoMs kIdleMs = 300'000;
    // The idle limit of a DTLS client that does not observe: longer, since handshakes are costly.
    static constexpr MonoMs kSecureIdleMs = 3'600'000;
    // A client that DTLS has authenticated is logged in after this time even without a request.
    static constexpr MonoMs kLoginMs = 2'000;
    using Output = translation::Output;

    // `is_secure`: it speaks DTLS, so its later requests need not show its password again.
    Translator(std::uint32_t packet_bytes_max, bool is_secure, std::uint64_t seed)
        : packet_bytes_max_(packet_bytes_max), is_secure_(is_secure), seed_(seed) {}
    Translator(const Translator&) = delete;
    Translator& operator=(const Translator&) = delete;

    void take(std::string_view datagram, MonoMs now, Output& out) override;
    void answer(std::string_view packets, MonoMs now, Output& out) override;
    void refuse(translation::Refusal refusal, Output& out) override;
    void end_input() override { reads_ = false; }
    void on_proven(MonoMs now) override {
        heard_at_ = now;
        is_proven_ = true;
    }
    void keep_for(std::uint32_t seconds) override;
    void on_timer(MonoMs now, Output& out) override;
    [[nodiscard]] MonoMs deadline() const override;

    [[nodiscard]] bool is_over() const override {
        return !reads_ && exchanges_.unanswered().empty();
    }
    [[nodiscard]] std::string_view fault() const override { return {}; }
    [[nodiscard]] std::size_t held_bytes() const override { return uploads_.bytes(); }
    [[nodiscard]] std::size_t queued_bytes() const override { return observations_.queued_bytes(); }
    [[nodiscard]] MonoMs rank() const override;

private:
    // A request that waits for its PUBACK or SUBACK.
    struct Waiting {
        std::uint16_t packet_id = 0;
        Exchanges::Number exchange = 0;
        std::uint32_t observation = 0;  // 0: it is a publish; with only_reads, no request waits
        bool only_reads = false;
        std::string path{};
        std::optional<Block> part{};
        Block wanted{};
        bool reads_retained = false;
    };

    // These three functions return nullopt if the response comes later.
    std::optional<Message> perform(Message& message, Exchanges::Number exchange, MonoMs now,
                                   Output& out);
    std::optional<Message> publish(Request& request, Exchanges::Number exchange, MonoMs now,
                                   Output& out);
    std::optional<Message> observe(const Request& request, Exchanges::Number exchange, MonoMs now,
                                   Output& out);
    // Effect: advances the observations, and requests the states that they need.
    void go_on(MonoMs now, Output& out);
    // False: the address is logged in as somebody else.
    bool log_in(const translation::Login& login, Output& out);
    void take(const mqtt::Packet& packet, MonoMs now, Output& out);
    void on_connack(const mqtt::Connack& connack, MonoMs now, Output& out);
    void conclude(std::uint16_t packet_id, translation::Fate fate, MonoMs now, Output& out);
    // Effect: every unanswered request gets this response, and no further request is accepted.
    void end_with(const Message& response, Output& out);
    [[nodiscard]] std::uint16_t take_packet_id();
    [[nodiscard]] MonoMs idle_at() const;

    std::uint32_t packet_bytes_max_;
    bool is_secure_;
    std::uint64_t seed_;
    Confirmables confirmables_{seed_};
    Exchanges exchanges_{confirmables_};
    Observations observations_{confirmables_, exchanges_};
    Uploads uploads_;
    Download download_;
    std::optional<translation::Login> login_;  // nothing: no CONNECT was made yet
    std::vector<Waiting> waiting_;
    // Responses held until CONNACK: a client must not be asked for more blocks before its login.
    std::vector<std::pair<Exchanges::Number, Message>> behind_login_;
    std::optional<shadow::Answer> answer_;  // for the next PUBACK
    MonoMs heard_at_ = 0;
    MonoMs idle_ms_ = is_secure_ ? kSecureIdleMs : kIdleMs;
    MonoMs keep_alive_ms_ = 0;  // that the session demands; 0: none
    MonoMs pinged_at_ = 0;      // when the session was last pinged
    std::uint16_t last_packet_id_ = 1;
    bool is_proven_ = false;
    bool is_online_ = false;
    bool reads_ = true;
};

}  // namespace causeway::coap
