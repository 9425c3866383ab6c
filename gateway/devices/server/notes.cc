#include "gateway/devices/server/notes.h"

#include "core/io/clock.h"
#include "gateway/devices/server/connection.h"

namespace causeway::net {
namespace {

history::Client::Protocol spoken_by(Connection& connection, const history::Note& note) {
    using Protocol = history::Client::Protocol;
    const std::string& translated = connection.channel().listener().options.translated;
    if (!translated.empty()) {
        return translated == "coap" ? Protocol::kCoap : Protocol::kHttp;
    }
    // A session that has read a CONNECT has its client id, or has answered it with a code.
    const session::Session& session = connection.session();
    if (session.client_id().empty() && (note.code == 0 || note.cause == history::Cause::kVersion)) {
        return Protocol::kUnknown;
    }
    const mqtt::Version version = session.terms().version;
    return version == mqtt::Version::k5     ? Protocol::kMqtt5
           : version == mqtt::Version::k311 ? Protocol::kMqtt311
                                            : Protocol::kMqtt31;
}

history::Client::Login login_of_client(Connection& connection) {
    using Login = history::Client::Login;
    if (device_of(connection).empty()) {
        return Login::kNone;
    }
    const identity::Membership& membership = *connection.channel().membership();
    if (membership.scram != nullptr && !membership.scram->places.of_product) {
        return Login::kNone;  // it has not proven itself yet
    }
    return membership.proof.user ? Login::kUser : Login::kDevice;
}

// What a client of MQTT 5.0 is told of a denial.
mqtt::ReasonCode code_of(history::Cause cause) {
    using enum mqtt::ReasonCode;
    switch (cause) {
        case history::Cause::kNotStored:
        case history::Cause::kSubscriptionsFull:
        case history::Cause::kGroupsFull:
            return kQuotaExceeded;
        case history::Cause::kSubscribeTimeout:
            return kUnspecifiedError;
        case history::Cause::kRejected:
            return kPayloadFormatInvalid;
        case history::Cause::kTopicLimit:
            return kTopicNameInvalid;
        case history::Cause::kQueueName:
            return kTopicFilterInvalid;
        case history::Cause::kTakesTooLittle:
            return kPacketTooLarge;
        case history::Cause::kQueueAtQos0:
            return kImplementationSpecificError;
        default:
            return kNotAuthorized;
    }
}

}  // namespace

history::Note completed(history::Note note, Connection& connection) {
    const session::Session& session = connection.session();
    const transport::Listener& listener = connection.channel().listener();
    if (note.client_id.empty()) {
        note.client_id = session.client_id();
    }
    if (note.name.empty()) {
        note.name = device_of(connection);
    }
    // The id of a translated client is new with each connection, so nobody would find the note.
    if (!listener.options.translated.empty() && !note.name.empty()) {
        note.client_id = note.name;
        if (note.kind != history::Kind::kConnected && note.cause == history::Cause::kDisconnect) {
            note.kind = history::Kind::kDisconnected;  // also if its login was still in progress
            note.detail = "it had no more to send, as is usual in its protocol";
        }
    }
    note.client = {spoken_by(connection, note), listener.options.websocket,
                   login_of_client(connection)};
    note.address = session.host();
    note.listener = listener.name;
    note.epoch = session.epoch();
    note.time_ms = io::boot_ms();
    return note;
}

void note_report(const session::Effects& effects, Connection& connection, history::History& past,
                 SeenFeed& seen, identity::RefusalLog* log, MonoMs now) {
    const session::Effects::Report& report = effects.report;
    const bool ends = effects.end != session::End::kNone;
    history::Note end{.cause = report.cause,
                      .code = static_cast<std::uint8_t>(report.code),
                      .detail = report.detail};
    for (const session::Denied& denied : report.denials) {
        history::Note note{.cause = denied.cause,
                           .code = static_cast<std::uint8_t>(code_of(denied.cause)),
                           .detail = denied.topic,
                           .objection = denied.objection,
                           .matched = denied.matched};
        if (ends && denied.cause == report.cause) {
            end = note;
        } else {
            note.kind = history::Kind::kDenied;
            note = completed(note, connection);
            past.add(note, denied.count);
            seen.keep(connection, note, denied.count);
            // A client may ignore the code. An alarm tells of rejections and of a full hub.
            if (log != nullptr && denied.objection.kind == auth::Objection::Kind::kNone &&
                denied.cause != history::Cause::kRejected &&
                denied.cause != history::Cause::kNotStored) {
                log->limited(note.address, note.client_id, history::reason(note.cause, {}),
                             history::remedy(note.cause, {}), now);
            }
        }
    }
    if (ends) {
        connection.note_end(end);
    }
}

}  // namespace causeway::net
