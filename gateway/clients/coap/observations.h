// What one client observes. Each observation is a subscription of its session, and each delivery a
// confirmable notification. The next one is sent when the client has all of the one before. Pure.
// Source: «RFC 7641».
#pragma once

#include <cstddef>
#include <cstdint>
#include <list>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "gateway/clients/coap/blocks.h"
#include "gateway/clients/coap/exchanges.h"
#include "gateway/clients/translation/translator.h"

namespace causeway::coap {

class Observations {
public:
    static constexpr std::size_t kMax = 16;
    static constexpr std::uint64_t kTag = 1;  // of its confirmable messages
    // For the blocks of a notification, from one request to the next.
    static constexpr MonoMs kBlocksMs = 30'000;
    using Output = translation::Output;

    explicit Observations(Confirmables& confirmables) : confirmables_(confirmables) {}

    // Effect: it takes the place of one with its token or its filter. Returns the identifier of its
    // subscription; 0: there are too many.
    std::uint32_t add(const Request& request, std::string_view token, std::uint16_t packet_id,
                      Output& out);
    // The SUBACK has come. Returns the response. Call go_on() behind it.
    Message confirm(std::uint32_t identifier, mqtt::ReasonCode code);
    void stop(std::string_view token, Output& out);
    // The session has ended. Effect: each is told so, once («RFC 7641» §4.2).
    void end_all(Output& out);

    void deliver(const mqtt::Publish& publish, MonoMs now, Output& out);
    // To the notification under way. `is_reset`: the client wants no more of them.
    void on_reply(bool is_reset, MonoMs now, Output& out);
    // Nothing: no notification in blocks has this path. Call go_on() behind it.
    std::optional<Message> block(const Request& request, MonoMs now);
    // Effect: the next notification is sent, if its turn has come.
    void go_on(MonoMs now, Output& out);

    [[nodiscard]] MonoMs deadline() const { return is_acknowledged_ ? blocks_until_ : 0; }
    [[nodiscard]] bool empty() const { return all_.empty(); }
    [[nodiscard]] std::size_t queued_bytes() const { return queued_bytes_; }

private:
    struct Observation {
        std::string token;
        std::string filter;
        std::uint32_t identifier = 0;
        Block wanted;
        bool is_confirmed = false;
    };
    struct Notification {
        std::uint32_t identifier = 0;
        std::uint16_t packet_id = 0;  // that it acknowledges; 0: none
        Message message;
        std::size_t bytes = 0;
    };

    [[nodiscard]] Observation* find(std::uint32_t identifier);
    void end(const Observation& observation, Output& out);
    void finish_first(Output& out);
    void number(Message& message);

    Confirmables& confirmables_;
    std::vector<Observation> all_;
    std::list<Notification> line_;  // The session bounds it by queued_bytes().
    std::size_t queued_bytes_ = 0;
    Download download_;
    MonoMs blocks_until_ = 0;
    std::uint32_t last_identifier_ = 0;
    std::uint32_t last_number_ = 1;
    bool is_sent_ = false;  // the first of the line
    bool is_acknowledged_ = false;
};

}  // namespace causeway::coap
