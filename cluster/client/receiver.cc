#include "cluster/client/receiver.h"

#include <algorithm>
#include <utility>

#include "cluster/client/streams.h"
#include "core/message/run.h"
#include "core/message/still_waiting.h"

namespace causeway::node {
namespace {

// Each message of a run gets its deferred result under its own command number.
void await_range(CommandChannel& stream, std::uint64_t seq, CommandChannel::DeferredCommand later,
                 std::string_view packet_ids, AnswerOrder& order) {
    for (; !packet_ids.empty(); packet_ids.remove_prefix(2), ++seq) {
        later.ticket = order.reserve_answer(later.tag, packet_ids.substr(0, 2));
        stream.deferred_commands[seq] = later;
    }
}

// Returns the reason text that follows the packet ids in the answer to a range of publishes.
std::string_view reason_of(ResultCode code, const CommandResult& result) {
    return code == ResultCode::kRejected ? std::string_view{result.detail} : std::string_view{};
}

}  // namespace

CommandChannel* Receiver::find_attached_channel(GroupId set, wire::Attachment attachment) {
    const auto found = channels_.streams_.find(set);
    return found == channels_.streams_.end() || found->second.attachment != attachment
               ? nullptr
               : &found->second;
}

void Receiver::take(const wire::StreamOpened& opened) {
    CommandChannel* stream = find_attached_channel(opened.set, opened.attachment);
    if (stream == nullptr || stream->id != 0) {
        return;
    }
    stream->id = opened.stream;
    stream->last_received_index = opened.index;
    channels_.division_.reroute_on_channel_opened(*stream, opened);
    stream->open = true;
    stream->leader_contact.received_at = channels_.now_;
    channels_.flush(*stream);
    channels_.ask_all(*stream);
}

void Receiver::take(const wire::Welcome& welcome) {
    CommandChannel* stream = find_attached_channel(welcome.set, welcome.attachment);
    if (stream == nullptr || stream->id == 0 || stream->open) {
        return;
    }
    stream->open = true;
    stream->leader_contact.received_at = channels_.now_;
    stream->split.channel_unopened_since_split = false;
    stream->leader_contact.last_applied_command_at_attach = welcome.applied;
    // The commands that the set has applied are not sent again. Their results follow.
    stream->commands.mark_unsent_after(welcome.applied);
    channels_.flush(*stream);
    channels_.ask_all(*stream);
}

void Receiver::take(const wire::StreamRefused& refused) {
    CommandChannel* stream = find_attached_channel(refused.set, refused.attachment);
    if (stream == nullptr) {
        return;
    }
    if (refused.reason == wire::StreamRefused::Reason::kNotLeader) {
        channels_.detach(
            *stream);  // The loop tries again when a leader is known, or a little later.
        // The child of a split serves within moments, so the loop tries again at once.
        stream->leader_contact.attach_tried_at = stream->split.channel_unopened_since_split
                                                     ? channels_.now_ - channels_.options_.retry_ms
                                                     : stream->leader_contact.attach_tried_at;
        return;
    }
    channels_.lose(*stream);
}

void Receiver::take(const LocalNotifications& news) {
    take_notifications(news.set, news.attachment, news.last_index, news.outputs.get());
}

void Receiver::take(const wire::StreamNews& news) {
    channels_.unlogged_dropped_ += news.unlogged_dropped;
    take_notifications(news.set, news.attachment, news.upto, &news.outputs);
}

void Receiver::take(const wire::SlowEntries& slow) {
    if (const auto found = channels_.streams_.find(slow.set); found != channels_.streams_.end()) {
        found->second.pacer.on_slow_disks(slow.delay_ms, channels_.now_);
        channels_.go_on(found->second);
    }
}

void Receiver::take_notifications(GroupId set, wire::Attachment attachment, Index upto,
                                  const StreamOutputs* outputs) {
    CommandChannel* stream = find_attached_channel(set, attachment);
    // A notification without an index confirms an attach.
    if (stream == nullptr || (!stream->open && upto)) {
        return;
    }
    stream->leader_contact.received_at = channels_.now_;
    if (!stream->open) {
        stream->leader_contact.attach_confirmed = true;
        return;
    }
    stream->last_received_index = std::max(stream->last_received_index, upto);
    const std::size_t unanswered = stream->commands.waiting().size();
    if (outputs == nullptr) {
        stream->brake.on_notification(unanswered, 0, channels_.now_);
        return;
    }
    stream->level = std::max(stream->level, outputs->level);
    if (outputs->brake != Brake::kUnchanged) {
        stream->brake.set_engaged(outputs->brake == Brake::kShut);
        stream->brake.set_slow_readers(outputs->slow_readers);
    }
    stream->uncredited_qos0.on_bytes_credited(outputs->unlogged_bytes_done, channels_.now_);
    // The next attach asks only for what follows these outputs, so all of them are taken first.
    bool in_step = true;
    for (const CommandResult& result : outputs->results) {
        // After the command numbers have leapt, all commands are sent again.
        if (stream->open && (result.code != ResultCode::kResync || !outputs->leaps())) {
            in_step = deliver_result(*stream, result) && in_step;
        }
    }
    const std::size_t left = std::min(unanswered, stream->commands.waiting().size());
    stream->brake.on_notification(unanswered, unanswered - left, channels_.now_);
    if (outputs->leaps() && stream->id != 0 && !(in_step && stream->open)) {
        channels_.lose(*stream);  // It is unknown what was applied before the leap.
    }
    if (stream->id == 0) {
        return;
    }
    for (const Settled& settled : outputs->settled) {
        deliver_deferred_result(*stream, settled);
    }
    if (!outputs->deliveries.empty() || !outputs->takeovers.empty()) {
        channels_.events_.on_outputs(*outputs);
    }
    if (outputs->dead) {
        channels_.lose(*stream);
    } else if (outputs->child && stream->open) {
        channels_.division_.reroute_after_split(*stream, outputs->child);
    } else if (!outputs->spread.empty() && stream->open) {
        channels_.division_.reroute_after_spread(*stream, outputs->spread);
    } else if (!in_step && stream->open) {
        channels_.reach(*stream);
    }
}

bool Receiver::deliver_result(CommandChannel& stream, const CommandResult& result) {
    if (result.seq < stream.commands.first_number() || stream.commands.waiting().empty()) {
        return true;  // The command has had its result already.
    }
    if (result.code == ResultCode::kDead) {
        channels_.lose(stream);
        return true;
    }
    if (result.seq != stream.commands.first_number() || result.code == ResultCode::kResync) {
        return false;
    }
    if (channels_.covers_.on_result(stream, result.code) ||
        stream.commands.pop_messages_of_withdrawn_run(result)) {
        return true;
    }
    const CommandTag tag = stream.commands.waiting().front().tag;
    const bool unknown = tag.sent_before && result.code == ResultCode::kQuotaExceeded;
    const ResultCode code = unknown ? ResultCode::kDuplicate : result.code;  // See promise 8.
    if (stream.commands.waiting().front().packet_id != 0) {
        answered_packet_ids_.clear();
        stream.commands.pop_run_messages(range_of(result), answered_packet_ids_);
        answered_packet_ids_.append(reason_of(code, result));
        if (code == ResultCode::kLater) {
            await_range(stream, result.seq, {tag, channels_.now_}, answered_packet_ids_,
                        answer_order_);
        } else {
            answer_order_.deliver_in_order(tag, code, answered_packet_ids_);
        }
        return true;
    }
    const UnansweredCommands::PendingCommand waiting = stream.commands.pop();
    if (Pacer::is_paced(waiting.command)) {
        stream.pacer.on_command_answered(channels_.now_);
        channels_.go_on(stream);
    }
    const auto kind = static_cast<CommandKind>(waiting.command.front());
    const bool is_publish = kind == CommandKind::kPublish && tag.generation != 0;
    if (kind == CommandKind::kCover) {
        channels_.covers_.on_order_result(stream, waiting.command, result, channels_.now_);
    } else if (result.code == ResultCode::kLater) {
        stream.deferred_commands[result.seq] = {
            tag, channels_.now_, waiting.slot,
            is_publish ? answer_order_.reserve_answer(tag, {}) : 0};
        // Only an OPEN is answered at once here. One that was withdrawn has become kRefused.
        if (kind == CommandKind::kOpen || kind == CommandKind::kRefused) {
            channels_.events_.on_result(waiting.tag, result.code, result.detail);
        }
    } else if (is_publish) {
        answer_order_.deliver_in_order(tag, code, result.detail);
    } else if (tag.generation != 0) {
        channels_.events_.on_result(tag, code, result.detail);
    }
    return true;
}

void Receiver::deliver_deferred_result(CommandChannel& stream, const Settled& settled) {
    if (settled.detail == kStillWaiting) {
        if (const auto later = stream.deferred_commands.find(settled.seq);
            later != stream.deferred_commands.end()) {
            later->second.since = channels_.now_;
        }
        return;
    }
    const auto found = stream.deferred_commands.extract(settled.seq);
    if (found && found.mapped().ticket != 0) {
        answer_order_.complete_answer(found.mapped().tag, found.mapped().ticket, false);
    } else if (found && found.mapped().tag.generation != 0) {
        channels_.events_.on_result(found.mapped().tag, ResultCode::kOk, settled.detail);
    }
}

void Receiver::answer_deferred_retained_publishes(CommandChannel& stream) {
    for (auto at = stream.deferred_commands.begin(); at != stream.deferred_commands.end();) {
        const auto [seq, later] = *at;
        if (later.ticket != 0) {
            stream.deferred_commands.erase(at);
            answer_order_.complete_answer(later.tag, later.ticket, false);
        }
        at = stream.deferred_commands.upper_bound(seq);
    }
}

void Receiver::report_deferred_result_lost(const CommandChannel::DeferredCommand& later) {
    if (later.ticket != 0) {
        answer_order_.complete_answer(later.tag, later.ticket, true);
    } else {
        report_lost(channels_.events_, later.tag, true);
    }
}

void Receiver::take(wire::RecordsRead& answer) {
    const CommandChannel* stream = find_attached_channel(answer.set, answer.attachment);
    const std::uint64_t question = answer.question;
    if (stream != nullptr && stream->open && !stream->awaits_split_notification() &&
        channels_.reads_.take(std::move(answer))) {
        channels_.ask(*stream, question);
    }
}

}  // namespace causeway::node
