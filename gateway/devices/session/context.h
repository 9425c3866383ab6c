// What the parts of one connection's state machine share: who the client is, what CONNECT has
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
#include "gateway/devices/session/timers.h"

namespace causeway::session {

// What the transport knows about the client.
struct Peer {
    std::string host;         // address without port
    bool may_connect = true;  // the listener lets this peer in
    bool translated = false;  // It speaks another protocol, and knows no Receive Maximum.
};

// What a client that has proven who it is may do. The driver hands it over before the CONNECT.
struct Admission {
    std::unique_ptr<auth::Access> access;  // null: everything
    std::string client_id;                 // replaces the id in CONNECT, unless empty
    std::unique_ptr<AuthMethods> methods;  // the allowed methods; null: those in Limits
    // The client's own rate limits. The lower of these and those in Limits applies. 0: none.
    std::uint32_t publish_rate_max = 0;
    std::uint32_t publish_bytes_rate_max = 0;
    MonoMs expires_at = 0;  // the connection ends then; 0: it need not
    // The session ends with its connection, whatever the client asks for.
    bool ends_with_connection = false;
    bool checks_resumed_groups = false;  // from level 22 on; see check_resumed_groups()
    bool ignores_user_name = false;      // the one in CONNECT is not the name that was proven
    // These have the same meaning as in Opener (core/message/command.h).
    bool user = false;
    bool own_id = false;
    bool refuse_when_full = false;
    bool named_id = false;
    std::uint32_t sessions_max = 0;
    std::uint64_t incarnation = 0;
    std::uint64_t identity = kAnonymous;
    std::string device{};  // core/message/device_facts.h; empty: it is no registered device
    Offers offers{};       // kept here because only a device has offers
};

enum class Phase : std::uint8_t { kNew, kAuthenticating, kOpening, kOnline, kEnded };

// What a subscription to a queue is for this client.
enum class QueueUse : std::uint8_t {
    kOfConnection,  // the session lasts just for this connection, so the core need not know
    kOfSession,
};

// What CONNECT and its answer have settled.
struct ConnectTerms {
    std::uint32_t packet_bytes_max = 0;  // the client's Maximum Packet Size; 0: no limit
    std::uint32_t asked_expiry_s = 0;
    std::uint16_t keep_alive_s = 0;
    std::uint16_t receive_maximum = 65'535;
    mqtt::Version version = mqtt::Version::k311;
    QueueUse queue_use = QueueUse::kOfConnection;
    bool no_problem_information : 1 = false;  // The client wants no reason texts.
    bool bridge : 1 = false;                  // mqtt::Connect::bridge
};

// The connection's commands to the core.
struct Commands {
    std::uint32_t due = 0;            // commands without a result yet
    bool at_limit : 1 = false;        // Too many commands lack a result.
    bool waits_for_will : 1 = false;  // OPEN was answered kLater, and not again yet.
    bool refused : 1 = false;  // a 3.1.1 client is closed when its publishes have their results
    bool stale : 1 = false;    // The core has detached the session already, so no CLOSE is due.
    bool readable_changed : 1 = false;  // The core is yet to be told what the client may read.
};

struct PendingFilters {
    std::uint16_t packet_id = 0;
    std::vector<std::optional<mqtt::ReasonCode>> codes;  // nullopt: the core decides
    std::vector<std::string> queues;  // of a SUBSCRIBE, unless a later packet has decided
};
// A will and shared subscriptions, which the core acts on alone. Rechecked when permissions change.
struct RegisteredWill {
    std::string topic;
    std::uint8_t qos = 0;
    bool retain = false;
};
struct SharedFilter {
    std::string filter;
    std::uint8_t qos = 0;
};
// The state of a client that consumes queues. It is made with the first subscription to one.
struct Consumer {
    explicit Consumer(std::uint64_t random) : flight(random) {}

    std::vector<QueueSubscription> queues;
    std::vector<QueueSubscription> denied;  // subscribed, but no longer permitted
    QueueInFlight flight;
};
// A traced message that waits for an answer, the core's or the client's.
struct Traced {
    trace::Mark mark;
    std::uint64_t n = 0;          // the number of a traced delivery
    std::uint16_t packet_id = 0;  // the id of the client's own traced publish
};
// Holds state that is rare or short-lived. An idle connection has none (drop_idle_extras).
struct Extras {
    std::vector<std::string> aliases;       // the client's topic aliases, by alias - 1
    std::vector<std::string> sent_aliases;  // the hub's topic aliases for the client
    std::unique_ptr<HeldBack> held;         // null: nothing waits
    std::vector<std::uint64_t> unread;      // inbox numbers at QoS 0 that found the output full
    std::vector<PendingFilters> subscribes;
    std::vector<PendingFilters> unsubscribes;
    std::unique_ptr<Consumer> consumer;
    std::vector<SharedFilter> shared;  // subscribed on this connection, if it has permissions
    std::vector<Receiving> receiving;  // sorted by packet id
    std::string assigned_client_id;    // kept until CONNACK is sent
    std::string auth_method;           // the method named in CONNECT
    std::string auth_data;             // the data to send in CONNACK
    std::string pending_open;          // the command, until the client is authenticated
    std::unique_ptr<AuthExchange> exchange;
    std::vector<Traced> traced;
    std::unique_ptr<Denied> dropped_will;  // kept until CONNACK is sent
    std::uint8_t auth_steps = 0;
    auth::RateTimes paid;  // rate state of a client that is not in the RateBook

    [[nodiscard]] bool idle() const;
};

struct Context {
    [[nodiscard]] bool online() const { return phase == Phase::kOnline; }
    [[nodiscard]] bool half_open() const {
        return phase == Phase::kNew || phase == Phase::kAuthenticating;
    }
    [[nodiscard]] bool takes_packets() const {
        return half_open() ||
               (online() && inbound.throttled_until() == 0 && !commands.at_limit &&
                !commands.waits_for_will && !commands.refused && !packet_order.waits());
    }
    [[nodiscard]] std::string_view client_id_for(std::string_view connect_client_id) const {
        return admission && !admission->client_id.empty() ? admission->client_id
                                                          : connect_client_id;
    }
    // Returns null if the client may do everything.
    [[nodiscard]] const auth::Access* access() const {
        return admission ? admission->access.get() : nullptr;
    }
    [[nodiscard]] Consumer* consumer() const { return rare ? rare->consumer.get() : nullptr; }
    // Returns how many deliveries may be in flight.
    [[nodiscard]] std::uint16_t window() const;
    Extras& extras();
    void drop_idle_extras();

    // Returns false if the packet is larger than the client takes; nothing was sent, and unless it
    // was CONNACK or DISCONNECT the connection has been failed. A handler calls it last.
    template <typename Packet>
    bool send(const Packet& packet, Effects& out);
    template <typename Command>
    void submit(std::uint64_t token, const Command& command, std::string_view topic, Effects& out);
    void submit_encoded(std::uint64_t token, std::string_view command, Effects& out);
    void submit_close(CloseReason reason, std::optional<std::uint32_t> expiry, Effects& out);
    // Counts one more command that waits for its result.
    void count_command();
    // Returns how many commands may await results. Reading then pauses until half have theirs.
    [[nodiscard]] std::uint32_t commands_max() const;

    // Ends the connection with DISCONNECT (5.0) and the reason. The will is published.
    void fail(mqtt::ReasonCode code, std::string_view why, Effects& out,
              Cause cause = Cause::kProtocolError, std::string_view reference = {});
    void finish(End end, std::string_view why, Effects& out, Cause cause);

    const Limits* limits = nullptr;
    Counters* counters = nullptr;
    std::uint64_t nonce = 0;
    std::uint64_t random = 0;
    Peer peer;
    Timers timers;
    std::uint64_t epoch = 0;
    std::string client_id{};
    std::string username{};
    std::unique_ptr<Admission> admission{};  // null: a client that needs none
    std::unique_ptr<RegisteredWill> will{};  // null: there is none, or any will is allowed
    std::unique_ptr<Extras> rare{};
    Tally tally{};
    Commands commands{};
    Inbound inbound{};
    Outbound outbound{};
    PacketOrder packet_order{};
    [[no_unique_address]] ConnectTerms terms{};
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
        fail(mqtt::ReasonCode::kPacketTooLarge, "MQTT-3.1.2-24", out, Cause::kTakesTooLittle);
    }
    return false;
}

template <typename Command>
void Context::submit(std::uint64_t token, const Command& command, std::string_view topic,
                     Effects& out) {
    Effects::Submission submission;
    submission.token = token;
    submission.begin = out.commands.size();
    submission.topic = topic;
    encode(CommandHeader{}, command, out.commands);
    submission.size = out.commands.size() - submission.begin;
    out.submissions.push_back(submission);
    count_command();
}

}  // namespace causeway::session
