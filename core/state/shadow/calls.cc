#include "core/state/shadow/calls.h"

#include <algorithm>
#include <utility>

#include "core/base/concat.h"
#include "core/base/seeded_bug.h"
#include "core/shadow/document.h"
#include "core/shadow/executions.h"
#include "core/shadow/file_url.h"
#include "core/shadow/topics.h"
#include "core/state/session/request_copies.h"
#include "core/state/table/rows.h"
#include "core/state/table/tables.h"

namespace causeway::state {
namespace {

using shadow::kRequestLevel;
using shadow::State;
using Reported = shadow::Report::Kind;

constexpr std::uint32_t kCommandsInStep = 256;

const std::string& command_timers_prefix() {
    static const std::string prefix = key_of(Table::kCommandTimer);
    return prefix;
}

shadow::CommandRow unoffered_command_row() {
    shadow::CommandRow row;
    row.state = State::kQueued;
    return row;
}

shadow::CommandRow new_command_row(const shadow::Request& request,
                                   const shadow::DeviceCommand& call, const Context& context) {
    shadow::CommandRow row{.order = call.order,
                           .job = std::string(call.job),
                           .state = call.announces ? State::kQueued : State::kPending,
                           .result = {},
                           .made_at = context.now(),
                           .silence_s = call.silence_s,
                           .traits = call.traits,
                           .file = call.file.id};
    if (!call.announces && (call.traits.fills || row.file != 0)) {
        const std::uint64_t ends_s = (context.calendar().date(row.expires_at()) + 999) / 1000;
        row.order.payload = shadow::filled_document(
            call.order.payload, request.subject,
            call.file.base_url.empty()
                ? std::string()
                : make_file_url(call.file, request.subject, request.name, ends_s));
    }
    return row;
}

}  // namespace

bool is_topic_of_unfinished_command(Kv& kv, std::string_view topic) {
    const auto address = shadow::address_of(topic);
    const std::string_view id = id_of_request(address);
    std::string bytes;
    shadow::CommandRow row;
    return address && !id.empty() &&
           kv.get(ShadowTable::row_key(ShadowTable::Kind::kCommand, address->device, id), bytes) &&
           decode(bytes, row) && !is_outcome(row.state);
}

std::vector<LoadedCommand> DeviceCommands::offered_to(std::string_view device, bool all_running) {
    std::vector<LoadedCommand> offered;
    for (LoadedCommand& command : uses_.stored.open_for(device)) {
        if (command.awaits_job_stage()) {
            send_device_progress_to_job(command.row.job, command, {{}, Reported::kPresent});
        } else if (!command.row.held || (all_running && is_pending_execution(command.row)) ||
                   CAUSEWAY_BUG(kHeldRequestOffered)) {
            offered.push_back(std::move(command));
        }
    }
    std::ranges::sort(offered, {}, [](const LoadedCommand& one) { return one.row.timer; });
    return offered;
}

shadow::Answer DeviceCommands::error_answer(std::uint16_t status, std::string_view why) const {
    return shadow::rejection(status, why, {context_.date() / 1000, {}});
}

// The JSON of a refusal is only its reason.
shadow::Answer DeviceCommands::check_new_command(const shadow::Request& request,
                                                 const LoadedCommand& command) const {
    if (request.needs_record && !uses_.table.has_device_record(request.subject)) {
        return {404, "there is no such device"};
    }
    if (!command.exists &&
        uses_.stored.retained_for(request.subject).size() >= shadow::kWaitingCommandsMax) {
        return {429, "64 commands wait for the device: cancel some, or let them expire"};
    }
    const std::uint64_t bytes =
        command.row.order.payload.size() + (command.exists ? 0 : 2 * command.stored_row.key.size());
    if (!uses_.retained.has_room({command.exists ? 0U : 1U, bytes}, request.subject)) {
        return {507, "the set has no room for one more retained message"};
    }
    return uses_.table.has_capacity(bytes, request.subject)
               ? shadow::Answer{201, {}}
               : shadow::Answer{507, "the set has no room for more commands"};
}

shadow::Answer DeviceCommands::apply(const shadow::Request& request,
                                     const shadow::DeviceCommand& call) {
    LoadedCommand command = uses_.stored.load(request.subject, request.name);
    const LoadedCommand before = command;
    const bool makes =
        !command.exists || (command.awaits_job_stage() && command.row.job == call.job);
    shadow::Answer answer;
    if (makes) {
        command.row = new_command_row(request, call, context_);
        answer = check_new_command(request, command);
    } else if (command.row.job != call.job ||
               (call.silence_s == 0 && command.row.order != call.order)) {
        answer = {409, "the device has another command with this id"};
    }
    if (!answer.json.empty()) {
        shadow::Answer refused = error_answer(answer.status, answer.json);
        if (call.silence_s != 0 && answer.status > 409) {
            send_device_progress_to_job(call.job, command, {{}, Reported::kNoRoom, 0, answer.json});
        } else if (call.announces) {
            send_device_progress_to_job(call.job, command, {{}, Reported::kRemoved});
        } else {
            send_outcome_to_job(call.job, command,
                                answer.status == 404 ? State::kCancelled : State::kFailed,
                                refused.json);
        }
        return refused;
    }
    if (makes) {
        if (before.exists) {
            stop_deadline_timer(before);
        }
        start_deadline_timer(command);
        uses_.table.put_row(command.stored_row, command.row);
        uses_.table.mutable_totals().commands[State::kPending] += call.announces ? 0 : 1;
        store_retained_request(command);
        notify_of_execution(command, unoffered_command_row());
    } else if (is_outcome(command.row.state)) {
        send_outcome_to_job(call.job, command, command.row.state, command.row.result);
    }
    answer.json = shadow::waits(request.sender) ? command.json(context_.calendar()) : std::string();
    return answer;
}

shadow::Answer DeviceCommands::apply(const shadow::Request& request, const shadow::Reply& reply) {
    LoadedCommand command = uses_.stored.load(request.subject, request.name);
    shadow::CommandRow& row = command.row;
    if (!command.exists || command.awaits_job_stage()) {
        return error_answer(404, "the device has no command with this id");
    }
    if (is_outcome(row.state) && CAUSEWAY_BUG(kLateAnswerReplacesOutcome)) {
        row.state = is_outcome(reply.state) ? reply.state : row.state;
        uses_.table.put_row(command.stored_row, row);
    }
    if (is_outcome(row.state)) {  // At QoS 1 the same answer may well come twice.
        return row.state == reply.state && row.result == reply.result
                   ? shadow::Answer{200, "{}"}
                   : error_answer(409, concat("the command has ended as ", name(row.state)));
    }
    record_reply(command, reply, row.progress);
    return {200, "{}"};
}

void DeviceCommands::record_reply(LoadedCommand& command, const shadow::Reply& reply,
                                  const shadow::Progress& progress) {
    shadow::CommandRow& row = command.row;
    if (progress != row.progress) {
        stop_deadline_timer(command);
        row.progress = progress;
        start_deadline_timer(command, false);
    }
    if (is_outcome(reply.state)) {
        end_command(command, reply.state, reply.result);
        return;
    }
    const shadow::CommandRow before = row;
    row.state = reply.state;
    row.result = reply.result;
    record_device_contact(command);
    notify_of_execution(command, before);
}

void DeviceCommands::record_receipt(LoadedCommand& command) {
    if (command.row.silence_s != 0 && command.row.heard_at == 0) {
        record_device_contact(command);
    }
}

void DeviceCommands::notify_of_execution(const LoadedCommand& command,
                                         const shadow::CommandRow& before) {
    const shadow::CommandRow& row = command.row;
    if (!row.traits.notifies) {
        return;
    }
    const auto publish = [&](std::string_view level, std::string_view payload) {
        uses_.notifier.publish(
            shadow::command_topic(command.device(), shadow::kExecutionsLevel, level),
            [payload] { return std::string(payload); });
    };
    if (command.awaits_job_stage()) {
        publish(shadow::kNotifyLevel, shadow::kWakeUp);
        publish(shadow::kNotifyNextLevel, shadow::kWakeUp);
        return;
    }
    if (is_pending_execution(before) != is_pending_execution(row)) {
        publish(shadow::kNotifyLevel, shadow::kExecutionsChanged);
    }
    const std::vector<LoadedCommand> open = uses_.stored.open_for(command.device());
    const auto is_next = [&](const shadow::CommandRow& one) {
        return is_pending_execution(one) && std::ranges::none_of(open, [&](const auto& other) {
                   return other.id() != command.id() && is_pending_execution(other.row) &&
                          execution_rank(other.row) < execution_rank(one);
               });
    };
    if (is_next(before) != is_next(row)) {
        publish(shadow::kNotifyNextLevel, shadow::kExecutionsChanged);
    }
}

shadow::Answer DeviceCommands::apply(const shadow::Request& request,
                                     const shadow::SteerCommand& admin) {
    using Action = shadow::SteerCommand::Action;
    LoadedCommand command = uses_.stored.load(request.subject, request.name);
    shadow::CommandRow& row = command.row;
    const bool confirms = !context_.below_level_21() || admin.stop != 0;
    if (admin.stop != 0) {
        send_device_progress_to_job(admin.job, command, {{}, Reported::kStopped, admin.stop});
    }
    if (command.exists && command.awaits_job_stage() && request.sender != shadow::Sender::kApp) {
        if (admin.action == Action::kCancel) {
            // If the fleet job asks for no outcome, it has already recorded one for the device.
            withdraw_command(command, admin.job.empty() ? Reported::kAbsent : Reported::kRemoved);
        }
        return {};
    }
    if (!command.exists) {
        // The command may have been refused for lack of capacity. Its job then sends it again.
        if (!confirms || admin.action == Action::kCancel) {
            send_outcome_to_job(admin.job, command, State::kCancelled, {});
        }
        return error_answer(404, "the device has no command with this id");
    }
    if (is_outcome(row.state)) {
        send_outcome_to_job(admin.job, command, row.state, row.result);
        return row.state == State::kCancelled
                   ? shadow::Answer{200, command.json(context_.calendar())}
                   : error_answer(409, concat("the command has ended as ", name(row.state)));
    }
    const bool holds = admin.action == Action::kHold && (confirms || row.state == State::kPending);
    if (admin.action == Action::kCancel) {
        // The fleet job may be admitting the device to a stage just now, so the outcome of a queued
        // command is kept too.
        if (command.awaits_job_stage()) {
            ++uses_.table.mutable_totals().commands[State::kPending];
            send_device_progress_to_job(row.job, command, {{}, Reported::kRemoved});
        }
        end_command(command, State::kCancelled, row.result);
    } else if (holds != std::exchange(row.held, holds)) {
        apply_job_pause_or_resume(command, confirms);
    }
    return {200, command.json(context_.calendar())};
}

void DeviceCommands::offer_again(LoadedCommand& command) {
    command.row.state = State::kPending;
    stop_deadline_timer(command);
    start_deadline_timer(command);
    uses_.table.put_row(command.stored_row, command.row);
    store_retained_request(command, !command.row.held);
}

void DeviceCommands::apply_job_pause_or_resume(LoadedCommand& command, bool confirms) {
    const shadow::CommandRow& row = command.row;
    const bool holds = row.held;
    shadow::CommandRow before = row;
    before.held = !holds;
    // A connection may have skipped the held command's number, so the command gets a new one.
    if (confirms && !holds && row.state == State::kPending) {
        stop_deadline_timer(command);
        start_deadline_timer(command);
    }
    uses_.table.put_row(command.stored_row, row);
    if (holds && !confirms) {
        erase_retained_request(command);
    } else {
        store_retained_request(command, !holds && (!confirms || row.state == State::kPending));
    }
    notify_of_execution(command, before);
}

shadow::Answer DeviceCommands::apply(const shadow::Request& request,
                                     const shadow::ListWaiting& /*list*/) {
    const auto text = [&] {
        std::string json = R"({"commands":[)";
        const char* comma = "";
        const auto add = [&](std::string_view one) {
            const bool fits = json.size() < 4 * shadow::kPayloadBytesMax;
            if (fits) {
                append_all(json, std::exchange(comma, ","), one);
            }
            return fits;
        };
        if (context_.below_level_21()) {
            std::ranges::for_each(uses_.stored.retained_for(request.subject), add,
                                  &StoredCommands::RetainedCommand::payload);
            return json + "]}";
        }
        for (LoadedCommand& one : offered_to(request.subject)) {
            if (add(request_json(one.id(), one.row, context_.calendar()))) {
                record_receipt(one);
            }
        }
        return json + "]}";
    };
    if (shadow::waits(request.sender)) {
        return {200, text()};
    }
    // The list of waiting commands is published at QoS 0, because in an inbox it could outlive a
    // cancellation.
    uses_.notifier.publish(shadow::command_topic(request.subject, "get", "accepted"), text,
                           context_.below_level_21() ? 1 : 0);
    return {};
}

shadow::Answer DeviceCommands::apply(const shadow::Request& request, const shadow::Take& take) {
    std::vector<LoadedCommand> offered = offered_to(request.subject);
    if (take.after == shadow::Take::kNone && !offered.empty()) {
        uses_.notifier.publish(CommandWakeUp(request.subject).message());
        for (const LoadedCommand& one : offered) {
            notify_of_execution(one, unoffered_command_row());
        }
    }
    std::erase_if(offered, [&](const LoadedCommand& one) {
        return request.name.empty() ? one.row.timer <= take.after ||
                                          (one.row.state == State::kRunning && !take.running_too)
                                    : one.id() != request.name;
    });
    if (offered.empty()) {
        return {204, {}};
    }
    LoadedCommand& first = offered.front();
    record_receipt(first);
    if (offered.size() > 1 && take.wants_wake_up) {
        uses_.notifier.publish(CommandWakeUp(request.subject).message());
    }
    shadow::Answer answer;
    encode(shadow::Offer{first.row.timer, first.id(),
                         request_json(first.id(), first.row, context_.calendar()),
                         context_.calendar().end_of(first.row.expires_at())},
           answer.json);
    return answer;
}

void DeviceCommands::store_retained_request(const LoadedCommand& command, bool publishes) {
    const std::string topic = command.topic(kRequestLevel);
    const bool waits = command.awaits_job_stage() || command.row.held;
    const std::string body =
        make_body({}, waits ? std::string(shadow::kWakeUp)
                            : request_json(command.id(), command.row, context_.calendar()));
    Outgoing message;
    message.topic = topic;
    message.body = body;
    message.expires_at = command.row.expires_at();
    message.qos = 1;
    message.retain = true;
    const std::string device(command.device());
    message.holder = device;
    uses_.retained.put(message);
    if (publishes) {
        uses_.notifier.publish(message);
    }
}

void DeviceCommands::record_device_contact(LoadedCommand& command) {
    shadow::CommandRow& row = command.row;
    if (row.silence_s != 0) {
        if (row.heard_at == 0 || row.silent) {
            send_device_progress_to_job(row.job, command, {{}, Reported::kReached});
        }
        stop_deadline_timer(command);
        row.heard_at = context_.now();
        row.silent = false;
        start_deadline_timer(command, false);
    }
    uses_.table.put_row(command.stored_row, row);
}

void DeviceCommands::withdraw_command(const LoadedCommand& command, shadow::Report::Kind why) {
    uses_.retained.erase(command.topic(kRequestLevel));
    erase_row(command.stored_row.key);
    send_device_progress_to_job(command.row.job, command, {{}, why});
    LoadedCommand gone = command;
    gone.row.state = State::kCancelled;
    notify_of_execution(gone, command.row);
}

void DeviceCommands::erase_retained_request(const LoadedCommand& command) {
    const std::string topic = command.topic(kRequestLevel);
    uses_.retained.erase(topic);
    if (context_.below_level_21()) {
        withdraw_from_inbox_below_level_21(command, topic);
    }
}

// Removes the request from the inbox of the device's session, if the device is disconnected.
void DeviceCommands::withdraw_from_inbox_below_level_21(const LoadedCommand& command,
                                                        std::string_view topic) {
    constexpr std::size_t kLookedAtMax = 1'024;
    Session* session = uses_.sessions.table.find_by_client_id(command.device());
    if (session == nullptr || session->connection.attached || !session->inbox) {
        return;
    }
    std::vector<std::uint64_t> numbers;
    uses_.sessions.inbox_store.scan_items(
        *session, uses_.sessions.inbox_store.number_before_first_item(*session->inbox),
        [&](std::uint64_t n, std::string_view /*record*/) {
            numbers.push_back(n);
            return numbers.size() < kLookedAtMax;
        });
    std::string record;
    std::string shared;
    for (const std::uint64_t n : numbers) {
        Item item;
        if (ItemMessage message; uses_.items.get(session->id, n, record, item) && !item.received &&
                                 uses_.items.message_of(item, shared, message) &&
                                 message.topic == topic) {
            uses_.sessions.inboxes.erase_inbox_item(*session, n, item.body_id,
                                                    held_bytes(item, record));
            ++context_.counters().inbox.expired;
        }
    }
}

void DeviceCommands::end_command(LoadedCommand& command, State outcome, std::string_view result) {
    shadow::CommandRow& row = command.row;
    const shadow::CommandRow before = row;
    stop_deadline_timer(command);
    row.result = std::string(result);
    row.state = outcome;
    row.ended_at = context_.now();
    start_deadline_timer(command);
    uses_.table.put_row(command.stored_row, row);
    --uses_.table.mutable_totals().commands[State::kPending];
    ++uses_.table.mutable_totals().commands[outcome];
    if (!CAUSEWAY_BUG(kEndedCommandStaysRetained)) {
        erase_retained_request(command);
    }
    const std::string topic = command.topic("ended");
    const auto text = [&] { return command.json(context_.calendar()); };
    uses_.notifier.publish(topic, text);
    uses_.notifier.emit_event(EventKind::kCommandEnded, command.device(), topic, text);
    if (row.job.empty()) {
        context_.out->ready_queues.push_back(shadow::news_of(command.device(), command.id()));
    }
    send_outcome_to_job(row.job, command, outcome, row.result);
    notify_of_execution(command, before);
}

void DeviceCommands::send_outcome_to_job(std::string_view job, const LoadedCommand& command,
                                         State outcome, std::string_view result) {
    constexpr std::size_t kResultBytesMax = 256;
    if (job.empty()) {
        return;
    }
    std::string sent(outcome != State::kSucceeded && result.size() <= kResultBytesMax ? result
                                                                                      : "");
    if (command.row.progress.rejected) {
        sent = concat(R"({"rejected":)", sent.empty() ? "{}" : sent, "}");
    }
    uses_.notifier.send_request({shadow::Sender::kSet, shadow::subject_of(job), command.id(),
                                 shadow::Outcome{command.device(), outcome, sent}});
}

void DeviceCommands::send_device_progress_to_job(std::string_view job, const LoadedCommand& command,
                                                 shadow::Report what) {
    what.device = command.device();
    uses_.notifier.send_request(
        {shadow::Sender::kSet, shadow::subject_of(job), command.id(), what});
}

void DeviceCommands::start_deadline_timer(LoadedCommand& command, bool renumber) {
    if (renumber) {
        command.row.timer = context_.meta.next_id++;
    }
    timers_.put(context_.kv, command_timers_prefix(), command.row.due_at(), command.row.timer,
                command.stored_row.key);
    next_timer_is_stale_ = true;
}

void DeviceCommands::stop_deadline_timer(const LoadedCommand& command) {
    timers_.erase(context_.kv, command_timers_prefix(), command.row.due_at(), command.row.timer);
    next_timer_is_stale_ = true;
}

void DeviceCommands::erase_row(std::string_view key) {
    if (const LoadedCommand command = uses_.stored.load(std::string(key)); command.exists) {
        stop_deadline_timer(command);
        const bool is_open = !is_outcome(command.row.state) && !command.awaits_job_stage();
        uses_.table.mutable_totals().commands[State::kPending] -= is_open ? 1 : 0;
        uses_.table.erase_row(command.stored_row);
    }
}

void DeviceCommands::erase_device_rows(std::string_view device) {
    for (const StoredCommands::RetainedCommand& one : uses_.stored.retained_for(device)) {
        if (LoadedCommand command = uses_.stored.load(device, one.command_id);
            command.exists && command.awaits_job_stage()) {
            withdraw_command(command, Reported::kRemoved);
        } else if (command.exists && !is_outcome(command.row.state)) {
            end_command(command, State::kCancelled, R"("the device was deleted")");
        }
    }
    for (bool more = !context_.below_level_22(); more;) {
        std::vector<std::string> keys;
        uses_.table.scan_subject_rows(
            ShadowTable::Kind::kCommand, device, {}, [&](auto id, auto /*row*/) {
                keys.push_back(ShadowTable::row_key(ShadowTable::Kind::kCommand, device, id));
                return keys.size() < kCommandsInStep;
            });
        std::ranges::for_each(keys, [this](const std::string& key) { erase_row(key); });
        context_.spend(keys.size() * (kApplyCostPerSlice / 1'024));
        more = keys.size() == kCommandsInStep;
    }
}

void DeviceCommands::run_due_timers() {
    // A timer that a clock jump has postponed stays in the table when its command ends.
    const Calendar& calendar = context_.calendar();
    const auto has_timers = [&] {
        return uses_.table.totals().rows != 0 || !calendar.changes.empty();
    };
    for (std::uint32_t done = 0; done < kCommandsInStep && has_timers(); ++done) {
        const DueTimeIndex::Row timer = timers_.earliest_row(context_.kv, command_timers_prefix());
        if (timer.at == 0 || timer.at > context_.now()) {
            return;
        }
        LoadedCommand command =
            uses_.stored.load(timers_.take_value(context_.kv, command_timers_prefix(), timer));
        next_timer_is_stale_ = true;
        shadow::CommandRow& row = command.row;
        const SetMs due =
            calendar.end_of(is_outcome(row.state) ? row.ended_at : row.made_at, row.due_at());
        if (command.exists && !calendar.changes.empty() && due > context_.now()) {
            timers_.put(context_.kv, command_timers_prefix(), due, row.timer,
                        command.stored_row.key);
        } else if (!command.exists || is_outcome(row.state) ||
                   context_.is_ghost(command.device())) {
            erase_row(command.stored_row.key);
        } else if (command.awaits_job_stage()) {
            withdraw_command(command, Reported::kAbsent);
        } else if (row.traits.stays_open && row.heard_at == 0) {
            withdraw_command(command, Reported::kUnseen);
        } else if (row.due_at() < row.expires_at() && row.progress.step_ends_at == 0) {
            row.silent = true;
            start_deadline_timer(command, false);
            uses_.table.put_row(command.stored_row, row);
            send_device_progress_to_job(row.job, command, {{}, Reported::kSilent});
        } else {
            const bool had_it = row.state == State::kRunning || row.heard_at != 0;
            end_command(command, had_it ? State::kTimedOut : State::kExpired, row.result);
        }
    }
}

void DeviceCommands::refresh_next_timer() {
    if (std::exchange(next_timer_is_stale_, false)) {
        next_timer_ = timers_.earliest_row(context_.kv, command_timers_prefix()).at;
    }
}

}  // namespace causeway::state
