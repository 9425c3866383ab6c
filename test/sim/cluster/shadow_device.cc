#include "test/sim/cluster/shadow_device.h"

#include <array>
#include <utility>

#include "core/base/concat.h"
#include "core/shadow/topics.h"

namespace causeway::sim {
namespace {

constexpr std::string_view kForgery = R"({"forged":true})";

}  // namespace

ShadowDevice::ShadowDevice(ShadowNotes& notes, std::string key, std::string neighbour)
    : notes_(notes),
      world_(notes.world),
      key_(std::move(key)),
      neighbour_(std::move(neighbour)),
      own_(notes, key_),
      second_(notes, "sdk-" + key_) {
    for (Line* line : {&own_, &second_}) {
        line->probe.on_packet = [this, line](const mqtt::Packet& packet) { take(*line, packet); };
    }
}

void ShadowDevice::act() {
    world_.after(world_.delay(20 * kMs, 400 * kMs), [this] { act(); });
    keep_connected(own_);
    keep_connected(second_);
    Line& line = world_.random.chance(1, 2) ? own_ : second_;
    if (!has_subscribed() || !line.is_online || !notes_.goes_on()) {
        return;
    }
    for (std::uint64_t count = world_.random.between(1, 3); count > 0; --count) {
        world_.random.chance(1, 12) ? forge(line) : ask(line);
    }
}

// What had no answer is not sent again, so nobody knows its fate.
void ShadowDevice::keep_connected(Line& line) {
    const bool is_own = &line == &own_;
    line.answered_at = line.probe.answered() ? world_.now() : line.answered_at;
    const bool leaves =
        line.is_online && !notes_.fleet.finishing && world_.random.chance(1, is_own ? 20 : 8);
    const bool is_refused = line.probe.answered() && !line.has_subscribed;
    if (line.probe.connected() && !leaves && !is_refused &&
        world_.now() < line.answered_at + 4 * kSecond) {
        return;
    }
    line.probe.cut();
    line.is_online = false;
    line.waiting.clear();
    line.connected_at = line.answered_at = world_.now();
    line.probe.connect({.expiry_s = is_own ? 7U * 86'400 : 0, .device = key_});
    if (!is_own || !line.has_subscribed) {
        line.probe.subscribe(key_ + (is_own ? "/#" : "/$commands/+/request"), 1);
    }
    line.probe.write();
}

void ShadowDevice::publish(Line& line, const std::string& topic, const std::string& payload,
                           std::uint8_t qos, Acknowledged acknowledged) {
    line.probe.publish(topic, payload, qos).write();
    if (qos != 0) {
        line.waiting[line.probe.packet_id()] = std::move(acknowledged);
    }
}

// A persistent session would have to finish its publishes at QoS 2.
void ShadowDevice::ask(Line& line) {
    const auto qos = static_cast<std::uint8_t>(
        world_.random.chance(1, 2) ? 1 : world_.random.below(&line == &own_ ? 2 : 3));
    const bool is_foreign = world_.random.chance(1, 20);
    const ShadowNotes::Drawn drawn = notes_.draw(is_foreign ? neighbour_ : key_, false);
    if (is_foreign) {
        notes_.refused(drawn.id);
    }
    publish(line, drawn.topic, drawn.payload, qos, [this, id = drawn.id, qos](bool accepted) {
        notes_.history.requests[id].is_owed = accepted;
        if (!accepted) {
            notes_.refused(id);
        } else if (qos == 1) {  // At QoS 2 it may still be on its way to the shadow's set.
            notes_.performed(id);
        }
    });
}

void ShadowDevice::forge(Line& line) {
    constexpr std::array kTopics{"/$shadow/update/accepted", "/$shadow/name/second/get/accepted",
                                 "/$shadow/update/delta", "/$commands/c0/request",
                                 "/$commands/c0/ended"};
    const std::string& victim = world_.random.chance(1, 2) ? key_ : neighbour_;
    publish(line, victim + kTopics.at(world_.random.below(kTopics.size())), std::string(kForgery),
            1, [this](bool accepted) { notes_.totals.forgeries += accepted ? 0 : 1; });
}

void ShadowDevice::plan_replies(const std::string& id) {
    Random& random = world_.random;
    TimeUs delay = 0;
    const auto plan = [&](const char* state) {
        delay += world_.delay(kMs, random.chance(1, 4) ? 4 * kSecond : 200 * kMs);
        world_.after(delay, [this, id, state] { reply(id, state); });
    };
    if (random.chance(1, 3)) {
        plan("running");
    }
    for (std::uint64_t count = random.chance(1, 6) ? 0 : random.between(1, 3); count > 0; --count) {
        plan(random.chance(2, 3) ? "succeeded" : "failed");
    }
}

void ShadowDevice::reply(const std::string& id, const std::string& state) {
    Line& line = second_.is_online && world_.random.chance(1, 2) ? second_ : own_;
    if (!line.is_online || notes_.fleet.finishing) {
        return;
    }
    ShadowHistory::Command& command = notes_.history.commands[{key_, id}];
    const std::string result = concat(command.replies.size());
    command.replies.emplace(state, result);
    world_.note(concat("replied: ", id, " of ", key_, " is ", state));
    publish(line, shadow::command_topic(key_, id, state), result, 1,
            [&command, is_final = state != "running"](bool accepted) {
                command.reply_was_taken = command.reply_was_taken || (accepted && is_final);
            });
}

void ShadowDevice::take(Line& line, const mqtt::Packet& packet) {
    const auto acknowledge = [&line](const auto& answer) {
        if (const auto waiting = line.waiting.extract(answer.packet_id)) {
            waiting.mapped()(!mqtt::is_error(answer.reason_code));
        }
    };
    if (const auto* connack = std::get_if<mqtt::Connack>(&packet)) {
        line.is_online = !mqtt::is_error(connack->reason_code);
    } else if (const auto* suback = std::get_if<mqtt::Suback>(&packet)) {
        line.has_subscribed = !mqtt::is_error(suback->reason_codes.front());
    } else if (const auto* puback = std::get_if<mqtt::Puback>(&packet)) {
        acknowledge(*puback);
    } else if (const auto* pubrec = std::get_if<mqtt::Pubrec>(&packet)) {
        acknowledge(*pubrec);
    } else if (const auto* message = std::get_if<mqtt::Publish>(&packet)) {
        hear(line, *message);
    }
}

void ShadowDevice::hear(Line& line, const mqtt::Publish& message) {
    const std::string_view last = message.topic.substr(message.topic.rfind('/') + 1);
    if (message.payload == kForgery) {
        notes_.history.forged.emplace(message.topic);
    } else if (last == "request") {
        const std::string id(json_member(message.payload, "id"));
        ShadowHistory::Command& command = notes_.history.commands[{key_, id}];
        command.sent_to = std::max(command.sent_to, line.connected_at);
        command.came_after_stop = command.came_after_stop || line.connected_at > command.stopped_at;
        if (&line == &second_ && message.retain) {
            ++notes_.totals.replayed;
        } else if (&line == &own_ && !std::exchange(command.was_delivered, true)) {
            plan_replies(id);
        }
    } else if (last == "ended") {
        notes_.hear_command(message.payload, 0).end_was_delivered = true;
    } else if (last == "rejected" && message.topic.find("$commands") != std::string_view::npos) {
        ++notes_.totals.replies_rejected;
    } else if (last == "accepted" || last == "rejected") {
        notes_.hear_answer(message.payload);
    }
}

}  // namespace causeway::sim
