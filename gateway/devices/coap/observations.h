// The observations of one CoAP client. Each is a subscription of its session, and each delivery is
// a confirmable notification, sent once the client has received the whole previous one. Pure.
// Source: «RFC 7641».
//
// The response to a registration has the current state, which for a topic is its retained message.
// A shadow or a device's commands are read at first, and after each delivery that signals a change.
#pragma once

#include <cstddef>
#include <cstdint>
#include <list>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "gateway/devices/coap/blocks.h"
#include "gateway/devices/coap/exchanges.h"
#include "gateway/devices/translation/translator.h"

namespace causeway::coap {

// The message as a 2.05. With `tells_topic`, its Location-Path is the topic unless that is long.
[[nodiscard]] Message notification_of(const mqtt::Publish& publish, bool tells_topic);

class Observations {
public:
    static constexpr std::size_t kMax = 16;
    static constexpr std::uint64_t kTag = 1;  // of its confirmable messages
    // How long the hub waits for the client to request the next block of a notification.
    static constexpr MonoMs kBlocksMs = 30'000;
    // How long a registration waits for a retained message. A later one becomes a notification.
    static constexpr MonoMs kRetainedMs = 300;
    using Output = translation::Output;

    Observations(Confirmables& confirmables, Exchanges& exchanges)
        : confirmables_(confirmables), exchanges_(exchanges) {}

    // Effect: adds an observation, which replaces any with the same token or path. Returns the
    // identifier of its subscription; 0: there are too many.
    std::uint32_t add(const Request& request, std::uint16_t packet_id, MonoMs now, Output& out);
    // The SUBACK has come. Effect: the request gets its response, now or from go_on().
    void confirm(std::uint32_t identifier, mqtt::ReasonCode code, Exchanges::Number exchange,
                 MonoMs now, Output& out);
    void stop(std::string_view token, MonoMs now, Output& out);
    // Effect: ends all observations, and tells the client once for each («RFC 7641» §4.2). If
    // `has_session` is false, the caller has already answered all requests.
    void end_all(bool has_session, MonoMs now, Output& out);
    void set_max_age(std::uint32_t seconds) { max_age_s_ = seconds; }
    [[nodiscard]] std::uint32_t max_age_s() const { return max_age_s_; }

    void deliver(const mqtt::Publish& publish, MonoMs now, Output& out);
    struct Reading {
        std::uint32_t identifier = 0;
        std::string path;
    };
    // The next observation whose state must be read now. take_state() must follow.
    [[nodiscard]] std::optional<Reading> next_reading();
    // A `state` whose code is not 2.05 ends the observation. Call go_on() afterwards.
    void take_state(std::uint32_t identifier, Message state, MonoMs now, Output& out);
    // The client has replied to the notification in flight. `is_reset`: it wants no more.
    void on_reply(bool is_reset, MonoMs now, Output& out);
    // The requested block of a notification; nullopt: none has this path. Call go_on() afterwards.
    std::optional<Message> block(const Request& request, MonoMs now);
    // Effect: the responses that are due are sent, and the next notification if its turn has come.
    void go_on(MonoMs now, Output& out);

    [[nodiscard]] MonoMs deadline() const;
    [[nodiscard]] bool empty() const { return all_.empty(); }
    [[nodiscard]] std::size_t queued_bytes() const { return queued_bytes_; }

private:
    struct Observation {
        std::string token;
        std::string path;
        std::string filter;  // Differs from `path` for a shadow or commands.
        std::uint32_t identifier = 0;
        Block wanted;
        bool is_confirmed = false;
        bool is_renewed = false;
        std::optional<Exchanges::Number> request{};  // the registration that awaits the state
        MonoMs respond_at = 0;                       // responds without state then; 0: state comes
        bool is_stale = false;
        bool is_being_read = false;  // until that state is sent
    };
    struct Notification {
        std::uint32_t identifier = 0;
        std::uint16_t packet_id = 0;  // of the delivery to acknowledge; 0: none
        Message message;
        bool is_state = false;
        std::size_t bytes = 0;
    };

    [[nodiscard]] Observation* find(std::uint32_t identifier);
    // Effect: if the observation's registration is still unanswered, it gets this response.
    void respond(Observation& observation, Message response, MonoMs now, Output& out);
    void end(Observation& observation, MonoMs now, Output& out);
    void tell_end(const Observation& observation, Output& out);
    void line_up(Notification notification);
    void send_first(Observation& observation, MonoMs now, Output& out);
    void finish_first(Output& out);
    [[nodiscard]] Message numbered(Message message);

    Confirmables& confirmables_;
    Exchanges& exchanges_;
    std::vector<Observation> all_;
    std::list<Notification> line_;  // The session bounds it by queued_bytes().
    std::size_t queued_bytes_ = 0;
    Download download_;
    MonoMs blocks_until_ = 0;
    std::uint32_t last_identifier_ = 0;
    std::uint32_t last_number_ = 1;
    std::uint32_t max_age_s_ = 300;
    bool is_sent_ = false;  // the first notification in line_
    bool is_acknowledged_ = false;
};

}  // namespace causeway::coap
