// Tracing as operators see it (docs/operate/trace.md): the running traces, the stories of messages,
// and the export to a collector. Admin loop, which must not run after this object has ended.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "gateway/admin/tracing/options.h"

namespace causeway::api {
class Questions;
class Routes;
}  // namespace causeway::api
namespace causeway::io {
class Loop;
}
namespace causeway::node {
class Node;
}

namespace causeway::tracing {

class Exporter;
class MessagesApi;
class Ring;
class TracesApi;

struct Parts {
    io::Loop& loop;
    node::Node& node;
    Ring& ring;
    api::Routes& routes;
    api::Questions& questions;
    std::function<void(const std::string& line)> warn;
};

class Tracing {
public:
    Tracing(const Options& options, const Parts& parts);
    ~Tracing();
    Tracing(const Tracing&) = delete;
    Tracing& operator=(const Tracing&) = delete;

    // In the text format of Prometheus.
    [[nodiscard]] std::string metrics() const;

private:
    const Ring& ring_;
    std::unique_ptr<TracesApi> traces_;
    std::unique_ptr<MessagesApi> messages_;
    std::unique_ptr<Exporter> exporter_;  // null: there is no collector
};

}  // namespace causeway::tracing
