// What a set publishes by itself: wills, announcements, and the outputs of rules for events.
#include <string>
#include <utility>

#include "core/base/seeded_bug.h"
#include "core/queue/parking.h"
#include "core/state/publish.h"
#include "core/state/table/rows.h"
#include "core/state/table/steps.h"

namespace causeway::state {

// An event is nobody's message: only what rules made of it is performed, and makes no event again.
// So it is with a recall that an event has led to.
void Publisher::perform_event_outputs(std::string_view outputs, const Item& item) {
    context_.from_event =
        item.from_event || !(keyed::is_deferred_run(item.event) || is_original(item.event));
    perform_outputs(
        outputs, Origin{item.message.topic, item.message.client_id, 0, false, item.message.body});
    context_.from_event = false;
}

namespace {

Outgoing outgoing_of(const Item& item) {
    Outgoing message;
    message.topic = item.message.topic;
    message.body = item.message.body;
    message.client_id = item.message.client_id;
    message.expires_at = item.message.expires_at;
    message.qos = item.qos;
    message.retain = item.retain;
    return message;
}

}  // namespace

// Every subscriber shares this copy of the record.
void Publisher::publish_will(std::string record) {
    const SharedBytes shared = SharedBytes::take(std::move(record));
    Item item;
    decode(shared.view(), item);
    Outgoing message = outgoing_of(item);
    message.will = !context_.below_level_12();
    message.holder = item.key;
    const SharedBytes* entry = std::exchange(context_.entry, &shared);
    if (context_.layout.owns(message.topic)) {
        peer_publish(message, false);
    } else if (context_.spread.spread_prefixes.covers(message.topic)) {
        fanout_.deliver_spread_topic_in_home_set(message, message.retain);
    } else {
        message.will = true;
        fanout_.forward_to_topic_owner(message, false);
    }
    context_.entry = entry;
}

// A will of level 0: the rules have seen it before anybody else.
void Publisher::replay_will_of_level_0(const SharedBytes& record, std::string_view outputs) {
    Item item;
    decode(record.view(), item);
    const Outgoing message = outgoing_of(item);
    const bool ours = context_.layout.owns(message.topic);
    const SharedBytes* entry = std::exchange(context_.entry, &record);
    if (!ours) {
        fanout_.forward_to_topic_owner(message, false);
    } else if (message.retain) {
        keep(message);
    }
    context_.entry = entry;
    perform_outputs(
        outputs, Origin{message.topic, message.client_id, message.expires_at, false, message.body});
    context_.entry = &record;
    if (ours) {
        fanout_.deliver(message);
    }
    context_.entry = entry;
}

ResultCode Publisher::announce(const Announce& command) {
    if (context_.below_level_5()) {
        return ResultCode::kInvalid;
    }
    const std::string key = key_of(Table::kAnnounced);
    std::string row;
    if (LastAlarmAnnouncementRow last; context_.kv.get(key, row) && decode(row, last) &&
                                       command.number <= last.announcement_number) {
        return ResultCode::kStale;
    }
    row.clear();
    encode(LastAlarmAnnouncementRow{command.number}, row);
    context_.kv.put(key, row);
    Event event;
    event.kind = command.cleared ? EventKind::kAlarmCleared : EventKind::kAlarmRaised;
    Outgoing message;
    message.topic = event.topic = command.topic;
    message.body = event.body = command.body;
    message.qos = event.qos = 1;
    peer_publish(message, false);
    queues_.emit(event);
    return ResultCode::kOk;
}

ResultCode Publisher::self_publish(const SelfPublish& command) {
    Queue* queue = queues_.find(QueueKind::kSelf, "self");
    std::string record;
    Item item;
    if (queue == nullptr || !queues_.get(*queue, command.n, record, item)) {
        return ResultCode::kNotFound;
    }
    queues_.remove(*queue, command.n, item);
    context_.spend(item.bytes() / 256);
    peers_.reserves().repay_for_item_seen_by_rules(item.bytes());
    ++context_.counters().self_done;
    if (!item.event.empty()) {
        const auto perform = [&] { perform_event_outputs(command.outputs, item); };
        if (is_original(item.event)) {
            queues_.operator_queues().end_rerun(item, command.outputs, perform);
        } else {
            perform();
        }
        if (is_original(item.event) ||
            (!context_.below_level_21() && keyed::is_deferred_run(item.event))) {
            shortages_.note_full_rule_targets(item.event, command);
        }
        return ResultCode::kOk;
    }
    if (!item.published && !is_rejected(command.outputs)) {
        replay_will_of_level_0(SharedBytes::copy(record), command.outputs);
        return ResultCode::kOk;
    }
    perform_outputs(command.outputs, Origin{item.message.topic, item.message.client_id,
                                            item.message.expires_at, false, item.message.body});
    return ResultCode::kOk;
}

}  // namespace causeway::state
