// Stories as the body of an OTLP/HTTP request in JSON. A message is the span that `traceparent`
// names, and each step is a child of it that lasts from its cause. Pure.
// Source: opentelemetry-proto, «OTLP Specification», "JSON Protobuf Encoding".
#pragma once

#include <cstddef>
#include <map>
#include <string>

#include "gateway/admin/tracing/story.h"

namespace causeway::tracing {

class Spans {
public:
    // `event` is one of the story's.
    void add(const Story& story, const Event& event);
    [[nodiscard]] std::size_t count() const { return count_; }
    [[nodiscard]] std::string body() const;

private:
    std::map<std::string, std::string> by_node_;
    std::size_t count_ = 0;
};

}  // namespace causeway::tracing
