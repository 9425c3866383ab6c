#include "gateway/devices/server/connection.h"

#include <memory>
#include <optional>
#include <utility>
#include <variant>

#include "core/base/check.h"
#include "gateway/access/identity/refusal_log.h"
#include "gateway/devices/device_http/requests.h"
#include "gateway/devices/server/client_memory.h"
#include "gateway/devices/server/device_scram.h"
#include "gateway/devices/server/enrolment_door.h"
#include "gateway/devices/server/notes.h"

namespace causeway::net {
namespace {

using history::Cause;

constexpr std::string_view kSubprotocols[] = {"mqtt", "mqttv3.1"};  // the second: MQTT 3.1's
// Beside limits.connect_timeout_s. A round trip of a mobile network for small devices can take 10
// s.
MonoMs patience_of(const transport::ListenerOptions& listener) {
    return listener.datagrams && listener.tls != nullptr ? 50'000 : 0;
}

session::LoginGrant admission_of(identity::Grant grant, identity::Authenticator& authenticator) {
    session::LoginGrant admission;
    admission.access = std::move(grant.access);
    admission.client_id = std::move(grant.client_id);
    if (grant.scram != nullptr) {
        admission.enhanced_auth_methods = std::make_unique<DeviceScram>(authenticator, std::move(*grant.scram));
    }
    admission.publish_rate_max = grant.limits.publish_rate_max;
    admission.publish_bytes_rate_max = grant.limits.publish_bytes_rate_max;
    admission.credentials_expire_at = grant.expires_at;
    admission.encoded_device_for_rules = std::move(grant.device);
    admission.forces_zero_session_expiry = grant.ends_with_connection;
    admission.checks_resumed_shared_filters = grant.checks_resumed_groups;
    admission.is_user_login = grant.user;
    admission.client_id_is_device_key = grant.own_id;
    admission.refuse_when_inbox_full = grant.refuse_when_full;
    admission.sessions_per_login_max = grant.sessions_max;
    admission.device_registration_id = grant.incarnation;
    admission.login_identity_hash = grant.name.identity;
    admission.client_id_is_login_name = grant.name.is_client_id;
    admission.username_is_unverified = grant.name.identity != kAnonymous && !grant.name.is_user_name;
    return admission;
}

// nullopt: it is not refused.
std::optional<mqtt::ReasonCode> refusal_of(const transport::Decision& decision) {
    switch (decision.kind) {
        case transport::Decision::Kind::kTooOften:
            return mqtt::ReasonCode::kConnectionRateExceeded;
        case transport::Decision::Kind::kBusy:
            return mqtt::ReasonCode::kServerBusy;
        case transport::Decision::Kind::kDenied:
            return reason_of(decision.denial);
        case transport::Decision::Kind::kWait:
        case transport::Decision::Kind::kGo:
            break;
    }
    return std::nullopt;
}

// Of the PUBACKs at the front of our own packets, as far as their length takes one byte.
std::size_t pubacks_size(std::string_view packets) {
    constexpr char kPuback = static_cast<char>(mqtt::PacketType::kPuback) << 4U;
    std::size_t size = 0;
    while (size < packets.size() && packets[size] == kPuback && (packets[size + 1] & 0x80) == 0) {
        size += 2U + static_cast<std::uint8_t>(packets[size + 1]);
    }
    return size;
}

void bound_connections_of(Connection& connection, Connection::Shared& shared) {
    const std::string_view device = device_of(connection);
    if (device.empty() || !connection.channel().listener().options.policy.replaces_idle) {
        return;
    }
    const identity::Membership* membership = connection.channel().membership();
    if (membership != nullptr && connection.open()) {
        shared.translators.keep_for(connection.channel(), membership->product->limits.coap_idle_s);
    }
    std::vector<std::uint64_t> nonces;
    for (const Connection* one : shared.roster.of_device(device, 16 * Translators::kSilentMax)) {
        nonces.push_back(one->nonce());
    }
    shared.translators.bound(nonces);
}

// Nothing else would tell the operator why a client is closed again and again.
void log_if_limited(const history::Note& note, RefusalLog* log, MonoMs now) {
    if (log != nullptr &&
        (note.cause == Cause::kNotReading || note.cause == Cause::kNotAcknowledging ||
         note.cause == Cause::kNoMemory || note.cause == Cause::kPacketTooLarge ||
         note.cause == Cause::kTooManyItems || note.cause == Cause::kReceiveMaximum ||
         note.cause == Cause::kTopicLimit)) {
        log->closed(note.address, note.client_id, history::reason(note.cause, {}),
                    history::remedy(note.cause, {}), now);
    }
}

// Counts the bytes that are kept for a client that has not logged in, and refuses a packet that
// needs too many while other clients need some too.
void enforce_early_limit(Connection& connection, Connection::Shared& shared, std::string_view kept,
                         std::size_t wanted) {
    // A CONNECT in the queue counts there.
    const bool early = connection.channel().standing() == transport::Standing::kHalfOpen;
    const std::size_t bytes = early ? kept.size() : 0;
    const bool room =
        connection.channel().listener().services.admission.keep_early(connection.nonce(), bytes);
    if (bytes <= kEarlySmall || bytes >= wanted || room) {
        return;
    }
    mqtt::DecodeOptions options = connection.session().decode_options();
    options.packet_bytes_max = kEarlySmall;
    const auto result = mqtt::decode(kept, options);
    if (const auto* error = std::get_if<mqtt::DecodeError>(&result)) {
        connection.session().on_decode_error(*error, shared.effects);
        shared.host.perform(connection);
    }
}

bool awaits_permit(Connection& connection, Connection::Shared& shared, const mqtt::Packet& packet) {
    if (const auto* publish = std::get_if<mqtt::Publish>(&packet)) {
        return publish->duplicate &&
               connection.session().devices().awaits_table_for(*publish, shared.effects);
    }
    const auto* subscribe = std::get_if<mqtt::Subscribe>(&packet);
    return subscribe != nullptr && connection.session().online() && shared.knows_permits &&
           !shared.knows_permits(connection, *subscribe);
}

}  // namespace

// An idle connection costs little more than this, and a node has a million of them.
static_assert(sizeof(Connection) <= sizeof(session::Session) + 176);

Connection::Connection(Shared& shared, std::uint64_t nonce, transport::Lobby::Guest guest,
                       std::uint64_t random)
    : shared_(shared),
      channel_(*this, *guest.listener, nonce, std::move(guest.stream), kSubprotocols),
      waited_(guest.waited),
      session_(nonce,
               session::ClientTransport{std::move(guest.host),
                             auth::may_connect(guest.listener->options.policy, false),
                             !guest.listener->options.translated.empty()},
               shared.options.limits, shared.status.sessions, random,
               shared.loop.now_ms() + patience_of(channel_.listener().options)) {
    if (!channel_.listener().options.translated.empty()) {
        translates_ = true;
        shared.translators.add(channel_, shared.options.limits.packet_bytes_max, random);
    }
}

void Connection::set_host(std::string host) { session_.set_host(std::move(host)); }

void Connection::on_secured(bool proven) {
    session_.set_may_connect(auth::may_connect(channel_.listener().options.policy, proven));
    if (translates_ && proven) {
        shared_.translators.on_proven(channel_);
    }
}

void Connection::note_stage() {
    const bool in_core = channel_.in<transport::stage::Opening>();
    if (session_.online()) {
        if (in_core) {
            channel_.step(transport::event::Accepted{});
            shared_.stopwatch.end_login(nonce(), true);
            follow_product(*this);
            if (!end_noted_) {
                const history::Note note = completed({.kind = history::Kind::kConnected}, *this);
                channel_.online()->since_ms = note.time_ms;
                shared_.history.add(note);
                shared_.roster.add(*this);
                listed_ = true;
                shared_.seen.note(*this, true);
                shared_.seen.keep(*this, note);
                shared_.enrolment.look_at(*this);
                bound_connections_of(*this, shared_);
            }
        }
    } else if (session_.opening()) {
        channel_.step(transport::event::Submitted{});
    } else if (in_core ? session_.finished() : !session_.half_open()) {
        channel_.step(transport::event::Over{});
    }
}

void Connection::note_end(history::Note note) {
    if (end_noted_) {
        return;
    }
    end_noted_ = true;
    note = completed(note, *this);
    if (listed_) {
        listed_ = false;
        shared_.roster.remove(*this);
        if (note.cause != Cause::kUnknownDevice) {  // Its key may soon belong to a new device.
            shared_.seen.note(*this);
        }
        note.kind = history::Kind::kDisconnected;
        shared_.history.add(note);
        shared_.seen.keep(*this, note);
        log_if_limited(note, shared_.options.auth.refusals.get(), shared_.loop.now_ms());
        return;
    }
    const bool has_left = note.cause == Cause::kDisconnect || note.cause == Cause::kGaveUp ||
                          note.cause == Cause::kStopping;
    if (has_left && note.name.empty() &&
        shared_.translators.use_of_files(nonce()) != FileServer::Use::kNone) {
        return;  // It came for a file, and not to log in.
    }
    std::string certificate;
    if (note.name.empty()) {
        certificate = channel_.certificate_name();
        note.name = certificate;
    }
    if (note.client_id.empty() && has_packets()) {  // its CONNECT may have waited for the hub
        const auto result = mqtt::decode(kept_, session_.decode_options());
        const auto* decoded = std::get_if<mqtt::Decoded>(&result);
        if (decoded != nullptr && std::holds_alternative<mqtt::Connect>(decoded->packet)) {
            note.client_id =
                session_.client_id_for(std::get<mqtt::Connect>(decoded->packet).client_id);
            if (note.cause == Cause::kNoConnect) {
                note.cause = paused_ ? Cause::kNoLeader : Cause::kUnavailable;
            }
        }
    }
    shared_.history.add(note);
    shared_.seen.keep(*this, note);
}

void Connection::on_distrusted() {
    session_.on_shutdown(mqtt::ReasonCode::kNotAuthorized, shared_.effects, Cause::kDistrusted);
    shared_.host.perform(*this);
    close(session::End::kNow);
    shared_.host.release_if_done(*this);
}

void Connection::abandon(session::End end) {
    namespace stage = transport::stage;
    const bool websocket = end == session::End::kFlush;
    const Cause cause = gone_ && !websocket ? Cause::kBroken : Cause::kClosed;
    if (listed_) {
        note_end({.cause = cause});
    } else if (websocket && channel_.in<stage::AwaitsConnect>()) {
        note_end({.cause = Cause::kWebsocket});
    } else if (open() && kept_.empty() && channel_.stream().tls() == nullptr &&
               channel_.in<stage::AwaitsProxyHeader, stage::AwaitsClientHello,
                           stage::AwaitsConnect>()) {
        end_noted_ = true;  // it has asked for nothing, like the health check of a load balancer
    } else {
        note_end({.cause = Cause::kGaveUp});
    }
    close(end);
    session_.on_closed(shared_.effects, cause);
    shared_.host.perform(*this);
    shared_.host.release_if_done(*this);
}

void Connection::on_left(transport::Leaving how) {
    if (translates_ && how == transport::Leaving::kHalfClosed &&
        (!session_.half_open() ||
         shared_.translators.use_of_files(nonce()) == FileServer::Use::kNow)) {
        shared_.translators.end_input(channel_);
        shared_.host.perform(*this);
        shared_.host.release_if_done(*this);
        return;
    }
    const bool websocket = how == transport::Leaving::kWebSocketEnded;
    shared_.status.websocket_refused += websocket && session_.half_open() && !has_packets() ? 1 : 0;
    leaving_ = websocket ? session::End::kFlush : session::End::kNow;
    gone_ = gone_ || how != transport::Leaving::kHalfClosed;
    if (gone_ && std::exchange(unread_, false)) {
        session_.on_read_again(shared_.loop.now_ms(), shared_.effects);
        shared_.host.perform(*this);
    }
    if (has_packets()) {
        resume();
    } else {
        abandon(leaving_);
    }
}

void Connection::on_bytes(std::string_view bytes) {
    shared_.memory.note(*this);
    if (!translates_ && channel_.in<transport::stage::AwaitsConnect>() && kept_.empty() &&
        !channel_.listener().options.websocket && shared_.translators.files() != nullptr &&
        device_http::begins_file_request(bytes)) {
        translates_ = true;
        shared_.translators.add(channel_, kEarlySmall, 0);
    }
    translates_ ? take_bytes(shared_.translators.take(channel_, bytes)) : take_bytes(bytes);
}

void Connection::on_translator_due() { take_bytes(shared_.translators.on_timer(channel_)); }

void Connection::take_bytes(std::string_view bytes) {
    if (bytes.empty()) {  // Its translator may be over.
        shared_.host.perform(*this);
        shared_.host.release_if_done(*this);
        return;
    }
    if (!kept_.empty()) {
        kept_.append(bytes);
        resume();
        return;
    }
    const std::size_t taken = take_packets(bytes);
    if (open() && taken < bytes.size()) {
        kept_.append(bytes.substr(taken));
        enforce_early_limit(*this, shared_, kept_, wanted_);
    }
    shared_.host.release_if_done(*this);
}

void Connection::resume() {
    if (paused_ || unread_ || channel_.waits()) {
        channel_.stream().pause_reading();
        return;
    }
    if (shared_.reads) {
        channel_.stream().resume_reading();
    }
    if (has_packets()) {
        const std::string bytes = std::exchange(kept_, {});
        const std::size_t taken = take_packets(bytes);
        if (open() && taken < bytes.size()) {
            kept_.insert(0, bytes, taken);
        }
    }
    if (open()) {
        enforce_early_limit(*this, shared_, kept_, wanted_);
    }
    if (open() && leaving_ != session::End::kNone && !has_packets()) {
        abandon(leaving_);
    } else {
        shared_.host.release_if_done(*this);
    }
}

std::size_t Connection::take_packets(std::string_view bytes) {
    std::size_t taken = 0;
    wanted_ = 0;
    const MonoMs now = shared_.stopwatch.begin_packets();
    const bool& run_waits = shared_.effects.run.waits;
    const Submitter& core = *shared_.effects.run.core;
    while (open() && taken < bytes.size() && enforce_output_limit()) {
        // A run keeps to the room that there was when it began.
        if (run_waits ? !session_.takes_packets() : paused_ || !shared_.host.may_read(*this)) {
            shared_.host.pause(*this);
            break;
        }
        auto result = mqtt::decode(bytes.substr(taken), session_.decode_options());
        if (const auto* more = std::get_if<mqtt::NeedMore>(&result)) {
            wanted_ = static_cast<std::uint32_t>(more->bytes_min);
            session_.on_partial(now, shared_.effects);
            shared_.host.perform(*this);
            if (wanted_ > memory::kSmallBytes && open() && session_.online() &&
                !shared_.memory.reserve_input(*this, wanted_)) {
                shared_.host.pause(*this);
            }
            return taken;
        }
        if (const auto* error = std::get_if<mqtt::DecodeError>(&result)) {
            session_.on_decode_error(*error, shared_.effects);
            shared_.host.perform(*this);
            return bytes.size();
        }
        auto& decoded = std::get<mqtt::Decoded>(result);
        session_.to_own_form(decoded.packet, shared_.effects);
        if (!shared_.has_turns && !run_waits) {
            shared_.has_turns =
                core.is_braked(core.sets().front()) || core.slow_readers().version != 0;
        }
        if (awaits_permit(*this, shared_, decoded.packet) ||
            (shared_.has_turns && !session_.has_its_turn(decoded.packet, core, shared_.effects))) {
            shared_.host.perform(*this);
            shared_.host.pause(*this);
            return taken;
        }
        const auto* connect = std::get_if<mqtt::Connect>(&decoded.packet);
        if (connect != nullptr && session_.half_open()) {
            shared_.stopwatch.begin_login(nonce());
            const auto decision = admit_connect(*connect, bytes.size() - taken, decoded.consumed);
            if (decision != transport::Decision::Kind::kGo) {
                return decision == transport::Decision::Kind::kWait ? taken : bytes.size();
            }
        }
        // Only CONNECT asks, and only it names the client.
        const bool available = connect == nullptr ||
                               shared_.host.available(session_.client_id_for(connect->client_id));
        taken += decoded.consumed;
        if (transport::stage::Online* online = channel_.online()) {
            online->bytes_in += decoded.consumed;
        }
        session_.on_packet(decoded.packet, now, available, shared_.effects);
        if (!run_waits) {
            shared_.host.perform(*this);
        }
    }
    if (run_waits) {
        shared_.host.perform(*this);
    }
    return taken;
}

transport::Decision::Kind Connection::admit_connect(const mqtt::Connect& connect, std::size_t bytes,
                                                    std::size_t own_bytes) {
    const bool waited = waited_ || channel_.standing() == transport::Standing::kQueued;
    waited_ = false;
    // The client has left while its CONNECT waited, and has sent nothing behind it.
    if (waited && bytes == own_bytes && channel_.stream().unread_at_end() == std::size_t{0}) {
        note_end({.cause = Cause::kGaveUp, .client_id = session_.client_id_for(connect.client_id)});
        // Its CONNECT is not kept, and the end of its stream may be told many turns later.
        channel_.step(transport::event::Over{});
        return transport::Decision::Kind::kBusy;
    }
    // Before the login, which may need a record of the sets.
    if (const std::string* reference = shared_.host.elsewhere()) {
        session_.on_elsewhere(connect, *reference, shared_.effects);
        shared_.host.perform(*this);
        return transport::Decision::Kind::kBusy;
    }
    auth::Presented presented;
    presented.client_id = connect.client_id;
    presented.user_name = connect.user_name;
    presented.password = connect.password;
    presented.method = connect.properties.authentication_method;
    presented.method_data = connect.properties.authentication_data.value_or(std::string_view{});
    transport::Decision decision;
    channel_.step(transport::event::Connect{presented, bytes, decision});
    if (decision.grant.applicant != nullptr) {
        shared_.enrolment.add(nonce(), std::move(*decision.grant.applicant));
    }
    if (decision.grant.access != nullptr || decision.grant.scram != nullptr ||
        decision.grant.name.identity != kAnonymous) {
        session_.admit(
            admission_of(std::move(decision.grant), channel_.listener().services.authenticator));
    }
    if (const auto reason = refusal_of(decision)) {
        session_.on_refused(connect, *reason, decision.retry_after_s, shared_.effects);
        if (decision.kind == transport::Decision::Kind::kDenied) {
            const std::optional<Cause> told = history::cause_told_by(decision.why);
            note_end({.cause = told.value_or(history::cause_of(decision.denial)),
                      .code = static_cast<std::uint8_t>(*reason),
                      .client_id = decision.client_id,
                      .name = decision.device,
                      .detail = told ? std::string_view{} : decision.why});
        }
        shared_.host.perform(*this);
    }
    return decision.kind;
}

bool Connection::has_backlog() const {
    if (!has_packets()) {
        return false;
    }
    const auto result = mqtt::decode(kept_, session_.decode_options());
    const auto* first = std::get_if<mqtt::Decoded>(&result);
    return first != nullptr && first->consumed < kept_.size();
}

mqtt::Connect Connection::queued_connect() const {
    const auto result = mqtt::decode(kept_, session_.decode_options());
    const auto* decoded = std::get_if<mqtt::Decoded>(&result);
    const auto* connect =
        decoded == nullptr ? nullptr : std::get_if<mqtt::Connect>(&decoded->packet);
    CW_CHECK(connect != nullptr, "what waits is a CONNECT");
    return *connect;
}

// Only answers, pongs and the window of an inbox go beyond output_bytes_max. All three end when the
// client is not read, which is at half as much again.
// Below it the client is read on, and not only far below: deliveries may keep it there for ever.
bool Connection::enforce_output_limit() {
    const std::size_t limit = shared_.options.output_bytes_max;
    if (!unread_ && !gone_ && channel_.stream().queued_bytes() > limit + limit / 2) {
        unread_ = true;
        ++shared_.status.paused_unread;
        channel_.stream().pause_reading();
        session_.on_unread(shared_.loop.now_ms(), shared_.effects);
        shared_.host.perform(*this);
    }
    return !unread_;
}

void Connection::on_writable() {
    shared_.memory.note(*this);
    if (FileServer* files = shared_.translators.files()) {
        files->on_writable(nonce());
    }
    if (session_.awaits_room()) {
        shared_.host.perform(*this);
    }
    if (!unread_ || channel_.stream().queued_bytes() > shared_.options.output_bytes_max) {
        return;
    }
    unread_ = false;
    session_.on_read_again(shared_.loop.now_ms(), shared_.effects);
    shared_.host.perform(*this);
    resume();
}

void Connection::send(session::Effects& effects) {
    if (gone_) {
        return;
    }
    transport::stage::Online* online = channel_.online();
    const std::string_view bytes = effects.bytes;
    if (translates_) {
        for (auto last = effects.pieces.rbegin(); last != effects.pieces.rend(); ++last) {
            effects.bytes.insert(last->at, last->body.view());
        }
        shared_.translators.answer(channel_, effects.bytes);
        return;
    }
    auto piece = effects.pieces.begin();
    for (std::size_t at = 0; at < bytes.size();) {
        // PUBACKs in a row are written as one, unless each needs a frame.
        const std::size_t pubacks =
            channel_.listener().options.websocket ? 0 : pubacks_size(bytes.substr(at));
        const std::size_t size = pubacks != 0 ? pubacks : mqtt::encoded_size(bytes.substr(at));
        // A body that is kept by reference is the end of its packet.
        const bool has_piece = piece != effects.pieces.end() && piece->at < at + size;
        const std::string_view own = bytes.substr(at, has_piece ? piece->at - at : size);
        at += own.size();
        if (online != nullptr) {
            online->bytes_out += size;
        }
        const auto type = static_cast<mqtt::PacketType>(static_cast<std::uint8_t>(own[0]) >> 4U);
        if (type != mqtt::PacketType::kPublish && type != mqtt::PacketType::kDisconnect) {
            channel_.write_answer(own);
            continue;
        }
        channel_.begin_message(size);
        channel_.stream().write(own);
        if (has_piece) {
            channel_.stream().write(std::move(piece->body));
            ++piece;
        }
    }
}

void follow_product(Connection& connection) {
    if (connection.open() && connection.session().online()) {
        connection.session().limit_inflight(connection.channel().limit_output());
        const identity::Membership* membership = connection.channel().membership();
        connection.session().want_standby(membership != nullptr && membership->product->standby);
    }
}

void Connection::close(session::End end) {
    if (!open()) {
        return;
    }
    kept_ = {};
    if (translates_) {
        translates_ = false;
        shared_.translators.remove(nonce());
    }
    channel_.listener().services.admission.keep_early(nonce(), 0);
    channel_.close(end == session::End::kFlush);
}

}  // namespace causeway::net
