// The names of other products: their events, the fields of messages, and members of the payload.
#include <algorithm>
#include <utility>

#include "rules/convert/rewriter.h"
#include "rules/sql/printer.h"

namespace causeway::rules {
namespace {

// A path of EMQX up to where it goes on as ours does.
struct EmqxField {
    std::string_view theirs;
    std::string_view ours;
    StaticType type;
    std::string_view difference{};
};

constexpr EmqxField kEmqxFields[] = {
    {"publish_received_at", "received_at", StaticType::kNumber},
    {"connected_at", "timestamp()", StaticType::kNumber},
    {"disconnected_at", "timestamp()", StaticType::kNumber},
    {"expiry_interval", "session_expiry", StaticType::kNumber},
    {"client_id", "clientid()", StaticType::kText},
    {"reason_code", "reason", StaticType::kText, "reason is only success or quota_exceeded"},
    {"peername", "peerhost()", StaticType::kText, "peername is the address without its port"},
    {"flags.retain", "retain()", StaticType::kBoolean},
    {"flags.dup", "dup()", StaticType::kBoolean, "dup is always false"},
    {"flags", "flags()", StaticType::kObject},
    {"client_attrs", "device.tags", StaticType::kObject,
     "client_attrs are the tags of a registered device"},
    {"pub_props['User-Property']", "user_properties", StaticType::kObject},
    {"pub_props['Content-Type']", "content_type", StaticType::kText},
    {"pub_props['Response-Topic']", "response_topic", StaticType::kText},
    {"pub_props['Correlation-Data']", "correlation_data", StaticType::kText},
    {"pub_props['Message-Expiry-Interval']", "message_expiry", StaticType::kNumber},
    {"pub_props", "{'User-Property': user_properties}", StaticType::kObject,
     "pub_props holds only the user properties"},
};

// Those that have the same name and meaning.
constexpr std::string_view kSharedFields[] = {"id",     "clientid",      "username",   "topic",
                                              "qos",    "timestamp",     "peerhost",   "node",
                                              "retain", "from_clientid", "clean_start"};

// "client.connected"
std::string emqx_event_name(EventKind kind) {
    std::string text(name(kind).substr(std::string_view("$events/").size()));
    std::replace(text.begin(), text.end(), '/', '.');
    return text;
}

}  // namespace

std::optional<EventKind> event_of(std::string_view source) {
    constexpr std::pair<std::string_view, EventKind> kBeginnings[] = {
        {"$aws/events/presence/connected/", EventKind::kClientConnected},
        {"$aws/events/presence/disconnected/", EventKind::kClientDisconnected},
        {"$aws/events/subscriptions/subscribed/", EventKind::kSessionSubscribed},
        {"$aws/events/subscriptions/unsubscribed/", EventKind::kSessionUnsubscribed},
        {"$events/delivery_dropped", EventKind::kMessageDropped},
        {"$events/message/delivery_dropped", EventKind::kMessageDropped},
        {"$events/sys/alarm_activated", EventKind::kAlarmRaised},
        {"$events/sys/alarm_deactivated", EventKind::kAlarmCleared}};
    for (const auto& [beginning, kind] : kBeginnings) {
        if (source.starts_with(beginning)) {
            return kind;
        }
    }
    for (std::size_t i = 0; i < kEventNames.size(); ++i) {
        const auto kind = static_cast<EventKind>(i);
        std::string older(name(kind));
        older[older.rfind('/')] = '_';
        if (source == name(kind) || source == older || source == emqx_event_name(kind)) {
            return kind;
        }
    }
    return std::nullopt;
}

const Rewriter::Alias* Rewriter::alias_of(const sql::Expr& expr) const {
    const auto found = std::find_if(aliases_.rbegin(), aliases_.rend(), [&](const Alias& alias) {
        return alias.name[0] == expr.text && alias.name.size() - 1 <= expr.segments.size() &&
               std::equal(alias.name.begin() + 1, alias.name.end(), expr.segments.begin(),
                          [](const auto& part, const auto& step) { return part == step.name; });
    });
    return found == aliases_.rend() ? nullptr : &*found;
}

Sql Rewriter::emqx_name(const sql::Expr& expr) {
    const std::string path = steps(expr.segments);
    if (const Alias* alias = alias_of(expr)) {
        const bool whole = alias->name.size() - 1 == expr.segments.size();
        return {sql::print_name(expr.text) + path, whole ? alias->value.type : StaticType::kAny,
                whole && alias->value.whole_payload};
    }
    if (const auto found = substitutes_.find(expr.text); found != substitutes_.end()) {
        const Sql& value = found->second;
        return path.empty() ? value : Sql{(value.whole_payload ? payload() : value.text) + path};
    }
    if (expr.text == "payload") {
        return path.empty() ? Sql{"raw_payload()", StaticType::kText, true} : Sql{"payload" + path};
    }
    if (auto field = emqx_field(expr)) {
        return *field;
    }
    if (expr.quoted && path.empty()) {
        notes_.check("\"" + expr.text + "\" is taken for text; EMQX itself reads a name there, " +
                     "which is undefined");
        return {sql::print_string(expr.text), StaticType::kText};
    }
    return {"NULL", StaticType::kAny, false, true};
}

std::optional<Sql> Rewriter::emqx_field(const sql::Expr& expr) {
    const std::string whole = expr.text + steps(expr.segments);
    if (std::count(std::begin(kSharedFields), std::end(kSharedFields), whole) != 0) {
        return Sql{whole, type_of(*find_field(whole))};
    }
    if (whole == "event") {
        return emqx_event();
    }
    if (whole == "reason" && reads_events()) {
        return emqx_reason();
    }
    for (const EmqxField& field : kEmqxFields) {
        const std::string rest = whole.substr(std::min(field.theirs.size(), whole.size()));
        const bool goes_on = field.type == StaticType::kObject && field.theirs != "pub_props" &&
                             rest.find_first_of(".[") == 0;
        if (whole.starts_with(field.theirs) && (rest.empty() || goes_on)) {
            notes_.changed(std::string(field.theirs) + " is " + std::string(field.ours));
            if (!field.difference.empty()) {
                notes_.check(std::string(field.difference));
            }
            return Sql{std::string(field.ours) + rest,
                       rest.empty() ? field.type : StaticType::kText};
        }
    }
    return std::nullopt;
}

Sql Rewriter::emqx_event() {
    notes_.changed("event keeps EMQX's words, such as 'client.connected'");
    if (events_.empty()) {
        return {"'message.publish'", StaticType::kText};
    }
    std::string text = "(CASE event";
    for (const EventKind kind : events_) {
        text += " WHEN '" + std::string(name(kind)) + "' THEN '" + emqx_event_name(kind) + "'";
    }
    const bool messages = events_.size() < query_.sources.size();
    return {text + (messages ? " ELSE 'message.publish' END)" : " END)"), StaticType::kText};
}

Sql Rewriter::emqx_reason() {
    const auto reads = [&](EventKind kind) {
        return std::count(events_.begin(), events_.end(), kind) != 0;
    };
    std::string cases;
    if (reads(EventKind::kClientDisconnected)) {
        notes_.check(
            "reason keeps EMQX's words, but kicked, keepalive_timeout and the like are all "
            "tcp_closed, and discarded is takenover");
        cases =
            " WHEN 'with_will' THEN 'normal' WHEN 'lost' THEN 'tcp_closed' WHEN 'taken_over' THEN "
            "'takenover' WHEN 'gateway_lost' THEN 'internal_error'";
    }
    if (reads(EventKind::kMessageDropped)) {
        notes_.check("one event stands for both message/dropped and message/delivery_dropped");
        cases += " WHEN 'inbox_full' THEN 'queue_full'";
    }
    return {cases.empty() ? "reason" : "(CASE reason" + cases + " ELSE reason END)",
            StaticType::kText};
}

Sql Rewriter::aws_event_field(const sql::Expr& expr) {
    constexpr std::pair<std::string_view, std::string_view> kFields[] = {
        {"clientId", "clientid()"},
        {"timestamp", "timestamp()"},
        {"ipAddress", "peerhost()"},
        {"versionNumber", "session_epoch"},
        {"principalIdentifier", "username()"},
        {"eventType", "last(split(event, '/'))"},
        {"topics", "[topic()]"},
        {"clientInitiatedDisconnect", "(reason IN ('normal', 'with_will'))"},
        {"disconnectReason",
         "(CASE reason WHEN 'lost' THEN 'CONNECTION_LOST' WHEN 'taken_over' THEN "
         "'DUPLICATE_CLIENTID' WHEN 'gateway_lost' THEN 'SERVER_ERROR' ELSE "
         "'CLIENT_INITIATED_DISCONNECT' END)"}};
    const auto all_have = [&](Field field) {
        return std::all_of(events_.begin(), events_.end(),
                           [&](EventKind kind) { return event_has(kind, field); });
    };
    std::string members;
    for (const auto& [theirs, ours] : kFields) {
        if (theirs == expr.text) {
            return {std::string(ours) + steps(expr.segments)};
        }
        const bool of_reason = ours.find("reason") != std::string_view::npos;
        if ((!of_reason || all_have(Field::kReason)) &&
            (theirs != "topics" || all_have(Field::kTopic))) {
            members.append(members.empty() ? "" : ", ").append(sql::print_string(theirs));
            members.append(": ").append(ours);
        }
    }
    return {"{" + members + "}", StaticType::kObject, false, expr.text != "*"};
}

// In AWS IoT, Tencent and Aliyun every name is a member of the payload, and no alias can be read.
Sql Rewriter::cloud_name(const sql::Expr& expr) {
    std::vector<sql::Segment> path = expr.segments;
    std::size_t element = elements_.size();
    while (element > 0 && !elements_[element - 1].empty() && elements_[element - 1] != expr.text) {
        --element;
    }
    if (expr.text != "*" && (element == 0 || elements_[element - 1].empty())) {
        path.insert(path.begin(), {sql::Segment::Kind::kName, expr.text});
    }
    if (element != 0) {
        return {"e" + std::to_string(element) + steps(path)};
    }
    if (reads_events()) {
        return aws_event_field(expr);
    }
    notes_.changed("a member of the payload is written payload.NAME");
    return {payload() + steps(path), StaticType::kAny, path.empty()};
}

}  // namespace causeway::rules
