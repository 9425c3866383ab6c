// A canary at work: every node follows its document and gives the version to its router, and the
// node that leads the control group judges it once a second. So a trial goes on, and ends, without
// whoever began it. It answers /v1/rules/canary. Admin loop.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "core/io/http_server.h"
#include "core/io/timer.h"
#include "gateway/admin/rulewatch/canary_verdict.h"
#include "gateway/admin/rulewatch/rule_watch.h"

namespace causeway::rulewatch {

class CanaryKeeper {
public:
    struct Uses {
        io::Loop& loop;
        causeway::node::Node& node;
        causeway::router::RulesRouter& router;
        api::Questions& questions;
        TryCanary try_canary;
        std::function<void(const std::string&)> warn;
    };
    explicit CanaryKeeper(Uses uses);

    // Effect: notes that this node has activated `version` of the cluster's rules. The Node is told
    // as soon as the router also has the canary that runs beside that version.
    void activated(std::uint64_t version);
    void answer(const io::HttpRequest& request, io::HttpResponder responder);

private:
    using Ended = absl::AnyInvocable<void(const api::Canary& canary, const std::string& error)>;

    [[nodiscard]] bool runs() const { return canary_.runs() && canary_.base == active_; }
    void follow();
    void tell_node();
    void load(const control::Model& model);
    void judge();
    void act(const api::Canary& judged, const CanaryVerdict& verdict);
    void end(api::Canary canary, bool promoted, std::string reason, Ended done);

    Uses uses_;
    api::Canary canary_;
    std::uint32_t level_ = 0;  // the cluster's format level
    std::uint64_t active_ = 0;
    std::uint64_t trying_ = 0;  // the version that the router has, or is about to get
    std::string fault_;         // why the router does not have it
    bool loading_ = false;
    std::optional<std::uint64_t> untold_;  // an active version of which the Node was not told yet
    bool judging_ = false;
    io::Timer timer_;
};

}  // namespace causeway::rulewatch
