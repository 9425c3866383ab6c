#include "core/state/hinted_handoff_receiver.h"

#include <algorithm>
#include <utility>

#include "core/base/seeded_bug.h"
#include "core/message/body.h"
#include "core/queue/command.h"
#include "core/state/table/steps.h"

namespace causeway::state {
namespace {

// The clocks of two sets may differ by this much. A cover begins later than this after the last
// command that its set has applied.
constexpr SetMs kSetClockSkewMs = 1'000;

// Appends a User Property as «MQTT 5.0 §3.3.2.3.7» encodes it.
void append_user_property(std::string_view name, std::string_view value, std::string& out) {
    constexpr char kUserProperty = 0x26;
    out.push_back(kUserProperty);
    for (const std::string_view text : {name, value}) {
        out.push_back(static_cast<char>(text.size() >> 8U));
        out.push_back(static_cast<char>(text.size()));
        out.append(text);
    }
}

}  // namespace

void HintedHandoffReceiver::receive_held_command(GroupId partner, std::string_view bytes) {
    Covered covered;
    if (!decode(bytes, covered)) {
        return;
    }
    PeerCover& cover = uses_.handoff_holder.cover_for_update(partner);
    cover.taken = covered.number;
    if (CAUSEWAY_BUG(kServeBeforeMark)) {
        cover.closed = covered.number;
    }
    const bool late = covered.number <= cover.passed || covered.set != context_.layout.self();
    ByteReader in(covered.command);
    CommandHeader header;
    decode_header(in, header);
    context_.held_since = context_.calendar().past_time_of(covered.at, context_.now());
    if (Publish publish; header.kind == CommandKind::kPublish && decode(in, publish)) {
        apply_held_publish(partner, publish, late);
    } else if (header.kind == CommandKind::kQueue) {
        apply_held_queue_send(partner, in, late);
    }
    context_.held_since = 0;
    context_.late = false;
}

void HintedHandoffReceiver::receive_cover_end(GroupId partner, CoverNumber number) {
    uses_.handoff_holder.cover_for_update(partner).closed = number;
}

ResultCode HintedHandoffReceiver::stop_awaiting_cover(const CoverOrder& order) {
    if (order.set == context_.layout.self() || uses_.peer_channels.open(order.set) == nullptr) {
        return ResultCode::kInvalid;
    }
    if (PeerCover& cover = uses_.handoff_holder.cover_for_update(order.set);
        cover.closed < order.number) {
        cover.passed = std::max(cover.passed, order.number);
    }
    return ResultCode::kOk;
}

bool HintedHandoffReceiver::is_connection_superseded(const Publish& publish) {
    if (context_.layout.owns(publish.client_id)) {
        return !uses_.session_table.has_epoch(publish.epoch);
    }
    return !uses_.fences.admit_held(publish.client_id, publish.epoch) ||
           uses_.fences.forgotten_at() + kSetClockSkewMs > context_.held_since;
}

bool HintedHandoffReceiver::is_out_of_order_retry_of_refusal(const Publish& publish) const {
    return publish.resent && !context_.below_level_21() &&
           uses_.refused_publishes.is_retry_after_later_publish(mark_of(publish));
}

void HintedHandoffReceiver::apply_held_publish(GroupId partner, const Publish& publish, bool late) {
    if (context_.half.for_both && context_.is_ghost(publish.key())) {
        return;
    }
    uses_.spreading.cancel_drain_if_direct(publish);
    // Since the prefix was spread, the client's later publishes have bypassed this set.
    const bool passed = !publish.at_home && context_.spread.spread_prefixes.covers(publish.topic);
    count_held_message_and_set_late(is_connection_superseded(publish) || late || passed ||
                                    is_out_of_order_retry_of_refusal(publish));
    steps::trace_arrived(context_, publish.body, partner);
    if (!context_.late) {
        if (!uses_.refused_publishes.empty() && !context_.below_level_21()) {
            uses_.refused_publishes.on_accepted(publish);
        }
        uses_.publisher.publish_held(publish);
        return;
    }
    // Every subscriber shares this copy.
    const SharedBytes bytes = SharedBytes::take(marked_as_late(publish));
    ByteReader in(bytes.view());
    CommandHeader header;
    Publish copy;
    CW_CHECK(decode_header(in, header) && decode(in, copy));
    const SharedBytes* entry = std::exchange(context_.entry, &bytes);
    uses_.publisher.publish_held(copy);
    context_.entry = entry;
}

// An application that sends to a queue has no connection, so its later sends cannot be told from
// those of others.
void HintedHandoffReceiver::apply_held_queue_send(GroupId partner, ByteReader fields, bool late) {
    const std::string_view bytes = fields.rest();
    mq::Command command;
    if (!decode(fields, command) || (context_.half.for_both && context_.is_ghost(command.name))) {
        return;
    }
    count_held_message_and_set_late(
        !uses_.queues.record_standby_send_and_check_order(command.name, partner, kSetClockSkewMs) ||
        late);
    uses_.queues.receive_from_peer(bytes);
}

void HintedHandoffReceiver::count_held_message_and_set_late(bool late) {
    context_.late = late && !CAUSEWAY_BUG(kLateUnmarked);
    Counters& counters = context_.counters();
    ++(context_.late ? counters.cover_late : counters.cover_returned);
    context_.out->late_messages += context_.late ? 1 : 0;
}

std::string HintedHandoffReceiver::marked_as_late(std::string_view body) const {
    const BodyView parts = parse_body(body);
    std::string properties(parts.properties);
    const DateMs held_on = context_.calendar().date(context_.held_since);
    append_user_property(kLateProperty, std::to_string(held_on), properties);
    std::string out(body.substr(0, body.size() - unmarked(body).size()));
    append_body(properties, parts.payload, out);
    return out;
}

std::string HintedHandoffReceiver::marked_as_late(Publish publish) const {
    const auto is_outdated = [this](std::string_view topic) {
        return context_.layout.owns(topic) &&
               uses_.retained_messages.kept_at(topic) > context_.held_since;
    };
    std::string outputs;
    ByteReader in(publish.outputs);
    for (RouteOutput output; next_route_output(in, output);) {
        const bool has_body =
            output.kind == RouteKind::kRepublish || output.kind == RouteKind::kStream;
        const std::string body = has_body ? marked_as_late(output.body) : std::string(output.body);
        output.body = body;
        output.retain = output.retain && !is_outdated(output.target);
        append_route_output(output, outputs);
    }
    const std::string body = marked_as_late(publish.body);
    publish.body = body;
    publish.outputs = outputs;
    publish.retain = publish.retain && !is_outdated(publish.topic);
    std::string command;
    encode(CommandHeader{}, publish, command);
    return command;
}

}  // namespace causeway::state
