#include "core/state/shadow/calls.h"

#include <algorithm>
#include <utility>

#include "core/base/concat.h"
#include "core/base/seeded_bug.h"
#include "core/shadow/topics.h"
#include "core/state/rows.h"
#include "core/state/tables.h"

namespace causeway::state {
namespace {

using shadow::State;

constexpr std::uint32_t kCallsInAStep = 256;
constexpr std::string_view kRequestLevel = "request";

const std::string& call_timers() {
    static const std::string prefix = key_of(Table::kCommandTimer);
    return prefix;
}

// Of the topic of a request; empty: it is another one.
std::string_view id_of_request(const std::optional<shadow::Address>& address) {
    if (!address || address->area != shadow::Area::kCommands) {
        return {};
    }
    const std::string_view id = address->rest.substr(0, address->rest.find('/'));
    return address->rest.substr(id.size()) == "/request" ? id : std::string_view();
}

}  // namespace

bool is_open_request(Kv& kv, std::string_view topic) {
    const auto address = shadow::address_of(topic);
    const std::string_view id = id_of_request(address);
    std::string bytes;
    shadow::CommandRow row;
    return address && !id.empty() &&
           kv.get(ShadowTable::key(ShadowTable::Kind::kCommand, address->device, id), bytes) &&
           decode(bytes, row) && !is_outcome(row.state);
}

std::string DeviceCalls::Found::topic(std::string_view last) const {
    return shadow::command_topic(device(), id(), last);
}

DeviceCalls::Found DeviceCalls::find(std::string key) const {
    Found command{{std::move(key)}};
    command.there = uses_.table.find(command.place, command.row);
    return command;
}

DeviceCalls::Found DeviceCalls::find(std::string_view device, std::string_view id) const {
    return find(ShadowTable::key(ShadowTable::Kind::kCommand, device, id));
}

// By the retained messages, since a device's rows are those of a whole day.
std::vector<DeviceCalls::Waiting> DeviceCalls::waiting_for(std::string_view device) const {
    std::vector<Waiting> all;
    std::size_t looked_at = 0;
    const std::string filter = shadow::command_topic(device, "+", kRequestLevel);
    uses_.retained.scan(filter, {}, [&](std::string_view topic, std::string_view bytes) {
        const std::string_view id = id_of_request(shadow::address_of(topic));
        if (RetainedRow row; !id.empty() && decode(bytes, row) && row.expires_at > context_.now()) {
            all.push_back({std::string(id), std::string(parse_body(row.body).payload)});
        }
        return ++looked_at < 4 * shadow::kWaitingCommandsMax;
    });
    return all;
}

shadow::Answer DeviceCalls::refusal(std::uint16_t status, std::string_view why) const {
    return shadow::rejection(status, why, {context_.now() / 1000, {}});
}

shadow::Answer DeviceCalls::check(const shadow::Request& request, const Found& command) const {
    if (request.needs_record && !uses_.table.has_device(request.subject)) {
        return refusal(404, "there is no such device");
    }
    if (waiting_for(request.subject).size() >= shadow::kWaitingCommandsMax) {
        return refusal(429, "64 commands wait for the device: cancel some, or let them expire");
    }
    const std::uint64_t bytes = command.row.order.payload.size() + 2 * command.place.key.size();
    if (!uses_.retained.has_room({1, bytes})) {
        return refusal(507, "the set has no room for one more retained message");
    }
    return uses_.table.has_room(bytes) ? shadow::Answer{201, {}}
                                       : refusal(507, "the set has no room for more commands");
}

shadow::Answer DeviceCalls::perform(const shadow::Request& request, const shadow::Call& call) {
    Found command = find(request.subject, request.name);
    shadow::Answer answer;
    if (command.there) {
        const bool repeats = command.row.order == call.order && command.row.job == call.job;
        answer = repeats ? answer : refusal(409, "the device has another command with this id");
    } else {
        command.row.order = call.order;
        command.row.job = call.job;
        command.row.made_at = context_.now();
        answer = check(request, command);
    }
    if (!answer.json.empty()) {
        tell_job(call.job, command, answer.status == 404 ? State::kCancelled : State::kFailed,
                 answer.json);
        return answer;
    }
    if (!command.there) {
        arm(command);
        uses_.table.put(command.place, command.row);
        ++uses_.table.count().commands[State::kPending];
        offer(command);
    } else if (is_outcome(command.row.state)) {
        tell_job(call.job, command, command.row.state, command.row.result);
    }
    answer.json = shadow::waits(request.sender) ? command.json() : std::string();
    return answer;
}

shadow::Answer DeviceCalls::perform(const shadow::Request& request, const shadow::Reply& reply) {
    Found command = find(request.subject, request.name);
    shadow::CommandRow& row = command.row;
    if (!command.there) {
        return refusal(404, "the device has no command with this id");
    }
    if (is_outcome(row.state) && CAUSEWAY_BUG(kLateAnswerReplacesOutcome)) {
        row.state = is_outcome(reply.state) ? reply.state : row.state;
        uses_.table.put(command.place, row);
    }
    if (is_outcome(row.state)) {  // At QoS 1 the same answer may well come twice.
        return row.state == reply.state && row.result == reply.result
                   ? shadow::Answer{200, "{}"}
                   : refusal(409, concat("the command has ended as ", name(row.state)));
    }
    if (is_outcome(reply.state)) {
        end(command, reply.state, reply.result);
    } else {
        row.state = reply.state;
        row.result = reply.result;
        uses_.table.put(command.place, row);
    }
    return {200, "{}"};
}

shadow::Answer DeviceCalls::perform(const shadow::Request& request,
                                    const shadow::SteerCommand& steer) {
    using Action = shadow::SteerCommand::Action;
    Found command = find(request.subject, request.name);
    shadow::CommandRow& row = command.row;
    if (!command.there) {
        tell_job(steer.job, command, State::kCancelled, {});
        return refusal(404, "the device has no command with this id");
    }
    if (is_outcome(row.state)) {
        tell_job(steer.job, command, row.state, row.result);
        return row.state == State::kCancelled
                   ? shadow::Answer{200, command.json()}
                   : refusal(409, concat("the command has ended as ", name(row.state)));
    }
    if (steer.action == Action::kCancel) {
        end(command, State::kCancelled, row.result);
    } else if (const bool holds = steer.action == Action::kHold && row.state == State::kPending;
               holds != std::exchange(row.held, holds)) {
        uses_.table.put(command.place, row);
        holds ? withdraw(command) : offer(command);
    }
    return {200, command.json()};
}

shadow::Answer DeviceCalls::perform(const shadow::Request& request,
                                    const shadow::ListWaiting& /*list*/) {
    const auto text = [&] {
        std::string json = R"({"commands":[)";
        const char* comma = "";
        for (const Waiting& one : waiting_for(request.subject)) {
            if (json.size() < 4 * shadow::kPayloadBytesMax) {
                append_all(json, std::exchange(comma, ","), one.request);
            }
        }
        return json + "]}";
    };
    if (shadow::waits(request.sender)) {
        return {200, text()};
    }
    uses_.voice.publish(shadow::command_topic(request.subject, "get", "accepted"), text);
    return {};
}

void DeviceCalls::offer(const Found& command) {
    const std::string topic = command.topic(kRequestLevel);
    const std::string body = make_body({}, request_json(command.id(), command.row));
    Outgoing message;
    message.topic = topic;
    message.body = body;
    message.expires_at = command.row.expires_at();
    message.qos = 1;
    message.retain = true;
    uses_.retained.put(message);
    uses_.voice.publish(message);
}

// The session under the device's own id is in this set. If it is away, its inbox has a copy.
void DeviceCalls::withdraw(const Found& command) {
    constexpr std::size_t kLookedAtMax = 1'024;
    const std::string topic = command.topic(kRequestLevel);
    uses_.retained.erase(topic);
    Session* session = uses_.sessions.table.of_client(command.device());
    if (session == nullptr || session->attached || !session->inbox) {
        return;
    }
    std::vector<std::uint64_t> numbers;
    uses_.sessions.store.scan(*session, uses_.sessions.store.before_first(*session->inbox),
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
            uses_.sessions.inboxes.withdraw(*session, n, item.body_id, held_bytes(item, record));
            ++context_.counters().inbox_expired;
        }
    }
}

void DeviceCalls::end(Found& command, State outcome, std::string_view result) {
    shadow::CommandRow& row = command.row;
    disarm(command);
    row.result = std::string(result);
    row.state = outcome;
    row.ended_at = context_.now();
    arm(command);
    uses_.table.put(command.place, row);
    --uses_.table.count().commands[State::kPending];
    ++uses_.table.count().commands[outcome];
    if (!CAUSEWAY_BUG(kEndedCommandStaysRetained)) {
        withdraw(command);
    }
    const std::string topic = command.topic("ended");
    const auto text = [&command] { return command.json(); };
    uses_.voice.publish(topic, text);
    uses_.voice.emit(EventKind::kCommandEnded, command.device(), topic, text);
    if (row.job.empty()) {
        context_.out->ready_queues.push_back(shadow::news_of(command.device(), command.id()));
    }
    tell_job(row.job, command, outcome, row.result);
}

void DeviceCalls::tell_job(std::string_view job, const Found& command, State outcome,
                           std::string_view result) {
    constexpr std::size_t kResultBytesMax = 256;
    if (!job.empty()) {
        const bool tells = outcome != State::kSucceeded && result.size() <= kResultBytesMax;
        uses_.voice.post({shadow::Sender::kSet, shadow::subject_of(job), command.id(),
                          shadow::Outcome{command.device(), outcome, tells ? result : ""}});
    }
}

void DeviceCalls::arm(Found& command) {
    command.row.timer = context_.meta.next_id++;
    timers_.put(context_.kv, call_timers(), command.row.due_at(), command.row.timer,
                command.place.key);
    timers_changed_ = true;
}

void DeviceCalls::disarm(const Found& command) {
    timers_.erase(context_.kv, call_timers(), command.row.due_at(), command.row.timer);
    timers_changed_ = true;
}

void DeviceCalls::erase_row(std::string_view key) {
    if (const Found command = find(std::string(key)); command.there) {
        disarm(command);
        uses_.table.count().commands[State::kPending] -= is_outcome(command.row.state) ? 0 : 1;
        uses_.table.erase(command.place);
    }
}

void DeviceCalls::forget_device(std::string_view device) {
    for (const Waiting& one : waiting_for(device)) {
        if (Found command = find(device, one.id); command.there && !is_outcome(command.row.state)) {
            end(command, State::kCancelled, R"("the device was deleted")");
        }
    }
}

void DeviceCalls::step() {
    for (std::uint32_t done = 0; done < kCallsInAStep && uses_.table.totals().rows != 0; ++done) {
        const DueRows::Row timer = timers_.next(context_.kv, call_timers());
        if (timer.at == 0 || timer.at > context_.now()) {
            return;
        }
        Found command = find(timers_.take(context_.kv, call_timers(), timer));
        timers_changed_ = true;
        const shadow::CommandRow& row = command.row;
        if (!command.there || is_outcome(row.state) || context_.is_ghost(command.device())) {
            erase_row(command.place.key);
        } else {
            end(command, row.state == State::kRunning ? State::kTimedOut : State::kExpired,
                row.result);
        }
    }
}

void DeviceCalls::end_entry() {
    if (std::exchange(timers_changed_, false)) {
        next_timer_ = timers_.next(context_.kv, call_timers()).at;
    }
}

shadow::Answer DeviceCalls::show(const shadow::Query& query) const {
    const Found command = find(query.subject, query.name);
    return command.there ? shadow::Answer{200, command.json()}
                         : refusal(404, "the device has no command with this id");
}

shadow::Answer DeviceCalls::list(const shadow::Query& query) const {
    return uses_.table.page(ShadowTable::Kind::kCommand, query, "commands",
                            [&](auto id, std::string_view bytes) {
                                shadow::CommandRow row;
                                return decode(bytes, row) && query.wants(row.state)
                                           ? command_json(query.subject, id, row)
                                           : std::string();
                            });
}

}  // namespace causeway::state
