// Adds to the rules' outputs for a publish one output for each stream that captures its topic.
// Events and recalls are not captured, and go to the rules directly. Deterministic; a lane's loop.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "core/message/router.h"
#include "core/message/trie.h"
#include "core/streaming/captures.h"

namespace causeway::node {

class CapturingRouter final : public Router {
public:
    explicit CapturingRouter(Router& rules) : rules_(rules) {}

    // Effect: publishes are matched against `captures` from now on. True: they have changed.
    bool use(const streaming::Captures& captures);
    // Effect: publishes are also matched against the captures in Router::declarations(), which hold
    // before the set has heard of their streams.
    void declare(const std::vector<std::string>& commands);
    // The router to ask about a publish. Without captures it is the rules' router, so nothing is
    // added to the cost of a message.
    [[nodiscard]] Router& in_charge() { return streams_ ? *this : rules_; }

    // Effect: if the outputs of a redrive let a rejected message through, its captures join them.
    void capture_released(std::string_view topic, std::string& outputs);

    std::uint64_t route(const Publish& publish, SetMs now, std::string& outputs) override;
    [[nodiscard]] bool interested(std::string_view topic) const override;
    [[nodiscard]] bool reads_messages() const override {
        return streams_ != nullptr || rules_.reads_messages();
    }

private:
    struct Taker {
        std::string_view stream{};
        bool only_declared = false;

        auto operator<=>(const Taker&) const = default;  // NOLINT(modernize-use-nullptr)
    };

    void index();
    void capture(std::string_view topic, std::string& outputs);

    Router& rules_;
    streaming::Captures captures_;
    std::vector<streaming::Capture> declared_;
    std::unique_ptr<TopicTrie<Taker>> streams_;  // views `captures_` and `declared_`; null if empty
    std::vector<Taker> matched_;
};

}  // namespace causeway::node
