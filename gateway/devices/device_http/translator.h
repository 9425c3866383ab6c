// One HTTP connection of a device as an MQTT 5.0 client (docs/decisions/0054-http-for-devices.md).
// Its first request becomes a CONNECT, each message a PUBLISH at QoS 1, and their answers become
// the responses, in the order of the requests. A request for a file needs no login, and is left to
// the driver. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>

#include "core/io/http_parser.h"
#include "core/io/web_origin.h"
#include "gateway/devices/device_http/requests.h"
#include "gateway/devices/translation/translator.h"

namespace causeway::device_http {

class Translator final : public translation::Translator {
public:
    // The session ends a connection that is silent for one and a half times as long.
    static constexpr std::uint16_t kKeepAliveS = 50;
    // Counted from the oldest message without a response, so that packet ids stay distinct.
    static constexpr std::size_t kUnderWayMax = 16'384;
    using Output = translation::Output;

    // `origins` outlives the translator, and null allows every web page. `only_files` is for a
    // listener whose devices speak MQTT.
    explicit Translator(std::uint32_t packet_bytes_max, const io::WebOrigins* origins = nullptr,
                        bool only_files = false);

    void take(std::string_view bytes, MonoMs now, Output& out) override;
    void answer(std::string_view packets, MonoMs now, Output& out) override;
    void refuse(Refusal refusal, Output& out) override;
    void end_input() override { reads_ = false; }
    void on_file_sent(bool keeps_alive, MonoMs now, Output& out) override;

    [[nodiscard]] bool is_over() const override { return !reads_ && due_.empty() && !awaits_file_; }
    [[nodiscard]] std::string_view fault() const override { return last_.why; }
    [[nodiscard]] std::size_t held_bytes() const override { return held_bytes_; }

private:
    struct Due {
        std::size_t messages = 0;  // 0: the response is `last_`
        bool batch = false;
        bool keep_alive = false;
        bool only_reads = false;
    };

    tl::expected<void, Refusal> translate(io::HttpRequest request, std::string& packets);
    tl::expected<void, Refusal> log_in(const io::HttpRequest& request, std::string& packets);
    void respond(Output& out);
    // Effect: the oldest request gets this response, and no other gets any.
    void end_with(const io::HttpResponse& response, Output& out);

    std::uint32_t packet_bytes_max_;
    const io::WebOrigins* origins_;
    std::optional<io::HttpParser> parser_;  // between requests there is none
    std::string input_;
    std::size_t held_bytes_ = 0;
    std::optional<std::string> authorization_;  // of the first request
    std::deque<Due> due_;
    std::deque<std::optional<translation::Fate>> fates_;  // of the messages in due_
    std::uint64_t responded_ = 0;                         // messages before fates_
    std::optional<shadow::Answer> answer_;                // for the next PUBACK
    Refusal last_;
    std::optional<translation::FileRequest> file_;  // until the responses before it are given
    bool awaits_file_ = false;                      // from its request to on_file_sent()
    bool only_files_;
    bool reads_ = true;
};

}  // namespace causeway::device_http
