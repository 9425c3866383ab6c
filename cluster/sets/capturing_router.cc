#include "cluster/sets/capturing_router.h"

#include <algorithm>
#include <utility>

#include "core/message/body.h"
#include "core/streaming/command.h"

namespace causeway::node {

bool CapturingRouter::set_captures(const streaming::Captures& captures) {
    if (captures == applied_captures_) {
        return false;
    }
    applied_captures_ = captures;
    rebuild_filter_trie();
    return true;
}

void CapturingRouter::set_declared_streams(const std::vector<std::string>& commands) {
    declared_captures_.clear();
    for (const std::string& bytes : commands) {
        ByteReader in(bytes);
        CommandHeader header;
        streaming::Command command;
        CW_CHECK(decode_header(in, header) && decode(in, command));
        const auto& stream = std::get<streaming::Declare>(command);
        for (const std::string& filter : stream.settings.captures) {
            declared_captures_.push_back({filter, std::string(stream.name)});
        }
    }
    rebuild_filter_trie();
}

void CapturingRouter::rebuild_filter_trie() {
    streams_by_filter_ = std::make_unique<TopicTrie<CapturingStream>>();
    if (applied_captures_) {
        for (const streaming::Capture& capture : *applied_captures_) {
            streams_by_filter_->insert(capture.filter, {capture.stream, false});
        }
    }
    for (const streaming::Capture& capture : declared_captures_) {
        streams_by_filter_->insert(capture.filter, {capture.stream, true});
    }
    if (streams_by_filter_->empty()) {
        streams_by_filter_.reset();
    }
}

bool CapturingRouter::interested(std::string_view topic) const {
    bool captured = false;
    if (streams_by_filter_) {
        streams_by_filter_->match(topic, [&captured](const CapturingStream&) { captured = true; });
    }
    return captured || rules_router_.interested(topic);
}

void CapturingRouter::append_captures(std::string_view topic, std::string& outputs) {
    matched_streams_.clear();
    if (streams_by_filter_) {
        streams_by_filter_->match(
            topic, [this](const CapturingStream& one) { matched_streams_.push_back(one); });
    }
    std::ranges::sort(matched_streams_);
    RouteOutput output;
    for (const CapturingStream& taker : matched_streams_) {
        if (std::exchange(output.target, taker.stream) == taker.stream) {
            continue;
        }
        output.kind = RouteKind::kCapture;
        output.retain = taker.awaits_stream_definition;  // A capture reuses this flag.
        append_route_output(output, outputs);
    }
}

void CapturingRouter::capture_if_redrive_releases(std::string_view topic, std::string& outputs) {
    ByteReader in(outputs);
    for (RouteOutput output; next_route_output(in, output);) {
        if (output.kind == RouteKind::kRepublish && output.key == kReleasedKey) {
            return append_captures(topic, outputs);
        }
    }
}

std::uint64_t CapturingRouter::route(const Publish& publish, SetMs now, std::string& outputs) {
    const std::size_t begin = outputs.size();
    append_captures(publish.topic, outputs);
    const std::size_t end = outputs.size();
    // If no stream captures the topic, the caller has already learnt that a rule matches it.
    const bool wanted = matched_streams_.empty() || is_marked(publish.body) ||
                        rules_router_.interested(publish.topic);
    const std::uint64_t version = wanted ? rules_router_.route(publish, now, outputs) : 0;
    if (is_rejected(std::string_view{outputs}.substr(end))) {
        outputs.erase(begin, end - begin);
    }
    return version;
}

}  // namespace causeway::node
