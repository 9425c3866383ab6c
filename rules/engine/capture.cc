#include "rules/engine/capture.h"

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <limits>
#include <utility>

#include "core/base/digits.h"
#include "core/base/encoding.h"
#include "core/message/device_facts.h"
#include "core/message/topic.h"
#include "rules/engine/rule_reader.h"
#include "rules/engine/signatures.h"

namespace causeway::rules {
namespace {

constexpr std::int64_t kTimeMaxMs = 253'402'300'799'999;  // the year 9999

// JSON as it stands in the file; or the bytes of {"text": …} or {"base64": …} alone.
bool read_payload(const FileReader& file, const JsonNode& node, std::string& out) {
    const bool wrapped =
        node.members.size() == 1 && node.members[0].value.is(JsonNode::Kind::kString);
    if (wrapped && node.members[0].key == "text") {
        out = node.members[0].value.text;
        return true;
    }
    if (wrapped && node.members[0].key == "base64") {
        if (decode_base64(node.members[0].value.text, out)) {
            return true;
        }
        file.report(node.members[0].value.offset, "this is not base64");
        return false;
    }
    out = file.text().substr(node.offset, node.end - node.offset);
    return true;
}

void read_failures(const FileReader& file, const JsonNode& node, std::vector<Failure>& out) {
    if (!file.want(node, JsonNode::Kind::kArray, "'failures'")) {
        return;
    }
    for (const JsonNode& item : node.items) {
        if (file.want(item, JsonNode::Kind::kObject, "a failure")) {
            file.check_keys(item, {"action", "resource", "error"});
            Failure& failure = out.emplace_back();
            failure.action = file.string(item, "action", "");
            failure.resource = file.string(item, "resource", "");
            failure.error = file.string(item, "error", "");
        }
    }
}

bool read_event(const FileReader& file, const JsonNode& node, CapturedMessage& message) {
    const std::string wanted = file.string(node, "event", "");
    const auto found = std::find(kEventNames.begin(), kEventNames.end(), wanted);
    if (found == kEventNames.end()) {
        file.report(node.find("event")->offset, "there is no event '" + wanted + "'");
        return false;
    }
    CapturedEvent& event = message.event.emplace();
    event.kind = static_cast<EventKind>(found - kEventNames.begin());
    event.has_message = node.find("payload") != nullptr;
    const auto text = [&](std::string_view key, std::optional<std::string>& out) {
        if (node.find(key) != nullptr) {
            out = file.string(node, key, "");
        }
    };
    text("reason", event.reason);
    text("cause", event.cause);
    text("from_clientid", event.from_clientid);
    text("queue", event.queue);
    text("sink", event.sink);
    text("dead_letter", event.dead_letter);
    text("key", event.key);
    text("rule", event.rule);
    if (node.find("session_present") != nullptr) {
        event.session_present = file.boolean(node, "session_present", false);
    }
    if (node.find("clean_start") != nullptr) {
        event.clean_start = file.boolean(node, "clean_start", false);
    }
    if (node.find("session_expiry") != nullptr) {
        event.session_expiry_s =
            static_cast<std::uint32_t>(file.integer(node, "session_expiry", {0, 0xFFFFFFFF, 0}));
    }
    if (const JsonNode* failures = node.find("failures")) {
        read_failures(file, *failures, event.failures);
    }
    return true;
}

void read_publisher(const FileReader& file, const JsonNode& node, CapturedMessage& message) {
    if (node.find("peerhost") != nullptr) {
        message.peerhost = file.string(node, "peerhost", "");
    }
    message.device.product = file.string(node, "product", "");
    const JsonNode* tags = node.find("device_tags");
    append_gateway(file.string(node, "gateway", ""), message.device.tags);
    const bool is_device = tags != nullptr || !message.device.tags.empty();
    message.device.name = file.string(node, "device", is_device ? "test-device" : "");
    if (tags != nullptr && file.want(*tags, JsonNode::Kind::kObject, "'device_tags'")) {
        ByteWriter out(message.device.tags);
        for (const JsonMember& tag : tags->members) {
            out.string(tag.key);
            out.string(file.string(*tags, tag.key, ""));
        }
    }
}

// Seconds, or from mosquitto 2 on "2024-05-06T22:12:00.000000+0100", by some with a Z before the +.
std::optional<std::int64_t> mosquitto_time_ms(const JsonNode& time) {
    if (time.is(JsonNode::Kind::kInteger)) {
        return std::clamp<std::int64_t>(time.integer, 0, kTimeMaxMs / 1000) * 1000;
    }
    int year = 0;
    unsigned month = 0;
    unsigned day = 0;
    int clock[4] = {};
    if (std::sscanf(time.text.c_str(), "%4d-%2u-%2uT%2d:%2d:%2d.%3d", &year, &month, &day,
                    &clock[0], &clock[1], &clock[2], &clock[3]) != 7) {
        return std::nullopt;
    }
    int zone = 0;
    std::sscanf(time.text.c_str() + time.text.size() - 5, "%5d", &zone);
    const std::chrono::year_month_day date{std::chrono::year(year), std::chrono::month(month),
                                           std::chrono::day(day)};
    if (!date.ok()) {
        return std::nullopt;
    }
    const std::int64_t days = std::chrono::sys_days(date).time_since_epoch().count();
    const std::int64_t minutes = (days * 24 + clock[0] - zone / 100) * 60 + clock[1] - zone % 100;
    return std::clamp<std::int64_t>((minutes * 60 + clock[2]) * 1000 + clock[3], 0, kTimeMaxMs);
}

void read_mosquitto_properties(const JsonNode& properties, CapturedMessage& message) {
    if (const JsonNode* type = properties.find("content-type")) {
        message.content_type = type->text;
    }
    if (const JsonNode* topic = properties.find("response-topic")) {
        message.response_topic = topic->text;
    }
    const JsonNode* user = properties.find("user-properties");
    if (user == nullptr) {
        return;
    }
    for (const JsonNode& some : user->items.empty() ? std::span(user, 1) : std::span(user->items)) {
        for (const JsonMember& one : some.members) {
            message.user_properties.push_back({one.key, one.value.text});
        }
    }
}

// With %j the payload is a string of its bytes, and with %J it is the JSON that they hold.
void read_mosquitto(const FileReader& file, const JsonNode& node, CapturedMessage& message) {
    message.topic = file.string(node, "topic", "");
    message.clientid = "test-client";
    message.qos = static_cast<std::uint8_t>(file.integer(node, "qos", {0, 2, 0}));
    const JsonNode* retain = node.find("retain");
    message.retain = retain != nullptr && (retain->boolean || retain->integer != 0);
    const auto time = mosquitto_time_ms(*node.find("tst"));
    message.timestamp_ms = message.now_ms = static_cast<std::uint64_t>(time.value_or(0));
    if (!time || !valid_topic_name(message.topic)) {
        file.report(node.offset, "a line of mosquitto_sub needs a 'topic' and a time in 'tst'");
    }
    const std::int64_t size = file.integer(node, "payloadlen", {0, 1 << 28, -1});
    if (const JsonNode* payload = node.find("payload"); payload != nullptr && size != 0) {
        const bool raw =
            payload->is(JsonNode::Kind::kString) && std::cmp_equal(payload->text.size(), size);
        message.payload = raw ? std::string_view(payload->text)
                              : file.text().substr(payload->offset, payload->end - payload->offset);
    }
    if (const JsonNode* properties = node.find("properties")) {
        read_mosquitto_properties(*properties, message);
    }
}

}  // namespace

bool read_message(const FileReader& file, const JsonNode& node, CapturedMessage& message) {
    message.topic = file.string(node, "topic", "");
    message.clientid = file.string(node, "clientid", "test-client");
    if (node.find("username") != nullptr) {
        message.username = file.string(node, "username", "");
    }
    message.qos = static_cast<std::uint8_t>(file.integer(node, "qos", {0, 2, 0}));
    message.retain = file.boolean(node, "retain", false);
    message.timestamp_ms =
        static_cast<std::uint64_t>(file.integer(node, "timestamp", {0, kTimeMaxMs, kTestTimeMs}));
    message.now_ms =
        static_cast<std::uint64_t>(file.integer(node, "now", {0, kTimeMaxMs, kTestTimeMs}));
    message.session_epoch = static_cast<std::uint64_t>(
        file.integer(node, "session_epoch", {0, std::numeric_limits<std::int64_t>::max(), 0}));
    if (node.find("event") != nullptr) {
        if (!read_event(file, node, message)) {
            return false;
        }
    } else if (!valid_topic_name(message.topic)) {
        file.report(node.offset, "a message needs a 'topic' that is a topic name");
        return false;
    }
    const JsonNode* payload = node.find("payload");
    if (payload != nullptr && !read_payload(file, *payload, message.payload)) {
        return false;
    }
    const JsonNode* properties = node.find("user_properties");
    if (properties != nullptr &&
        file.want(*properties, JsonNode::Kind::kObject, "'user_properties'")) {
        for (const JsonMember& member : properties->members) {
            message.user_properties.push_back(
                {member.key, file.string(*properties, member.key, "")});
        }
    }
    read_publisher(file, node, message);
    return true;
}

void fit_to_its_kind(CapturedMessage& message) {
    if (!message.event) {
        return;
    }
    CapturedEvent& event = *message.event;
    const auto has = [&](Field field) { return event_has(event.kind, field); };
    const auto only_if = [&](Field field, auto&... members) {
        ((members = has(field) ? members : std::remove_reference_t<decltype(members)>{}), ...);
    };
    if (const auto reasons = reasons_of(event.kind); !event.reason && !reasons.empty()) {
        event.reason = reasons[0];
    }
    event.session_present = event.session_present.value_or(false);
    event.clean_start = event.clean_start.value_or(false);
    event.session_expiry_s = event.session_expiry_s.value_or(0);
    if (event.kind != EventKind::kRuleFailed) {
        event.has_message = has(Field::kPayload);
    }
    only_if(Field::kReason, event.reason);
    only_if(Field::kCause, event.cause);
    only_if(Field::kFromClientid, event.from_clientid);
    only_if(Field::kSessionPresent, event.session_present, event.clean_start);
    only_if(Field::kSessionExpiry, event.session_expiry_s);
    only_if(Field::kQueue, event.queue, event.sink, event.dead_letter, event.key);
    only_if(Field::kRule, event.rule);
    only_if(Field::kUsername, message.username, message.peerhost);
    only_if(Field::kTopic, message.topic);
    only_if(Field::kUserProperties, message.user_properties);
    only_if(Field::kDevice, message.device);
}

void KnownDevices::add(const CapturedDevice& device, const std::string& client_id) {
    by_id_[device.product + "/" + device.name] = device;
    if (!client_id.empty()) {
        by_id_.emplace(client_id, device);
    }
}

void KnownDevices::complete(CapturedMessage& message) const {
    const CapturedDevice& given = message.device;
    const auto found =
        by_id_.find(given.name.empty() ? message.clientid : given.product + "/" + given.name);
    if (found != by_id_.end() && given.tags.empty() &&
        (!message.event || event_has(message.event->kind, Field::kDevice))) {
        message.device = found->second;
    }
}

MessageView view_of(const CapturedMessage& message, ViewParts& parts) {
    parts.properties.clear();
    for (const Property& property : message.user_properties) {
        parts.properties.push_back({property.name, property.value});
    }
    MessageView view;
    if (message.event) {
        const CapturedEvent& event = *message.event;
        parts.event = EventView{};
        parts.event.kind = event.kind;
        parts.event.has_message = event.has_message;
        parts.event.reason = event.reason;
        parts.event.cause = event.cause;
        parts.event.from_clientid = event.from_clientid;
        parts.event.session_present = event.session_present;
        parts.event.clean_start = event.clean_start;
        parts.event.session_expiry_s = event.session_expiry_s;
        parts.event.queue = event.queue;
        parts.event.sink = event.sink;
        parts.event.dead_letter = event.dead_letter;
        parts.event.key = event.key;
        parts.event.rule = event.rule;
        if (event.kind == EventKind::kRuleFailed) {
            parts.event.failures = event.failures;
        }
        view.event = &parts.event;
    }
    view.id = "test";
    view.trace_id = "test";
    view.clientid = message.clientid;
    if (message.username) {
        view.username = *message.username;
    }
    view.peerhost = message.peerhost;
    view.properties.content_type = message.content_type;
    view.properties.response_topic = message.response_topic;
    if (!message.device.product.empty()) {
        view.registry.product = message.device.product;
    }
    if (!message.device.name.empty()) {
        view.registry.device = message.device.name;
    }
    view.registry.tags = message.device.tags;
    view.topic = message.topic;
    view.payload = message.payload;
    view.qos = message.qos;
    view.retain = message.retain;
    view.timestamp_ms = message.timestamp_ms;
    view.received_at_ms = message.timestamp_ms;
    view.node = "test";
    view.properties.user = parts.properties;
    view.session_epoch = message.session_epoch;
    return view;
}

tl::expected<CapturedMessage, Diagnostic> read_captured(const std::string& path, std::uint32_t line,
                                                        std::string text) {
    const SourceFile source{path, std::move(text)};
    Diagnostics diagnostics;
    const FileReader file(source, diagnostics);
    CapturedMessage message;
    const auto node = outline_json_text(file.text()).and_then([&file](const JsonNode& outline) {
        return unfold_json(file.text(), outline, {"payload"});
    });
    if (!node) {
        file.report(node.error().offset, node.error().message);
    } else if (node->find("tst") != nullptr) {
        read_mosquitto(file, *node, message);
    } else if (file.want(*node, JsonNode::Kind::kObject, "a message")) {
        file.check_keys(*node, kMessageKeys);
        static_cast<void>(read_message(file, *node, message));  // Reported.
        fit_to_its_kind(message);
    }
    auto wrong = diagnostics.take();
    if (wrong.empty()) {
        return message;
    }
    wrong.front().line += line - 1;
    return tl::unexpected<Diagnostic>(std::move(wrong.front()));
}

}  // namespace causeway::rules
