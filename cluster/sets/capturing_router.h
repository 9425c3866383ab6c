// Adds one output for each stream that captures a publish's topic to those of the rules. Events and
// deferred rule runs are not captured. Deterministic; a lane's loop.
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
    explicit CapturingRouter(Router& rules) : rules_router_(rules) {}

    // Matches publishes against `captures` from now on. Returns true if they have changed.
    bool set_captures(const streaming::Captures& captures);
    // Effect: publishes are also matched against the captures in Router::declarations(), which hold
    // before the set has heard of their streams.
    void set_declared_streams(const std::vector<std::string>& commands);
    // Returns the router for publishes. Without captures that is the rules' own router, so that a
    // message costs no more.
    [[nodiscard]] Router& publish_router() { return streams_by_filter_ ? *this : rules_router_; }

    void capture_if_redrive_releases(std::string_view topic, std::string& outputs);

    std::uint64_t route(const Publish& publish, SetMs now, std::string& outputs) override;
    [[nodiscard]] bool interested(std::string_view topic) const override;
    [[nodiscard]] bool reads_messages() const override {
        return streams_by_filter_ != nullptr || rules_router_.reads_messages();
    }

private:
    struct CapturingStream {
        std::string_view stream{};
        bool awaits_stream_definition = false;

        auto operator<=>(const CapturingStream&) const = default;  // NOLINT(modernize-use-nullptr)
    };

    void rebuild_filter_trie();
    void append_captures(std::string_view topic, std::string& outputs);

    Router& rules_router_;
    streaming::Captures applied_captures_;
    std::vector<streaming::Capture> declared_captures_;
    std::unique_ptr<TopicTrie<CapturingStream>>
        streams_by_filter_;  // views `applied_captures_` and `declared_captures_`; null if empty
    std::vector<CapturingStream> matched_streams_;
};

}  // namespace causeway::node
