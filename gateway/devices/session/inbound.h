// Takes a client's publishes from PUBLISH to PUBACK or PUBCOMP (MQTT 5.0 §4.3). publish.cc has the
// packets, runs.cc the publishes in a row, and requests.cc those for shadows and commands.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>

#include "gateway/devices/mqtt/packet.h"
#include "gateway/devices/session/types.h"

namespace causeway::session {

struct Context;

// A client's QoS 2 publish is tracked until it has had PUBREC and PUBREL. A PUBLISH behind the
// PUBREL is a new message, so a client that does not wait may have one id several times.
enum class Qos2Stage : std::uint8_t { kUnanswered, kReceived, kPubrelBeforePubrec };
struct IncomingQos2Publish {
    std::uint16_t packet_id = 0;
    Qos2Stage stage = Qos2Stage::kUnanswered;
};

class Inbound {
public:
    void on_publish(Context& c, const mqtt::Publish& packet, Effects& out);
    void on_pubrel(Context& c, const mqtt::Pubrel& packet, Effects& out);
    // These five take the results of the core. `packet_ids` is as in SubmitterEvents::on_result().
    void on_publish_result(Context& c, std::uint64_t token_payload, ResultCode code, Effects& out,
                           std::string_view why = {});
    void on_publish_rejected(Context& c, std::uint64_t token_payload, std::string_view detail,
                             Effects& out);
    void on_publish_run_result(Context& c, std::string_view packet_ids, ResultCode code,
                               Effects& out);
    void on_shadow_or_command_result(Context& c, std::uint64_t token_payload, ResultCode code,
                                     std::string_view answer, Effects& out);
    void on_pubrel_result(Context& c, std::uint16_t packet_id, ResultCode code, Effects& out);

    // Returns the packet's topic, resolving its topic alias if that is known.
    [[nodiscard]] std::string_view topic_of(const Context& c, const mqtt::Publish& packet) const;
    [[nodiscard]] std::uint32_t unanswered_publishes() const { return unanswered_publishes_; }
    // Returns until when a client above its publish rate is not read; 0 if it is within the rate.
    [[nodiscard]] MonoMs throttled_until() const { return throttled_until_; }
    void end_throttle() { throttled_until_ = 0; }
    std::uint32_t abandon_unanswered_publishes() { return std::exchange(unanswered_publishes_, 0); }

    // Charges publishes against the client's rate limits. With 0, it only throttles a client that
    // is above them by what its device or product has sent on other connections.
    void charge_rate_limits(Context& c, std::uint64_t publishes, std::uint64_t bytes, Effects& out);
    // Shortens a throttled client's pause to what its current rates demand.
    void recompute_throttle(Context& c, Effects& out);

private:
    bool resolve_alias(Context& c, const mqtt::Publish& packet, std::string_view& topic,
                       Effects& out);
    void deny_publish(Context& c, const mqtt::Publish& packet, std::string_view topic,
                      Effects& out);
    void refuse_topic(Context& c, const mqtt::Publish& packet, mqtt::ReasonCode code, Effects& out);
    void submit_publish(Context& c, const mqtt::Publish& packet, std::string_view topic,
                        const std::optional<trace::Mark>& mark, Effects& out,
                        std::string_view request = {});
    // Handles a publish for a shadow or command. Returns false, and does nothing, for others.
    bool handle_shadow_or_command_request(Context& c, const mqtt::Publish& packet,
                                          std::string_view topic,
                                          const std::optional<trace::Mark>& mark, Effects& out);
    void hand_request_to_driver(Context& c, const mqtt::Publish& packet, std::string_view topic,
                                Effects& out);
    // Effect: counts a publish at QoS 1 or 2 as unanswered.
    void await_answer(Context& c, const mqtt::Publish& packet);
    // Adds a QoS 1 publish, whose body is in `out`, to a run. Returns false if its set takes none.
    bool add_publish_to_run(Context& c, const mqtt::Publish& packet, std::string_view topic,
                            Effects& out);
    bool begin_run(Context& c, GroupId set, std::string_view topic, Effects& out);
    void erase_incoming_qos2(Context& c, const IncomingQos2Publish& item);

    MonoMs throttled_until_ = 0;
    std::uint32_t receive_quota_used_ = 0;  // It counts publishes until PUBACK or PUBREL.
    std::uint32_t unanswered_publishes_ = 0;
};

}  // namespace causeway::session
