// Promotes a set of the standby campus, and notes the commands that an export must leave out.
#include "core/base/flat_reader.h"
#include "core/base/flat_writer.h"
#include "core/base/seeded_bug.h"
#include "core/queue/command.h"
#include "core/state/campus_follower.h"
#include "core/state/machine_parts.h"
#include "core/state/partition/leaps.h"
#include "core/state/table/tables.h"
#include "core/streaming/command.h"

namespace causeway::state {
namespace {

void advance_all_end_offsets(const Context& context, StreamService& streams, std::uint64_t count,
                             const PeriodLostByRestore& lost) {
    if (context.below_level_21()) {
        streams.advance_all_end_offsets(lost.operator_chosen_offset_leap.value_or(count));
    } else {
        streams.plan_offset_leaps(lost);
    }
}

}  // namespace

void Machine::skip_numbers(Index index, std::uint64_t count, std::optional<std::uint64_t> offsets) {
    parts_->applied_index = index;
    parts_->skip_ids_after_restore(count);
    advance_all_end_offsets(parts_->context, parts_->stream_service, count,
                            {parts_->context.now(), std::nullopt, offsets});
}

void Machine::Parts::skip_ids_after_restore(std::uint64_t count) {
    context.meta.next_id += count;
    queues.skip_numbers(count);
    queue_service.skip_message_numbers(count);
}

// The old command channels end now, but their sessions are detached only after a grace period.
void Machine::Parts::finish_promotion(const CampusOrder& promotion) {
    for (const LiveStream& stream : command_channels.live()) {
        command_channels.declare_dead(stream.stream);
    }
    context.grace = {context.meta.next_stream, context.now() + promotion.value + 1};
    std::string row;
    flat::write(context.grace, row);
    context.kv.put(key_of(Table::kGrace), row);
    context.kv.erase(key_of(Table::kAnnounced));  // Each campus numbers its own alarms.
    if (promotion.action == CampusOrder::Action::kForce) {
        skip_ids_after_restore(kSkippedNumbers);
        // The other campus may go on serving, so nothing limits how many stream offsets it may
        // still assign.
        advance_all_end_offsets(context, stream_service, kSkippedNumbers,
                                {0, context.now(), kSkippedNumbers});
        context.meta.next_epoch += CAUSEWAY_BUG(kPromoteSkipsNoEpochs) ? 0 : kSkippedNumbers;
    }
}

bool Machine::Parts::load_session_grace_after_promotion() {
    std::string row;
    return !context.kv.get(key_of(Table::kGrace), row) || flat::read_exactly(row, context.grace);
}

void Machine::Parts::end_session_grace_if_due() {
    if (context.grace.ends_at == 0 || context.grace.ends_at > context.now()) {
        return;
    }
    context.grace = {};
    context.kv.erase(key_of(Table::kGrace));
    WorkItem detach;
    detach.kind = WorkItem::Kind::kDetach;
    work_list.add(std::move(detach));
}

void Machine::Parts::note_if_command_refused(const CommandHeader& header, bool performed,
                                             ResultCode code, std::string_view detail) {
    UnappliedCommand one{header.stream, header.seq};
    const bool repeated = std::exchange(context.repeated, false);
    bool failed = !performed || repeated ||
                  (code != ResultCode::kOk && code != ResultCode::kNoSubscribers &&
                   code != ResultCode::kLater);
    switch (header.kind) {
        case CommandKind::kQueue:
            if (mq::Answer answer; !failed && mq::decode(detail, answer)) {
                failed = answer.fault != mq::Fault::kNone;
                for (std::size_t i = 0; !failed && i < answer.outcomes.size(); ++i) {
                    const mq::Outcome& outcome = answer.outcomes[i];
                    if (outcome.fault != mq::Fault::kNone || outcome.duplicate) {
                        one.failed_outcome_indexes.push_back(i);
                    }
                }
            }
            break;
        case CommandKind::kStreaming:
            if (streaming::Answer answer; !failed && streaming::decode(detail, answer)) {
                failed = answer.fault != streaming::Fault::kNone;
            }
            break;
        case CommandKind::kShadow:
            if (shadow::Answer answer; !failed && decode(detail, answer)) {
                failed = answer.status >= 400;
            }
            break;
        case CommandKind::kPublish:
        case CommandKind::kRun:
        case CommandKind::kRecordPut:
        case CommandKind::kRecordDelete:
            break;
        default:
            return;
    }
    if (failed || !one.failed_outcome_indexes.empty()) {
        flat::write(one, *encoded_refusals_of_entry);
    }
}

const CampusStatus& Machine::campus() const { return standby_->status(); }
std::vector<UnappliedCommand> Machine::undone_in(Index index) const {
    return standby_->unapplied_commands_in(index);
}

std::string Machine::stream_name(streaming::Id id) const {
    return parts_->stream_service.stream_name_of(id);
}

bool Machine::holds_data() const {
    const Parts& p = *parts_;
    const Counters& counters = p.context.meta.counters;
    return p.sessions.table.size() != 0 || p.device_records.count() != 0 ||
           counters.publishes != 0 || counters.queue.made != 0 ||
           p.stream_service.totals().records.appended != 0;
}

}  // namespace causeway::state
