// A sender's W3C trace context on its way to sinks and queue consumers, whether or not the hub
// traces the message. It is carried as the last user properties of a body that the hub has made,
// under names that no HTTP header can have. Pure; any thread.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace causeway::trace {

inline constexpr std::string_view kParentName = "traceparent";
inline constexpr std::string_view kStateName = "tracestate";
inline constexpr std::string_view kCarriedParent = ":traceparent";
inline constexpr std::string_view kCarriedState = ":tracestate";

// The values of `traceparent` and `tracestate`. An empty string means that one is absent.
struct Context {
    std::string parent;
    std::string state;
};

// Keeps those of a sender's values that are well-formed and can stand in an HTTP header.
[[nodiscard]] Context checked_context(std::string_view parent, std::string_view state);
// Effect: appends the context to encoded MQTT properties.
void append_carried(const Context& context, std::string& properties);

// This and the onward functions take bodies of queues and outboxes, with only user properties.
[[nodiscard]] std::string_view without_carried(std::string_view properties);
// The context for the message's receiver. If the message is traced, its parent is the hub's span.
[[nodiscard]] Context onward_context(std::string_view body);
// Effect: adds onward_context() to HTTP headers, unless they have a trace context already.
void add_onward_headers(std::string_view body,
                        std::vector<std::pair<std::string, std::string>>& headers);

}  // namespace causeway::trace
