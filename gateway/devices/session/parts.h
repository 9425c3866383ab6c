// Declares the parts of a connection's state machine that keep all their state in LazyState.
// Inside this module; session.h explains those that the driver calls.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "core/message/retained_query.h"
#include "gateway/devices/session/context.h"

namespace causeway::session {

// Stands for the packet id in the token of a request that was published at QoS 0.
inline constexpr std::uint64_t kPacketIdOfQos0Request = 0;

// Converts a message expiry interval to the core's, where 0 means none. On the wire 0 means "only
// for current subscribers", so it becomes the shortest interval, 1 s.
inline std::uint32_t core_expiry_s_of(std::optional<std::uint32_t> wire_s) {
    return wire_s ? std::max<std::uint32_t>(*wire_s, 1) : 0;
}

// connect.cc: CONNECT to CONNACK, and the end.
void on_connect(Context& c, const mqtt::Connect& packet, bool core_available, Effects& out);
void on_open_result(Context& c, ResultCode code, std::string_view detail, Effects& out);
void refuse_connect_with_retry_hint(Context& c, const mqtt::Connect& packet, mqtt::ReasonCode code,
                                    std::uint32_t retry_after_s, Effects& out);
void refer_to_other_campus(Context& c, const mqtt::Connect& packet, std::string_view reference,
                           Effects& out);
void refuse_connect(Context& c, mqtt::ReasonCode code, Effects& out, Cause cause,
                    const mqtt::ConnackProperties& properties = {});
void on_disconnect(Context& c, const mqtt::Disconnect& packet, Effects& out);
void on_shutdown(Context& c, mqtt::ReasonCode code, Effects& out, Cause cause);

// authenticate.cc: AUTH.
void on_auth(Context& c, const mqtt::Auth& packet, Effects& out);
// Starts enhanced authentication. Returns false if the method is not supported.
bool begin_authentication(Context& c, std::string_view method);
void continue_authentication(Context& c, std::string_view data, Effects& out);

// subscribe.cc: SUBSCRIBE and UNSUBSCRIBE.
[[nodiscard]] inline bool is_served_by_driver(const Context& c, std::string_view topic,
                                              const Effects& out) {
    return topic.contains('$') && out.local.has_topic &&
           (!c.peer.is_translated_to_mqtt || topic == kRetainedRequestTopic) &&
           out.local.has_topic(c.connection_nonce, topic);
}
void on_subscribe(Context& c, const mqtt::Subscribe& packet, Effects& out);
void on_unsubscribe(Context& c, const mqtt::Unsubscribe& packet, Effects& out);
void on_subscribe_result(Context& c, std::uint16_t packet_id, ResultCode code,
                         std::string_view detail, Effects& out);
void on_unsubscribe_result(Context& c, ResultCode code, std::string_view detail, Effects& out);
// Sends the SUBACK, with a reason text if the client can do something about a refusal.
void send_suback(Context& c, mqtt::Suback& packet, Effects& out);

// permissions.cc: what a client may do, and what it may do no more.
void on_permissions_changed(Context& c, std::shared_ptr<const auth::Policy> policy, Effects& out);
[[nodiscard]] bool may_publish(const Context& c, std::string_view topic, std::uint8_t qos,
                               bool retain);
[[nodiscard]] bool is_will_denied(const Context& c);
// Says why the client may not publish this message or will. Precondition: it may not.
[[nodiscard]] Denied explain_denial(const Context& c, Cause cause, std::string_view topic,
                                    std::uint8_t qos, bool retain);
// Reports why the client may not have its will. Precondition: is_will_denied().
void report_denied_will(const Context& c, Effects& out);
// Reports why the client may not subscribe, unless this step has reported enough denials.
void report_denied_filter(const Context& c, std::string_view filter, std::uint8_t qos,
                          Effects& out);
// Reports one more thing that a limit or a rule has refused the client, unless this step has
// reported enough others. `detail` is a topic or a reason.
void add_refusal_to_history(Cause cause, std::string_view detail, Effects& out);
// Returns an Opener with views into the client's LoginGrant and into `readable`, which this fills.
[[nodiscard]] Opener make_opener(const Context& c, std::string& readable);
// Sends the core the client's read permissions, if they have changed.
void send_read_permissions(Context& c, Effects& out);
// Remembers a shared subscription. Returns false if the client has too many.
bool record_shared_filter(Context& c, const mqtt::Subscription& subscription);
// Ends the session's resumed shared subscriptions that are now denied, and remembers the others.
// For a gateway it asks for the sub-devices. `detail` is the answer to its OPEN.
void resume_session(Context& c, std::string_view detail, Effects& out);
// Removes the session from these shared subscriptions, without telling the client.
void leave_shared_subscriptions(Context& c, const causeway::Unsubscribe& groups, Effects& out);

// queues.cc: consuming queues.
[[nodiscard]] std::span<const QueueSubscription> queue_subscriptions(const Context& c);
[[nodiscard]] std::uint32_t queue_message_capacity(const Context& c);
[[nodiscard]] bool has_expiring_queue_lease(const Context& c, std::string_view queue, MonoMs now);
void on_queue_message(Context& c, const LeasedMessage& leased, MonoMs now, Effects& out);
// `lasts` says that the session began before this connection or may end after it. `detail` is the
// answer to its OPEN.
void resume_queue_subscriptions(Context& c, bool lasts, std::string_view detail, Effects& out);
void recheck_queue_permissions(Context& c, Effects& out);
// subscribe_queue() and unsubscribe_queue() return nullopt if the core decides.
std::optional<mqtt::ReasonCode> subscribe_queue(Context& c, const mqtt::Subscription& subscription,
                                                std::uint32_t identifier,
                                                causeway::Subscribe& command,
                                                PendingSubscriptionChange& pending, Effects& out);
std::optional<mqtt::ReasonCode> unsubscribe_queue(Context& c, std::string_view filter,
                                                  Effects& out);
// `earlier_subscribe_count` SUBSCRIBEs still await their results. `record` is a SessionQueues.
void on_queue_subscribe_result(Context& c, const PendingSubscriptionChange& pending,
                               std::size_t earlier_subscribe_count, std::string_view record,
                               Effects& out);
// Returns the free slots that queues and other deliveries share. A QueueConsumer must exist.
[[nodiscard]] std::size_t free_in_flight_slots(const Context& c);
void send_queue_message(Context& c, HeldDelivery& one, Effects& out);
void on_queue_message_puback(Context& c, const mqtt::Puback& packet, Effects& out);
void release_queue_leases(Context& c, Effects& out);
[[nodiscard]] inline bool is_queue_message(const Context& c, std::uint16_t packet_id) {
    return c.consumer() != nullptr && c.consumer()->in_flight.uses_packet_id(packet_id);
}

// requests.cc: the dialect of a device's product.
void translate_topics_from_dialect(const Context& c, mqtt::Packet& packet, Effects& out);
// Returns the message in the device's dialect, or nullopt if unchanged. The caller drops a result
// that has no topic.
[[nodiscard]] std::optional<Message> translate_to_dialect(const Context& c, const Message& message);

// Returns whether the delivery is a message, a placeholder for a request (offers.h), or neither. A
// placeholder is counted, so the caller must hold it.
[[nodiscard]] HeldDelivery::Kind classify_delivery(Context& c, const Message& message);
// Asks the device's set about the first held delivery, which is a placeholder. Returns false if it
// is to be dropped instead, because its sub-device has gone offline.
bool fetch_first_request(Context& c, MonoMs now, Effects& out);
// Hands a request to the driver. The client's next packet waits for the result.
void ask_driver(Context& c, std::uint64_t token_payload, std::string_view topic,
                std::string_view payload, Effects& out);

// sub_devices.cc: a gateway's sub-devices. For other clients all of these find none.
[[nodiscard]] SubDevice* find_sub_device(const Context& c, std::string_view key);
// Returns the sub-device in whose name the publish is made; null: it is the client's own.
[[nodiscard]] const SubDevice* sub_device_publishing(const Context& c, const mqtt::Publish& packet,
                                                     std::string_view topic, bool retain);
[[nodiscard]] bool sub_device_may_subscribe(const Context& c, std::string_view filter,
                                            std::uint8_t qos);
[[nodiscard]] bool sub_device_may_receive(const Context& c, std::string_view topic,
                                          std::uint8_t qos);
// Has the driver attach the table of sub-devices, unless the session has it.
void ask_driver_for_sub_devices(Context& c, Effects& out);
void hold_until_sub_devices_are_known(Context& c, const Delivery& delivery, const Message& message,
                                      const Arrival& arrival, Effects& out);

// steps.cc: tracing. All but start_trace_of_publish() do nothing for a message that is not traced.
std::optional<trace::Mark> start_trace_of_publish(Context& c, const mqtt::Publish& packet,
                                                  std::string_view topic, Effects& out);
void trace_refusal(Context& c, const std::optional<trace::Mark>& mark, std::string_view why,
                   Effects& out);
void trace_denial(Context& c, const std::optional<trace::Mark>& mark, std::string_view topic,
                  std::uint8_t qos, Effects& out);
void trace_publish_answer(Context& c, std::uint16_t packet_id, bool qos2, bool accepted,
                          Effects& out);
void trace_delivery(Context& c, const Delivery& delivery, const Message& message, Effects& out);
void trace_loss(Context& c, std::string_view body, std::string_view why, Effects& out,
                trace::StepKind kind = trace::StepKind::kDropped);
void trace_acknowledgement(Context& c, std::uint64_t number, std::string_view packet,
                           mqtt::ReasonCode code, Effects& out);
void trace_connection_end(Context& c, std::string_view why, Effects& out);

}  // namespace causeway::session
