#include "core/trace/context.h"

#include <algorithm>

#include <absl/strings/match.h>

#include "core/trace/trace.h"

namespace causeway::trace {
namespace {

constexpr std::uint8_t kUserPropertyId = 0x26;  // «MQTT 5.0 §2.2.2.2»
constexpr std::size_t kContextBytesMax = 512;   // «W3C Trace Context §3.3.1.5»

bool fits_header(std::string_view text) {
    return text.size() <= kContextBytesMax &&
           std::all_of(text.begin(), text.end(), [](char c) { return c >= ' ' && c <= '~'; });
}

void put_user_property(std::string_view name, std::string_view value, std::string& out) {
    if (value.empty()) {
        return;
    }
    out.push_back(static_cast<char>(kUserPropertyId));
    for (const std::string_view text : {name, value}) {
        out.push_back(static_cast<char>(text.size() >> 8U));
        out.push_back(static_cast<char>(text.size()));
        out.append(text);
    }
}

bool next_user_property(ByteReader& in, std::string_view& name, std::string_view& value) {
    if (in.at_end() || in.u8() != kUserPropertyId) {
        return false;
    }
    for (std::string_view* text : {&name, &value}) {
        const std::size_t high = in.u8();
        *text = in.raw(high << 8U | in.u8());
    }
    return !in.failed();
}

}  // namespace

Context checked_context(std::string_view parent, std::string_view state) {
    constexpr std::size_t kParentBytesMax = 128;  // a later version may have more than 55
    if (!parse_traceparent(parent) || parent.size() > kParentBytesMax || !fits_header(parent)) {
        return {};
    }
    return {std::string(parent), fits_header(state) ? std::string(state) : std::string()};
}

void append_carried(const Context& context, std::string& properties) {
    put_user_property(kCarriedParent, context.parent, properties);
    put_user_property(kCarriedState, context.state, properties);
}

std::string_view without_carried(std::string_view properties) {
    constexpr std::size_t kFramingBytes = 5;
    std::size_t size = 0;
    std::string_view name;
    std::string_view value;
    for (ByteReader in(properties); next_user_property(in, name, value);) {
        if (name == kCarriedParent) {
            return properties.substr(0, size);
        }
        size += kFramingBytes + name.size() + value.size();
    }
    return properties;
}

Context onward_context(std::string_view body) {
    Context context;
    std::string_view name;
    std::string_view value;
    for (ByteReader in(parse_body(body).properties); next_user_property(in, name, value);) {
        if (name == kCarriedParent) {
            context.parent = value;
        } else if (name == kCarriedState) {
            context.state = value;
        }
    }
    if (is_marked(body)) {
        context.parent = traceparent_of(read_mark(body));
    }
    return context;
}

void add_onward_headers(std::string_view body,
                        std::vector<std::pair<std::string, std::string>>& headers) {
    Context context = onward_context(body);
    if (context.parent.empty() ||
        std::any_of(headers.begin(), headers.end(), [](const auto& header) {
            return absl::EqualsIgnoreCase(header.first, "traceparent");
        })) {
        return;
    }
    headers.emplace_back(kParentName, std::move(context.parent));
    if (!context.state.empty()) {
        headers.emplace_back(kStateName, std::move(context.state));
    }
}

}  // namespace causeway::trace
