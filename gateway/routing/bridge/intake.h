// The messages that have come by a bridge and are not acknowledged yet. Each is published as an
// app's is, and acknowledged when it and all before it are durable. Pure; one thread.
//
// A message that the hub refuses, or whose outcome is lost, is submitted again after a pause, then
// those of its topic that overtook it. For a while messages then go one by one, so none overtakes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "core/message/submitter.h"
#include "core/shadow/topics.h"
#include "core/trace/marker.h"
#include "gateway/routing/bridge/wire.h"
#include "rules/kinds/bridge.h"

namespace causeway::bridge {

// What all incoming bridges of one loop share. It must outlive them.
struct Here {
    Submitter& submitter;
    std::uint32_t packet_bytes_max = 1U << 20U;
    std::uint32_t topic_bytes_max = 65'535;
    std::uint32_t topic_levels_max = 128;
    shadow::FeaturesOf features_of{};
    trace::Recorder* recorder = nullptr;
    trace::Marker marker{};
};

struct IntakeCounts {
    std::uint64_t taken = 0;
    std::uint64_t dropped = 0;   // messages that the hub can never take
    std::uint64_t returned = 0;  // messages that had passed this bridge before
};

class Intake {
public:
    static constexpr std::size_t kMessagesMax = 4'096;
    static constexpr std::size_t kBytesMax = 8U << 20U;
    static constexpr MonoMs kPauseMs = 100;
    static constexpr MonoMs kCarefulMs = 5'000;

    // `number` is the generation in the tags of its commands. `counts` must outlive the intake.
    Intake(Here& here, std::uint32_t number, const rules::SinkSettings& settings,
           IntakeCounts& counts);

    // Returns why the message is dropped, or nothing. Either way it is acknowledged in its turn.
    std::string_view take(const mqtt::Publish& publish, MonoMs now);
    void drop(const mqtt::Publish& head);
    // Effect: the message is not published, only acknowledged in its turn.
    void pass_over(const mqtt::Publish& head) { held_.push_back({head.packet_id, head.qos}); }
    // No `code`: the command's outcome is lost.
    void on_result(std::uint64_t token, std::optional<ResultCode> code, MonoMs now);
    // Effect: acknowledges and submits what it can. `wire` is the connection on which all held
    // messages came, or null once that has ended.
    void step(Wire* wire, MonoMs now);
    // Effect: forgets all messages. The broker sends them again, except those at QoS 0.
    void clear();

    [[nodiscard]] bool empty() const { return held_.empty(); }
    [[nodiscard]] bool full() const { return held_.size() >= kMessagesMax || bytes_ >= kBytesMax; }
    // Whether the hub has refused the oldest message because it is full.
    [[nodiscard]] bool refused() const { return !held_.empty() && held_.front().no_room; }

private:
    enum class State : std::uint8_t { kWaiting, kSubmitted, kFailed, kDone };
    struct Held {
        std::uint16_t packet_id = 0;
        std::uint8_t qos = 0;
        State state = State::kDone;
        bool no_room = false;
        std::string topic{};
        std::string command{};  // empty: the message is only acknowledged
        std::optional<trace::Mark> mark{};
    };

    [[nodiscard]] std::string_view obstacle(std::string_view topic) const;
    void hold(const mqtt::Publish& publish, rules::MappedTopic to, MonoMs now);
    void acknowledge(Wire* wire);
    void begin_again();

    Here& here_;
    std::uint32_t number_;
    std::string name_;
    std::vector<rules::TopicWay> ways_;
    IntakeCounts& counts_;
    trace::Notes notes_;
    std::deque<Held> held_;
    std::size_t bytes_ = 0;
    std::uint64_t first_ = 1;  // the token of the oldest message
    std::uint64_t next_ = 1;   // the token of the first message not yet considered for submitting
    std::size_t submitted_ = 0;
    bool halted_ = false;
    std::optional<MonoMs> failed_at_;
};

}  // namespace causeway::bridge
