// One HTTP connection of a device as an MQTT 5.0 client (docs/decisions/0054-http-for-devices.md).
// Its first request becomes a CONNECT, each message a PUBLISH at QoS 1, and their answers become
// the responses, in the order of the requests. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>

#include "core/io/http_parser.h"
#include "gateway/clients/device_http/requests.h"

namespace causeway::device_http {

class Translator {
public:
    // The session ends a connection that is silent for one and a half times as long.
    static constexpr std::uint16_t kKeepAliveS = 50;
    // From the oldest message without a response on. Packet ids stay distinct within it.
    static constexpr std::size_t kUnderWayMax = 16'384;

    explicit Translator(std::uint32_t packet_bytes_max);

    // Of the client. Effect: appends whole packets for the session, and bytes for the client.
    void take(std::string_view bytes, std::string& packets, std::string& reply);
    // Whole packets of the session. Effect: appends bytes for the client.
    void answer(std::string_view packets, std::string& reply);
    // Effect: this is the last response, behind those that are due.
    void refuse(Refusal refusal, std::string& reply);
    // The client sends no more.
    void end_input() { reads_ = false; }

    // It has given its last response, and the connection is to be closed behind that.
    [[nodiscard]] bool is_over() const { return !reads_ && due_.empty(); }
    // Why it has refused a request by itself; empty: it has not.
    [[nodiscard]] const std::string& fault() const { return last_.why; }
    // Of a request that is not complete.
    [[nodiscard]] std::size_t held_bytes() const { return held_bytes_; }

private:
    struct Due {
        std::size_t messages = 0;  // 0: it gets `last_`
        bool batch = false;
        bool keep_alive = false;
    };

    tl::expected<void, Refusal> translate(io::HttpRequest request, std::string& packets);
    tl::expected<void, Refusal> log_in(const io::HttpRequest& request, std::string& packets);
    void respond(std::string& reply);
    // Effect: the oldest request gets this response, and no other gets any.
    void end_with(const io::HttpResponse& response, std::string& reply);

    std::uint32_t packet_bytes_max_;
    std::optional<io::HttpParser> parser_;  // between requests there is none
    std::string input_;
    std::size_t held_bytes_ = 0;
    std::optional<std::string> authorization_;  // of the first request
    std::deque<Due> due_;
    std::deque<std::optional<mqtt::ReasonCode>> codes_;  // of their messages
    std::uint64_t responded_ = 0;                        // messages before those
    Refusal last_;
    bool reads_ = true;
};

}  // namespace causeway::device_http
