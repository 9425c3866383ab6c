#include "gateway/access/history/cause.h"

#include <iterator>
#include <utility>

#include "core/base/one_line.h"
#include "gateway/access/auth/explain.h"
#include "gateway/access/history/unbound.h"

namespace causeway::history {
namespace {

struct Words {
    Cause cause;
    std::string_view name;
    std::string_view reason;
    std::string_view remedy;
};

constexpr Words kWords[] = {
    {Cause::kUnknown, "unknown", "the node gives a reason that this version does not know", ""},
    {Cause::kNoCredentials, "no_credentials", "it showed no credentials that its listener takes",
     "give it credentials of a scheme in listeners[].auth"},
    {Cause::kMethod, "method", "its listener does not offer its authentication method",
     "use SCRAM-SHA-256, and add scram to listeners[].auth"},
    {Cause::kBadCredentials, "bad_credentials",
     "its password, secret, certificate or token is wrong",
     "check what it sends, or make new credentials with `causeway device rotate`"},
    {Cause::kExpired, "expired", "its credentials have expired",
     "check its clock, or give it a new token, secret or certificate"},
    {Cause::kUnknownDevice, "unknown_device", "the device that it names is not registered",
     "check the name, or run `causeway device add`"},
    {Cause::kDisabled, "disabled", "the device or its product is disabled",
     "run `causeway device enable` or `causeway product enable`"},
    {Cause::kSchemeNotAllowed, "scheme_not_allowed",
     "its product does not allow this way to log in", "add the scheme to `auth` of the product"},
    {Cause::kClientId, "client_id", "it may not use this client id",
     "let a device log in as itself, with PRODUCT/NAME as its client id, and give other clients "
     "ids that begin with no product's name"},
    {Cause::kNotBound, "not_bound", "a value for its permissions is missing or holds a wildcard",
     "check the client id, user name and certificate name that its permissions use"},
    {Cause::kBanned, "banned", "it is banned", "see `causeway ban list` and `causeway ban remove`"},
    {Cause::kStruckOut, "struck_out", "too many logins failed from its address",
     "fix the login that fails, and wait for auth.failure_out_s"},
    {Cause::kFlapping, "flapping", "it connects more often than auth.flapping_max allows",
     "find out why it reconnects, and wait for auth.flapping_out_s"},
    {Cause::kProductFull, "product_full", "its product has as many connections as it may",
     "raise limits.connections_max of the product, or its quota"},
    {Cause::kDeviceFull, "device_full",
     "its device has too many connections under other client ids",
     "give the device a fixed client id"},
    {Cause::kNodeShare, "node_share",
     "the node is nearly full, and its product, or the clients without one, have most of the "
     "connections",
     "find out why they are so many, raise limits.connections_max or the limit of open files, or "
     "add a node"},
    {Cause::kBusy, "busy", "too many passwords waited to be checked",
     "let it try again, or raise auth.password_threads"},
    {Cause::kUnavailable, "unavailable", "the registry or the login service did not answer",
     "check `causeway cluster status` and auth.http_url"},
    {Cause::kNodeFull, "node_full", "the node has as many connections as it may",
     "raise limits.connections_max or the limit of open files, or add a node"},
    {Cause::kAddressRate, "address_rate", "its address connects too often",
     "let it wait between tries, or raise limits.address_rate_max"},
    {Cause::kProxyHeader, "proxy_header", "it sent no valid PROXY header",
     "connect through the load balancer, and have that send the header"},
    {Cause::kUnprovenAddress, "unproven_address",
     "its CoAP request needs proof of its address, and it has not returned the option Echo",
     "use DTLS or a client that knows Echo, or set the listener's prove_addresses to false"},
    {Cause::kTls, "tls", "TLS failed", "compare its TLS settings with those of the listener"},
    {Cause::kPsk, "psk", "the TLS handshake with its pre-shared key failed",
     "check its identity and its key"},
    {Cause::kWebsocket, "websocket",
     "its WebSocket upgrade or frames were not accepted, or ended before a CONNECT",
     "use WebSocket with the subprotocol mqtt, or another listener"},
    {Cause::kNotMqtt, "not_mqtt", "its first bytes were no valid CONNECT",
     "check that it uses TLS and WebSocket only if the listener does"},
    {Cause::kNoConnect, "no_connect", "it did not finish its login within limits.connect_timeout_s",
     "check its network, and that it uses TLS and WebSocket as the listener does"},
    {Cause::kGaveUp, "gave_up", "it closed the connection before its login was finished",
     "look in its own log for a timeout or a certificate that it does not trust"},
    {Cause::kVersion, "version", "it speaks an unknown version of MQTT",
     "set it to MQTT 3.1.1 or 5.0"},
    {Cause::kEmptyId, "empty_id", "its client id is empty", "give it a client id"},
    {Cause::kClientRate, "client_rate", "its client id connects too often",
     "let it wait between tries, or raise limits.client_rate_max"},
    {Cause::kCrowd, "crowd", "too many clients were connecting at once",
     "let it try again, or raise limits.connect_queue_max"},
    {Cause::kWillDenied, "will_denied", "it may not publish to the topic of its will",
     "change the will, or allow the topic in its permissions"},
    {Cause::kSessionsFull, "sessions_full",
     "the hub, or its product, has as many sessions as it may",
     "see causeway usage; end unused sessions, or raise the quota or limits.sessions_max"},
    {Cause::kPlainUserName, "plain_user_name",
     "its user name is not PRODUCT/NAME, and its listener names no product",
     "set listeners[].product to take plain user names, or let it log in as PRODUCT/NAME"},
    {Cause::kNoPassword, "no_password", "it sent a user name, but no password",
     "give it the password of that user"},
    {Cause::kServiceNotAsked, "service_not_asked",
     "its listener checked its password against the registry, and never asked the login service",
     "connect it to a listener that has http and not password in listeners[].auth"},
    {Cause::kForeignSession, "foreign_session",
     "the session of its client id belongs to another user or device",
     "give it an id of its own, or end that session with `causeway client end`"},
    {Cause::kUserFull, "user_full", "its user or device has as many sessions as it may",
     "give its clients fixed ids, end unused sessions, or raise limits.sessions_max of the "
     "product"},
    {Cause::kNoLeader, "no_leader", "the node got no answer from the leader of a set",
     "let it try again, and check `causeway cluster status`"},
    {Cause::kNodeLost, "node_lost", "its node crashed or was cut off while it was connected",
     "let it connect again, and check `causeway cluster status` and the log of that node"},
    {Cause::kGatewayLeft, "gateway_left", "the connection of its gateway device ended",
     "run `causeway client why` for that gateway"},
    {Cause::kOtherCampus, "other_campus", "this campus does not serve",
     "let it connect to the other one, which `causeway campus status` names"},
    {Cause::kDisconnect, "disconnect", "it said goodbye with DISCONNECT",
     "start it again if it should be connected"},
    {Cause::kClosed, "closed", "it closed the connection without DISCONNECT",
     "check whether it crashed, or a proxy closes idle connections"},
    {Cause::kBroken, "broken", "the connection was reset or broke off",
     "check the device and its network"},
    {Cause::kKeepAlive, "keep_alive", "it was silent for one and a half times its keep-alive",
     "check its power and its network, or give it a longer keep-alive"},
    {Cause::kPacketTimeout, "packet_timeout",
     "a packet was not complete within limits.packet_timeout_s",
     "check its network, or raise the limit"},
    {Cause::kTakenOver, "taken_over", "another connection with the same client id took over",
     "give each client an id of its own, unless it only reconnected"},
    {Cause::kProtocolError, "protocol_error", "it broke the MQTT protocol",
     "fix or update its software"},
    {Cause::kBadRequest, "bad_request", "its HTTP request was refused",
     "fix its software: the response says what is wrong"},
    {Cause::kPacketTooLarge, "packet_too_large", "it sent a packet that is too large",
     "send less at once, or raise limits.packet_bytes_max"},
    {Cause::kTakesTooLittle, "takes_too_little",
     "a message or an answer for it was larger than its Maximum Packet Size",
     "raise that setting of the client"},
    {Cause::kReceiveMaximum, "receive_maximum", "it had too many unanswered publishes",
     "have it keep to the Receive Maximum of CONNACK, or raise limits.receive_maximum"},
    {Cause::kTopicLimit, "topic_limit", "it used a topic that is too long or too deep",
     "shorten it, or raise limits.topic_bytes_max or limits.topic_levels_max"},
    {Cause::kTooManyItems, "too_many_items",
     "it sent a packet with more than 4,096 filters or properties",
     "let it spread them over several packets"},
    {Cause::kSubscriptionsFull, "subscriptions_full",
     "a subscription was refused, as its session has as many as it may, or too many were waiting "
     "for other sets",
     "raise limits.subscriptions_per_session_max, or use wildcards; if `causeway client show` "
     "counts fewer than that, and fewer than 64 queues, let it subscribe again"},
    {Cause::kGroupsFull, "groups_full",
     "a subscription was refused, as it has 64 queues or 256 shared subscriptions already",
     "spread them over several clients"},
    {Cause::kSubscribeTimeout, "subscribe_timeout",
     "a subscription was refused, as another set did not confirm it in time",
     "let it subscribe again, and check `causeway cluster status`"},
    {Cause::kRejected, "rejected", "a rule rejected its publish",
     "mend the device or the rule; `causeway queue list` shows where such messages are parked"},
    {Cause::kUnservedTopic, "unserved_topic",
     "it published to a topic of another platform, which the hub does not serve",
     "let a rule or a subscriber take the topic, or check its product's dialect"},
    {Cause::kQueueAtQos0, "queue_at_qos0",
     "it subscribed to a queue at QoS 0, which loses messages",
     "subscribe at QoS 1, or give the queue the setting allow_qos0"},
    {Cause::kQueueName, "queue_name", "it subscribed below $queue/ to what is no queue's name",
     "use $queue/NAME, with 1 to 128 of A-Z a-z 0-9 - _ . and no wildcard; $share/GROUP/FILTER "
     "shares a topic filter"},
    {Cause::kPublishDenied, "publish_denied", "it published to a topic that it may not use",
     "change the topic, or allow it in its permissions"},
    {Cause::kSubscribeDenied, "subscribe_denied", "it subscribed to topics that it may not read",
     "change the filter, or allow it in its permissions"},
    {Cause::kNotStored, "not_stored", "the hub was too full for what it sent",
     "see causeway usage for a limit or quota, and look for a full disk, queue or outbox"},
    {Cause::kNotReading, "not_reading", "it did not read what it was sent",
     "make it faster, subscribe to less, or raise limits.output_bytes_max"},
    {Cause::kNotAcknowledging, "not_acknowledging", "it did not acknowledge what it was sent",
     "make it faster, or give it a persistent session so that messages wait in its inbox"},
    {Cause::kNoMemory, "no_memory",
     "it was too slow to read or send while the node was short of memory for its clients",
     "make it faster, or raise limits.client_memory_bytes_max"},
    {Cause::kDistrusted, "distrusted",
     "its certificate or key was revoked, replaced or has expired", "give it a new one"},
    {Cause::kCredentialsChanged, "credentials_changed",
     "what it had logged in with is no longer accepted",
     "give it the present credentials of the device"},
    {Cause::kPermissionsChanged, "permissions_changed",
     "its new permissions do not fit its will, a shared subscription or its names",
     "see the change in `causeway audit search`"},
    {Cause::kKicked, "kicked", "an operator closed its connection",
     "it may connect again, and `causeway audit search` shows who did it"},
    {Cause::kRebalanced, "rebalanced", "an operator evened out the connections of the gateways",
     "let it connect again"},
    {Cause::kStopping, "stopping", "the node was stopping",
     "let it connect again, or to another node"},
};

constexpr bool each_cause_has_its_row() {
    for (std::size_t i = 0; i < std::size(kWords); ++i) {
        if (kWords[i].cause != static_cast<Cause>(i)) {
            return false;
        }
    }
    return std::size(kWords) == kCauses;
}
static_assert(each_cause_has_its_row());
static_assert(static_cast<std::size_t>(Cause::kUnavailable) + 1 == auth::kDenials);

// The statements of the specification that the codec and the session name by number alone.
constexpr std::pair<std::string_view, std::string_view> kStatements[] = {
    {"MQTT-1.5.4-1", "a text is not valid UTF-8"},
    {"MQTT-1.5.5-1", "a number is not in its shortest form"},
    {"§1.5.5", "a number has more than four bytes"},
    {"MQTT-2.1.3-1", "a packet has wrong flags"},
    {"MQTT-2.2.1-3", "a packet id is 0"},
    {"MQTT-3.1.2-3", "CONNECT has its reserved flag set"},
    {"MQTT-3.1.2-11", "Will QoS is set without a will"},
    {"MQTT-3.1.2-12", "the will has QoS 3"},
    {"MQTT-3.1.2-13", "Will Retain is set without a will"},
    {"MQTT-3.3.1-2", "DUP is set at QoS 0"},
    {"MQTT-3.3.1-4", "a publish has QoS 3"},
    {"MQTT-3.3.2-2", "the topic of a publish holds a wildcard"},
    {"MQTT-3.3.2-8", "a topic alias is 0"},
    {"MQTT-3.3.2-9", "a topic alias is above limits.topic_aliases_max"},
    {"MQTT-3.3.2-14", "a response topic holds a wildcard"},
    {"MQTT-3.3.4-6", "a publish has a subscription identifier"},
    {"MQTT-3.8.3-2", "SUBSCRIBE has no filter"},
    {"MQTT-3.8.3-4", "a shared subscription has No Local"},
    {"MQTT-3.8.3-5", "a subscription has reserved bits set"},
    {"§3.8.3.1", "a subscription has QoS 3 or Retain Handling 3"},
    {"MQTT-3.10.3-2", "UNSUBSCRIBE has no filter"},
    {"MQTT-3.15.2-1", "AUTH has no reason code"},
    {"MQTT-4.7.1-1", "a filter has a wildcard in a wrong place"},
    {"MQTT-4.7.3-1", "a topic is empty"},
    {"MQTT-4.8.2-1", "a shared subscription is not $share/GROUP/FILTER"},
    {"MQTT-4.12.0-7", "AUTH came although CONNECT named no method"},
    {"MQTT-4.12.1-1", "AUTH names another method than CONNECT"},
};

const Words& words_of(Cause cause) { return kWords[static_cast<std::size_t>(cause)]; }

}  // namespace

std::optional<Cause> cause_told_by(std::string_view why) {
    for (const auto& [words, cause] :
         {std::pair(auth::kWhyPlainUserName, Cause::kPlainUserName),
          std::pair(auth::kWhyNoPassword, Cause::kNoPassword),
          std::pair(auth::kWhyServiceNotAsked, Cause::kServiceNotAsked)}) {
        if (why == words) {
            return cause;
        }
    }
    return std::nullopt;
}

std::string_view name(Cause cause) { return words_of(cause).name; }

Cause cause_named(std::string_view word) {
    for (const Words& words : kWords) {
        if (words.name == word) {
            return words.cause;
        }
    }
    return Cause::kUnknown;
}

std::string reason(Cause cause, std::string_view detail) {
    std::string text(words_of(cause).reason);
    if (detail.empty()) {
        return text;
    }
    if (cause == Cause::kPermissionsChanged && detail.starts_with(kWasUnboundFrom)) {
        return one_line(detail);
    }
    if (cause == Cause::kTls) {  // OpenSSL's words have brackets of their own
        return text + ": " + one_line(detail);
    }
    text.append(" (").append(one_line(detail));
    for (const auto& [statement, meaning] : kStatements) {
        if (statement == detail) {
            text.append(": ").append(meaning);
        }
    }
    return text + ")";
}

std::string_view remedy(Cause cause, std::string_view detail) {
    if (cause == Cause::kTls && !auth::tls_remedy(detail).empty()) {
        return auth::tls_remedy(detail);
    }
    if (detail.starts_with(auth::kWhyNotPinned)) {
        return "check its client id, or add that fingerprint to the device's `certificates`";
    }
    if (detail == auth::kWhyNamedByClientId) {
        return "use the device's name or its key, PRODUCT/NAME, as the client id";
    }
    if (cause == Cause::kUnservedTopic && detail.starts_with("$aws/rules/")) {
        return "check that an enabled rule has the id that follows $aws/rules/";
    }
    if (cause == Cause::kUnservedTopic && detail.starts_with("$delayed/")) {
        return "the hub delays no publish; let a rule put the message into a queue with `delay_s`";
    }
    if (cause == Cause::kBadCredentials && !detail.empty()) {  // they are not the registry's
        return "check what it sends, and the service that issues or checks its credentials";
    }
    return words_of(cause).remedy;
}

}  // namespace causeway::history
