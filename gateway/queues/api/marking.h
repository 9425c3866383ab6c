// Tracing for the messages that come by HTTP: their marks, the trace context that they carry, and
// their steps up to the answer. Inside this module; its loop.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/io/http_message.h"
#include "core/io/loop.h"
#include "core/trace/context.h"
#include "core/trace/marker.h"
#include "gateway/queues/client/calls.h"

namespace causeway::api {

[[nodiscard]] trace::Context trace_context_of(const io::HttpRequest& request);

class Marking {
public:
    // `recorder` may be null.
    Marking(io::Loop& loop, trace::Recorder* recorder);

    // The body for POST /v1/publish, with a mark if it is traced.
    std::string body_of(const io::HttpRequest& request, std::string_view topic,
                        std::string_view properties, std::string_view payload, bool permitted);
    // Traces that a message was answered. Does nothing without a mark.
    void answered(const std::optional<trace::Mark>& mark, std::string_view detail,
                  trace::Outcome outcome);

    // Effect: marks the command's messages that are to be traced, and then does Calls::call().
    std::uint64_t call(queues::Calls& calls, GroupId set, mq::Command command,
                       const trace::Context& context, queues::Calls::Done done);

private:
    std::optional<trace::Mark> admit(const trace::Newcomer& message, bool permitted);
    // The message's body with its mark or trace context; empty: the body needs no change.
    std::string new_body(std::string_view topic, const mq::Message& message,
                         const trace::Context& of_request);

    io::Loop& loop_;
    trace::Recorder* recorder_;
    trace::Marker marker_;
    trace::Notes steps_;
};

}  // namespace causeway::api
