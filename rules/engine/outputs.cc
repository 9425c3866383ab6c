#include "rules/engine/outputs.h"

#include <algorithm>
#include <string>

#include "core/base/digits.h"
#include "core/base/one_line.h"
#include "core/message/level.h"
#include "core/message/own_topic.h"
#include "core/message/topic.h"
#include "core/streaming/mqtt_record.h"
#include "rules/engine/bridges.h"
#include "rules/engine/machine.h"
#include "rules/engine/shadow_update.h"

namespace causeway::rules {
namespace {

std::size_t size_of(const Output& output) {
    std::size_t size = output.target.size() + output.key.size() + output.body.size() +
                       output.path.size() + output.forwarded.size() + 8 * output.trail.size();
    for (const Property& property : output.properties) {
        size += property.name.size() + property.value.size();
    }
    for (const std::string& tag : output.tags) {
        size += tag.size();
    }
    return size;
}

// A record keeps the properties of its message, but the content type only with the same payload.
std::optional<RenderError> make_record(const Machine& machine, Output& made) {
    using enum streaming::MqttProperty;
    const MessageView& message = machine.message();
    if (made.key.empty() && message.topic.empty()) {
        made.key = message.clientid;
    }
    if (message.properties.content_type && made.body == message.payload) {
        append_property(kContentType, *message.properties.content_type, made.forwarded);
    }
    if (message.properties.response_topic) {
        append_property(kResponseTopic, *message.properties.response_topic, made.forwarded);
    }
    if (message.properties.correlation_data) {
        append_property(kCorrelationData, *message.properties.correlation_data, made.forwarded);
    }
    for (const UserProperty& property : message.properties.user) {
        streaming::append_user_property(property.name, property.value, made.forwarded);
    }
    return std::nullopt;
}

// The reason goes into a packet, a log line and a terminal, and may hold what a device has sent.
std::optional<RenderError> make_reject(const RenderContext& render_context, Output& made) {
    constexpr std::size_t kReasonBytesMax = 200;
    if (render_context.machine.context().level < kLevelOfValidation) {
        return RenderError{FailReason::kType, awaits_upgrade("the action reject")};
    }
    made.body = first_words(made.body, kReasonBytesMax);
    if (made.body.empty()) {
        made.body.append("the rule ").append(render_context.rule_id).append(" has rejected it");
    }
    return std::nullopt;
}

std::optional<RenderError> make_republish(const Action& action, const RenderContext& render_context,
                                          Output& made) {
    const auto* features_of = render_context.machine.context().features_of;
    if (auto error = render(action.topic, render_context, made.target)) {
        return error;
    }
    if (!valid_topic_name(made.target)) {
        return RenderError{FailReason::kTemplate, "'" + action.target + "' made no topic name"};
    }
    if (is_own_topic(made.target) ||
        (features_of != nullptr && shadow::is_reserved(made.target, *features_of))) {
        return RenderError{FailReason::kTemplate,
                           "'" + action.target + "' made a topic of the hub's own"};
    }
    made.retain = action.retain;
    made.qos = action.qos.fixed;
    if (action.qos.of_message) {
        // No single publisher has chosen a QoS for an event or for the result of a window.
        const MessageView& message = render_context.machine.message();
        made.qos = std::max<std::uint8_t>(message.qos,
                                          action.qos.of_window || message.event != nullptr ? 1 : 0);
    } else if (action.qos.text) {
        std::string text;
        if (auto error = render(*action.qos.text, render_context, text)) {
            return error;
        }
        if (text.size() != 1 || text[0] < '0' || text[0] > '2') {
            return RenderError{FailReason::kTemplate,
                               "'" + action.qos.text->source + "' made no QoS (0, 1 or 2)"};
        }
        made.qos = static_cast<std::uint8_t>(text[0] - '0');
    }
    return std::nullopt;
}

std::optional<RenderError> render_properties(const Action& action,
                                             const RenderContext& render_context, Output& made) {
    for (const auto& [property, text] : action.properties) {
        made.properties.push_back({property, {}});
        if (auto error = render(text, render_context, made.properties.back().value)) {
            return error;
        }
        const std::string& value = made.properties.back().value;
        if (action.kind == ActionKind::kRepublish &&
            (value.size() > 65'535 || !valid_utf8(value))) {
            return RenderError{FailReason::kTemplate,
                               "the user property '" + property + "' is no MQTT string"};
        }
        if (action.kind >= ActionKind::kPostgres && (value.size() > 65'535 || !valid_utf8(value))) {
            return RenderError{FailReason::kTemplate,
                               "'" + text.source +
                                   "' made a text that has NUL, is not UTF-8, or "
                                   "has more than 65,535 bytes"};
        }
    }
    return std::nullopt;
}

std::optional<RenderError> render_output(const Action& action, const RenderContext& render_context,
                                         Output& made) {
    const Machine& machine = render_context.machine;
    made.kind = action.kind;
    made.method = action.method;
    made.delay_s = action.delay_s;
    made.gives_way_after_s = action.of_sink.gives_way_after_s;
    if (action.kind == ActionKind::kRepublish) {
        if (auto error = make_republish(action, render_context, made)) {
            return error;
        }
    } else if (action.kind != ActionKind::kShadow) {
        made.target = action.target;
    } else if (auto error = render(action.topic, render_context, made.target)) {
        return error;
    }
    if (auto error = render(action.key, render_context, made.key)) {
        return error;
    }
    for (const Template& tag : action.tags) {
        if (auto error = render(tag, render_context, made.tags.emplace_back())) {
            return error;
        }
    }
    if (auto error = render(action.path, render_context, made.path)) {
        return error;
    }
    if (auto error = render_properties(action, render_context, made)) {
        return error;
    }
    if (auto error = render(action.body, render_context, made.body)) {
        return error;
    }
    if (action.kind == ActionKind::kShadow) {
        return make_shadow_update(action, made);
    }
    if (action.kind == ActionKind::kReject) {
        return make_reject(render_context, made);
    }
    if (action.kind == ActionKind::kMqtt) {
        return make_bridged(action, machine.message(), made);
    }
    return action.kind == ActionKind::kStream ? make_record(machine, made) : std::nullopt;
}

}  // namespace

std::optional<RenderError> make_output(const Action& action, const RenderContext& render_context,
                                       OutputBudget& budget, OutputBudget::Part part,
                                       Output& made) {
    if (auto error = render_output(action, render_context, made)) {
        return error;
    }
    if (!budget.take_output(part, size_of(made), made.properties.size() + made.tags.size())) {
        return RenderError{FailReason::kBudget, "the message makes too much output"};
    }
    return std::nullopt;
}

Value error_envelope(Machine& machine, const Rule& rule, std::span<const Failure> failures) {
    const MessageView& message = machine.message();
    Member* members = machine.arena().make<Member>(6);
    if (members == nullptr) {
        return {};
    }
    std::string& payload = machine.scratch();
    append_base64(message.payload, payload);
    members[0] = {"rule", Value::string(rule.id)};
    members[1] = {"topic", Value::string(message.topic)};
    members[2] = {"clientid", Value::string(message.clientid)};
    members[3] = {"trace_id", Value::string(message.trace_id)};
    members[4] = {"payload_base64", machine.new_string(payload)};
    members[5] = {"failures", machine.failures(failures)};
    return Value::object({members, 6});
}

}  // namespace causeway::rules
