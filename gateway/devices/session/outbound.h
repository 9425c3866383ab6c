// Sends a client its deliveries, and takes its acknowledgements. deliver.cc has the packets,
// requests.cc the placeholders for command requests, and waiting.cc those for deferred deliveries.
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

// Describes the messages that a placeholder stands for. Only the core has them (waiting.h).
struct MessagesToReread {
    std::uint64_t last_number = 0;  // The placeholder has the first number.
    std::size_t bytes = 0;          // The messages would take this much memory.
    std::size_t largest_bytes = 0;
    std::uint64_t retained_body_hash = 0;  // It identifies a message that has no number.
};

// Holds a delivery until the client's Receive Maximum and the window of bytes allow it, and
// its packet id is free.
struct HeldDelivery {
    Delivery delivery;
    Message message;
    SetMs set_time_at_arrival = 0;
    MonoMs held_since = 0;
    std::unique_ptr<QueueDelivery> queue_lease;  // It is null unless the message is from a queue.
    // A placeholder for a request (offers.h) becomes one of the last two when the set answers.
    enum class Kind : std::uint8_t { kMessage, kPlaceholder, kFetchedCommand, kDroppedPlaceholder };
    Kind kind = Kind::kMessage;
    bool has_own_copy_of_message = false;  // Its message is no slice of an entry or a frame.
    std::unique_ptr<MessagesToReread> deferred{};  // It is null if the message is in memory.

    // Returns the delivery's size, including the deferred messages that it stands for.
    [[nodiscard]] std::size_t bytes() const;
    // Returns the part of bytes() that is in SharedBodies.
    [[nodiscard]] std::size_t shared_bytes() const;
};

struct HeldDeliveries {
    std::deque<HeldDelivery> deliveries;
    std::size_t bytes = 0;
    std::size_t shared_bytes = 0;  // These two are parts of `bytes`.
    std::size_t deferred_bytes = 0;
    std::size_t qos0_count = 0;  // Messages of queues do not count.
    bool waits_for_byte_window = false;
    // Tracks the Reread for the first delivery. kNone: it is not deferred, or cannot be sent yet.
    enum class RereadState : std::uint8_t { kNone, kDue, kAsked, kFailed };
    RereadState reread_state = RereadState::kNone;

    void add_to_byte_counts(const HeldDelivery& one);
    void subtract_from_byte_counts(const HeldDelivery& one);
};

// Precondition: no delivery is held.
void free_held_deliveries(Context& c, Effects& out);
// Returns the message with its body in SharedBodies, if that is large.
[[nodiscard]] Message with_shared_body(const Context& c, Message message);

class Outbound {
public:
    void on_delivery(Context& c, const Delivery& delivery, const Message& message,
                     const Arrival& arrival, Effects& out);
    void resend_pubrel(Context& c, const Delivery& delivery, Effects& out);
    void on_puback(Context& c, const mqtt::Puback& packet, Effects& out);
    void on_pubrec(Context& c, const mqtt::Pubrec& packet, Effects& out);
    void on_pubcomp(Context& c, const mqtt::Pubcomp& packet, Effects& out);
    // Sends PUBREL, now that the core has stored the client's PUBREC.
    void on_pubrec_result(Context& c, std::uint64_t number, ResultCode code, Effects& out);
    // Takes the answer of the device's set to the query for the first held placeholder (offers.h).
    void on_device_command_fetched(Context& c, std::string_view detail, MonoMs now, Effects& out);
    // Takes the core's answer to a Reread. An empty `detail` says that the core could not read.
    void on_reread_result(Context& c, std::string_view detail, MonoMs now, Effects& out);
    // Acknowledges the inbox's QoS 0 messages that had found the socket's output buffer full.
    void on_output_drained(Context& c, Effects& out);
    void set_in_flight_bytes_max(Context& c, std::uint32_t bytes_max);
    [[nodiscard]] std::uint64_t unacknowledged_bytes() const {
        return byte_window_.unacknowledged_bytes();
    }
    void set_topic_alias_maximum(std::uint16_t count) { client_alias_maximum_ = count; }
    void clear_in_flight() { in_flight_ = {}; }

    // Writes a PUBLISH. Returns false if it exceeds the client's Maximum Packet Size.
    bool write_publish(Context& c, const Delivery& delivery, std::uint16_t packet_id,
                       const Message& own, SetMs now, Effects& out);
    void hold_delivery(Context& c, HeldDelivery one);
    void send_held_deliveries(Context& c, MonoMs now, Effects& out);
    // Returns when the held deliveries go on without an acknowledgement; 0: never.
    [[nodiscard]] MonoMs byte_window_opens_at(const Context& c) const;

    [[nodiscard]] const InFlight& in_flight() const { return in_flight_; }
    // Returns how many deliveries above QoS 0 were sent before the session had an inbox.
    [[nodiscard]] std::uint64_t sent_before_inbox_count() const { return sent_before_inbox_count_; }
    // Returns the inbox's number for the delivery that was sent as `number`; 0 if it has none.
    [[nodiscard]] std::uint64_t inbox_number(std::uint64_t number) const {
        return number > sent_before_inbox_count_ ? number - sent_before_inbox_count_ : 0;
    }

private:
    void deliver_qos0(Context& c, const Delivery& delivery, const Message& message,
                      const Arrival& arrival, Effects& out);
    // Sends at QoS 1 or 2, under the core's number or the next of this connection.
    void send_with_packet_id(Context& c, const Delivery& delivery, const Message& message,
                             const Arrival& at, Effects& out);
    // Returns whether send_with_packet_id() may send the delivery now, if none waits before it.
    [[nodiscard]] bool may_send(const Context& c, const Delivery& delivery) const;
    void send_held_delivery(Context& c, const HeldDelivery& one, MonoMs now, Effects& out);
    // Holds a placeholder (waiting.h). Returns false if the core has no copy, and nothing was done.
    bool hold_reread_placeholder(Context& c, const Delivery& delivery, const Message& message,
                                 const Arrival& arrival, Effects& out);
    // Names a known topic by its alias, and gives a new topic one as long as there are any.
    void choose_topic_alias(Context& c, mqtt::PublishHead& head);
    // Holds a placeholder (offers.h). Returns false, and does nothing, for ordinary deliveries.
    bool hold_device_command_fetch(Context& c, const Delivery& delivery, const Message& message,
                                   const Arrival& arrival, Effects& out);
    void acknowledge_to_inbox(Context& c, std::uint64_t number, Effects& out);
    void complete_delivery(Context& c, InFlightDelivery& item, Effects& out);

    std::uint64_t sent_before_inbox_count_ = 0;
    ByteWindow byte_window_;
    [[no_unique_address]] InFlight in_flight_;
    std::uint16_t acks_since_flush_ = 0;
    std::uint16_t client_alias_maximum_ = 0;
};

}  // namespace causeway::session
