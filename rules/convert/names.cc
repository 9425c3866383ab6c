// The names of other products: their events, the fields of messages, and members of the payload.
#include <algorithm>
#include <utility>

#include "rules/convert/rewriter.h"
#include "rules/sql/printer.h"

namespace causeway::rules {
namespace {

constexpr EventMask kInAll = ~EventMask{0};
constexpr EventMask kInClients = ~(kAlarmEvents | kShadowEvents);
constexpr EventMask kInConnected = mask_of(EventKind::kClientConnected);
constexpr EventMask kInConnack = mask_of(EventKind::kClientConnack);
constexpr EventMask kInConnects = kInConnected | kInConnack;
constexpr EventMask kInDisconnected = mask_of(EventKind::kClientDisconnected);
constexpr EventMask kInDropped = mask_of(EventKind::kMessageDropped);
constexpr EventMask kInSessions =
    mask_of(EventKind::kSessionSubscribed) | mask_of(EventKind::kSessionUnsubscribed);
constexpr EventMask kInDeliveries =
    mask_of(EventKind::kMessageDelivered) | mask_of(EventKind::kMessageAcked) | kInDropped;
constexpr EventMask kInMessages = kPlainMessage | kInDeliveries;
constexpr EventMask kInTopics = kInMessages | kInSessions;

// A path of EMQX up to where it goes on as ours does.
// NOLINTNEXTLINE(clang-analyzer-optin.performance.Padding): rows may leave out the last two
struct EmqxField {
    std::string_view theirs;
    std::string_view ours;
    StaticType type;
    EventMask there;  // the sources that have it in EMQX
    EventMask here;   // and those for which `ours` is defined, unless it is then something else
    std::string_view difference{};
    Note::Kind note = Note::Kind::kCheck;
};

constexpr EmqxField kEmqxFields[] = {
    {"timestamp", "timestamp", StaticType::kNumber, kInAll, kInAll},
    {"node", "node", StaticType::kText, kInAll, kInAll},
    {"id", "id", StaticType::kText, kInMessages, ~kInDeliveries},
    {"clientid", "clientid", StaticType::kText, kInClients, kInClients},
    {"client_id", "clientid()", StaticType::kText, kInClients, kInClients},
    {"username", "username", StaticType::kText, kInClients, kInClients},
    {"peerhost", "peerhost", StaticType::kText, kInTopics, kInClients},
    {"peername", "peerhost()", StaticType::kText, kInClients, kInClients,
     "peername is the address without its port", Note::Kind::kDiffers},
    {"topic", "topic", StaticType::kText, kInTopics, kInTopics | kAlarmEvents},
    {"qos", "qos", StaticType::kNumber, kInTopics, kInTopics | kAlarmEvents},
    {"retain", "retain", StaticType::kBoolean, 0, kInMessages},
    {"from_clientid", "from_clientid", StaticType::kText, kInDeliveries, kInDeliveries},
    {"clean_start", "clean_start", StaticType::kBoolean, kInConnects, kInConnects},
    {"expiry_interval", "session_expiry", StaticType::kNumber, kInConnects,
     kInConnects | kInDisconnected},
    {"publish_received_at", "received_at", StaticType::kNumber, kInMessages, ~kInDeliveries},
    {"reason_code", "reason", StaticType::kText, kInConnack,
     kInConnack | kInDisconnected | kInDropped, "reason is only success or quota_exceeded"},
    {"flags.retain", "retain()", StaticType::kBoolean, kInMessages, kInMessages},
    {"flags.dup", "dup()", StaticType::kBoolean, kInMessages, kInMessages, "dup is always false"},
    {"flags", "flags()", StaticType::kObject, kInMessages, kInAll},
    {"client_attrs", "device.tags", StaticType::kObject, kInClients, kPlainMessage,
     "client_attrs are the tags of a registered device"},
    {"pub_props['User-Property']", "user_properties", StaticType::kObject, kInMessages,
     kInMessages},
    {"pub_props['Content-Type']", "content_type", StaticType::kText, kInMessages, kInMessages},
    {"pub_props['Response-Topic']", "response_topic", StaticType::kText, kInMessages, kInMessages},
    {"pub_props['Correlation-Data']", "correlation_data", StaticType::kText, kInMessages,
     kInMessages},
    {"pub_props['Message-Expiry-Interval']", "message_expiry", StaticType::kNumber, kInMessages,
     kPlainMessage},
    {"pub_props", "{'User-Property': user_properties}", StaticType::kObject, kInMessages,
     kInMessages, "pub_props holds only the user properties", Note::Kind::kDiffers},
};

// "client.connected"
std::string emqx_event_name(EventKind kind) {
    if ((mask_of(kind) & kAlarmEvents) != 0) {
        return kind == EventKind::kAlarmRaised ? "alarm.activated" : "alarm.deactivated";
    }
    std::string text(name(kind).substr(std::string_view("$events/").size()));
    std::replace(text.begin(), text.end(), '/', '.');
    return text;
}

// The row for a path of EMQX, or null.
const EmqxField* emqx_field_of(const std::string& path) {
    for (const EmqxField& field : kEmqxFields) {
        const std::string rest = path.substr(std::min(field.theirs.size(), path.size()));
        const bool goes_on = field.type == StaticType::kObject && field.theirs != "pub_props" &&
                             rest.find_first_of(".[") == 0;
        if (path.starts_with(field.theirs) && (rest.empty() || goes_on)) {
            return &field;
        }
    }
    return nullptr;
}

// EMQX reads a text as JSON where a path goes into it.
Sql with_path(const std::string& name, const Sql& value, const std::string& path) {
    const bool text = value.type == StaticType::kText && !value.whole_payload;
    return {(text ? "json_decode(" + name + ")" : name) + path};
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
        if (alias->value.type == StaticType::kAny && emqx_field_of(expr.text) != nullptr) {
            notes_.check("if the item " + expr.text + " is missing, later items get the field of " +
                         "that name only in EMQX");
        }
        if (!whole && alias->name.size() == 1) {
            return with_path(sql::print_name(expr.text), alias->value, path);
        }
        return {sql::print_name(expr.text) + path, whole ? alias->value.type : StaticType::kAny,
                whole && alias->value.whole_payload};
    }
    if (const auto found = substitutes_.find(expr.text); found != substitutes_.end()) {
        const Sql& value = found->second;
        return path.empty() ? value
                            : with_path(value.whole_payload ? payload() : value.text, value, path);
    }
    if (expr.text == "payload") {
        return path.empty() ? Sql{"raw_payload()", StaticType::kText, true} : Sql{"payload" + path};
    }
    if (auto field = emqx_field(expr)) {
        return *field;
    }
    if (expr.quoted && path.empty()) {
        notes_.differs("\"" + expr.text + "\" is taken for text; EMQX itself reads a name there, " +
                       "which is undefined");
        return {sql::print_string(expr.text), StaticType::kText};
    }
    return {"NULL", StaticType::kAny, false, true};
}

std::optional<Sql> Rewriter::emqx_field(const sql::Expr& expr) {
    const std::string whole = expr.text + steps(expr.segments);
    if (whole == "connected_at") {
        return emqx_moment(whole, kInConnects | kInDisconnected, kInConnects);
    }
    if (whole == "disconnected_at") {
        return emqx_moment(whole, kInDisconnected, kInDisconnected);
    }
    if (whole == "event") {
        return emqx_event();
    }
    if (whole == "reason" && reads_events()) {
        return emqx_reason();
    }
    const EmqxField* field = emqx_field_of(whole);
    if (field == nullptr || ((sources_ & field->there) != 0 && (sources_ & field->here) == 0)) {
        return std::nullopt;
    }
    const std::string theirs(field->theirs);
    const std::string ours(field->ours);
    if (ours != theirs) {
        notes_.changed(theirs + " is " + ours);
        sql::Expr root;
        root.text = ours.substr(0, ours.find('.'));
        if (alias_of(root) != nullptr) {
            notes_.differs("the item " + root.text + " hides the field for " + theirs +
                           ": give it another name");
        }
    }
    if ((sources_ & (field->there ^ field->here)) != 0) {
        notes_.differs("for one of the sources, only EMQX or only the hub has " + theirs);
    }
    if (!field->difference.empty()) {
        notes_.add(field->note, std::string(field->difference));
    }
    const std::string rest = whole.substr(theirs.size());
    return Sql{ours + rest, rest.empty() ? field->type : StaticType::kText};
}

// The hub knows only when the event at hand happened, which is that moment for the events `here`.
Sql Rewriter::emqx_moment(const std::string& field, EventMask there, EventMask here) {
    if ((sources_ & here) == 0) {
        return {"NULL", StaticType::kAny, false, true};
    }
    notes_.changed(field + " is the timestamp() of that event");
    if ((sources_ & there & ~here) != 0) {
        notes_.differs(field + " is undefined when a client disconnects");
    }
    if ((sources_ & ~here) == 0) {
        return {"timestamp()", StaticType::kNumber};
    }
    std::string words;  // EMQX's too, because an item may have given them to `event`
    for (const EventKind kind : events_) {
        if ((mask_of(kind) & here) != 0) {
            words.append(words.empty() ? "'" : ", '").append(name(kind));
            words.append("', '").append(emqx_event_name(kind)).append("'");
        }
    }
    return {"(CASE WHEN str(event) IN (" + words + ") THEN timestamp() END)", StaticType::kNumber};
}

Sql Rewriter::emqx_event() {
    notes_.changed("event keeps EMQX's words, such as 'client.connected'");
    if (events_.empty()) {
        return {"'message.publish'", StaticType::kText};
    }
    std::string text = "(CASE event";
    for (const sql::Source& source : query_.sources) {
        if (const auto kind = event_of(source.filter)) {
            const bool delivery = source.filter.ends_with("delivery_dropped");
            text += " WHEN '" + std::string(name(*kind)) + "' THEN '" +
                    (delivery ? "delivery.dropped" : emqx_event_name(*kind)) + "'";
        }
    }
    if (std::count(events_.begin(), events_.end(), EventKind::kMessageDropped) > 1) {
        notes_.differs("event does not tell message.dropped from delivery.dropped");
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
        for (const sql::Expr& node : query_.nodes) {
            if (node.kind == sql::ExprKind::kString &&
                (node.text == "kicked" || node.text == "keepalive_timeout" ||
                 node.text == "not_authorized" || node.text == "discarded")) {
                notes_.differs("reason is never " + node.text + " here");
            }
        }
        cases =
            " WHEN 'with_will' THEN 'normal' WHEN 'lost' THEN 'tcp_closed' WHEN 'taken_over' THEN "
            "'takenover' WHEN 'gateway_lost' THEN 'internal_error'";
    }
    if (reads(EventKind::kMessageDropped)) {
        cases += " WHEN 'inbox_full' THEN 'queue_full'";
    }
    return {cases.empty() ? "reason" : "(CASE reason" + cases + " ELSE reason END)",
            StaticType::kText};
}

Sql Rewriter::aws_event_field(const sql::Expr& expr) {
    // NOLINTNEXTLINE(clang-analyzer-optin.performance.Padding): rows may leave out the last two
    struct AwsField {
        std::string_view theirs;
        std::string_view ours;
        EventMask in;
        std::string_view difference{};
        Note::Kind note = Note::Kind::kCheck;
    };
    constexpr AwsField kFields[] = {
        {"clientId", "clientid()", kInAll},
        {"timestamp", "timestamp()", kInAll},
        {"ipAddress", "peerhost()", kInAll},
        {"versionNumber", "session_epoch", kInAll},
        {"principalIdentifier", "username()", kInAll, "principalIdentifier is the user name",
         Note::Kind::kDiffers},
        {"eventType", "last(split(event, '/'))", kInAll},
        {"topics", "[topic()]", kInSessions, "there is one event for each of the topics"},
        {"clientInitiatedDisconnect",
         "(CASE WHEN reason IS NOT UNDEFINED THEN reason IN ('normal', 'with_will') END)",
         kInDisconnected},
        {"disconnectReason",
         "(CASE reason WHEN 'lost' THEN 'CONNECTION_LOST' WHEN 'taken_over' THEN "
         "'DUPLICATE_CLIENTID' WHEN 'gateway_lost' THEN 'SERVER_ERROR' WHEN 'normal' THEN "
         "'CLIENT_INITIATED_DISCONNECT' WHEN 'with_will' THEN 'CLIENT_INITIATED_DISCONNECT' END)",
         kInDisconnected,
         "MQTT_KEEP_ALIVE_TIMEOUT, CLIENT_ERROR and the like are CONNECTION_LOST"}};
    std::string members;
    for (const AwsField& field : kFields) {
        if ((field.in & sources_) == 0) {
            continue;
        }
        if (field.theirs == expr.text) {
            if (!field.difference.empty()) {
                notes_.add(field.note, std::string(field.difference));
            }
            return {std::string(field.ours) + steps(expr.segments)};
        }
        members.append(members.empty() ? "" : ", ").append(sql::print_string(field.theirs));
        members.append(": ").append(field.ours);
    }
    return {"{" + members + "}" + steps(expr.segments), StaticType::kObject, false,
            expr.text != "*"};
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
