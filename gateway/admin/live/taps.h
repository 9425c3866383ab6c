// The MQTT subscriptions of event streams. Each tap is a session of the core that ends with the tap
// and takes messages at QoS 0, so nothing is stored for it. No clock and no I/O; admin loop.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/message/submitter.h"

namespace causeway::live {

// The callbacks of Taps. None of them may call back into Taps.
class TapEvents {
public:
    virtual ~TapEvents() = default;
    virtual void on_subscribed(std::uint64_t owner) = 0;
    virtual void on_message(std::uint64_t owner, const Message& message, bool retain) = 0;
    // The tap is closed.
    virtual void on_interrupted(std::uint64_t owner, std::string_view why) = 0;
};

class Taps final : public SubmitterEvents {
public:
    // Client ids begin with `prefix`, and the tags of commands have `slot`.
    Taps(Submitter& submitter, TapEvents& events, std::string prefix, std::uint32_t slot)
        : submitter_(submitter), events_(events), prefix_(std::move(prefix)), slot_(slot) {}

    // Effect: on_subscribed() or on_interrupted() follows, the latter perhaps at once.
    void open(std::uint64_t owner, const std::vector<std::string>& filters, bool retained);
    void close(std::uint64_t owner);

    void on_result(const CommandTag& tag, ResultCode code, std::string_view detail) override;
    void on_result_lost(const CommandTag& tag, bool sent) override;
    void on_outputs(const StreamOutputs& outputs) override;
    void on_room() override {}
    void on_home_lost(GroupId home) override;

private:
    struct Tap {
        std::uint64_t owner = 0;  // 0: the owner left before the session was open
        std::string client_id;
        std::vector<std::string> filters;
        bool retained = false;
        std::uint64_t epoch = 0;  // 0: not open yet
    };

    template <typename Command>
    void submit(std::uint64_t nonce, const Tap& tap, const Command& command);
    void subscribe(std::uint64_t nonce, const Tap& tap);
    void end(std::uint64_t nonce, std::string_view why);

    Submitter& submitter_;
    TapEvents& events_;
    std::string prefix_;
    std::uint32_t slot_;
    std::map<std::uint64_t, Tap> taps_;  // by nonce
    std::uint64_t last_nonce_ = 0;
};

}  // namespace causeway::live
