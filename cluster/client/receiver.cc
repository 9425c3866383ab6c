#include "cluster/client/receiver.h"

#include <algorithm>
#include <utility>

#include "cluster/client/streams.h"
#include "core/message/run.h"
#include "core/message/still_waiting.h"

namespace causeway::node {
namespace {

// Each message of a run gets its deferred result under its own command number.
void await_range(CommandChannel& channel, std::uint64_t seq, CommandChannel::DeferredCommand later,
                 std::string_view packet_ids, AnswerOrder& order) {
    for (; !packet_ids.empty(); packet_ids.remove_prefix(2), ++seq) {
        later.reservation_id = order.reserve_answer(later.tag, packet_ids.substr(0, 2));
        channel.deferred_commands[seq] = later;
    }
}

// A command that is refused now may have been accepted when it was sent before. See promise 8.
ResultCode code_for_client(const CommandTag& tag, ResultCode code) {
    return tag.sent_before && code == ResultCode::kQuotaExceeded ? ResultCode::kDuplicate : code;
}

}  // namespace

CommandChannel* LeaderMessageReceiver::find_attached_channel(GroupId set,
                                                             wire::Attachment attachment) {
    const auto found = channels_.streams_.find(set);
    return found == channels_.streams_.end() || found->second.attachment != attachment
               ? nullptr
               : &found->second;
}

void LeaderMessageReceiver::on_message(const wire::StreamOpened& opened) {
    CommandChannel* channel = find_attached_channel(opened.set, opened.attachment);
    if (channel == nullptr || channel->id != 0) {
        return;
    }
    channel->id = opened.stream;
    channel->last_received_index = opened.index;
    channels_.division_.reroute_on_channel_opened(*channel, opened);
    channel->is_attached = true;
    channel->leader_contact.received_at = channels_.now_;
    channels_.flush(*channel);
    channels_.ask_all(*channel);
}

void LeaderMessageReceiver::on_message(const wire::Welcome& welcome) {
    CommandChannel* channel = find_attached_channel(welcome.set, welcome.attachment);
    if (channel == nullptr || channel->id == 0 || channel->is_attached) {
        return;
    }
    channel->is_attached = true;
    channel->leader_contact.received_at = channels_.now_;
    channel->split.channel_unopened_since_split = false;
    channel->leader_contact.last_applied_command_at_attach = welcome.applied;
    // The commands that the set has applied are not sent again. Their results follow.
    channel->commands.mark_unsent_after(welcome.applied);
    channels_.flush(*channel);
    channels_.ask_all(*channel);
}

void LeaderMessageReceiver::on_message(const wire::StreamRefused& refused) {
    CommandChannel* channel = find_attached_channel(refused.set, refused.attachment);
    if (channel == nullptr) {
        return;
    }
    if (refused.reason == wire::StreamRefused::Reason::kNotLeader) {
        channels_.detach(*channel);  // It tries again when a leader is known, or a little later.
        // The child of a split serves within moments, so the loop tries again at once.
        channel->leader_contact.attach_tried_at = channel->split.channel_unopened_since_split
                                                      ? channels_.now_ - channels_.options_.retry_ms
                                                      : channel->leader_contact.attach_tried_at;
        return;
    }
    channels_.lose(*channel);
}

void LeaderMessageReceiver::on_message(const LocalNotifications& news) {
    on_notifications(news.set, news.attachment, news.last_index, news.outputs.get());
}

void LeaderMessageReceiver::on_message(const wire::StreamNews& news) {
    channels_.unlogged_dropped_ += news.unlogged_dropped;
    on_notifications(news.set, news.attachment, news.upto, &news.outputs);
}

void LeaderMessageReceiver::on_message(const wire::SlowEntries& slow) {
    if (const auto found = channels_.streams_.find(slow.set); found != channels_.streams_.end()) {
        found->second.pacer.on_slow_disks(slow.delay_ms, channels_.now_);
        channels_.go_on(found->second);
    }
}

void LeaderMessageReceiver::on_notifications(GroupId set, wire::Attachment attachment, Index upto,
                                             const StreamOutputs* outputs) {
    CommandChannel* channel = find_attached_channel(set, attachment);
    // A notification without an index confirms an attach.
    if (channel == nullptr || (!channel->is_attached && upto)) {
        return;
    }
    channel->leader_contact.received_at = channels_.now_;
    if (!channel->is_attached) {
        channel->leader_contact.attach_confirmed = true;
        return;
    }
    channel->last_received_index = std::max(channel->last_received_index, upto);
    const std::size_t unanswered = channel->commands.pending().size();
    if (outputs == nullptr) {
        channel->brake.on_notification(unanswered, 0, channels_.now_);
        return;
    }
    channel->format_level = std::max(channel->format_level, outputs->level);
    if (outputs->brake != Brake::kUnchanged) {
        channel->brake.set_engaged(outputs->brake == Brake::kShut);
        channel->brake.set_slow_readers(outputs->slow_readers, outputs->wide_filters);
    }
    channel->in_flight_qos0.on_bytes_credited(outputs->unlogged_bytes_done, channels_.now_);
    // The next attach asks only for what follows these outputs, so all of them are taken first.
    bool in_step = true;
    for (const CommandResult& result : outputs->results) {
        // After the command numbers have leapt, all commands are sent again.
        if (channel->is_attached && (result.code != ResultCode::kResync || !outputs->leaps())) {
            in_step = deliver_result(*channel, result) && in_step;
        }
    }
    const std::size_t left = std::min(unanswered, channel->commands.pending().size());
    channel->brake.on_notification(unanswered, unanswered - left, channels_.now_);
    if (outputs->leaps() && channel->id != 0 && !(in_step && channel->is_attached)) {
        channels_.lose(*channel);  // It is unknown what was applied before the leap.
    }
    if (channel->id == 0) {
        return;
    }
    for (const Settled& settled : outputs->settled) {
        deliver_deferred_result(*channel, settled);
    }
    if (!outputs->deliveries.empty() || !outputs->takeovers.empty()) {
        channels_.events_.on_outputs(*outputs);
    }
    if (outputs->dead) {
        channels_.lose(*channel);
    } else if (outputs->child && channel->is_attached) {
        channels_.division_.reroute_after_split(*channel, outputs->child);
    } else if (!outputs->spread.empty() && channel->is_attached) {
        channels_.division_.reroute_after_spread(*channel, outputs->spread);
    } else if (!in_step && channel->is_attached) {
        channels_.reach(*channel);
    }
}

bool LeaderMessageReceiver::deliver_result(CommandChannel& channel, const CommandResult& result) {
    if (result.seq < channel.commands.first_number() || channel.commands.pending().empty()) {
        return true;  // The command has had its result already.
    }
    if (result.code == ResultCode::kDead) {
        channels_.lose(channel);
        return true;
    }
    if (result.seq != channel.commands.first_number() || result.code == ResultCode::kResync) {
        return false;
    }
    if (result.code == ResultCode::kQuotaExceeded) {
        channel.note_refused_publish(channel.commands.pending().front().tag);
    }
    if (channels_.covers_.move_back_if_partner_refused(channel, result.code) ||
        channel.commands.pop_messages_of_withdrawn_run(result)) {
        return true;
    }
    const CommandTag tag = channel.commands.pending().front().tag;
    const ResultCode code = code_for_client(tag, result.code);
    if (channel.commands.pending().front().packet_id != 0) {
        current_run_packet_ids_.clear();
        channel.commands.pop_run_messages(range_of(result), current_run_packet_ids_);
        if (code == ResultCode::kRejected) {
            current_run_packet_ids_.append(result.detail);  // The reason follows the packet ids.
        }
        if (code == ResultCode::kLater) {
            await_range(channel, result.seq, {tag, channels_.now_}, current_run_packet_ids_,
                        answer_order_);
        } else {
            answer_order_.deliver_in_order(tag, code, current_run_packet_ids_);
        }
        return true;
    }
    const UnansweredCommands::PendingCommand waiting = channel.commands.pop();
    if (ConnectStormPacer::is_paced(waiting.command)) {
        channel.pacer.on_command_answered(channels_.now_);
        channels_.go_on(channel);
    }
    const auto kind = kind_of_headerless(waiting.command);
    const bool is_publish = kind == CommandKind::kPublish && tag.generation != 0;
    if (kind == CommandKind::kCover) {
        channels_.covers_.on_cover_order_result(channel, waiting.command, result, channels_.now_);
    } else if (result.code == ResultCode::kLater) {
        channel.deferred_commands[result.seq] = {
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

void LeaderMessageReceiver::deliver_deferred_result(CommandChannel& channel,
                                                    const Settled& settled) {
    if (settled.detail == kStillWaiting) {
        if (const auto later = channel.deferred_commands.find(settled.seq);
            later != channel.deferred_commands.end()) {
            later->second.waiting_since = channels_.now_;
        }
        return;
    }
    const auto found = channel.deferred_commands.extract(settled.seq);
    if (found && found.mapped().reservation_id != 0) {
        answer_order_.complete_answer(found.mapped().tag, found.mapped().reservation_id, false);
    } else if (found && found.mapped().tag.generation != 0) {
        channels_.events_.on_result(found.mapped().tag, ResultCode::kOk, settled.detail);
    }
}

void LeaderMessageReceiver::answer_deferred_retained_publishes(CommandChannel& channel) {
    for (auto at = channel.deferred_commands.begin(); at != channel.deferred_commands.end();) {
        const auto [seq, later] = *at;
        if (later.reservation_id != 0) {
            channel.deferred_commands.erase(at);
            answer_order_.complete_answer(later.tag, later.reservation_id, false);
        }
        at = channel.deferred_commands.upper_bound(seq);
    }
}

void LeaderMessageReceiver::report_deferred_result_lost(
    const CommandChannel::DeferredCommand& later) {
    if (later.reservation_id != 0) {
        answer_order_.complete_answer(later.tag, later.reservation_id, true);
    } else {
        report_lost(channels_.events_, later.tag, true);
    }
}

void LeaderMessageReceiver::on_message(wire::RecordsRead& answer) {
    const CommandChannel* channel = find_attached_channel(answer.set, answer.attachment);
    const std::uint64_t question = answer.question;
    if (channel != nullptr && channel->is_attached && !channel->awaits_split_notification() &&
        channels_.reads_.take(std::move(answer))) {
        channels_.ask(*channel, question);
    }
}

}  // namespace causeway::node
