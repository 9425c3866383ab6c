// Applies a gateway's publishes, and keeps their order after a refusal.
#include <utility>

#include "core/base/seeded_bug.h"
#include "core/message/run.h"
#include "core/state/machine_parts.h"
#include "core/state/table/steps.h"
#include "core/state/unlogged.h"

namespace causeway::state {

// Each code but kOk is kept in its channel's row, which every commit writes. A fleet may have
// thousands of late answers, and a storm thousands of stale CLOSEs, whose result nobody reads.
ResultCode stored_result_code(const Context& context, CommandKind kind, ResultCode code) {
    const bool late = kind == CommandKind::kPublish && code == ResultCode::kLater;
    const bool unread = kind == CommandKind::kClose && !context.below_level_21();
    return late || unread ? ResultCode::kOk : code;
}

// Each message is admitted and applied like a command of its own. First-time and repeated messages
// never share a range of results, since a gateway skips a range that it has already received.
bool Machine::Parts::apply_run(const CommandHeader& header, ByteReader in) {
    PublishRun run;
    if (!decode(in, run)) {
        return false;
    }
    Stream* stream = streams.find(header.stream);  // no publish moves it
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
        ResultCode code = stream == nullptr ? ResultCode::kDead : streams.admit(*stream, seq);
        const bool is_new = code == ResultCode::kOk;
        if (!reader.repeats_topic()) {
            known.owns_topic.reset();
        }
        if (is_new) {
            std::uint64_t refused_of = 0;
            code = publish_in_order(reader.header(), reader.publish(), *stream, known, refused_of);
            streams.applied(*stream, seq, stored_result_code(context, CommandKind::kPublish, code),
                            refused_of);
        } else if (code == ResultCode::kDuplicate) {
            code = Streams::earlier_result(*stream, seq);
        }
        if (unapplied_notes) {
            note_if_unapplied(reader.header(), is_new, code, {});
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

// INV-refusal-order: a publish behind a refused one is refused too, unless the gateway knew of the
// refusal: the client may have lost its answer, and would send both again in an order that nobody
// has seen. `refused_of`: whose publish was refused for a reason of its own.
CommandResult Machine::Parts::apply_in_order(const CommandHeader& header, ByteReader& in,
                                             const Stream& stream, std::uint64_t& refused_of) {
    CommandResult result;
    if (header.kind == CommandKind::kPublish) {
        std::string_view outputs;
        result.code = decoded<Publish>(in, [&](const Publish& publish) {
            Publisher::Known known;
            outputs = publish.outputs;
            return publish_in_order(header, publish, stream, known, refused_of);
        });
        shadows.take_answer(result.detail);
        if (result.code == ResultCode::kRejected) {
            set_reason(result, outputs);
        }
        return result;
    }
    ByteReader again = in;
    result = dispatch_command(header, in);
    if (Refused refused; header.kind == CommandKind::kRefused &&
                         result.code == ResultCode::kQuotaExceeded && decode(again, refused)) {
        refused_of = refused.publisher;
        refusals.on_refused(refused.mark);
        spreading.cancel_closing();
    }
    return result;
}

ResultCode Machine::Parts::publish_in_order(const CommandHeader& header, const Publish& publish,
                                            const Stream& stream, Publisher::Known& known,
                                            std::uint64_t& refused_of) {
    if (publish.cover != 0 && !covering.set_of(publish.cover)) {
        return ResultCode::kMoved;
    }
    spreading.on_publish(publish);
    const bool follows = header.behind != 0 && !stream.not_ok.empty() && publish.epoch != 0 &&
                         !CAUSEWAY_BUG(kAcceptBehindRefused) &&
                         Streams::follows_refusal(stream, header, publisher_of(publish));
    const bool for_order = follows || (publish.resent && refusals.is_overtaken(mark_of(publish)));
    const std::uint16_t packet_id = publish.qos == 2 ? publish.packet_id : std::uint16_t{0};
    const ResultCode code =
        for_order ? publisher.refuse({ResultCode::kQuotaExceeded, publish.epoch, packet_id},
                                     header.stream)
                  : publisher.publish(publish, header.stream, known);
    if (code == ResultCode::kQuotaExceeded) {
        refused_of = for_order ? 0 : publisher_of(publish);
        refusals.on_refused(mark_of(publish));
    } else if (!refusals.empty() &&
               (code == ResultCode::kOk || code == ResultCode::kNoSubscribers)) {
        if (publish.cover != 0) {
            spreading.hand_over_refusals(publish, covering.set_of(publish.cover));
        }
        refusals.on_accepted(publish);
    }
    if (!for_order) {
        publish_wills();
    } else if (code == ResultCode::kOk) {
        steps::repeated(context, publish.body);
        context.repeated = true;
    } else {
        steps::refused(context, publish.body, "it would be out of order with a refused publish");
    }
    const bool awaits_owner = publish.at_home && publish.retain && code == ResultCode::kOk &&
                              publish.cover == 0 && !context.layout.owns(publish.topic);
    return awaits_owner ? sessions.deferred_replies.await_owner(publish, header) : code;
}

ResultCode Machine::Parts::publish_unnumbered(const Publish& publish, StreamId stream) {
    // The publish was routed before a split or a spread, so later ones may have overtaken it.
    const bool direct = !publish.at_home && !publish.client_id.empty() &&
                        context.spread.spread.covers(publish.topic) &&
                        !context.layout.owns(publish.client_id);
    if (publish.outputs_only && (direct || context.is_ghost(publish.key()))) {
        ++context.counters().publishes_refused;
        return ResultCode::kMoved;
    }
    spreading.on_publish(publish);
    Publisher::Known known;
    return publisher.publish(publish, stream, known);
}

void Machine::publish_unlogged(const Publish& publish, const SharedBytes& owner, Outputs& out,
                               bool from_peer) {
    Context& context = parts_->context;
    context.out = &out;
    context.entry = &owner;
    UnloggedPublisher(context, parts_->peers, parts_->sessions).publish(publish, from_peer);
    for (StreamOutputs& stream : out.streams) {
        stream.time = context.now();
    }
    context.out = nullptr;
    context.entry = nullptr;
}

}  // namespace causeway::state
