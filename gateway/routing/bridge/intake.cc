#include "gateway/routing/bridge/intake.h"

#include <algorithm>
#include <set>
#include <utility>

#include "core/base/check.h"
#include "core/message/body.h"
#include "core/message/topic.h"
#include "core/trace/context.h"

namespace causeway::bridge {
namespace {

constexpr std::uint32_t kIntakeSlot = ~2U;  // It is no connection's.

}  // namespace

Intake::Intake(Here& here, std::uint32_t number, const rules::SinkSettings& settings,
               IntakeCounts& counts)
    : here_(here),
      number_(number),
      name_(rules::bridge_name(settings)),
      ways_(rules::ways_in(settings)),
      counts_(counts) {}

std::string_view Intake::obstacle(std::string_view topic) const {
    if (topic.size() > here_.topic_bytes_max || topic_level_count(topic) > here_.topic_levels_max) {
        return "its topic is too long or has too many levels";
    }
    return shadow::is_reserved(topic, here_.features_of)
               ? "its topic is reserved for a device's shadow or commands"
               : "";
}

std::string_view Intake::take(const mqtt::Publish& publish, MonoMs now) {
    const mqtt::UserProperty ours{rules::kPassedBridge, name_};
    if (std::ranges::count(publish.properties.forward.user_properties, ours) != 0) {
        ++counts_.returned;
        pass_over(publish);
        return {};
    }
    auto to = publish.topic.empty() ? std::nullopt : rules::map_topic(ways_, publish.topic);
    const std::string_view why =
        to ? obstacle(to->topic) : "no map of 'in' has its topic, or that would begin with $ here";
    if (to && why.empty()) {
        hold(publish, std::move(*to), now);
    } else {
        drop(publish);
    }
    return why;
}

void Intake::drop(const mqtt::Publish& head) {
    ++counts_.dropped;
    pass_over(head);
}

void Intake::hold(const mqtt::Publish& publish, rules::MappedTopic to, MonoMs now) {
    mqtt::ForwardProperties forward = publish.properties.forward;
    forward.wire.reset();
    forward.user_properties.push_back({rules::kPassedBridge, name_});
    std::string properties;
    CW_CHECK(mqtt::append_forward_properties(forward, properties));

    Held& held = held_.emplace_back(
        Held{publish.packet_id, publish.qos, State::kWaiting, false, std::move(to.topic)});
    Publish command;
    command.topic = held.topic;
    command.qos = std::min(publish.qos, to.qos_max);
    command.retain = publish.retain;
    if (const auto& expiry_s = publish.properties.message_expiry_interval_s) {
        command.expiry_s = std::max<std::uint32_t>(*expiry_s, 1);
    }
    const auto& user = forward.user_properties;
    const auto* parent = std::ranges::find(user, trace::kParentName, &mqtt::UserProperty::name);
    std::string body;
    if (here_.marker.looks(parent != user.end())) {
        held.mark = here_.marker.mark({{},
                                       held.topic,
                                       parent != user.end() ? parent->value : "",
                                       "a bridge",
                                       publish.payload.size(),
                                       command.qos},
                                      now, notes_);
    }
    if (held.mark) {
        trace::append_mark(*held.mark, body);
    }
    append_body(properties, publish.payload, body);
    command.body = body;
    encode(CommandHeader{}, command, held.command);
    bytes_ += held.command.size();
}

void Intake::on_result(std::uint64_t token, std::optional<ResultCode> code, MonoMs now) {
    if (token < first_) {
        return;
    }
    Held& held = held_[token - first_];
    --submitted_;
    // What a rule has rejected is parked. That and an unserved topic would only be refused again.
    const bool taken = code == ResultCode::kOk || code == ResultCode::kNoSubscribers ||
                       code == ResultCode::kRejected || code == ResultCode::kUnserved;
    held.state = taken ? State::kDone : State::kFailed;
    held.no_room = code == ResultCode::kQuotaExceeded;
    if (!taken) {
        halted_ = true;
        failed_at_ = now;
    }
}

void Intake::acknowledge(Wire* wire) {
    for (; !held_.empty() && held_.front().state == State::kDone; held_.pop_front(), ++first_) {
        const Held& held = held_.front();
        if (wire != nullptr && held.qos == 1) {
            wire->send(mqtt::Puback{.packet_id = held.packet_id});
        } else if (wire != nullptr && held.qos == 2) {
            wire->send(mqtt::Pubrec{.packet_id = held.packet_id});
        }
        if (held.mark) {
            notes_.add(*held.mark, trace::StepKind::kAnswered, {}, "to the other broker");
        }
        counts_.taken += held.command.empty() ? 0 : 1;
        bytes_ -= held.command.size();
    }
    next_ = std::max(next_, first_);
}

void Intake::begin_again() {
    std::set<std::string_view> failed;
    for (Held& held : held_) {
        if (held.state == State::kFailed || failed.contains(held.topic)) {
            failed.insert(held.topic);
            held.state = State::kWaiting;
        }
    }
    next_ = first_;
    halted_ = false;
}

void Intake::step(Wire* wire, MonoMs now) {
    acknowledge(wire);
    const MonoMs since_failure = failed_at_ ? now - *failed_at_ : kCarefulMs;
    if (halted_ && submitted_ == 0 && since_failure >= kPauseMs) {
        begin_again();
    }
    const std::size_t window = since_failure < kCarefulMs || refused() ? 1 : kMessagesMax;
    for (; !halted_ && submitted_ < window && next_ - first_ < held_.size(); ++next_) {
        Held& held = held_[next_ - first_];
        if (held.state != State::kWaiting) {
            continue;
        }
        const GroupId set = here_.submitter.home(held.topic);
        if (!here_.submitter.available(set) || !here_.submitter.takes_messages(set)) {
            break;
        }
        here_.submitter.submit(held.topic, held.command, {kIntakeSlot, number_, next_});
        held.state = State::kSubmitted;
        ++submitted_;
    }
    notes_.give_to(here_.recorder);
}

void Intake::clear() {
    next_ = first_ += held_.size();
    held_.clear();
    bytes_ = submitted_ = 0;
    halted_ = false;
}

}  // namespace causeway::bridge
