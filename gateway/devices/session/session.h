// One connection's MQTT state machine: packets, results and deliveries in, effects out. No socket,
// no clock, no thread: the driver gives "now" and performs the effects. It owns nothing durable:
// what must outlive the connection is in the core, and every success code leaves only after the
// core's result.
//
// Life: constructed at accept -> CONNECT -> OPEN submitted -> its result: CONNACK, online -> ends
// by DISCONNECT, a fault, a takeover or the socket. After the end finished() says when the last
// result is back and the machine can be destroyed.
//
// connect.cc the beginning and the end · publish.cc what the client sends · deliver.cc what it is
// sent · subscribe.cc its subscriptions · permissions.cc what it may no more · authenticate.cc
// AUTH · turn.cc what waits for earlier packets · runs.cc publishes in a row ·
// requests.cc shadows and commands.
// Sources: MQTT 5.0 §3, §4; MQTT 3.1.1 §3, §4.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/message/output.h"
#include "core/message/session_queues.h"
#include "core/message/submitter.h"
#include "gateway/access/auth/acl.h"
#include "gateway/devices/mqtt/decode.h"
#include "gateway/devices/mqtt/encode.h"
#include "gateway/devices/mqtt/packet.h"
#include "gateway/devices/session/authentication.h"
#include "gateway/devices/session/byte_window.h"
#include "gateway/devices/session/offers.h"
#include "gateway/devices/session/queue_flight.h"
#include "gateway/devices/session/types.h"
#include "gateway/devices/session/under_way.h"

namespace causeway::session {

// Who is there, as far as the transport knows.
struct Peer {
    std::string host;         // address without port
    bool may_connect = true;  // the listener lets this peer in
    bool translated = false;  // It speaks another protocol, and knows no Receive Maximum.
};

// What a client that has proven who it is may do. The driver hands it over before the CONNECT.
struct Admission {
    std::unique_ptr<auth::Access> access;  // null: everything
    std::string client_id;                 // instead of CONNECT's; empty: that
    std::unique_ptr<AuthMethods> methods;  // that this client may use; null: those of the limits
    // Beside those of the limits; the lower counts. 0: none.
    std::uint32_t publish_rate_max = 0;
    std::uint32_t publish_bytes_rate_max = 0;
    MonoMs expires_at = 0;  // the connection ends then; 0: it need not
    // The session ends with its connection, whatever the client asks for.
    bool ends_with_connection = false;
    // As Opener has them (core/message/command.h).
    bool user = false;
    bool own_id = false;
    bool refuse_when_full = false;
    std::uint32_t sessions_max = 0;
    std::uint64_t incarnation = 0;
    std::string device{};  // core/message/device_facts.h; empty: it is no registered device
    Offers offers{};       // It stands here because only a device has any.
};

// Large because it has a method for each packet, result and timer of MQTT, and the specification
// orders their answers across all of them. It is one object so that an idle connection is small.
class Session {
public:
    // `nonce` names the connection inside its loop and comes back in deliveries. `limits` and
    // `counters` must outlive the session. `random`: for an assigned client id.
    Session(std::uint64_t nonce, Peer peer, const Limits& limits, Counters& counters,
            std::uint64_t random, MonoMs now);

    // What the listener decided when the TLS handshake was done. Before the first packet.
    void set_may_connect(bool may_connect) { peer_.may_connect = may_connect; }

    // Effect: the CONNECT that follows is this client's.
    void admit(Admission admission) {
        admission_ = std::make_unique<Admission>(std::move(admission));
    }
    // Effect: rules see this of the device in its next publishes.
    void set_device(std::string device) {
        if (admission_) {
            admission_->device = std::move(device);
        }
    }
    // Under which client id a CONNECT with this one opens its session.
    [[nodiscard]] std::string_view client_id_for(std::string_view connect_client_id) const {
        return admission_ && !admission_->client_id.empty() ? admission_->client_id
                                                            : connect_client_id;
    }

    // The client's own address, when a load balancer stands between. Before the first packet.
    void set_host(std::string host) { peer_.host = std::move(host); }

    // Null: everything.
    [[nodiscard]] const auth::Access* permissions() const { return access(); }
    [[nodiscard]] const std::string& host() const { return peer_.host; }

    // --- events --------------------------------------------------------------------------------

    // `packet` and what it views live during the call. `core_available`: CONNECT is refused
    // without.
    void on_packet(const mqtt::Packet& packet, MonoMs now, bool core_available, Effects& out);
    void on_decode_error(const mqtt::DecodeError& error, Effects& out);
    void on_result(std::uint64_t token, ResultCode code, std::string_view detail, Effects& out,
                   MonoMs now = 0);
    void on_delivery(const Delivery& delivery, const Message& message, const Arrival& arrival,
                     Effects& out);
    // PUBREL for a number whose PUBREC was applied in an earlier connection.
    void on_release(const Delivery& delivery, Effects& out);
    void on_takeover(std::uint64_t epoch, Effects& out);
    // The driver's timer at deadline().
    void on_timer(MonoMs now, Effects& out);
    // The transport is gone; nothing can be sent any more.
    void on_closed(Effects& out);
    // The driver does not let this CONNECT in, e.g. kServerBusy: CONNACK, and to a 5.0 client when
    // to try again; 0: that would not help. Instead of on_packet().
    void on_refused(const mqtt::Connect& packet, mqtt::ReasonCode code, std::uint32_t retry_after_s,
                    Effects& out);
    // The client has sent the begin of a packet. Each time more of it is there.
    void on_partial(MonoMs now, Effects& out);
    // The driver did not read for a while, for reasons of its own: what the client sent meanwhile
    // was not seen. Its keep alive, and what is missing of a packet, have their time again.
    void on_not_read(MonoMs now);
    // The driver stops reading: the client leaves too much of what it was sent unread. It has
    // Limits::unread_timeout_s to take it; what it sends meanwhile is not seen, so its keep alive
    // does not run.
    void on_unread(MonoMs now, Effects& out);
    // ... and reads on.
    void on_read_again(MonoMs now, Effects& out);
    // Close from our side, e.g. kServerShuttingDown. The will is published («MQTT 5.0 §3.1.2.5»).
    void on_shutdown(mqtt::ReasonCode code, Effects& out, Cause cause = Cause::kStopping);
    // The connection of a translated client ends behind what it was sent. `fault`: why that
    // client's last request was refused; empty: it has said goodbye.
    void on_last_word(std::string_view fault, Effects& out);
    // From now on `policy`: queues it may not consume any more are let go, deliveries and publishes
    // are checked against it. Closed is a client whose values do not go into it, one whose will it
    // forbids (which is dropped), and one that has a shared subscription it forbids (which it has
    // no more: the others of the group get what was on the way). No effect on one that was never
    // admitted.
    void on_policy(std::shared_ptr<const auth::Policy> policy, Effects& out);
    // When its credentials end from now on; 0: they do not.
    void set_expiry(MonoMs expires_at, Effects& out);
    // Other rates of the client's own; 0: none.
    void set_rates(std::uint32_t publishes, std::uint32_t bytes);
    // The bytes that it may have unacknowledged from now on. With 0 the window adapts
    // (byte_window.h), unless the client has named a Receive Maximum. Once it is online.
    void limit_inflight(std::uint32_t bytes_max);
    // The core lost this loop's stream: what was submitted has no result.
    // `elsewhere`: as Submitter::elsewhere().
    void on_stream_lost(Effects& out, const std::string* elsewhere = nullptr);
    // As SubmitterEvents has it, of this client's home. Effect: it ends unless it has a standby.
    void on_home_covered(Effects& out);
    // Its product asks for a standby from now on, or does not.
    void want_standby(bool wanted) { wants_standby_ = wanted; }
    // Effect: refuses the CONNECT, because the other campus serves.
    void on_elsewhere(const mqtt::Connect& packet, std::string_view reference, Effects& out);
    // As SubmitterEvents has it. What is under way may now be so between other sets.
    void on_split(GroupId parent, GroupId child, const Submitter& core);
    // The result of one submission will never be known: nothing of it may be answered, so the
    // connection ends; the session at home goes on. Not `sent`: it was not performed. Only a
    // barrier has nothing to answer, and is over.
    void on_result_lost(std::uint64_t token, bool sent, Effects& out);
    // A message of a queue, leased for this client; never more of them than queue_room().
    void on_queue_message(const LeasedMessage& leased, MonoMs now, Effects& out);
    // What became of Effects::withdraw. `never`: the OPEN will not be performed and has no result.
    void on_withdrawn(bool never, Effects& out);

    // --- for the driver ------------------------------------------------------------------------

    [[nodiscard]] mqtt::DecodeOptions decode_options() const;
    // When on_timer() is wanted; 0: never.
    [[nodiscard]] MonoMs deadline() const;
    // False between CONNECT and its answer («MQTT 5.0 §3.1.4»), while the client is above its
    // publish rate, while too much of what it asked has no result, while the will of its last
    // connection is on its way, and after has_its_turn() said no: keep further packets until then.
    [[nodiscard]] bool takes_packets() const {
        return phase_ == Phase::kNew || phase_ == Phase::kAuthenticating ||
               (phase_ == Phase::kOnline && held_until_ == 0 && !crowded_ && !behind_will_ &&
                !out_of_turn_ && barriers_due_ == 0);
    }
    // For the tags of its commands. It follows want_standby() once that can reorder no publishes.
    [[nodiscard]] bool has_standby(Submitter& core) {
        return (standby_ || wants_standby_) && settle_standby(core);
    }
    // Whoever would take its next command has room for it.
    [[nodiscard]] bool finds_room(const Submitter& core) const;
    // First of all. Effect: topics and filters in the dialect of its product become ours, which
    // live in `out` until the next packet.
    void to_own_form(mqtt::Packet& packet, Effects& out) const {
        const auto* publish = std::get_if<mqtt::Publish>(&packet);
        if (publish != nullptr ? publish->topic.starts_with('$')
                               : !std::holds_alternative<mqtt::Puback>(packet)) {
            translate_names(packet, out);
        }
    }
    // With several sets, before on_packet(). False: the packet could take effect before an earlier
    // one of this client, or is a PUBLISH for a set that brakes. Perform the effects, keep it, and
    // offer it again when takes_packets() and finds_room().
    [[nodiscard]] bool has_its_turn(const mqtt::Packet& packet, const Submitter& core,
                                    Effects& out);
    // The core sends no more retained messages until the client has taken those that it was sent.
    [[nodiscard]] bool awaits_room() const { return page_ended_ && online(); }
    // While it does, after each step and whenever the socket has taken something. True: it has
    // asked, and there are effects.
    bool ask_next_page(std::size_t unsent_bytes, Effects& out);
    // The queues it consumes, and how many messages of them it can be sent now.
    [[nodiscard]] std::span<const QueueSubscription> queues() const;
    [[nodiscard]] std::uint32_t queue_room() const;
    // It has left a message of this queue unanswered, which others are to find first.
    [[nodiscard]] bool stands_back(std::string_view queue, MonoMs now) const;
    [[nodiscard]] bool online() const { return phase_ == Phase::kOnline; }
    // No CONNECT was accepted yet.
    [[nodiscard]] bool half_open() const {
        return phase_ == Phase::kNew || phase_ == Phase::kAuthenticating;
    }
    // The core has not answered CONNECT yet.
    [[nodiscard]] bool opening() const { return phase_ == Phase::kOpening; }
    // Ended, and no result is owed to it.
    [[nodiscard]] bool finished() const { return phase_ == Phase::kEnded && results_due_ == 0; }
    // Every publish of the client so far has its PUBACK or PUBREC.
    [[nodiscard]] bool answered() const { return unanswered_ == 0 && phase_ != Phase::kOpening; }
    [[nodiscard]] std::uint64_t epoch() const { return epoch_; }
    [[nodiscard]] const std::string& client_id() const { return client_id_; }
    [[nodiscard]] mqtt::Version version() const { return version_; }
    [[nodiscard]] const std::string& username() const { return username_; }
    [[nodiscard]] std::uint16_t keep_alive_s() const { return keep_alive_s_; }
    [[nodiscard]] const Tally& tally() const { return tally_; }

private:
    enum class Phase : std::uint8_t { kNew, kAuthenticating, kOpening, kOnline, kEnded };

    // What a subscription to a queue is for this client.
    enum class QueueUse : std::uint8_t {
        // Its home was below kLevelOfQueues at CONNECT. It may have either queues or an inbox.
        kUndecided,
        kRefused,
        kWithoutInbox,
        // From that level on.
        kOfConnection,  // the session begins and ends with it, so the core need not know
        kOfSession,
    };

    // A delivery at QoS 1 or 2 that the client has not finished with.
    struct Outstanding {
        std::uint64_t n = 0;
        std::uint8_t qos = 0;
        bool received = false;    // PUBREC came
        bool released = false;    // PUBREL was sent
        std::uint32_t bytes = 0;  // in byte_window_
    };
    // Waits until the client's Receive Maximum and the window of bytes allow it, and its packet id
    // is free.
    struct Held {
        Delivery delivery;
        Message message;
        SetMs set_now = 0;  // both when it came
        MonoMs since = 0;
        std::unique_ptr<QueueDelivery> source;  // null: from a subscription
        // A place for a request (offers.h) becomes one of the last two with the set's answer.
        enum class Kind : std::uint8_t { kMessage, kPlace, kOffer, kVoid };
        Kind kind = Kind::kMessage;

        [[nodiscard]] std::size_t bytes() const;
    };
    struct PendingFilters {
        std::uint16_t packet_id = 0;
        std::vector<std::optional<mqtt::ReasonCode>> codes;  // nullopt: the core decides
        std::vector<std::string> queues;  // of a SUBSCRIBE, unless a later packet has decided
    };
    // A QoS 2 packet id of the client, from PUBLISH to PUBCOMP.
    enum class Stage : std::uint8_t { kUnanswered, kReceived, kReleasing };
    struct Receiving {
        std::uint16_t packet_id = 0;
        Stage stage = Stage::kUnanswered;
    };
    // What the core goes on with by itself, to be checked again when permissions change.
    struct LeftWill {
        std::string topic;
        std::uint8_t qos = 0;
        bool retain = false;
    };
    struct SharedFilter {
        std::string filter;
        std::uint8_t qos = 0;
    };
    struct HeldBack {
        std::deque<Held> deliveries;
        std::size_t bytes = 0;
        std::size_t qos0_count = 0;  // of subscriptions
        bool lacks_bytes = false;    // the first waits for byte_window_
    };
    // From its first queue on.
    struct Consumer {
        explicit Consumer(std::uint64_t random) : flight(random) {}

        std::vector<QueueSubscription> queues;
        std::vector<QueueSubscription> denied;  // the session has them, but not the permission
        QueueFlight flight;
    };
    // A traced message that waits for an answer, the core's or the client's.
    struct Traced {
        trace::Mark mark;
        std::uint64_t n = 0;          // of a delivery,
        std::uint16_t packet_id = 0;  // or of the client's own publish
    };
    // What few connections need, or only for a moment: an idle one has none (drop_idle_extras).
    struct Extras {
        std::vector<std::string> aliases;       // the client's, by topic alias - 1
        std::vector<std::string> sent_aliases;  // ours to it
        std::unique_ptr<HeldBack> held;         // null: nothing waits
        std::vector<PendingFilters> subscribes;
        std::vector<PendingFilters> unsubscribes;
        std::unique_ptr<Consumer> consumer;
        std::vector<SharedFilter> shared;  // asked for on this connection, by who has permissions
        std::vector<Receiving> receiving;  // sorted by packet id
        std::string assigned_client_id;    // until CONNACK
        std::string auth_method;           // of CONNECT
        std::string auth_data;             // for CONNACK
        std::string pending_open;          // the command, until the client is authenticated
        std::unique_ptr<AuthExchange> exchange;
        std::vector<Traced> traced;
        std::uint8_t auth_steps = 0;
        // When what was published is paid for at the limit's rate, in microseconds.
        std::uint64_t paid_messages_us = 0;
        std::uint64_t paid_bytes_us = 0;

        [[nodiscard]] bool idle() const;
    };

    // connect.cc
    void handle(const mqtt::Connect& packet, bool core_available, Effects& out);
    void handle(const mqtt::Disconnect& packet, Effects& out);
    // Why the client may not connect; nullopt: it may.
    [[nodiscard]] std::optional<mqtt::ReasonCode> refusal(const mqtt::Connect& packet,
                                                          bool core_available) const;
    void opened(ResultCode code, std::string_view detail, Effects& out);
    void refuse_open(ResultCode code, std::string_view detail, Effects& out);
    void refuse_connect(mqtt::ReasonCode code, Effects& out, Cause cause,
                        const mqtt::ConnackProperties& properties = {});
    void submit_close(CloseReason reason, std::optional<std::uint32_t> expiry, Effects& out);
    // Ends with DISCONNECT (5.0) and the reason; the will is published.
    void fail(mqtt::ReasonCode code, std::string_view why, Effects& out,
              Cause cause = Cause::kProtocolError, std::string_view reference = {});
    void finish(End end, std::string_view why, Effects& out, Cause cause);

    // authenticate.cc
    void handle(const mqtt::Auth& packet, Effects& out);
    // False: no such method here.
    bool begin_authentication(std::string_view method);
    void authenticate(std::string_view data, Effects& out);

    // publish.cc
    void handle(const mqtt::Publish& packet, Effects& out);
    // Counts a publish at the client's rate.
    void pay(const mqtt::Publish& packet, Effects& out);
    // Not permitted: answered, or the connection closed.
    void deny_publish(const mqtt::Publish& packet, Effects& out);
    void handle(const mqtt::Pubrel& packet, Effects& out);
    bool resolve_alias(const mqtt::Publish& packet, std::string_view& topic, Effects& out);
    void published(std::uint64_t what, ResultCode code, Effects& out);
    void released(std::uint16_t packet_id, ResultCode code, Effects& out);
    void pass_on(const mqtt::Publish& packet, std::string_view topic,
                 const std::optional<trace::Mark>& mark, Effects& out,
                 std::string_view request = {});
    void refuse_topic(const mqtt::Publish& packet, mqtt::ReasonCode code, Effects& out);
    // Null: the client has no such QoS 2 packet under way.
    Receiving* find_receiving(std::uint16_t packet_id);
    void erase_receiving(std::uint16_t packet_id);

    // requests.cc
    void translate_names(mqtt::Packet& packet, Effects& out) const;
    // Nothing: as it is. Without a topic: not at all.
    [[nodiscard]] std::optional<Message> in_dialect(const Message& message) const;
    // False: it is an ordinary publish, and nothing was done.
    bool take_request(const mqtt::Publish& packet, std::string_view topic,
                      const std::optional<trace::Mark>& mark, Effects& out);
    // False: it is an ordinary delivery, and nothing was done.
    bool hold_place(const Delivery& delivery, const Message& message, const Arrival& arrival,
                    Effects& out);
    void offered(std::string_view detail, MonoMs now, Effects& out);
    void requested(std::uint64_t what, ResultCode code, std::string_view answer, Effects& out);

    // runs.cc
    // Of a publish at QoS 1 whose body is in `out`. False: its set takes no runs.
    bool join_run(const mqtt::Publish& packet, std::string_view topic, Effects& out);
    bool begin_run(GroupId set, std::string_view topic, Effects& out);
    // `packet_ids`: SubmitterEvents::on_result().
    void run_published(std::string_view packet_ids, ResultCode code, Effects& out);

    // deliver.cc
    void handle(const mqtt::Puback& packet, Effects& out);
    void handle(const mqtt::Pubrec& packet, Effects& out);
    void handle(const mqtt::Pubcomp& packet, Effects& out);
    // False: the client would not take so large a packet.
    bool write_publish(const Delivery& delivery, std::uint16_t packet_id, const Message& own,
                       SetMs now, Effects& out);
    // At QoS 1 or 2, under the core's number or the next of this connection.
    void send_numbered(const Delivery& delivery, const Message& message, const Arrival& at,
                       Effects& out);
    // Whether that may be done now, if nothing waits in front of it.
    [[nodiscard]] bool may_send(const Delivery& delivery) const;
    [[nodiscard]] bool has_bytes_for(const Message& message, MonoMs now) const;
    // When what is held goes on without an acknowledgement; 0: never.
    [[nodiscard]] MonoMs held_deadline() const;
    void deliver_qos0(const Delivery& delivery, const Message& message, const Arrival& arrival,
                      Effects& out);
    void hold(Held one);
    void send_pubrel(std::uint16_t packet_id, mqtt::ReasonCode code, Effects& out);
    // Sends by alias what was sent with it before; gives the topic one as long as there are any.
    void choose_alias(mqtt::PublishHead& head);
    Outstanding* find_outstanding(std::uint16_t packet_id);
    Outstanding& add_outstanding(std::uint64_t n, std::uint8_t qos);
    [[nodiscard]] std::uint16_t window() const;
    void acknowledge(std::uint64_t n, Effects& out);
    // The core has noted the client's PUBREC of number n.
    void noted(std::uint64_t n, ResultCode code, Effects& out);
    void complete(Outstanding& item, Effects& out);
    void send_held(MonoMs now, Effects& out);
    void send_waited(const Held& one, MonoMs now, Effects& out);
    [[nodiscard]] std::size_t outstanding() const {
        return outstanding_.size() - outstanding_head_;
    }
    [[nodiscard]] std::uint64_t oldest_outstanding() const {
        return outstanding() == 0 ? 0 : outstanding_[outstanding_head_].n;
    }
    void ask_for_inbox(const Message& message, Effects& out) const;

    // subscribe.cc
    void handle(const mqtt::Subscribe& packet, Effects& out);
    void handle(const mqtt::Unsubscribe& packet, Effects& out);
    void subscribed(std::uint16_t packet_id, ResultCode code, std::string_view detail,
                    Effects& out);
    void unsubscribed(ResultCode code, std::string_view detail, Effects& out);
    // With a reason text where there is something the client can do.
    void send_suback(mqtt::Suback& packet, Effects& out);

    // turn.cc
    UnderWay& under_way();
    // By its alias, if that is known.
    [[nodiscard]] std::string_view topic_of(const mqtt::Publish& packet) const;
    // False: it would pass what is under way, and nothing was noted.
    bool note_under_way(const mqtt::Packet& packet, const Submitter& core);
    void submit_barriers(const Submitter& core, Effects& out);
    bool settle_standby(Submitter& core);

    // permissions.cc
    // By a publish or a will.
    [[nodiscard]] bool may_publish(std::string_view topic, std::uint8_t qos, bool retain) const;
    // It left a will that it may not publish (any more).
    [[nodiscard]] bool will_denied() const;
    // Its views are of the admission and of `readable`, which it fills.
    [[nodiscard]] Opener opener(std::string& readable) const;
    // Effect: the core is told what the client may read now, if that has changed.
    void tell_readable(Effects& out);
    // False: there are too many.
    bool note_shared(const mqtt::Subscription& subscription);
    // Effect: the session is in none of these groups any more; the client is not told.
    void leave_groups(const causeway::Unsubscribe& groups, Effects& out);

    // queues.cc
    [[nodiscard]] Consumer* consumer() const { return extras_ ? extras_->consumer.get() : nullptr; }
    Consumer& provide_consumer();
    [[nodiscard]] const QueueSubscription* find_queue(std::string_view name) const;
    // `lasts`: the session began before this connection or may end after it. `detail`: of its OPEN.
    void open_queues(bool lasts, std::string_view detail, Effects& out);
    // Effect: it consumes the queue in this way, if it has the permission.
    void add_queue(QueueSubscription queue, Effects& out);
    void check_queues_again(Effects& out);
    // Of both, nullopt: the core decides.
    std::optional<mqtt::ReasonCode> subscribe_queue(const mqtt::Subscription& subscription,
                                                    std::uint32_t identifier,
                                                    causeway::Subscribe& command,
                                                    PendingFilters& pending, Effects& out);
    std::optional<mqtt::ReasonCode> unsubscribe_queue(std::string_view filter, Effects& out);
    // So many SUBSCRIBEs were `overtaken` by this one. `record`: SessionQueues.
    void queues_subscribed(const PendingFilters& pending, std::size_t overtaken,
                           std::string_view record, Effects& out);
    // For queues and other deliveries together. Precondition: consumer().
    [[nodiscard]] std::size_t shared_window_left() const;
    [[nodiscard]] bool is_queue_message(std::uint16_t packet_id) const {
        return consumer() != nullptr && consumer()->flight.uses(packet_id);
    }
    void send_queue_message(Held& one, Effects& out);
    void queue_message_answered(const mqtt::Puback& packet, Effects& out);
    void return_queue_messages(Effects& out);

    // steps.cc. Each but the first does nothing for a message that is not traced.
    std::optional<trace::Mark> mark_publish(const mqtt::Publish& packet, std::string_view topic,
                                            Effects& out);
    void trace_refusal(const std::optional<trace::Mark>& mark, std::string_view why, Effects& out);
    void trace_denial(const std::optional<trace::Mark>& mark, std::string_view topic,
                      std::uint8_t qos, Effects& out);
    void trace_answer(std::uint16_t packet_id, bool qos2, bool accepted, Effects& out);
    void trace_delivery(const Delivery& delivery, const Message& message, Effects& out);
    void trace_loss(std::string_view body, std::string_view why, Effects& out,
                    trace::StepKind kind = trace::StepKind::kDropped);
    void trace_acknowledgement(std::uint64_t n, std::string_view packet, mqtt::ReasonCode code,
                               Effects& out);
    void trace_end(std::string_view why, Effects& out);
    std::optional<trace::Mark> take_traced(std::uint64_t n, std::uint16_t packet_id);

    // session.cc
    // One more command waits for its result.
    void count_command();
    // So many may; then the client is not read until half of them have theirs.
    [[nodiscard]] std::uint32_t commands_max() const;
    [[nodiscard]] MonoMs online_deadline() const;
    [[nodiscard]] MonoMs partial_deadline() const;
    [[nodiscard]] const auth::Access* access() const {
        return admission_ ? admission_->access.get() : nullptr;
    }
    // False: the packet is larger than the client takes; nothing was sent, and unless it was
    // CONNACK or DISCONNECT the connection has been failed. Always the last thing a handler does.
    template <typename Packet>
    bool send(const Packet& packet, Effects& out);
    template <typename Command>
    void submit(std::uint64_t token, const Command& command, std::string_view topic, Effects& out);
    void submit_encoded(std::uint64_t token, std::string_view command, Effects& out);
    Extras& extras();
    void drop_idle_extras();
    // The inbox's number for the delivery that this connection has sent as `n`; 0: it has none.
    [[nodiscard]] std::uint64_t inbox_number(std::uint64_t n) const {
        return n > direct_count_ ? n - direct_count_ : 0;
    }

    const Limits* limits_;
    Counters* counters_;
    std::uint64_t nonce_;
    std::uint64_t random_;
    std::uint64_t epoch_ = 0;
    std::string client_id_;
    std::string username_;
    Peer peer_;
    std::unique_ptr<Admission> admission_;  // null: a client that needs none
    std::unique_ptr<LeftWill> will_;        // null: there is none, or it may be anything
    MonoMs last_packet_at_;
    MonoMs partial_since_ = 0;        // the begin of a packet came; 0: no packet is incomplete
    std::uint64_t direct_count_ = 0;  // deliveries above QoS 0 before the session had an inbox
    std::vector<Outstanding> outstanding_;  // sorted by n; those before outstanding_head_ are done
    ByteWindow byte_window_;
    std::unique_ptr<Extras> extras_;
    Tally tally_;
    std::unique_ptr<UnderWay> under_way_;  // null: it has had nothing to do with other sets
    std::uint32_t outstanding_head_ = 0;
    std::uint32_t client_packet_bytes_max_ = 0;  // 0: no limit
    std::uint32_t results_due_ = 0;
    std::uint32_t asked_expiry_s_ = 0;
    std::uint32_t receiving_ = 0;  // its QoS 1 and 2 publishes until PUBACK or PUBCOMP
    std::uint16_t keep_alive_s_ = 0;
    std::uint16_t client_alias_maximum_ = 0;
    MonoMs held_until_ = 0;         // the client is above its publish rate
    MonoMs unread_since_ = 0;       // it leaves so much unread that it is not read; 0: it is
    GroupId braked_by_;             // the set for which its next packet, a PUBLISH, waits; 0: none
    std::uint32_t unanswered_ = 0;  // its publishes without PUBACK or PUBREC
    std::uint16_t client_receive_maximum_ = 65'535;
    std::uint16_t unflushed_acks_ = 0;
    std::uint16_t barriers_due_ = 0;
    Phase phase_ = Phase::kNew;
    mqtt::Version version_ = mqtt::Version::k311;
    QueueUse queue_use_ : 3 = QueueUse::kUndecided;
    bool stale_ : 1 = false;                   // the core has detached it already: no CLOSE
    bool crowded_ : 1 = false;                 // too many commands have no result
    bool behind_will_ : 1 = false;             // OPEN was answered kLater, and not again yet
    bool out_of_turn_ : 1 = false;             // a packet is kept until the next result
    bool page_ended_ : 1 = false;              // and the next one was not asked for yet
    bool no_problem_information_ : 1 = false;  // it wants no reason texts
    bool bridge_ : 1 = false;                  // mqtt::Connect::bridge
    bool readable_changed_ : 1 = false;        // since the core was last told
    bool crossing_ : 1 = false;  // after a split, some of its commands may be held back
    bool wants_standby_ : 1 = false;
    bool standby_ : 1 = false;
};

}  // namespace causeway::session
