// A member of a consumer group. It joins, assigns if it leads, resumes at the group's offsets,
// fetches and commits. Now and then it leaves, starts anew, or commits for an older generation.
#pragma once

#include <functional>
#include <map>
#include <string>

#include "test/sim/cluster/stream_requests.h"

namespace causeway::sim {

class StreamConsumer {
public:
    struct Options {
        std::string group{};
        std::string stream{};
        std::string instance{};
        // It only sends heartbeats, and so many that no fault may cost it its place.
        bool steady = false;
    };

    // Effect: it begins, once the stream is known.
    StreamConsumer(StreamRequests& requests, Options options);

    // A heartbeat has confirmed its generation since the faults ended.
    [[nodiscard]] bool settled() const { return settled_ && stage_ == Stage::kConsuming; }
    void stop() { stopped_ = true; }

private:
    using Answer = streaming::group::Answer;
    using What = decltype(streaming::group::Command::what);
    enum class Stage : std::uint8_t { kJoining, kSyncing, kResuming, kConsuming };

    void act();
    void advance();
    void enter(Stage stage);
    // `then` is called unless the answer is a refusal, or the member has entered a stage since.
    void ask(What what, const std::function<void(const Answer&)>& then);
    void refused(const Answer& answer);
    void join();
    void sync();
    void resume();
    void consume();
    void commit(const StreamPart& part, streaming::Offset offset, std::uint32_t generation);

    StreamRequests& requests_;
    World& world_;
    Options options_;
    partitions::StreamPtr stream_;
    streaming::group::Identity who_;
    Answer joined_;
    std::map<std::uint32_t, streaming::Offset> positions_;
    Stage stage_ = Stage::kJoining;
    std::uint64_t turn_ = 0;
    TimeUs waits_until_ = 0;
    bool settled_ = false;
    bool stopped_ = false;
};

}  // namespace causeway::sim
