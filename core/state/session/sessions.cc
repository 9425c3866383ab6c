#include "core/state/session/sessions.h"

#include "core/base/seeded_bug.h"
#include "core/state/session/incoming.h"
#include "core/state/table/device_history.h"
#include "core/state/table/tables.h"

#include <algorithm>
#include <array>
#include <cstddef>

namespace causeway::state {
namespace {

// Returns the units of a step that it takes to put a gateway's sub-devices offline.
std::uint32_t units_for_sub_devices(const Context& context, const Session* session) {
    constexpr std::uint32_t kSubDevicesInUnit = 16;
    std::uint32_t rows = 0;
    if (session != nullptr && session->login.is_gateway) {
        const std::string prefix = key_of(Table::kSubDevice, session->id);
        context.kv.scan(prefix, after_prefix(prefix), [&rows](std::string_view, std::string_view) {
            ++rows;
            return true;
        });
    }
    return rows / kSubDevicesInUnit;
}

}  // namespace

bool Sessions::may_owe(const Session& session, StreamId stream) const {
    return !context_.below_level_3() && session.connection.attached && session.stream != stream &&
           streams_.alive(session.stream) && session.inbox && !session.inbox->in_flight.empty() &&
           !former_owners_.is_awaiting_close(session.id);
}

Session* Sessions::resumable(Session& session, const Open& command) {
    Session* left = &session;
    if (session.connection.attached) {
        const bool alive = streams_.alive(session.stream);
        if (alive) {
            context_.out->stream(session.stream)
                .takeovers.push_back(Takeover{session.nonce, session.epoch});
        }
        const SetMs at = alive ? context_.now() : streams_.died_at(session.stream);
        const std::uint64_t id = session.id;
        if (context_.is_in_grace(session.stream)) {
            wills_.cancel_will(session);
        } else if (command.clean_start) {
            wills_.fire_will(session);
        }
        detach(session, CloseReason::kLost, at, alive ? "taken_over" : "gateway_lost");
        left = table_.find(id);
        if (left == nullptr) {
            return nullptr;
        }
    }
    // Due, but no step came yet: too late to be cancelled («MQTT 5.0 §3.1.3.2.2»).
    wills_.fire_if_due(*left);
    if (has_session_expired(context_, *left)) {  // [MQTT-3.2.2-2]
        expire(*left);
        return nullptr;
    }
    if (command.clean_start) {  // [MQTT-3.1.2-4] [MQTT-3.1.4-4]
        end(*left);
        return nullptr;
    }
    return left;
}

ResultCode Sessions::claim(const Open& command, std::string& answer) {
    Session* session = table_.find_by_client_id(command.client_id);
    const std::string_view device = command.opener.device;
    SessionUsers::ClientIdClaimVerdict judged =
        users_.check_client_id_claim(session, command.opener);
    if (judged == SessionUsers::ClientIdClaimVerdict::kTooManySessions &&
        give_up(offline_sessions_.oldest_abandoned_session_of(device))) {
        session = table_.find_by_client_id(command.client_id);
        judged = users_.check_client_id_claim(session, command.opener);
    }
    if (judged == SessionUsers::ClientIdClaimVerdict::kOwnedByOther) {
        events_.emit_connect_refused_event(command, "client_identifier_not_valid");
        return ResultCode::kConflict;
    }
    const bool too_many = judged == SessionUsers::ClientIdClaimVerdict::kTooManySessions;
    const auto finds_room = [&] {
        const BudgetClaim place = tenants_.claim_for_new_session(device);
        return is_within_share_and_quota(context_, place, 1) ||
               give_up(offline_sessions_.choose_session_to_evict(place, device));
    };
    if (too_many || (session == nullptr && !finds_room())) {
        events_.emit_connect_refused_event(command, "quota_exceeded");
        answer.append(too_many ? kUserIsFull : std::string_view{});
        return ResultCode::kQuotaExceeded;
    }
    if (session != nullptr && judged != SessionUsers::ClientIdClaimVerdict::kGranted) {
        if (judged == SessionUsers::ClientIdClaimVerdict::kEndsSessionOfDeletedDevice &&
            !context_.below_level_22()) {
            wills_.cancel_will(*session);
        }
        end_now(*session);
    }
    return ResultCode::kOk;
}

// INV-one-owner.
ResultCode Sessions::open(const Open& command, StreamId stream, std::string& answer) {
    if (context_.split.child && !context_.layout.owns(command.client_id)) {
        return ResultCode::kMoved;
    }
    Session* session = table_.find_by_client_id(command.client_id);
    if (session != nullptr && session->connection.attached &&
        paced_disconnects_.is_deferred(session->epoch)) {
        detach(*session, CloseReason::kNormal, context_.now(), "normal");
        session = table_.find_by_client_id(command.client_id);
    }
    const bool again = session != nullptr && session->connection.attached &&
                       session->stream == stream && session->nonce == command.nonce;
    if (!again) {
        if (const ResultCode code = claim(command, answer); code != ResultCode::kOk) {
            return code;
        }
        session = table_.find_by_client_id(command.client_id);
        const bool owed = session != nullptr && may_owe(*session, stream);
        const std::uint64_t old_epoch = owed ? session->epoch : 0;
        const StreamId old_stream = owed ? session->stream : 0;
        session = session == nullptr ? nullptr : resumable(*session, command);
        const bool present = session != nullptr;  // [MQTT-3.1.2-5]
        if (!present) {
            session = &table_.create(command.client_id);  // [MQTT-3.1.2-6]
        }
        // Behind the cut of a forced promotion, the client may have finished those handshakes, and
        // would now lose a new message with the same packet id.
        if (!context_.below_level_12() &&
            session->epoch / kSkippedNumbers < context_.meta.next_epoch / kSkippedNumbers) {
            IncomingQos2Ids(table_).release_all(*session);
        }
        session->connection.present = present;
        attach(*session, command, stream);
        events_.emit_connected_event(*session, command);
        if (owed && present) {
            former_owners_.await_close(session->id, old_epoch, old_stream);
        } else if (const StreamId by = former_owners_.channel_of_awaited_former_owner(session->id);
                   by == stream || !streams_.alive(by)) {
            former_owners_.stop_awaiting_close(
                session->id);  // what it had to say stands before this, or is lost
        }
    }
    encode(OpenAnswer{session->epoch, session->expiry_s, session->connection.present}, answer);
    subscriptions_.append_resumed_subscriptions(*session, answer);
    if (again) {
        return ResultCode::kOk;
    }
    const std::string_view device = command.opener.device;
    const auto to = command.opener.takes_commands ? recipient_of_command_wake_up(*session, device)
                                                  : std::nullopt;
    if (to) {  // At QoS 0 it passes the inbox.
        inboxes_.deliver(CommandWakeUp(device, shadow::kTakesAll).message(),
                         {.session = session, .subscription_ids = {}, .shared_filter = {}});
    }
    if (!former_owners_.is_awaiting_close(session->id)) {
        inboxes_.resend_unacknowledged(*session);
    }
    if (to && may_have_pending_commands(context_, device)) {
        inboxes_.deliver(CommandWakeUp(device).message(), *to);
    }
    return ResultCode::kOk;
}

void Sessions::attach(Session& session, const Open& command, StreamId stream) {
    disarm(session);  // [MQTT-4.1.0-1]
    subscriptions_.audiences().leave(session);
    table_.attach(session, stream, command.nonce);
    paced_disconnects_.on_connected();
    if (users_.on_opened(session, command.opener)) {
        subscriptions_.reindex_session(session);
    }
    tenants_.on_opened(session, command, users_.user_of(session));
    events_.store_login(session, command);
    const std::uint32_t expiry_max = context_.meta.limits.session_expiry_max_s;
    session.expiry_s = std::min(command.session_expiry_interval_s, expiry_max);
    users_.store_device_row(session, command.opener);
    session.connection.receive_maximum = std::max<std::uint16_t>(command.receive_maximum, 1);
    wills_.on_attached(session, command);
    session.connection.refuses_when_full =
        command.opener.refuse_when_full && !context_.below_level_21();
    if (session.expiry_s != 0 || session.connection.refuses_when_full) {
        store_.ensure_inbox(session);
    }
    wills_.index_by_device(session);
    if (has_shared_subscription(session)) {
        groups_.connected(session.epoch);
    }
    sharing_.on_attached(session);
}

void Sessions::detach(Session& session, CloseReason reason, SetMs at, std::string_view why,
                      std::string_view cause) {
    context_.spend(kApplyCostPerSlice /
                   1'024);  // So gateways get their beats while a fleet leaves.
    if (paced_disconnects_.is_deferred(session.epoch)) {
        reason = CloseReason::kNormal;
        why = "normal";
        cause = {};
    }
    if (why == "gateway_lost") {
        cause = kNodeLostCause;
        if (!context_.below_level_22() && session.identity > kAnonymous) {
            DeviceHistory(context_, device_key_of(session))
                .add_lost_connection(session.client_id, session.epoch, at);
        }
    } else if (cause.empty()) {  // A gateway names the cause of each connection that it loses.
        cause = reason == CloseReason::kLost ? "taken_over" : "disconnect";
    }
    sub_devices().on_detached(session, why);
    events_.emit_disconnected_event(session, why, cause);
    store_.write_rows_in_flight(session);
    table_.detach(session);
    groups_.disconnected(session.epoch);
    wills_.on_detached(session, reason, at);
    if (session.expiry_s == 0) {  // [MQTT-3.1.2-23]
        end(session);
        return;
    }
    const bool timed = session.expiry_s != kNeverExpires || !context_.below_level_22();
    session.expires_at = timed ? at + std::uint64_t{session.expiry_s} * 1000 : 0;
    arm(session);
    offline_sessions_.add_session(session);
    sharing_.on_detached(session);
    subscriptions_.audiences().join(session);
}

void Sessions::arm(const Session& session) {
    if (session.expires_at != 0 && session.expiry_s != kNeverExpires) {
        context_.timers.insert(Timer{expiry_timer_time(session, context_.calendar()),
                                     Timer::Kind::kSession, session.id});
    }
}

// A will that is due at the same moment has the same timer.
void Sessions::follow_calendar(const Calendar& before) {
    std::vector<const Session*> moved;
    for (const Timer& timer : context_.timers) {
        const Session* session = timer.kind == Timer::Kind::kSession
                                     ? table_.find_including_moved_by_split(timer.id)
                                     : nullptr;
        if (session != nullptr && session->expiry_s != kNeverExpires &&
            timer.at == expiry_timer_time(*session, before) &&
            timer.at != expiry_timer_time(*session, context_.calendar())) {
            moved.push_back(session);
        }
    }
    for (const Session* session : moved) {
        if (const SetMs at = expiry_timer_time(*session, before); at != session->will_at) {
            context_.timers.erase(Timer{at, Timer::Kind::kSession, session->id});
        }
        arm(*session);
    }
}

void Sessions::disarm(Session& session) {
    offline_sessions_.remove_session(session);
    context_.timers.erase(
        Timer{expiry_timer_time(session, context_.calendar()), Timer::Kind::kSession, session.id});
    session.expires_at = 0;
}

void Sessions::on_timer(std::uint64_t session_id) {
    if (session_id == OfflineSessions::kReclaimTimerId) {
        for (Session* abandoned : offline_sessions_.choose_sessions_to_reclaim()) {
            give_up(abandoned);
        }
        return;
    }
    Session* session = table_.find_including_moved_by_split(session_id);
    if (session == nullptr) {
        return;
    }
    if (context_.is_ghost(session->client_id)) {  // else a restart would set its timers again
        disarm(*session);
        wills_.cancel_will(*session);
        return;
    }
    if (has_session_expired(context_, *session)) {  // [MQTT-4.1.0-2]
        expire(*session);
        return;
    }
    if (const std::uint32_t expiry_s = effective_expiry_s(context_, *session);
        expiry_s != session->expiry_s && session->expires_at != 0 &&
        expiry_timer_time(*session, context_.calendar()) <= context_.now()) {
        session->expires_at += SetMs{expiry_s - session->expiry_s} * 1000;
        session->expiry_s = expiry_s;
        table_.mark_changed(*session);
        arm(*session);
    }
    wills_.fire_if_due(*session);
}

void Sessions::expire(Session& session) {
    subscriptions_.audiences().leave(session);
    context_.note_expiry(ExpiryCause::kSession, session.client_id,
                         session.inbox ? session.inbox->messages : 0);
    end(session);
}

bool Sessions::give_up(Session* session) {
    if (session == nullptr) {
        return false;
    }
    subscriptions_.audiences().leave(*session);
    context_.lose(Loss::kSessionEnded, session->client_id);
    context_.lose(Loss::kInboxEnded, session->client_id,
                  session->inbox ? session->inbox->messages : 0);
    end(*session);
    return true;
}

void Sessions::end(Session& session) {
    disarm(session);
    wills_.fire_will(session);  // «MQTT 5.0 §3.1.2.5»: at the latest when the session ends
    subscriptions_.unsubscribe_all(session);
    users_.erase_device_row(session);
    store_.schedule_inbox_purge(session);
    former_owners_.stop_awaiting_close(session.id);
    events_.forget_login(session);
    sub_devices().remove_session(session);
    users_.remove_session(session);
    tenants_.remove_session(session);
    table_.erase(session);
}

void Sessions::erase_ghost(Session& session) {
    if (!CAUSEWAY_BUG(kGhostWillFires)) {
        wills_.cancel_will(session);
    }
    groups_.disconnected(session.epoch);
    end(session);
}

void Sessions::end_now(Session& session) {
    if (!session.connection.attached) {
        end(session);
        return;
    }
    if (streams_.alive(session.stream)) {
        context_.out->stream(session.stream)
            .takeovers.push_back(Takeover{session.nonce, session.epoch});
    }
    session.expiry_s = 0;
    detach(session, CloseReason::kLost, context_.now(), "lost");
}

ResultCode Sessions::set_readable(const Readable& command, StreamId stream) {
    if (context_.below_level_12()) {
        return ResultCode::kInvalid;
    }
    Session* session = table_.find_by_connection(command.epoch, stream);
    if (session == nullptr) {
        return ResultCode::kStale;
    }
    if (users_.set_read_filter(*session, command.filter)) {
        subscriptions_.reindex_session(*session);
    }
    sharing_.on_attached(*session);  // it may now read what waits for members that are away
    return ResultCode::kOk;
}

bool Sessions::waits_unseen(std::uint64_t epoch, StreamId stream) {
    if (paced_disconnects_.empty() || context_.below_level_21() ||
        former_owners_.session_awaiting_close_of(epoch, stream) != 0) {
        return false;
    }
    const Session* member = groups_.may_have(epoch) ? table_.find_by_epoch(epoch) : nullptr;
    return member == nullptr || !has_shared_subscription(*member);
}

// INV-session-end.
ResultCode Sessions::close(const Close& command, StreamId stream) {
    const bool may_wait = command.reason == CloseReason::kNormal &&
                          !command.session_expiry_interval_s &&
                          (command.cause.empty() || context_.below_level_22());
    if (may_wait && waits_unseen(command.epoch, stream) &&
        paced_disconnects_.try_defer_disconnect(command.epoch)) {
        return ResultCode::kOk;
    }
    Session* session = table_.find_by_connection(command.epoch, stream);
    if (session == nullptr) {
        on_last_word(former_owners_.session_awaiting_close_of(command.epoch, stream));
        return ResultCode::kStale;
    }
    // A member of a shared subscription must get nothing more.
    if (may_wait && !has_shared_subscription(*session) &&
        paced_disconnects_.try_defer_disconnect(command.epoch)) {
        return ResultCode::kOk;
    }
    if (command.session_expiry_interval_s && session->expiry_s != 0) {
        session->expiry_s =
            std::min(*command.session_expiry_interval_s, context_.meta.limits.session_expiry_max_s);
    }
    constexpr std::array<std::string_view, 3> kWhy = {"normal", "with_will", "lost"};
    detach(*session, command.reason, context_.now(),
           kWhy[static_cast<std::size_t>(command.reason)], command.cause);
    return ResultCode::kOk;
}

void Sessions::leave(std::uint64_t epoch) {
    if (Session* session = table_.find_by_epoch(epoch)) {
        detach(*session, CloseReason::kNormal, context_.now(), "normal");
    }
    paced_disconnects_.on_connection_ended(epoch);
}

void Sessions::end_entry() {
    for (const std::uint64_t epoch : paced_disconnects_.end_entry()) {
        leave(epoch);
    }
    offline_sessions_.end_entry();
}

std::uint32_t Sessions::leave_slice(WorkItem& item, std::uint32_t budget, bool& more) {
    // Nobody waits for these, so their steps are short: all other commands wait for a step.
    const std::uint32_t units = context_.below_level_21() ? 1 : 4;
    ByteReader in(item.text);
    std::uint32_t done = 0;
    for (; done < budget && !in.at_end() && !in.failed(); done += units) {
        const std::uint64_t epoch = in.varint();
        done += units_for_sub_devices(context_, table_.find_by_epoch(epoch));
        leave(epoch);
    }
    more = !in.at_end() && !in.failed();
    item.text = std::string(in.rest());
    return done;
}

void Sessions::on_last_word(std::uint64_t session_id) {
    former_owners_.stop_awaiting_close(session_id);
    Session* session = table_.find(session_id);
    if (session != nullptr && session->connection.attached && streams_.alive(session->stream)) {
        inboxes_.resend_unacknowledged(*session);
    }
}

std::uint32_t Sessions::detach_slice(WorkItem& item, std::uint32_t budget, bool& more) {
    const bool for_all = item.id == 0;
    if (for_all && item.text.empty()) {
        for (const StreamId stream : streams_.dead()) {
            ByteWriter(item.text).varint(stream);
        }
    }
    std::uint32_t looked_at = 0;
    while (looked_at < budget) {
        const auto next = table_.all().upper_bound(item.after);
        if (next == table_.all().end()) {
            more = end_walk(item);
            return looked_at;
        }
        ++looked_at;
        item.after = next->first;
        Session& session = *next->second;
        if (session.connection.attached && !context_.is_ghost(session.client_id) &&
            !context_.is_in_grace(session.stream) &&
            (for_all ? !streams_.alive(session.stream) : session.stream == item.id)) {
            looked_at += units_for_sub_devices(context_, &session);
            detach(session, CloseReason::kLost, streams_.died_at(session.stream), "gateway_lost");
        }
    }
    more = true;
    return looked_at;
}

bool Sessions::end_walk(WorkItem& item) {
    if (item.id != 0) {
        streams_.forget(static_cast<StreamId>(item.id));
        return false;
    }
    for (ByteReader in(item.text); !in.at_end();) {
        streams_.forget(static_cast<StreamId>(in.varint()));
    }
    item.text.clear();
    item.after = 0;
    return !streams_.dead().empty();  // it may have passed their sessions before they died
}

}  // namespace causeway::state
