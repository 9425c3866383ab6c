// How the machine reads the fields of a message, of its device and of an event.
#include <algorithm>

#include "core/base/encoding.h"
#include "core/base/text.h"
#include "core/message/device_facts.h"
#include "core/message/topic.h"
#include "rules/engine/codecs/codec.h"
#include "rules/engine/definitions.h"
#include "rules/engine/functions.h"
#include "rules/engine/machine.h"

namespace causeway::rules {
namespace {

Value optional_string(const std::optional<std::string_view>& text) {
    return text ? Value::string(*text) : Value{};
}

Value unsigned_integer(std::uint64_t value) {
    return Value::integer(static_cast<std::int64_t>(value & 0x7FFF'FFFF'FFFF'FFFFU));
}

Value optional_boolean(const std::optional<bool>& value) {
    return value ? Value::boolean(*value) : Value{};
}

// What the message of an event has; of an event without one it is undefined.
bool lacks(const Machine& machine, Field field) {
    if (machine.message().event == nullptr || machine.message().event->has_message) {
        return false;
    }
    return field == Field::kDup || field == Field::kRetain ||
           (machine.message().topic.empty() && (field == Field::kTopic || field == Field::kQos));
}

Value scalar_field(Machine& machine, Field field) {
    const MessageView& m = machine.message();
    if (lacks(machine, field)) {
        return {};
    }
    switch (field) {
        case Field::kId:
            return Value::string(m.id);
        case Field::kClientid:
            return Value::string(m.clientid);
        case Field::kUsername:
            return optional_string(m.username);
        case Field::kProduct:
            return optional_string(m.registry.product);
        case Field::kDevice:
            return optional_string(m.registry.device);
        case Field::kTopic:
            return Value::string(m.topic);
        case Field::kQos:
            return Value::integer(m.qos);
        case Field::kRetain:
            return Value::boolean(m.retain);
        case Field::kDup:
            return Value::boolean(m.dup);
        case Field::kTimestamp:
            return unsigned_integer(m.timestamp_ms);
        case Field::kReceivedAt:
            return unsigned_integer(m.received_at_ms);
        case Field::kPeerhost:
            return optional_string(m.peerhost);
        case Field::kNode:
            return Value::string(m.node);
        case Field::kContentType:
            return optional_string(m.properties.content_type);
        case Field::kResponseTopic:
            return optional_string(m.properties.response_topic);
        case Field::kCorrelationData:
            return m.properties.correlation_data ? Value::bytes(*m.properties.correlation_data)
                                                 : Value{};
        case Field::kMessageExpiry:
            return m.properties.message_expiry_s ? Value::integer(*m.properties.message_expiry_s)
                                                 : Value{};
        case Field::kSessionEpoch:
            return unsigned_integer(m.session_epoch);
        default:
            break;
    }
    return {};
}

// Such an event has the product and the name of its client, which need not be the publisher.
bool is_client_event(const MessageView& message) {
    return message.event != nullptr && message.event->kind != EventKind::kRuleFailed;
}

Value registry(Machine& machine, Field field, std::span<const sql::Segment> path) {
    if (path[0].name == "name") {
        return walk(scalar_field(machine, field), path.subspan(1));
    }
    std::string_view tags = machine.message().registry.tags;
    const std::string_view gateway = take_gateway(tags);
    if (path[0].name == "gateway" && !gateway.empty()) {
        return walk(Value::string(gateway), path.subspan(1));
    }
    if (field != Field::kDevice || path[0].name != "tags" || !machine.message().registry.device ||
        is_client_event(machine.message())) {
        return {};
    }
    constexpr std::size_t kTagsMax = 50;
    std::size_t count = 0;
    for (ByteReader in(tags); !in.at_end() && count < kTagsMax; ++count) {
        static_cast<void>(in.string());
        static_cast<void>(in.string());
    }
    auto* members = machine.arena().make<Member>(count + 1);  // never of size 0
    if (members == nullptr) {
        return out_of_memory(machine);
    }
    ByteReader in(tags);
    for (Member& member : std::span(members, count)) {
        member.key = in.string();
        member.value = Value::string(in.string());
    }
    return walk(Value::object({members, count}), path.subspan(1));
}

// What a rule has republished is no longer in the device's format.
const Codec* decoder(const Machine& machine) {
    const MessageView& message = machine.message();
    return message.registry.product && message.republished.hops == 0 && !is_client_event(message) &&
                   machine.definitions() != nullptr
               ? machine.definitions()->decoder_of(*message.registry.product)
               : nullptr;
}

bool is_unread_payload(const Machine& machine, const Value& value) {
    if (!value.is(Type::kBytes)) {
        return false;
    }
    const std::string_view payload = machine.message().payload;
    return value.text().data() == payload.data() && value.text().size() == payload.size() &&
           decoder(machine) == nullptr;
}

Value user_properties(Machine& machine, std::span<const sql::Segment> path) {
    const auto given = machine.message().properties.user;
    if (!machine.charge(given.size())) {
        return {};
    }
    if (path.size() == 1 && path[0].kind == sql::Segment::Kind::kName) {
        for (std::size_t i = given.size(); i-- > 0;) {
            if (given[i].name == path[0].name) {
                return Value::string(given[i].value);
            }
        }
        return {};
    }
    // A name may be given more than once; the last one counts.
    auto* members = machine.arena().make<Member>(given.size());
    if (members == nullptr || !machine.charge(given.size() * given.size() / 16)) {
        return machine.fail(FailReason::kBudget, "the evaluation took too much memory");
    }
    std::size_t count = 0;
    for (const UserProperty& property : given) {
        Member* const end = members + count;
        Member* const at = std::find_if(
            members, end, [&](const Member& member) { return member.key == property.name; });
        *at = Member{property.name, Value::string(property.value)};
        count += at == end ? 1 : 0;
    }
    return walk(Value::object({members, count}), path);
}

Value event_field(Machine& machine, Field field, std::span<const sql::Segment> path) {
    const EventView& event = *machine.message().event;
    switch (field) {
        case Field::kEvent:
            return Value::string(causeway::name(event.kind));
        case Field::kReason:
            return optional_string(event.reason);
        case Field::kCause:
            return optional_string(event.cause);
        case Field::kFromClientid:
            return optional_string(event.from_clientid);
        case Field::kSessionPresent:
            return optional_boolean(event.session_present);
        case Field::kCleanStart:
            return optional_boolean(event.clean_start);
        case Field::kSessionExpiry:
            return event.session_expiry_s ? Value::integer(*event.session_expiry_s) : Value{};
        case Field::kQueue:
            return optional_string(event.queue);
        case Field::kSink:
            return optional_string(event.sink);
        case Field::kDeadLetter:
            return optional_string(event.dead_letter);
        case Field::kKey:
            return optional_string(event.key);
        case Field::kRule:
            return optional_string(event.rule);
        case Field::kFailures:
            return event.failures ? walk(machine.failures(*event.failures), path) : Value{};
        default:
            return {};
    }
}

}  // namespace

Value Machine::field(Field field, std::span<const sql::Segment> path) {
    if (field == Field::kPayload) {
        return payload(path);
    }
    if (field == Field::kUserProperties) {
        return user_properties(*this, path);
    }
    if (of_events(field)) {
        return message_->event == nullptr ? Value{} : event_field(*this, field, path);
    }
    return path.empty() ? scalar_field(*this, field) : registry(*this, field, path);
}

Value Machine::raw_payload() {
    const std::string_view bytes = message_->payload;
    if ((message_->event != nullptr && !message_->event->has_message) ||
        !charge(1 + bytes.size() / 8192)) {
        return {};
    }
    return valid_utf8(bytes) ? Value::string(bytes) : Value::bytes(bytes);
}

Value Machine::payload_text(PayloadAs as) {
    const std::string_view text = without_mark(message_->payload);
    const std::size_t first = text.find_first_not_of(" \t\r\n");
    const char begin = first == std::string_view::npos ? ' ' : text[first];
    const bool keeps_string = as >= PayloadAs::kBytesUnlessString;
    const bool keeps_array =
        as == PayloadAs::kBytesUnlessArray || as == PayloadAs::kBytesUnlessStringOrArray;
    const bool parsed =
        (keeps_string && (begin == '"' || begin == 'n')) || (keeps_array && begin == '[');
    if (decoder(*this) != nullptr) {
        return raw_payload();
    }
    if (parsed || (keeps_string && !document_.is_json())) {
        return payload({});
    }
    return raw_payload();
}

Value Machine::payload(std::span<const sql::Segment> path) {
    if (!charge(1 + message_->payload.size() / 8192)) {
        return {};
    }
    if (message_->event != nullptr && !message_->event->has_message) {
        return {};
    }
    if (const Codec* codec = decoder(*this)) {
        if (!decoded_) {
            const Value whole = codec->decode(*this, message_->payload, {});
            decoded_ = failed_ ? std::nullopt : std::optional(whole);
        }
        return walk(decoded_.value_or(Value{}), path);
    }
    if (!document_.is_json()) {
        if (path.empty()) {
            return Value::bytes(message_->payload);
        }
        saw_no_json_ = true;
        return document_.flaw().empty() ? Value{} : fail(FailReason::kType, document_.flaw());
    }
    bool too_deep = false;
    const auto value = document_.at(path, arena_, too_deep);
    if (value) {
        return *value;
    }
    if (too_deep) {
        return path.empty() ? Value::bytes(message_->payload)
                            : fail(FailReason::kType, "the value is nested too deeply");
    }
    return fail(FailReason::kBudget, "the evaluation took too much memory");
}

Value walk(Machine& machine, Value value, std::span<const sql::Segment> path) {
    for (; !path.empty(); path = path.subspan(1)) {
        if (is_unread_payload(machine, value)) {
            return machine.field(Field::kPayload, path);
        }
        value = walk(value, path.first(1));
    }
    return value;
}

bool fail_if_flawed(Machine& machine, const Value& value) {
    Document& document = machine.document();
    if (!is_unread_payload(machine, value) || document.is_json() || document.flaw().empty()) {
        return false;
    }
    machine.fail(FailReason::kType, document.flaw());
    return true;
}

Value Machine::failures(std::span<const Failure> all) {
    Value* items = arena_.make<Value>(all.size());
    for (std::size_t i = 0; items != nullptr && i < all.size(); ++i) {
        Member* members = arena_.make<Member>(3);
        if (members == nullptr) {
            return fail(FailReason::kBudget, "the evaluation took too much memory");
        }
        members[0] = {"action", new_string(all[i].action)};
        members[1] = {"resource", new_string(all[i].resource)};
        members[2] = {"error", new_string(all[i].error)};
        items[i] = Value::object({members, 3});
    }
    return items == nullptr ? fail(FailReason::kBudget, "the evaluation took too much memory")
                            : Value::array({items, all.size()});
}

}  // namespace causeway::rules
