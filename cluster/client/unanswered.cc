#include "cluster/client/unanswered.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "core/base/check.h"
#include "core/base/seeded_bug.h"
#include "core/message/command_parts.h"
#include "core/message/run.h"

namespace causeway::node {

std::string strip_header(std::string_view command) {
    ByteReader in(command);
    CommandHeader header;
    CW_CHECK(decode_header(in, header));
    std::string kept;
    kept.reserve(1 + in.rest().size());
    kept.push_back(static_cast<char>(header.kind));
    kept.append(in.rest());
    return kept;
}

void UnansweredCommands::add(std::string&& command, const CommandTag& tag, Slot slot,
                             GroupId covered) {
    const auto behind = static_cast<std::uint32_t>(pending_commands_.size());
    if (kind_of_headerless(command) == CommandKind::kRun) {
        ByteReader fields(std::string_view{command}.substr(1));
        PublishRun run;
        CW_CHECK(decode(fields, run));
        ByteReader messages(run.messages);
        std::uint16_t place = 0;
        for (RunMessage message; next_run_message(messages, message); ++place) {
            pending_commands_.push_back(PendingCommand{tag, behind, message.packet_id, place, {}});
        }
        CW_CHECK(place != 0);
    } else {
        pending_commands_.push_back(PendingCommand{tag, behind, 0, 0, {}, slot});
    }
    unsent_count_ += pending_commands_.size() - behind;
    bytes_ += command.size();
    pending_commands_.back().command = std::move(command);
    for (std::size_t i = behind; covered && i < pending_commands_.size(); ++i) {
        pending_commands_[i].covered_set = covered;
    }
}

void UnansweredCommands::add(UnnumberedCommand one) {
    const std::uint64_t seq = next_number();
    add(std::move(one.command), one.tag, one.slot);
    pending_commands_.back().queued_ahead_count =
        static_cast<std::uint32_t>(seq - one.first_pending_at_submit.value_or(first_number_));
}

void UnansweredCommands::for_each(Visit visit) const {
    std::uint64_t seq = first_number_;
    for (const PendingCommand& one : pending_commands_) {
        if (one.packet_id == 0) {
            visit(seq, {one.tag, one.command, one.slot, {}, seq - one.queued_ahead_count});
        } else if (!one.command.empty()) {
            for_each_of_run(seq, one, visit);
        }
        ++seq;
    }
}

void UnansweredCommands::for_each_of_run(std::uint64_t last, const PendingCommand& run,
                                         Visit visit) const {
    ByteReader fields(std::string_view{run.command}.substr(1));
    PublishRun head;
    CW_CHECK(decode(fields, head));
    ByteReader messages(std::exchange(head.messages, {}));
    std::uint64_t seq = last - run.position_in_run;
    const std::uint64_t oldest = seq - run.queued_ahead_count;
    std::string piece;
    const auto end_piece = [&] {
        if (!piece.empty()) {
            const Slot slot = slot_of(CAUSEWAY_BUG(kSplitDividesByTopic) ? head.topic : head.key());
            visit(seq - 1, {run.tag, std::exchange(piece, {}), slot, {}, oldest});
        }
    };
    for (RunMessage message; next_run_message(messages, message); ++seq) {
        if (!message.topic.empty()) {
            end_piece();
            head.topic = std::exchange(message.topic, {});
        }
        if (seq < first_number_) {
            continue;
        }
        if (piece.empty()) {
            piece = encode_headerless(head);
        }
        append_run_message(message, piece);
    }
    end_piece();
}

const UnansweredCommands::PendingCommand* UnansweredCommands::find(const CommandTag& tag) const {
    const auto found = std::ranges::find(pending_commands_, tag, &PendingCommand::tag);
    return found == pending_commands_.end() ? nullptr : &*found;
}

bool UnansweredCommands::withdraw(const CommandTag& tag, bool keep_numbers) {
    const auto found = std::ranges::find(pending_commands_, tag, &PendingCommand::tag);
    bytes_ -= found->command.size();
    const bool never =
        first_number_ + static_cast<std::uint64_t>(found - pending_commands_.begin()) >
        highest_sent_number_;
    if (never && !keep_numbers) {
        pending_commands_.erase(found);
        --unsent_count_;
        return true;
    }
    // A leader that has the command may apply it, and any other gets the refusal. A number is
    // applied only once, so exactly one of the two counts.
    found->command = encode_headerless(Refused{ResultCode::kStale});
    found->tag = never ? CommandTag{} : found->tag;
    bytes_ += found->command.size();
    return never;
}

UnansweredCommands UnansweredCommands::withdraw_if(CommandPredicate chosen, bool keep_numbers) {
    UnansweredCommands taken(first_number_);
    const std::string refusal = encode_headerless(Refused{ResultCode::kStale});
    std::deque<PendingCommand> all = std::exchange(pending_commands_, {});
    std::uint64_t seq = first_number_;
    for (auto begin = all.begin(); begin != all.end();) {
        const auto last = std::find_if(
            begin, all.end(), [](const PendingCommand& one) { return !one.command.empty(); });
        const bool takes = chosen(*last, seq);
        bytes_ -= takes ? last->command.size() : 0;
        for (; begin != std::next(last); ++begin, ++seq) {
            if (takes && (seq <= highest_sent_number_ || keep_numbers)) {
                pending_commands_.push_back(
                    {{}, begin->queued_ahead_count, 0, 0, refusal, kNoSlot, begin->packet_id != 0});
                bytes_ += refusal.size();
            } else if (takes) {
                --unsent_count_;
            }
            if (takes && seq <= highest_sent_number_) {
                ++taken.highest_sent_number_;
                begin->tag.sent_before = true;
            }
            (takes ? taken.pending_commands_ : pending_commands_).push_back(std::move(*begin));
        }
    }
    return taken;
}

void UnansweredCommands::report_lost(SubmitterEvents& events) const {
    std::uint64_t seq = first_number_;
    for (const PendingCommand& one : pending_commands_) {
        node::report_lost(events, one.tag, seq++ <= highest_sent_number_);
    }
}

void UnansweredCommands::encode_unsent(StreamId channel, std::size_t bytes_max,
                                       std::string& frames) {
    std::size_t at = pending_commands_.size() - unsent_count_;
    auto next = pending_commands_.begin() + static_cast<std::ptrdiff_t>(at);
    for (; next != pending_commands_.end() && frames.size() < bytes_max; ++next, ++at) {
        const PendingCommand& one = *next;
        if (one.command.empty()) {
            continue;
        }
        // A run is sent again as a whole, even if a leader has already applied its first messages.
        const auto kind = kind_of_headerless(one.command);
        frame_in_place(frames, [&](std::string& out) {
            encode_header(
                {kind, channel, first_number_ + at - one.position_in_run, one.queued_ahead_count},
                out);
            out.append(one.command, 1);
        });
    }
    highest_sent_number_ = std::max(highest_sent_number_, first_number_ + at - 1);
    unsent_count_ = pending_commands_.size() - at;
}

void UnansweredCommands::mark_unsent_after(std::uint64_t last_applied_number) {
    const std::uint64_t done =
        last_applied_number >= first_number_ ? last_applied_number - first_number_ + 1 : 0;
    unsent_count_ =
        pending_commands_.size() - std::min<std::uint64_t>(done, pending_commands_.size());
    // After a split, `last_applied_number` exceeds all numbers.
    highest_sent_number_ = std::max(highest_sent_number_, next_number() - unsent_count_ - 1);
}

UnansweredCommands::PendingCommand UnansweredCommands::pop() {
    PendingCommand front = std::move(pending_commands_.front());
    pending_commands_.pop_front();
    unsent_count_ = std::min(unsent_count_, pending_commands_.size());
    bytes_ -= front.command.size();
    ++first_number_;
    return front;
}

void UnansweredCommands::pop_run_messages(std::uint64_t count, std::string& packet_ids) {
    for (bool is_last = false; count != 0 && !is_last; --count) {
        const PendingCommand& front = pending_commands_.front();
        packet_ids.push_back(static_cast<char>(front.packet_id));
        packet_ids.push_back(static_cast<char>(front.packet_id >> 8U));
        is_last = !front.command.empty();
        bytes_ -= front.command.size();
        pending_commands_.pop_front();
        ++first_number_;
    }
    unsent_count_ = std::min(unsent_count_, pending_commands_.size());
}

// A leader may have applied the run before it was withdrawn, and then answers in ranges.
bool UnansweredCommands::pop_messages_of_withdrawn_run(const CommandResult& result) {
    if (!pending_commands_.front().is_from_withdrawn_run) {
        return false;
    }
    for (std::uint64_t count = range_of(result); count != 0 && !pending_commands_.empty();
         --count) {
        pop();
    }
    return true;
}

// Adjacent ranges of one session are merged.
void UnsentAcks::add(const AckRange& range, bool urgent) {
    std::vector<AckRange>& ranges = acks_.ranges;
    if (!ranges.empty() && ranges.back().epoch == range.epoch &&
        ranges.back().last + 1 == range.first) {
        ranges.back().last = range.last;
    } else {
        ranges.push_back(range);
    }
    urgent_ = urgent_ || urgent || ranges.size() >= kRangesMax;
}

std::string UnsentAcks::take_as_command() {
    std::string command = encode_headerless(acks_);
    acks_.ranges.clear();
    urgent_ = false;
    return command;
}

void InFlightQos0Publishes::add(const Publish& publish, std::uint64_t before) {
    CommandHeader place;
    place.seq = before;
    bytes_ +=
        frame_in_place(unsent_frames_, [&](std::string& out) { encode(place, publish, out); });
}

std::string InFlightQos0Publishes::take_sendable_frames(std::uint64_t unsent, bool all,
                                                        MonoMs now) {
    std::string later;
    if (!all) {
        ByteReader left(unsent_frames_);
        ByteReader ahead = left;
        std::string_view command;
        while (next_frame(ahead, command) && number_of(command) <= unsent) {
            left = ahead;
        }
        later = left.rest();
        unsent_frames_.resize(unsent_frames_.size() - later.size());
    }
    if (!unsent_frames_.empty() && round_trip_probe_bytes_left_ == 0) {
        round_trip_probe_bytes_left_ = bytes_;
        round_trip_probe_sent_at_ = now;
    }
    return std::exchange(unsent_frames_, std::move(later));
}

std::string InFlightQos0Publishes::withdraw_all_frames() {
    bytes_ -= std::min(bytes_, unsent_frames_.size());
    return std::exchange(unsent_frames_, {});
}

void InFlightQos0Publishes::on_bytes_credited(std::size_t bytes, MonoMs now) {
    constexpr MonoMs kSlowMs = 200;  // A slower round trip halves the window.
    constexpr MonoMs kFastMs = 100;  // A faster one doubles it, up to the configured size.
    constexpr std::size_t kWindowMin = 4096;
    bytes_ -= std::min(bytes_, bytes);
    if (round_trip_probe_bytes_left_ == 0) {
        return;
    }
    round_trip_probe_bytes_left_ -= std::min(round_trip_probe_bytes_left_, bytes);
    if (round_trip_probe_bytes_left_ != 0) {
        return;
    }
    if (now - round_trip_probe_sent_at_ > kSlowMs) {
        window_bytes_ = std::max(window_bytes_ / 2, kWindowMin);
    } else if (now - round_trip_probe_sent_at_ < kFastMs) {
        window_bytes_ = std::min(window_bytes_ * 2, window_bytes_max_);
    }
}

}  // namespace causeway::node
