// One connection's MQTT state machine: packets, results and deliveries in, effects out. No socket,
// no clock, no thread: the driver gives "now" and performs the effects. It owns nothing durable:
// what must outlive the connection is in the core, and every success code leaves only after the
// core's result.
//
// Life: constructed at accept -> CONNECT -> OPEN submitted -> its result: CONNACK, online -> ends
// by DISCONNECT, a fault, a takeover or the socket. After the end finished() says when the last
// result is back and the machine can be destroyed.
//
// Sources: MQTT 5.0 §3, §4; MQTT 3.1.1 §3, §4.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "gateway/devices/mqtt/decode.h"
#include "gateway/devices/session/parts.h"
#include "gateway/devices/session/waiting.h"

namespace causeway::session {

// Large because it has a method for each event that a driver can tell, and each fact that it needs.
// The parts in its Context do the work.
class Session {
public:
    // `nonce` names the connection inside its loop and comes back in deliveries. `limits` and
    // `counters` must outlive the session. `random`: for an assigned client id.
    Session(std::uint64_t nonce, ClientTransport peer, const Limits& limits, Counters& counters,
            std::uint64_t random, MonoMs now);

    // What the listener decided when the TLS handshake was done. Before the first packet.
    void set_may_connect(bool may_connect) { context_.peer.is_admitted_by_listener = may_connect; }

    // Effect: the CONNECT that follows is this client's.
    void admit(LoginGrant login_grant) {
        context_.login_grant = std::make_unique<LoginGrant>(std::move(login_grant));
    }
    [[nodiscard]] DevicesView devices() { return DevicesView(context_); }
    // Under which client id a CONNECT with this one opens its session.
    [[nodiscard]] std::string_view client_id_for(std::string_view connect_client_id) const {
        return context_.client_id_for(connect_client_id);
    }

    // The client's own address, when a load balancer stands between. Before the first packet.
    void set_host(std::string host) { context_.peer.host = std::move(host); }

    // Null: everything.
    [[nodiscard]] const auth::Access* permissions() const { return context_.access(); }
    [[nodiscard]] const std::string& host() const { return context_.peer.host; }

    // --- events --------------------------------------------------------------------------------

    // `packet` and what it views live during the call. `core_available`: CONNECT is refused
    // without.
    void on_packet(const mqtt::Packet& packet, MonoMs now, bool core_available, Effects& out);
    void on_decode_error(const mqtt::DecodeError& error, Effects& out);
    void on_result(std::uint64_t token, ResultCode code, std::string_view detail, Effects& out,
                   MonoMs now = 0);
    void on_delivery(const Delivery& delivery, const Message& message, const Arrival& arrival,
                     Effects& out) {
        context_.outbound.on_delivery(context_, delivery, message, arrival, out);
    }
    // PUBREL for a number whose PUBREC was applied in an earlier connection.
    void on_release(const Delivery& delivery, Effects& out) {
        context_.outbound.resend_pubrel(context_, delivery, out);
    }
    void on_takeover(std::uint64_t epoch, Effects& out);
    // The driver's timer at deadline().
    void on_timer(MonoMs now, Effects& out) { context_.timers.on_timer(context_, now, out); }
    // The transport is gone; nothing can be sent any more.
    void on_closed(Effects& out, Cause cause = Cause::kClosed);
    // The driver does not let this CONNECT in, e.g. kServerBusy: CONNACK, and to a 5.0 client when
    // to try again; 0: that would not help. Instead of on_packet().
    void on_refused(const mqtt::Connect& packet, mqtt::ReasonCode code, std::uint32_t retry_after_s,
                    Effects& out) {
        session::refuse_connect_with_retry_hint(context_, packet, code, retry_after_s, out);
    }
    // The client has sent the begin of a packet. Each time more of it is there.
    void on_partial(MonoMs now, Effects& out) {
        context_.timers.on_partial_packet(context_, now, out);
    }
    // The driver did not read for a while, for reasons of its own: what the client sent meanwhile
    // was not seen. Its keep alive, and what is missing of a packet, have their time again.
    void on_not_read(MonoMs now) { context_.timers.restart_timeouts(context_, now); }
    // The driver stops reading: the client leaves too much of what it was sent unread. It has
    // Limits::unread_timeout_s to take it; what it sends meanwhile is not seen, so its keep alive
    // does not run.
    void on_unread(MonoMs now, Effects& out) { context_.timers.on_reading_paused(now, out); }
    // The driver reads again after on_unread().
    void on_read_again(MonoMs now, Effects& out) {
        context_.timers.on_reading_resumed(context_, now, out);
    }
    // Close from our side, e.g. kServerShuttingDown. The will is published («MQTT 5.0 §3.1.2.5»).
    void on_shutdown(mqtt::ReasonCode code, Effects& out, Cause cause = Cause::kStopping) {
        session::on_shutdown(context_, code, out, cause);
    }
    // The connection of a translated client ends behind what it was sent. `fault`: why that
    // client's last request was refused; empty: it has said goodbye.
    void on_last_word(std::string_view fault, Effects& out);
    // From now on `policy`: queues it may not consume any more are let go, deliveries and publishes
    // are checked against it. Closed is a client whose values do not go into it, one whose will it
    // forbids (which is dropped), and one that has a shared subscription it forbids (which it has
    // no more: the others of the group get what was on the way). No effect on one that was never
    // admitted.
    void on_policy(std::shared_ptr<const auth::Policy> policy, Effects& out) {
        session::on_permissions_changed(context_, std::move(policy), out);
    }
    // When its credentials end from now on; 0: they do not.
    void set_expiry(MonoMs expires_at, Effects& out);
    // Other rates of the client's own; 0: none. Call it too when its product's quota has changed.
    void set_rates(std::uint32_t publishes, std::uint32_t bytes, Effects& out);
    // The bytes that it may have unacknowledged from now on. With 0 the window adapts
    // (byte_window.h), unless the client has named a Receive Maximum. Once it is online.
    void limit_inflight(std::uint32_t bytes_max) {
        context_.outbound.set_in_flight_bytes_max(context_, bytes_max);
    }
    // The core lost this loop's stream: what was submitted has no result.
    // `elsewhere`: as Submitter::elsewhere().
    void on_stream_lost(Effects& out, const std::string* elsewhere = nullptr);
    // Another set now takes the publishes of this client's set, which has no leader.
    // Effect: closes the connection unless its product has `standby` on.
    void on_home_covered(Effects& out);
    // Its product asks for a standby from now on, or does not.
    void want_standby(bool wanted) { context_.packet_order.want_standby(wanted); }
    // Effect: refuses the CONNECT, because the other campus serves.
    void on_elsewhere(const mqtt::Connect& packet, std::string_view reference, Effects& out) {
        session::refer_to_other_campus(context_, packet, reference, out);
    }
    // `child` has taken slots of `parent`, so the packets in flight may now be in other sets.
    void on_split(GroupId parent, GroupId child, const Submitter& core) {
        context_.packet_order.on_split(context_, parent, child, core);
    }
    // The result of one submission will never be known: nothing of it may be answered, so the
    // connection ends; the session at home goes on. Not `sent`: it was not performed. Only a
    // barrier and a Reread have nothing to answer, and are over.
    void on_result_lost(std::uint64_t token, bool sent, Effects& out);
    // A message of a queue, leased for this client; never more of them than queue_room().
    void on_queue_message(const LeasedMessage& leased, MonoMs now, Effects& out) {
        session::on_queue_message(context_, leased, now, out);
    }
    // What became of Effects::withdraw. `never`: the OPEN will not be performed and has no result.
    void on_withdrawn(bool never, Effects& out);

    // --- for the driver ------------------------------------------------------------------------

    [[nodiscard]] mqtt::DecodeOptions decode_options() const;
    // When on_timer() is wanted; 0: never.
    [[nodiscard]] MonoMs deadline() const { return context_.timers.deadline(context_); }
    // False between CONNECT and its answer («MQTT 5.0 §3.1.4»), while the client is above its
    // publish rate, while too much of what it asked has no result, while the will of its last
    // connection is on its way, and after has_its_turn() said no: keep further packets until then.
    [[nodiscard]] bool takes_packets() const { return context_.takes_packets(); }
    // For the tags of its commands. It follows want_standby() once that can reorder no publishes.
    [[nodiscard]] bool has_standby(Submitter& core) {
        return context_.packet_order.update_and_check_standby(context_, core);
    }
    // Whoever would take its next command has room for it.
    [[nodiscard]] bool finds_room(const Submitter& core) const {
        return context_.packet_order.next_set_has_capacity(context_, core);
    }
    // First of all. Effect: topics and filters in the dialect of its product become ours, which
    // live in `out` until the next packet.
    void to_own_form(mqtt::Packet& packet, Effects& out) const {
        const auto* publish = std::get_if<mqtt::Publish>(&packet);
        if (publish != nullptr ? publish->topic.starts_with('$')
                               : !std::holds_alternative<mqtt::Puback>(packet)) {
            session::translate_topics_from_dialect(context_, packet, out);
        }
    }
    // With several sets or a brake, before on_packet(). False: the packet could pass an earlier
    // one of this client, or is a PUBLISH for a set that brakes. Perform the effects, keep it, and
    // offer it again when takes_packets() and finds_room().
    [[nodiscard]] bool has_its_turn(const mqtt::Packet& packet, const Submitter& core,
                                    Effects& out) {
        return context_.packet_order.may_process_packet(context_, packet, core, out);
    }
    // The core sends no more retained messages until the client has taken those that it was sent.
    [[nodiscard]] bool awaits_room() const {
        return context_.packet_order.retained_page_ended() && online();
    }
    // While it does, after each step and whenever the socket has taken something. True: it has
    // asked, and there are effects.
    bool ask_next_page(std::size_t unsent_bytes, Effects& out) {
        return context_.packet_order.request_next_retained_page(context_, unsent_bytes, out);
    }
    // Valid until the next event.
    [[nodiscard]] HeldDeliveriesView waiting() { return HeldDeliveriesView(context_); }
    // The queues it consumes, and how many messages of them it can be sent now.
    [[nodiscard]] std::span<const QueueSubscription> queues() const {
        return session::queue_subscriptions(context_);
    }
    [[nodiscard]] std::uint32_t queue_room() const {
        return session::queue_message_capacity(context_);
    }
    // It has left a message of this queue unanswered, which others are to find first.
    [[nodiscard]] bool stands_back(std::string_view queue, MonoMs now) const {
        return session::has_expiring_queue_lease(context_, queue, now);
    }
    [[nodiscard]] bool online() const { return context_.online(); }
    // No CONNECT was accepted yet.
    [[nodiscard]] bool half_open() const { return context_.awaits_connect_or_auth(); }
    // The core has not answered CONNECT yet.
    [[nodiscard]] bool opening() const { return context_.phase == Phase::kOpening; }
    // Ended, and no result is owed to it.
    [[nodiscard]] bool finished() const {
        return context_.phase == Phase::kEnded && context_.commands.unanswered_count == 0;
    }
    // Every publish of the client so far has its PUBACK or PUBREC.
    [[nodiscard]] bool answered() const {
        return context_.inbound.unanswered_publishes() == 0 && context_.phase != Phase::kOpening;
    }
    [[nodiscard]] std::uint64_t epoch() const { return context_.epoch; }
    [[nodiscard]] const std::string& client_id() const { return context_.client_id; }
    [[nodiscard]] const NegotiatedConnectSettings& terms() const { return context_.terms; }
    [[nodiscard]] const std::string& username() const { return context_.username; }
    [[nodiscard]] const Tally& tally() const { return context_.message_counts; }

private:
    Context context_;
};

}  // namespace causeway::session
