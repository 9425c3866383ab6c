#include "gateway/admin/sessions/view_json.h"

#include "core/base/digits.h"
#include "core/message/topic.h"

namespace causeway::sessions {
namespace {

using api::Json;

// Without the half character that a cut has left; as it is if that does not make it text.
std::string_view mended(std::string_view cut) {
    for (std::size_t less = 0; less < 4 && less < cut.size(); ++less) {
        if (const std::string_view text = cut.substr(0, cut.size() - less); valid_utf8(text)) {
            return text;
        }
    }
    return cut;
}

void put_short(Json& object, const std::string& key, std::string_view text) {
    if (text.size() > kShortBytesMax) {
        object[key] = mended(text.substr(0, kShortBytesMax));
        object[key + "_cut"] = true;
    } else if (!text.empty()) {
        object[key] = text;
    }
}

void put_unless_zero(Json& object, const char* key, std::uint64_t number) {
    if (number != 0) {
        object[key] = number;
    }
}

}  // namespace

Json ViewJson::named(const std::string& key, std::string_view text) const {
    Json json{{"handle", handles.show(text)}};
    put_short(json, key, text);
    return json;
}

Json ViewJson::row(const session_admin::SessionView& session) const {
    Json json = named("client_id", session.client_id);
    json["connected"] = session.connected;
    json["subscription_count"] = session.subscription_count;
    json["inbox_messages"] = session.inbox_messages;
    json["inbox_bytes"] = session.inbox_bytes;
    json["in_flight"] = session.in_flight;
    json["dropped"] = session.dropped;
    json["session_expiry_s"] = session.expiry_s;
    put_unless_zero(json, "expires_ms", session.expires_at);
    put_short(json, "device", session.device);
    return json;
}

Json ViewJson::whole(const session_admin::SessionView& session) const {
    Json json = row(session);
    json["client_id"] = session.client_id;
    json.erase("client_id_cut");
    json["receive_maximum"] = session.receive_maximum;
    json["incoming_qos2"] = session.incoming;
    json["subscriptions"] = Json::array();
    for (const session_admin::SubscriptionView& one : session.subscriptions) {
        Json& shown = json["subscriptions"].emplace_back(named("filter", one.filter));
        shown["qos"] = one.qos;
        shown["no_local"] = one.no_local;
        shown["retain_as_published"] = one.retain_as_published;
        put_unless_zero(shown, "identifier", one.identifier);
    }
    json["inbox"] = Json::array();
    for (const session_admin::MessageView& one : session.inbox) {
        Json& shown = json["inbox"].emplace_back(message(one));
        shown["number"] = one.n;
        shown["state"] = one.received ? "received" : one.in_flight ? "in_flight" : "waiting";
        put_unless_zero(shown, "packet_id", one.in_flight ? packet_id_of(one.n) : 0);
    }
    if (session.will) {
        json["will"] = message(*session.will);
        json["will"]["delay_s"] = session.will_delay_s;
        put_unless_zero(json["will"], "due_ms", session.will_at);
    }
    return json;
}

Json ViewJson::subscribers(const session_admin::View& view) const {
    Json all = Json::array();
    for (const session_admin::SessionView& session : view.sessions) {
        const Json client = named("client_id", session.client_id);
        for (const session_admin::SubscriptionView& one : session.subscriptions) {
            Json& shown = all.emplace_back(client);
            shown["connected"] = session.connected;
            shown["qos"] = one.qos;
            put_short(shown, "filter", one.filter);
            if (const auto shared = parse_shared_filter(one.filter)) {
                put_short(shown, "group", shared->group);
            }
        }
    }
    return all;
}

Json ViewJson::message(const session_admin::MessageView& view) const {
    Json json{{"qos", view.qos}, {"retain", view.retain}, {"payload_bytes", view.payload_bytes}};
    put_short(json, "topic", view.topic);
    put_short(json, "publisher", view.publisher);
    put_unless_zero(json, "expires_ms", view.expires_at);
    if (payloads && !view.received) {
        std::string_view payload = view.payload;
        if (payload.size() < view.payload_bytes) {
            payload = mended(payload);
            json["payload_cut"] = true;
        }
        const bool text = valid_utf8(payload);
        json["payload"] = text ? std::string(payload) : to_base64(payload);
        json["encoding"] = text ? "utf8" : "base64";
    }
    return json;
}

}  // namespace causeway::sessions
