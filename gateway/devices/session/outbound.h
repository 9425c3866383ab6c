// What a client is sent, and its acknowledgements. deliver.cc has the packets, requests.cc the
// placeholders for command requests (offers.h), and waiting.cc those for deferred deliveries.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <string_view>

#include "core/message/output.h"
#include "gateway/devices/mqtt/packet.h"
#include "gateway/devices/session/byte_window.h"
#include "gateway/devices/session/in_flight.h"
#include "gateway/devices/session/shared_bodies.h"
#include "gateway/devices/session/types.h"

namespace causeway::session {

struct Context;

// The messages that a placeholder stands for, which the core has (waiting.h).
struct Deferred {
    std::uint64_t last = 0;  // They have the numbers from that of the placeholder to this one.
    std::size_t bytes = 0;   // the memory that the messages would take
    std::size_t largest_bytes = 0;
    std::uint64_t hash = 0;  // of the body of a retained message, which has no number
};

// A delivery that waits until the client's Receive Maximum and the window of bytes allow it, and
// its packet id is free.
struct Held {
    Delivery delivery;
    Message message;
    SetMs set_now = 0;  // set_now and since: when the delivery came
    MonoMs since = 0;
    std::unique_ptr<QueueDelivery> source;  // null: from a subscription
    // A placeholder for a request (offers.h) becomes kOffer or kVoid when the set answers.
    enum class Kind : std::uint8_t { kMessage, kPlaceholder, kOffer, kVoid };
    Kind kind = Kind::kMessage;
    bool is_copy = false;                  // Its message is no slice of an entry or a frame.
    std::unique_ptr<Deferred> deferred{};  // null: the message is here

    // Returns the delivery's size, including the deferred messages that it stands for.
    [[nodiscard]] std::size_t bytes() const;
    // Returns the part of bytes() that is in SharedBodies.
    [[nodiscard]] std::size_t shared_bytes() const;
};

struct HeldBack {
    std::deque<Held> deliveries;
    std::size_t bytes = 0;
    std::size_t shared_bytes = 0;  // These two are parts of `bytes`.
    std::size_t deferred_bytes = 0;
    std::size_t qos0_count = 0;     // QoS 0 deliveries of subscriptions
    bool waits_for_window = false;  // the first delivery waits for the ByteWindow
    // Tracks the Reread for the first delivery. kNone: it is not deferred, or cannot be sent yet.
    enum class RereadState : std::uint8_t { kNone, kDue, kAsked, kFailed };
    RereadState reread_state = RereadState::kNone;

    // add() and subtract() update only the byte counts.
    void add(const Held& one);
    void subtract(const Held& one);
};

// Forgets the HeldBack, which is empty.
void release_held_back(Context& c, Effects& out);
// Returns the message with its body in SharedBodies, if that is large.
[[nodiscard]] Message with_shared_body(const Context& c, Message message);

class Outbound {
public:
    void on_delivery(Context& c, const Delivery& delivery, const Message& message,
                     const Arrival& arrival, Effects& out);
    void on_release(Context& c, const Delivery& delivery, Effects& out);
    void on_puback(Context& c, const mqtt::Puback& packet, Effects& out);
    void on_pubrec(Context& c, const mqtt::Pubrec& packet, Effects& out);
    void on_pubcomp(Context& c, const mqtt::Pubcomp& packet, Effects& out);
    // The core has noted the client's PUBREC of number n.
    void on_pubrec_result(Context& c, std::uint64_t n, ResultCode code, Effects& out);
    // The device's set has answered the query for the first held placeholder (offers.h).
    void on_offer_result(Context& c, std::string_view detail, MonoMs now, Effects& out);
    // The core has answered a Reread. An empty `detail` says that it could not.
    void reread(Context& c, std::string_view detail, MonoMs now, Effects& out);
    // Is called when the socket's output buffer has drained.
    void on_drained(Context& c, Effects& out);
    void limit_inflight(Context& c, std::uint32_t bytes_max);
    [[nodiscard]] std::uint64_t unacknowledged_bytes() const { return byte_window_.in_flight(); }
    void allow_aliases(std::uint16_t count) { client_alias_maximum_ = count; }
    void end() { in_flight_ = {}; }

    // Writes a PUBLISH. Returns false if it exceeds the client's Maximum Packet Size.
    bool write_publish(Context& c, const Delivery& delivery, std::uint16_t packet_id,
                       const Message& own, SetMs now, Effects& out);
    void hold(Context& c, Held one);
    void send_held(Context& c, MonoMs now, Effects& out);
    // Returns when the held deliveries go on without an acknowledgement; 0: never.
    [[nodiscard]] MonoMs held_deadline(const Context& c) const;

    [[nodiscard]] const InFlight& in_flight() const { return in_flight_; }
    // Returns how many deliveries above QoS 0 were sent before the session had an inbox.
    [[nodiscard]] std::uint64_t direct_count() const { return direct_count_; }
    // Returns the inbox's number for the delivery that was sent as `n`; 0 if it has none.
    [[nodiscard]] std::uint64_t inbox_number(std::uint64_t n) const {
        return n > direct_count_ ? n - direct_count_ : 0;
    }

private:
    void deliver_qos0(Context& c, const Delivery& delivery, const Message& message,
                      const Arrival& arrival, Effects& out);
    // Sends at QoS 1 or 2, under the core's number or the next of this connection.
    void send_numbered(Context& c, const Delivery& delivery, const Message& message,
                       const Arrival& at, Effects& out);
    // Returns whether send_numbered() may send the delivery now, if none waits before it.
    [[nodiscard]] bool may_send(const Context& c, const Delivery& delivery) const;
    void send_held_delivery(Context& c, const Held& one, MonoMs now, Effects& out);
    // Holds a placeholder (waiting.h). Returns false if the core has no copy, and nothing was done.
    bool defer(Context& c, const Delivery& delivery, const Message& message, const Arrival& arrival,
               Effects& out);
    // Names a known topic by its alias, and gives a new topic one as long as there are any.
    void choose_alias(Context& c, mqtt::PublishHead& head);
    // Holds a placeholder (offers.h). Returns false, and does nothing, for ordinary deliveries.
    bool hold_placeholder(Context& c, const Delivery& delivery, const Message& message,
                          const Arrival& arrival, Effects& out);
    void acknowledge(Context& c, std::uint64_t n, Effects& out);
    void complete(Context& c, Outstanding& item, Effects& out);

    std::uint64_t direct_count_ = 0;
    ByteWindow byte_window_;
    [[no_unique_address]] InFlight in_flight_;
    std::uint16_t unflushed_acks_ = 0;
    std::uint16_t client_alias_maximum_ = 0;
};

}  // namespace causeway::session
