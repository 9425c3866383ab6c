#include "cluster/client/receiver.h"

#include <algorithm>
#include <utility>

#include "cluster/client/streams.h"
#include "core/message/run.h"
#include "core/message/still_waiting.h"

namespace causeway::node {
namespace {

// Each message of a run is settled under its own number.
void await_range(LoopStream& stream, std::uint64_t seq, LoopStream::Later later,
                 std::string_view packet_ids, AnswerOrder& order) {
    for (; !packet_ids.empty(); packet_ids.remove_prefix(2), ++seq) {
        later.ticket = order.reserve_answer(later.tag, packet_ids.substr(0, 2));
        stream.later[seq] = later;
    }
}

// Returns the reason text that follows the packet ids in the answer to a range of publishes.
std::string_view reason_of(ResultCode code, const CommandResult& result) {
    return code == ResultCode::kRejected ? std::string_view{result.detail} : std::string_view{};
}

}  // namespace

LoopStream* Receiver::find(GroupId set, wire::Attachment attachment) {
    const auto found = loop_.streams_.find(set);
    return found == loop_.streams_.end() || found->second.attachment != attachment ? nullptr
                                                                                   : &found->second;
}

void Receiver::take(const wire::StreamOpened& opened) {
    LoopStream* stream = find(opened.set, opened.attachment);
    if (stream == nullptr || stream->id != 0) {
        return;
    }
    stream->id = opened.stream;
    stream->received = opened.index;
    loop_.division_.follow_opened(*stream, opened);
    stream->open = true;
    stream->contact.received_at = loop_.now_;
    loop_.flush(*stream);
    loop_.ask_all(*stream);
}

void Receiver::take(const wire::Welcome& welcome) {
    LoopStream* stream = find(welcome.set, welcome.attachment);
    if (stream == nullptr || stream->id == 0 || stream->open) {
        return;
    }
    stream->open = true;
    stream->contact.received_at = loop_.now_;
    stream->split.made_by_split = false;
    stream->contact.welcomed_at = welcome.applied;
    // The commands that the set has applied are not sent again. Their results follow.
    stream->commands.send_again(welcome.applied);
    loop_.flush(*stream);
    loop_.ask_all(*stream);
}

void Receiver::take(const wire::StreamRefused& refused) {
    LoopStream* stream = find(refused.set, refused.attachment);
    if (stream == nullptr) {
        return;
    }
    if (refused.reason == wire::StreamRefused::Reason::kNotLeader) {
        loop_.detach(*stream);  // The loop tries again when a leader is known, or a little later.
        // The child of a split serves within moments, so the loop tries again at once.
        stream->contact.tried_at = stream->split.made_by_split
                                       ? loop_.now_ - loop_.options_.retry_ms
                                       : stream->contact.tried_at;
        return;
    }
    loop_.lose(*stream);
}

void Receiver::take(const LocalNotifications& news) {
    take_notifications(news.set, news.attachment, news.upto, news.outputs.get());
}

void Receiver::take(const wire::StreamNews& news) {
    loop_.unlogged_dropped_ += news.unlogged_dropped;
    take_notifications(news.set, news.attachment, news.upto, &news.outputs);
}

void Receiver::take(const wire::SlowEntries& slow) {
    if (const auto found = loop_.streams_.find(slow.set); found != loop_.streams_.end()) {
        found->second.pacer.on_slow_disks(slow.delay_ms, loop_.now_);
        loop_.go_on(found->second);
    }
}

void Receiver::take_notifications(GroupId set, wire::Attachment attachment, Index upto,
                                  const StreamOutputs* outputs) {
    LoopStream* stream = find(set, attachment);
    // A notification without an index confirms an attach.
    if (stream == nullptr || (!stream->open && upto)) {
        return;
    }
    stream->contact.received_at = loop_.now_;
    if (!stream->open) {
        stream->contact.welcome_due = true;
        return;
    }
    stream->received = std::max(stream->received, upto);
    const std::size_t unanswered = stream->commands.waiting().size();
    if (outputs == nullptr) {
        stream->brake.on_notification(unanswered, 0, loop_.now_);
        return;
    }
    stream->level = std::max(stream->level, outputs->level);
    if (outputs->brake != Brake::kUnchanged) {
        stream->brake.set_engaged(outputs->brake == Brake::kShut);
        stream->brake.set_slow_readers(outputs->slow_readers);
    }
    stream->unlogged.credit(outputs->unlogged_bytes_done, loop_.now_);
    // The next attach asks only for what follows these outputs, so all of them are taken first.
    bool in_step = true;
    for (const CommandResult& result : outputs->results) {
        // After the command numbers have leapt, all commands are sent again.
        if (stream->open && (result.code != ResultCode::kResync || !outputs->leaps())) {
            in_step = answer(*stream, result) && in_step;
        }
    }
    const std::size_t left = std::min(unanswered, stream->commands.waiting().size());
    stream->brake.on_notification(unanswered, unanswered - left, loop_.now_);
    if (outputs->leaps() && stream->id != 0 && !(in_step && stream->open)) {
        loop_.lose(*stream);  // It is unknown what was applied before the leap.
    }
    if (stream->id == 0) {
        return;
    }
    for (const Settled& settled : outputs->settled) {
        settle(*stream, settled);
    }
    if (!outputs->deliveries.empty() || !outputs->takeovers.empty()) {
        loop_.events_.on_outputs(*outputs);
    }
    if (outputs->dead) {
        loop_.lose(*stream);
    } else if (outputs->child && stream->open) {
        loop_.division_.take_split(*stream, outputs->child);
    } else if (!outputs->spread.empty() && stream->open) {
        loop_.division_.take_spread(*stream, outputs->spread);
    } else if (!in_step && stream->open) {
        loop_.reach(*stream);
    }
}

bool Receiver::answer(LoopStream& stream, const CommandResult& result) {
    if (result.seq < stream.commands.first() || stream.commands.waiting().empty()) {
        return true;  // answered before
    }
    if (result.code == ResultCode::kDead) {
        loop_.lose(stream);
        return true;
    }
    if (result.seq != stream.commands.first() || result.code == ResultCode::kResync) {
        return false;
    }
    if (loop_.covers_.on_result(stream, result.code) || stream.commands.pop_withdrawn(result)) {
        return true;
    }
    const CommandTag tag = stream.commands.waiting().front().tag;
    const bool unknown = tag.sent_before && result.code == ResultCode::kQuotaExceeded;
    const ResultCode code = unknown ? ResultCode::kDuplicate : result.code;  // promise 8
    if (stream.commands.waiting().front().packet_id != 0) {
        packet_ids_.clear();
        stream.commands.pop_range(range_of(result), packet_ids_);
        packet_ids_.append(reason_of(code, result));
        if (code == ResultCode::kLater) {
            await_range(stream, result.seq, {tag, loop_.now_}, packet_ids_, answer_order_);
        } else {
            answer_order_.answer(tag, code, packet_ids_);
        }
        return true;
    }
    const UnansweredCommands::Waiting waiting = stream.commands.pop();
    if (Pacer::is_paced(waiting.command)) {
        stream.pacer.answered(loop_.now_);
        loop_.go_on(stream);
    }
    const auto kind = static_cast<CommandKind>(waiting.command.front());
    const bool is_publish = kind == CommandKind::kPublish && tag.generation != 0;
    if (kind == CommandKind::kCover) {
        loop_.covers_.on_order_result(stream, waiting.command, result, loop_.now_);
    } else if (result.code == ResultCode::kLater) {
        stream.later[result.seq] = {tag, loop_.now_, waiting.slot,
                                    is_publish ? answer_order_.reserve_answer(tag, {}) : 0};
        // Only an OPEN is answered at once here. One that was withdrawn has become kRefused.
        if (kind == CommandKind::kOpen || kind == CommandKind::kRefused) {
            loop_.events_.on_result(waiting.tag, result.code, result.detail);
        }
    } else if (is_publish) {
        answer_order_.answer(tag, code, result.detail);
    } else if (tag.generation != 0) {
        loop_.events_.on_result(tag, code, result.detail);
    }
    return true;
}

void Receiver::settle(LoopStream& stream, const Settled& settled) {
    if (settled.detail == kStillWaiting) {
        if (const auto later = stream.later.find(settled.seq); later != stream.later.end()) {
            later->second.since = loop_.now_;
        }
        return;
    }
    const auto found = stream.later.extract(settled.seq);
    if (found && found.mapped().ticket != 0) {
        answer_order_.complete_answer(found.mapped().tag, found.mapped().ticket, false);
    } else if (found && found.mapped().tag.generation != 0) {
        loop_.events_.on_result(found.mapped().tag, ResultCode::kOk, settled.detail);
    }
}

void Receiver::answer_retained(LoopStream& stream) {
    for (auto at = stream.later.begin(); at != stream.later.end();) {
        const auto [seq, later] = *at;
        if (later.ticket != 0) {
            stream.later.erase(at);
            answer_order_.complete_answer(later.tag, later.ticket, false);
        }
        at = stream.later.upper_bound(seq);
    }
}

void Receiver::report_unsettled(const LoopStream::Later& later) {
    if (later.ticket != 0) {
        answer_order_.complete_answer(later.tag, later.ticket, true);
    } else {
        report_lost(loop_.events_, later.tag, true);
    }
}

void Receiver::take(wire::RecordsRead& answer) {
    const LoopStream* stream = find(answer.set, answer.attachment);
    const std::uint64_t question = answer.question;
    if (stream != nullptr && stream->open && !stream->awaits_split_notification() &&
        loop_.reads_.take(std::move(answer))) {
        loop_.ask(*stream, question);
    }
}

}  // namespace causeway::node
