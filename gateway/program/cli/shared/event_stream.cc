#include "gateway/program/cli/shared/event_stream.h"

#include <chrono>
#include <string_view>
#include <thread>

namespace causeway::root {
namespace {

// The events of one connection.
class EventReader {
public:
    explicit EventReader(const StreamFollower& follower) : follower_(follower) {}

    // False: the connection is to end.
    bool take(std::string_view bytes) {
        constexpr std::size_t kLineBytesMax = std::size_t{16} << 20;
        silent_calls_ = bytes.empty() ? silent_calls_ + 1 : 0;
        for (auto end = bytes.find('\n'); end != std::string_view::npos && goes_on();
             end = bytes.find('\n')) {
            line_.append(bytes.substr(0, end));
            bytes.remove_prefix(end + 1);
            on_line();
            line_.clear();
        }
        line_.append(bytes);
        return goes_on() && !silent() && line_.size() < kLineBytesMax;
    }

    [[nodiscard]] bool heard() const { return !name_.empty(); }
    [[nodiscard]] bool silent() const { return silent_calls_ >= kSilentCallsMax; }
    [[nodiscard]] const std::optional<HttpAnswer>& refusal() const { return refusal_; }

private:
    static constexpr int kSilentCallsMax = 150;  // 15 s in which this process ran

    [[nodiscard]] bool goes_on() const { return !refusal_ && follower_.goes_on(); }

    void on_line() {
        const std::string value = line_.substr(line_.find(' ') + 1);
        if (line_.starts_with("event: ")) {
            name_ = value;
        } else if (line_.starts_with("data: ")) {
            const auto data = nlohmann::json::parse(value);
            if (const long status = data.value("status", 200L); status / 100 == 4) {
                refusal_ = HttpAnswer{status, data.value("body", data).dump(), {}, {}};
            } else if (status == 200) {
                follower_.on_event(name_, data);
            }
        }
    }

    const StreamFollower& follower_;
    std::string line_;
    std::string name_;
    int silent_calls_ = 0;
    std::optional<HttpAnswer> refusal_;
};

}  // namespace

std::optional<HttpAnswer> follow_events(const std::string& api, const StreamFollower& follower) {
    constexpr int kRefusalsMax = 5;  // a node that is starting may not know the token yet
    const std::string url = api + "/v1/stream?";
    int refusals = 0;
    for (bool first = true; follower.goes_on(); first = false) {
        EventReader reader(follower);
        // A new client reads the token's file again, which each start of a node writes anew.
        HttpAnswer answer =
            HttpClient().follow(url + follower.query(),
                                [&reader](std::string_view bytes) { return reader.take(bytes); });
        if (reader.refusal() || !follower.goes_on()) {
            return reader.refusal();
        }
        refusals = answer.status / 100 == 4 ? refusals + 1 : 0;
        const bool just_left =
            first && follower.node_has_answered && !reader.silent() && answer.status / 100 != 4;
        if (reader.heard() || just_left) {
            follower.on_event("lost", nlohmann::json::object());
        } else if (first || refusals == kRefusalsMax) {
            if (answer.error.empty() && answer.status < 300) {
                answer.error =
                    api + " sends no events; is the hub there, and does a proxy hold them back?";
            }
            return answer;
        }
        for (int tenth = 0; tenth < 10 && follower.goes_on(); ++tenth) {
            std::this_thread::sleep_for(std::chrono::milliseconds(100));
        }
    }
    return std::nullopt;
}

}  // namespace causeway::root
