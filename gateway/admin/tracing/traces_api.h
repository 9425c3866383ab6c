// /v1/traces: starts, stops and lists traces, and tells the ring which messages are wanted. Admin
// loop.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "cluster/node/node.h"
#include "core/io/timer.h"
#include "gateway/admin/tracing/ring.h"
#include "gateway/admin/tracing/schedule.h"
#include "gateway/http/routes.h"

namespace causeway::tracing {

inline constexpr const char* kTopicForm = "topic: must be a topic filter, such as plant/7/#";

class TracesApi {
public:
    TracesApi(io::Loop& loop, node::Node& node, Ring& ring, const Options& options);

    void list(io::HttpResponder responder) const;
    // For a caller with a scope, the one name of the call is the key of the client's device.
    void begin(api::Call& call);
    void show_or_stop(api::Call& call);
    [[nodiscard]] std::optional<Trace> find(std::uint64_t id) const;
    [[nodiscard]] std::size_t running() const { return ring_.selection().wanted.size(); }

private:
    void refresh();
    void put(const Trace& trace, io::HttpResponder responder);

    io::Loop& loop_;
    node::Node& node_;
    Ring& ring_;
    trace::Selection standing_;
    Schedule schedule_;
    std::vector<std::string> starting_;  // the scopes of the traces that are being stored
    MonoMs propose_at_ = 0;
    io::Timer timer_;
};

}  // namespace causeway::tracing
