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

// Empty: there is none.
struct Context {
    std::string parent;
    std::string state;
};

// Of what a sender wrote, that which is well-formed and fit for a header.
[[nodiscard]] Context checked_context(std::string_view parent, std::string_view state);
// Effect: appends it to MQTT properties.
void append_carried(const Context& context, std::string& properties);

// The next three are for the bodies in queues and outboxes, which have only user properties.
[[nodiscard]] std::string_view without_carried(std::string_view properties);
// What the next one is told. If the message is traced, the parent is the hub's own span.
[[nodiscard]] Context onward_context(std::string_view body);
// Effect: adds that to HTTP headers, unless they have a context already.
void add_onward_headers(std::string_view body,
                        std::vector<std::pair<std::string, std::string>>& headers);

}  // namespace causeway::trace
