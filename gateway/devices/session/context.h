// Holds what the parts of one connection's state machine share: who the client is, what CONNECT has
// settled, and the functions to send, submit and end. The parts get it as an argument, so none
// needs a pointer back and an idle connection stays small. Inside this module.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

#include "core/base/check.h"
#include "core/message/session_queues.h"
#include "gateway/access/auth/acl.h"
#include "gateway/access/auth/rate_book.h"
#include "gateway/devices/mqtt/encode.h"
#include "gateway/devices/session/authentication.h"
#include "gateway/devices/session/inbound.h"
#include "gateway/devices/session/offers.h"
#include "gateway/devices/session/outbound.h"
#include "gateway/devices/session/packet_order.h"
#include "gateway/devices/session/queue_in_flight.h"
#include "gateway/devices/session/sub_devices.h"
#include "gateway/devices/session/timers.h"

namespace causeway::session {

struct ClientTransport {
    std::string host;  // It has no port.
    bool is_admitted_by_listener = true;
    bool is_translated_to_mqtt = false;  // Such a client, of HTTP or CoAP, has no Receive Maximum.
};

// Says what an authenticated client may do. The driver hands it over before the CONNECT.
struct LoginGrant {
    std::unique_ptr<auth::Access> access;  // If it is null, everything is allowed.
    std::string client_id;                 // It replaces the id in CONNECT, unless it is empty.
    std::unique_ptr<AuthMethods> enhanced_auth_methods;  // If it is null, those in Limits apply.
    // The client's own rate limits. The lower of these and those in Limits applies. 0: none.
    std::uint32_t publish_rate_max = 0;
    std::uint32_t publish_bytes_rate_max = 0;
    MonoMs credentials_expire_at = 0;  // The connection ends then; 0: never.
    bool forces_zero_session_expiry = false;
    bool checks_resumed_shared_filters = false;  // It is set from level 22 on.
    bool username_is_unverified = false;
    // OPEN carries the next seven fields to the core, in an Opener (core/message/command.h).
    bool is_user_login = false;
    bool client_id_is_device_key = false;
    bool refuse_when_inbox_full = false;
    bool client_id_is_login_name = false;
    std::uint32_t sessions_per_login_max = 0;
    std::uint64_t device_registration_id = 0;
    std::uint64_t login_identity_hash = kAnonymous;
    std::string encoded_device_for_rules{};         // It is empty if no device is registered.
    DeviceCommandFetcher device_command_fetcher{};  // Only a registered device uses it.
};

enum class Phase : std::uint8_t { kNew, kAuthenticating, kOpening, kOnline, kEnded };

enum class QueueSubscriptionScope : std::uint8_t {
    kConnection,  // The session ends with this connection, so the core need not know them.
    kSession,
};

struct NegotiatedConnectSettings {
    std::uint32_t packet_bytes_max = 0;  // the client's Maximum Packet Size; 0: no limit
    std::uint32_t requested_session_expiry_s = 0;
    std::uint16_t keep_alive_s = 0;
    std::uint16_t receive_maximum = 65'535;
    mqtt::Version version = mqtt::Version::k311;
    QueueSubscriptionScope queue_subscription_scope = QueueSubscriptionScope::kConnection;
    bool no_problem_information : 1 = false;  // The client wants no reason texts.
    bool is_bridge : 1 = false;               // CONNECT has the flag of a mosquitto bridge.
};

struct CoreCommandFlowState {
    std::uint32_t unanswered_count = 0;
    bool too_many_unanswered : 1 = false;
    bool open_waits_for_previous_will : 1 = false;  // OPEN was answered kLater, and not again yet.
    bool closes_after_refusal : 1 = false;      // A 3.1.1 client is closed once all results are in.
    bool session_is_detached : 1 = false;       // The core then needs no CLOSE command.
    bool read_permissions_changed : 1 = false;  // The core has not been sent them yet.
    bool awaits_driver : 1 = false;             // The driver has not answered a local request yet.
    bool awaits_sub_devices : 1 = false;  // A resumed gateway holds its deliveries until they load.
};

struct PendingSubscriptionChange {
    std::uint16_t packet_id = 0;
    std::vector<std::optional<mqtt::ReasonCode>> reason_codes;  // nullopt: the core decides.
    std::vector<std::string> queues;  // A later packet may remove a SUBSCRIBE's queues.
};
// The core publishes a will and serves shared subscriptions without asking the gateway. So the
// connection remembers both, and checks them again when the client's permissions change.
struct RegisteredWill {
    std::string topic;
    std::uint8_t qos = 0;
    bool retain = false;
};
struct SharedFilter {
    std::string filter;
    std::uint8_t qos = 0;
};
// Holds the state of a client that consumes queues. It is made with the first such subscription.
struct QueueConsumer {
    explicit QueueConsumer(std::uint64_t random) : in_flight(random) {}

    std::vector<QueueSubscription> queues;
    std::vector<QueueSubscription> denied_queues;  // They are subscribed, but no longer permitted.
    QueueInFlight in_flight;
};
// Tracks a traced message that waits for the answer of the core or the client.
struct TracedMessage {
    trace::Mark mark;
    std::uint64_t delivery_number = 0;  // It is 0 for the client's own publish.
    std::uint16_t packet_id = 0;        // It is 0 for a delivery.
};
// Holds state that is rare or short-lived. It is allocated on demand, and freed when empty.
struct LazyState {
    std::vector<std::string> received_topic_aliases;  // The index is the alias - 1.
    std::vector<std::string> sent_topic_aliases;
    std::unique_ptr<HeldDeliveries> held_deliveries;  // It is null if nothing waits.
    // The output was full when they came.
    std::vector<std::uint64_t> qos0_inbox_acks_awaiting_drain;
    std::vector<PendingSubscriptionChange> pending_subscribes;
    std::vector<PendingSubscriptionChange> pending_unsubscribes;
    std::unique_ptr<QueueConsumer> consumer;
    std::vector<SharedFilter> shared_filters;        // Only a client with permissions has any.
    std::vector<IncomingQos2Publish> incoming_qos2;  // It is sorted by packet id.
    std::string assigned_client_id;                  // It is kept until CONNACK is sent.
    std::string auth_method;                         // CONNECT has named it.
    std::string auth_data;                           // CONNACK will carry it.
    std::string encoded_open_command;                // It waits until the client is authenticated.
    std::unique_ptr<AuthExchange> auth_exchange;
    std::vector<TracedMessage> traced_messages;
    std::unique_ptr<Denied> dropped_will;  // It is kept until CONNACK is sent.
    SubDevices* sub_devices = nullptr;     // It is null unless the client acts as a gateway.
    std::uint8_t auth_step_count = 0;
    auth::RateTimes rate_limit_state;  // It is for a client that is not in the RateBook.

    [[nodiscard]] bool is_empty() const;
};

struct Context {
    [[nodiscard]] bool online() const { return phase == Phase::kOnline; }
    [[nodiscard]] bool awaits_connect_or_auth() const {
        return phase == Phase::kNew || phase == Phase::kAuthenticating;
    }
    [[nodiscard]] bool takes_packets() const {
        return awaits_connect_or_auth() ||
               (online() && inbound.throttled_until() == 0 && !commands.too_many_unanswered &&
                !commands.open_waits_for_previous_will && !commands.closes_after_refusal &&
                !commands.awaits_driver && !packet_order.is_next_packet_blocked());
    }
    [[nodiscard]] std::string_view client_id_for(std::string_view connect_client_id) const {
        return login_grant && !login_grant->client_id.empty() ? login_grant->client_id
                                                              : connect_client_id;
    }
    // Returns null if the client may do everything.
    [[nodiscard]] const auth::Access* access() const {
        return login_grant ? login_grant->access.get() : nullptr;
    }
    // Returns the permissions of the client's own device, or of a sub-device that is online through
    // it. Returns null for any other key.
    [[nodiscard]] const auth::Access* access_of(std::string_view device_key) const;
    [[nodiscard]] SubDevices* sub_devices() const {
        return lazy_state ? lazy_state->sub_devices : nullptr;
    }
    [[nodiscard]] QueueConsumer* consumer() const {
        return lazy_state ? lazy_state->consumer.get() : nullptr;
    }
    [[nodiscard]] std::uint16_t in_flight_max() const;
    LazyState& ensure_lazy_state();
    void free_lazy_state_if_empty();

    // Returns false if the packet is larger than the client takes; nothing was sent, and unless it
    // was CONNACK or DISCONNECT the connection has been failed. A handler calls it last.
    template <typename Packet>
    bool send(const Packet& packet, Effects& out);
    template <typename Command>
    void submit(std::uint64_t token, const Command& command, std::string_view topic, Effects& out);
    void submit_encoded(std::uint64_t token, std::string_view command, Effects& out);
    void submit_close(CloseReason reason, std::optional<std::uint32_t> expiry, Effects& out,
                      Cause cause = Cause::kDisconnect);
    void count_unanswered_command();
    // Returns how many commands may await results. Reading then pauses until half have theirs.
    [[nodiscard]] std::uint32_t unanswered_commands_max() const;

    // Ends the connection with DISCONNECT (5.0) and the reason. The will is published.
    void disconnect_with_error(mqtt::ReasonCode code, std::string_view why, Effects& out,
                               Cause cause = Cause::kProtocolError,
                               std::string_view reference = {});
    void end_connection(End end, std::string_view why, Effects& out, Cause cause);

    const Limits* limits = nullptr;
    Counters* counters = nullptr;
    std::uint64_t connection_nonce = 0;
    std::uint64_t id_random_seed = 0;
    ClientTransport peer;
    Timers timers;
    std::uint64_t epoch = 0;
    std::string client_id{};
    std::string username{};
    std::unique_ptr<LoginGrant> login_grant{};  // It is null for a client that needs none.
    std::unique_ptr<RegisteredWill> will{};     // It is null if there is no will to recheck.
    std::unique_ptr<LazyState> lazy_state{};
    Tally message_counts{};
    CoreCommandFlowState commands{};
    Inbound inbound{};
    Outbound outbound{};
    PacketOrder packet_order{};
    [[no_unique_address]] NegotiatedConnectSettings terms{};
    Phase phase = Phase::kNew;
};

template <typename Packet>
bool Context::send(const Packet& packet, Effects& out) {
    const std::size_t before = out.bytes.size();
    // Our own packets are within every limit of the encoding.
    CW_CHECK(mqtt::encode(mqtt::Packet(packet), terms.version, out.bytes));
    if (terms.packet_bytes_max == 0 || out.bytes.size() - before <= terms.packet_bytes_max) {
        return true;
    }
    out.bytes.resize(before);
    constexpr bool kFirstOrLast =
        std::is_same_v<Packet, mqtt::Connack> || std::is_same_v<Packet, mqtt::Disconnect>;
    if constexpr (!kFirstOrLast) {
        disconnect_with_error(mqtt::ReasonCode::kPacketTooLarge, "MQTT-3.1.2-24", out,
                              Cause::kTakesTooLittle);
    }
    return false;
}

template <typename Command>
void Context::submit(std::uint64_t token, const Command& command, std::string_view topic,
                     Effects& out) {
    const std::size_t begin = out.commands.size();
    encode(CommandHeader{}, command, out.commands);
    out.submissions.push_back({token, begin, out.commands.size() - begin, topic, {}});
    count_unanswered_command();
}

}  // namespace causeway::session
