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
    const auto behind = static_cast<std::uint32_t>(waiting_.size());
    if (static_cast<CommandKind>(command.front()) == CommandKind::kRun) {
        ByteReader fields(std::string_view{command}.substr(1));
        PublishRun run;
        CW_CHECK(decode(fields, run));
        ByteReader messages(run.messages);
        std::uint16_t place = 0;
        for (RunMessage message; next_run_message(messages, message); ++place) {
            waiting_.push_back(Waiting{tag, behind, message.packet_id, place, {}});
        }
        CW_CHECK(place != 0);
    } else {
        waiting_.push_back(Waiting{tag, behind, 0, 0, {}, slot});
    }
    unsent_ += waiting_.size() - behind;
    bytes_ += command.size();
    waiting_.back().command = std::move(command);
    for (std::size_t i = behind; covered && i < waiting_.size(); ++i) {
        waiting_[i].covered = covered;
    }
}

void UnansweredCommands::add(UnnumberedCommand one) {
    const std::uint64_t seq = next();
    add(std::move(one.command), one.tag, one.slot);
    waiting_.back().behind = static_cast<std::uint32_t>(seq - one.oldest.value_or(first_));
}

void UnansweredCommands::for_each(Visit visit) const {
    std::uint64_t seq = first_;
    for (const Waiting& one : waiting_) {
        if (one.packet_id == 0) {
            visit(seq, {one.tag, one.command, one.slot, {}, seq - one.behind});
        } else if (!one.command.empty()) {
            for_each_of_run(seq, one, visit);
        }
        ++seq;
    }
}

void UnansweredCommands::for_each_of_run(std::uint64_t last, const Waiting& run,
                                         Visit visit) const {
    ByteReader fields(std::string_view{run.command}.substr(1));
    PublishRun head;
    CW_CHECK(decode(fields, head));
    ByteReader messages(std::exchange(head.messages, {}));
    std::uint64_t seq = last - run.place;
    const std::uint64_t oldest = seq - run.behind;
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
        if (seq < first_) {
            continue;
        }
        if (piece.empty()) {
            piece = encode_headerless(head);
        }
        append_run_message(message, piece);
    }
    end_piece();
}

const UnansweredCommands::Waiting* UnansweredCommands::find(const CommandTag& tag) const {
    const auto found = std::find_if(waiting_.begin(), waiting_.end(),
                                    [&tag](const Waiting& one) { return one.tag == tag; });
    return found == waiting_.end() ? nullptr : &*found;
}

bool UnansweredCommands::withdraw(const CommandTag& tag, bool keep_numbers) {
    const auto found = std::find_if(waiting_.begin(), waiting_.end(),
                                    [&tag](const Waiting& one) { return one.tag == tag; });
    bytes_ -= found->command.size();
    const bool never = first_ + static_cast<std::uint64_t>(found - waiting_.begin()) > sent_;
    if (never && !keep_numbers) {
        waiting_.erase(found);
        --unsent_;
        return true;
    }
    // A leader that has the command may apply it, and any other gets the refusal. A number is
    // applied only once, so exactly one of the two counts.
    found->command = encode_headerless(Refused{ResultCode::kStale});
    found->tag = never ? CommandTag{} : found->tag;
    bytes_ += found->command.size();
    return never;
}

UnansweredCommands UnansweredCommands::take_out(Choose chosen, bool keep_numbers) {
    UnansweredCommands taken(first_);
    const std::string refusal = encode_headerless(Refused{ResultCode::kStale});
    std::deque<Waiting> all = std::exchange(waiting_, {});
    std::uint64_t seq = first_;
    for (auto begin = all.begin(); begin != all.end();) {
        const auto last =
            std::find_if(begin, all.end(), [](const Waiting& one) { return !one.command.empty(); });
        const bool takes = chosen(*last, seq);
        bytes_ -= takes ? last->command.size() : 0;
        for (; begin != std::next(last); ++begin, ++seq) {
            if (takes && (seq <= sent_ || keep_numbers)) {
                waiting_.push_back(
                    {{}, begin->behind, 0, 0, refusal, kNoSlot, begin->packet_id != 0});
                bytes_ += refusal.size();
            } else if (takes) {
                --unsent_;
            }
            if (takes && seq <= sent_) {
                ++taken.sent_;
                begin->tag.sent_before = true;
            }
            (takes ? taken.waiting_ : waiting_).push_back(std::move(*begin));
        }
    }
    return taken;
}

void UnansweredCommands::report_lost(SubmitterEvents& events) const {
    std::uint64_t seq = first_;
    for (const Waiting& one : waiting_) {
        node::report_lost(events, one.tag, seq++ <= sent_);
    }
}

void UnansweredCommands::encode_unsent(StreamId stream, std::size_t bytes_max,
                                       std::string& frames) {
    std::size_t at = waiting_.size() - unsent_;
    auto next = waiting_.begin() + static_cast<std::ptrdiff_t>(at);
    for (; next != waiting_.end() && frames.size() < bytes_max; ++next, ++at) {
        const Waiting& one = *next;
        if (one.command.empty()) {
            continue;
        }
        // A run goes as a whole, also if a leader has cut it and applied its beginning.
        const auto kind = static_cast<CommandKind>(one.command.front());
        frame_in_place(frames, [&](std::string& out) {
            encode_header({kind, stream, first_ + at - one.place, one.behind}, out);
            out.append(one.command, 1);
        });
    }
    sent_ = std::max(sent_, first_ + at - 1);
    unsent_ = waiting_.size() - at;
}

void UnansweredCommands::send_again(std::uint64_t applied) {
    const std::uint64_t done = applied >= first_ ? applied - first_ + 1 : 0;
    unsent_ = waiting_.size() - std::min<std::uint64_t>(done, waiting_.size());
    sent_ = std::max(sent_, next() - unsent_ - 1);  // behind a split, `applied` is beyond all
}

UnansweredCommands::Waiting UnansweredCommands::pop() {
    Waiting front = std::move(waiting_.front());
    waiting_.pop_front();
    unsent_ = std::min(unsent_, waiting_.size());
    bytes_ -= front.command.size();
    ++first_;
    return front;
}

void UnansweredCommands::pop_range(std::uint64_t count, std::string& packet_ids) {
    for (bool is_last = false; count != 0 && !is_last; --count) {
        const Waiting& front = waiting_.front();
        packet_ids.push_back(static_cast<char>(front.packet_id));
        packet_ids.push_back(static_cast<char>(front.packet_id >> 8U));
        is_last = !front.command.empty();
        bytes_ -= front.command.size();
        waiting_.pop_front();
        ++first_;
    }
    unsent_ = std::min(unsent_, waiting_.size());
}

// A leader may have applied the run itself, and then answers in ranges.
bool UnansweredCommands::pop_withdrawn(const CommandResult& result) {
    if (!waiting_.front().was_of_run) {
        return false;
    }
    for (std::uint64_t count = range_of(result); count != 0 && !waiting_.empty(); --count) {
        pop();
    }
    return true;
}

// --- acknowledgements --------------------------------------------------------------------------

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

std::string UnsentAcks::take() {
    std::string command = encode_headerless(acks_);
    acks_.ranges.clear();
    urgent_ = false;
    return command;
}

// --- QoS 0 -------------------------------------------------------------------------------------

void UncreditedPublishes::add(const Publish& publish, std::uint64_t before) {
    CommandHeader place;
    place.seq = before;
    bytes_ += frame_in_place(frames_, [&](std::string& out) { encode(place, publish, out); });
}

std::string UncreditedPublishes::take(std::uint64_t unsent, bool all, MonoMs now) {
    std::string later;
    if (!all) {
        ByteReader left(frames_);
        ByteReader ahead = left;
        std::string_view command;
        while (next_frame(ahead, command) && number_of(command) <= unsent) {
            left = ahead;
        }
        later = left.rest();
        frames_.resize(frames_.size() - later.size());
    }
    if (!frames_.empty() && probe_ == 0) {
        probe_ = bytes_;
        probe_at_ = now;
    }
    return std::exchange(frames_, std::move(later));
}

std::string UncreditedPublishes::take_back() {
    bytes_ -= std::min(bytes_, frames_.size());
    return std::exchange(frames_, {});
}

void UncreditedPublishes::credit(std::size_t bytes, MonoMs now) {
    constexpr MonoMs kSlowMs = 200;  // halves the window
    constexpr MonoMs kFastMs = 100;  // doubles it, up to the configured one
    constexpr std::size_t kWindowMin = 4096;
    bytes_ -= std::min(bytes_, bytes);
    if (probe_ == 0) {
        return;
    }
    probe_ -= std::min(probe_, bytes);
    if (probe_ != 0) {
        return;
    }
    if (now - probe_at_ > kSlowMs) {
        window_ = std::max(window_ / 2, kWindowMin);
    } else if (now - probe_at_ < kFastMs) {
        window_ = std::min(window_ * 2, window_max_);
    }
}

}  // namespace causeway::node
