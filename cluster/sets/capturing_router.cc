#include "cluster/sets/capturing_router.h"

#include <algorithm>

#include "core/message/body.h"

namespace causeway::node {

bool CapturingRouter::use(const streaming::Captures& captures) {
    if (captures == captures_) {
        return false;
    }
    streams_.reset();
    captures_ = captures;
    if (captures_ && !captures_->empty()) {
        streams_ = std::make_unique<TopicTrie<std::string_view>>();
        for (const streaming::Capture& capture : *captures_) {
            streams_->insert(capture.filter, capture.stream);
        }
    }
    return true;
}

bool CapturingRouter::interested(std::string_view topic) const {
    bool captured = false;
    if (streams_) {
        streams_->match(topic, [&captured](std::string_view) { captured = true; });
    }
    return captured || rules_.interested(topic);
}

std::uint64_t CapturingRouter::route(const Publish& publish, SetMs now, std::string& outputs) {
    matched_.clear();
    if (streams_) {
        streams_->match(publish.topic, [this](std::string_view name) { matched_.push_back(name); });
    }
    std::ranges::sort(matched_);
    matched_.erase(std::unique(matched_.begin(), matched_.end()), matched_.end());
    for (const std::string_view name : matched_) {
        RouteOutput output;
        output.kind = RouteKind::kCapture;
        output.target = name;
        append_route_output(output, outputs);
    }
    // Whoever calls for a topic that no stream captures has asked interested() already.
    const bool wanted =
        matched_.empty() || is_marked(publish.body) || rules_.interested(publish.topic);
    return wanted ? rules_.route(publish, now, outputs) : 0;
}

}  // namespace causeway::node
