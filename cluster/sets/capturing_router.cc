#include "cluster/sets/capturing_router.h"

#include <algorithm>
#include <utility>

#include "core/message/body.h"
#include "core/streaming/command.h"

namespace causeway::node {

bool CapturingRouter::set_captures(const streaming::Captures& captures) {
    if (captures == captures_) {
        return false;
    }
    captures_ = captures;
    rebuild_trie();
    return true;
}

void CapturingRouter::set_declared_streams(const std::vector<std::string>& commands) {
    declared_.clear();
    for (const std::string& bytes : commands) {
        ByteReader in(bytes);
        CommandHeader header;
        streaming::Command command;
        CW_CHECK(decode_header(in, header) && decode(in, command));
        const auto& stream = std::get<streaming::Declare>(command);
        for (const std::string& filter : stream.settings.captures) {
            declared_.push_back({filter, std::string(stream.name)});
        }
    }
    rebuild_trie();
}

void CapturingRouter::rebuild_trie() {
    streams_ = std::make_unique<TopicTrie<CapturingStream>>();
    if (captures_) {
        for (const streaming::Capture& capture : *captures_) {
            streams_->insert(capture.filter, {capture.stream, false});
        }
    }
    for (const streaming::Capture& capture : declared_) {
        streams_->insert(capture.filter, {capture.stream, true});
    }
    if (streams_->empty()) {
        streams_.reset();
    }
}

bool CapturingRouter::interested(std::string_view topic) const {
    bool captured = false;
    if (streams_) {
        streams_->match(topic, [&captured](const CapturingStream&) { captured = true; });
    }
    return captured || rules_.interested(topic);
}

void CapturingRouter::append_captures(std::string_view topic, std::string& outputs) {
    matched_.clear();
    if (streams_) {
        streams_->match(topic, [this](const CapturingStream& one) { matched_.push_back(one); });
    }
    std::ranges::sort(matched_);
    RouteOutput output;
    for (const CapturingStream& taker : matched_) {
        if (std::exchange(output.target, taker.stream) == taker.stream) {
            continue;
        }
        output.kind = RouteKind::kCapture;
        output.retain = taker.only_declared;  // the record then waits for the stream's definition
        append_route_output(output, outputs);
    }
}

void CapturingRouter::append_captures_of_redrive(std::string_view topic, std::string& outputs) {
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
    // Whoever calls for a topic that no stream captures has asked interested() already.
    const bool wanted =
        matched_.empty() || is_marked(publish.body) || rules_.interested(publish.topic);
    const std::uint64_t version = wanted ? rules_.route(publish, now, outputs) : 0;
    if (is_rejected(std::string_view{outputs}.substr(end))) {
        outputs.erase(begin, end - begin);
    }
    return version;
}

}  // namespace causeway::node
