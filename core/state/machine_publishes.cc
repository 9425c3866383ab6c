// Applies a gateway's publishes, and keeps their order after a refusal.
#include <utility>

#include "core/base/seeded_bug.h"
#include "core/message/run.h"
#include "core/state/machine_parts.h"
#include "core/state/table/steps.h"
#include "core/state/unlogged.h"

namespace causeway::state {

// Each result code but kOk is kept in its command channel's row, which every commit writes. So the
// codes of deferred replies and stale CLOSEs are not kept: there may be thousands, and nobody reads
// them.
ResultCode result_code_kept_for_retries(const Context& context, CommandKind kind, ResultCode code) {
    const bool late = kind == CommandKind::kPublish && code == ResultCode::kLater;
    const bool unread = kind == CommandKind::kClose && !context.below_level_21();
    return late || unread ? ResultCode::kOk : code;
}

// Each message is admitted and applied like a command of its own. First-time and repeated messages
// never share a range of results, since a gateway skips a range that it has already received.
bool Machine::Parts::apply_publish_batch(const CommandHeader& header, ByteReader in) {
    PublishRun run;
    if (!decode(in, run)) {
        return false;
    }
    Stream* stream = command_channels.find(header.stream);  // No publish moves the channel.
    CommandResult range;
    std::uint64_t count = 0;
    bool range_is_new = false;
    const auto end_range = [&] {
        set_range(range, std::exchange(count, 0));
        context.out->stream(header.stream).results.push_back(std::exchange(range, {}));
    };
    Publisher::Known known;
    for (RunReader reader(header, run); reader.next(); ++count) {
        const std::uint64_t seq = reader.header().seq;
        ResultCode code =
            stream == nullptr ? ResultCode::kDead : command_channels.admit(*stream, seq);
        const bool is_new = code == ResultCode::kOk;
        if (!reader.repeats_topic()) {
            known.owns_topic.reset();
        }
        if (is_new) {
            std::uint64_t refused_publisher = 0;
            code = publish_keeping_refusal_order(reader.header(), reader.publish(), *stream, known,
                                                 refused_publisher);
            command_channels.applied(
                *stream, seq, result_code_kept_for_retries(context, CommandKind::kPublish, code),
                refused_publisher);
        } else if (code == ResultCode::kDuplicate) {
            code = Streams::earlier_result(*stream, seq);
        }
        if (encoded_refusals_of_entry) {
            note_if_command_refused(reader.header(), is_new, code, {});
        }
        const bool alike = (code == range.code && code != ResultCode::kRejected) ||
                           CAUSEWAY_BUG(kRunAnsweredAsItsFirst);
        if (count != 0 && !(alike && is_new == range_is_new)) {
            end_range();
        }
        if (count == 0) {
            range.seq = seq;
            range.code = code;
            range_is_new = is_new;
            if (code == ResultCode::kRejected) {
                set_reason(range, reader.publish().outputs);
            }
        }
    }
    if (count == 0) {
        return false;
    }
    end_range();
    return true;
}

// A publish that follows a refused one is refused too, unless the gateway knew of the refusal
// (INV-refusal-order). The client may have lost the answer and send both again, which would reorder
// them. `refused_publisher` gets the client whose publish was refused for a reason of its own.
CommandResult Machine::Parts::apply_keeping_refusal_order(const CommandHeader& header,
                                                          ByteReader& in, const Stream& stream,
                                                          std::uint64_t& refused_publisher) {
    CommandResult result;
    if (header.kind == CommandKind::kPublish) {
        std::string_view outputs;
        result.code = decode_and_apply<Publish>(in, [&](const Publish& publish) {
            Publisher::Known known;
            outputs = publish.outputs;
            return publish_keeping_refusal_order(header, publish, stream, known, refused_publisher);
        });
        shadows.move_device_answer_into(result.detail);
        if (result.code == ResultCode::kRejected) {
            set_reason(result, outputs);
        }
        return result;
    }
    ByteReader again = in;
    result = dispatch_command(header, in);
    if (Refused refused; header.kind == CommandKind::kRefused &&
                         result.code == ResultCode::kQuotaExceeded && decode(again, refused)) {
        refused_publisher = refused.publisher;
        refused_publishes.on_refused(refused.mark);
        spreading.cancel_draining_of_prefix();
    }
    return result;
}

ResultCode Machine::Parts::publish_keeping_refusal_order(const CommandHeader& header,
                                                         const Publish& publish,
                                                         const Stream& stream,
                                                         Publisher::Known& known,
                                                         std::uint64_t& refused_publisher) {
    if (publish.cover != 0 && !handoff_holder.covered_set(publish.cover)) {
        return ResultCode::kMoved;
    }
    spreading.cancel_drain_if_direct(publish);
    const bool follows = header.behind != 0 && !stream.not_ok.empty() && publish.epoch != 0 &&
                         !CAUSEWAY_BUG(kAcceptBehindRefused) &&
                         Streams::follows_refusal(stream, header, publisher_of(publish));
    const bool for_order =
        follows ||
        (publish.resent && refused_publishes.is_retry_after_later_publish(mark_of(publish)));
    const std::uint16_t packet_id = publish.qos == 2 ? publish.packet_id : std::uint16_t{0};
    const ResultCode code =
        for_order ? publisher.refuse({ResultCode::kQuotaExceeded, publish.epoch, packet_id},
                                     header.stream)
                  : publisher.publish(publish, header.stream, known);
    if (code == ResultCode::kQuotaExceeded) {
        refused_publisher = for_order ? 0 : publisher_of(publish);
        refused_publishes.on_refused(mark_of(publish));
    } else if (!refused_publishes.empty() &&
               (code == ResultCode::kOk || code == ResultCode::kNoSubscribers)) {
        if (publish.cover != 0) {
            spreading.send_earlier_refusals_of_flow(publish,
                                                    handoff_holder.covered_set(publish.cover));
        }
        refused_publishes.on_accepted(publish);
    }
    if (!for_order) {
        publish_pending_wills();
    } else if (code == ResultCode::kOk) {
        steps::trace_duplicate(context, publish.body);
        context.repeated = true;
    } else {
        steps::trace_refused(context, publish.body,
                             "it would be out of order with a refused publish");
    }
    const bool awaits_owner = publish.at_home && publish.retain && code == ResultCode::kOk &&
                              publish.cover == 0 && !context.layout.owns(publish.topic);
    return awaits_owner ? sessions.deferred_replies.defer_until_owner_has_retained(publish, header)
                        : code;
}

ResultCode Machine::Parts::apply_logged_part_of_qos0_publish(const Publish& publish,
                                                             StreamId stream) {
    // The publish was routed before a split or a spread, so the client's later publishes may have
    // been applied already.
    const bool direct = !publish.at_home && !publish.client_id.empty() &&
                        context.spread.spread_prefixes.covers(publish.topic) &&
                        !context.layout.owns(publish.client_id);
    if (publish.outputs_only && (direct || context.is_ghost(publish.key()))) {
        ++context.counters().publishes_refused;
        return ResultCode::kMoved;
    }
    spreading.cancel_drain_if_direct(publish);
    Publisher::Known known;
    const ResultCode code = publisher.publish(publish, stream, known);
    if (code == ResultCode::kQuotaExceeded && publish.outputs_only && publish.qos == 0) {
        context.out->refused_qos0.emplace_back(publish.client_id);
    }
    return code;
}

void Machine::publish_unlogged(const Publish& publish, const SharedBytes& owner, Outputs& out,
                               bool from_peer) {
    Context& context = parts_->context;
    context.out = &out;
    context.entry = &owner;
    UnloggedPublisher(context, parts_->peer_channels, parts_->sessions).publish(publish, from_peer);
    for (StreamOutputs& stream : out.streams) {
        stream.time = context.now();
    }
    context.out = nullptr;
    context.entry = nullptr;
}

}  // namespace causeway::state
