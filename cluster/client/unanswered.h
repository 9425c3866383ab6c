// What one command channel has in flight: numbered commands until they are answered, QoS 0
// publishes until they are credited, and clients' acknowledgements until they are a command. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>

#include <absl/functional/function_ref.h>

#include "core/base/time.h"
#include "core/message/submitter.h"

namespace causeway::node {

// Returns an encoded command in the form in which it waits: kind and fields, no channel or number.
[[nodiscard]] std::string strip_header(std::string_view command);
[[nodiscard]] inline CommandKind kind_of_headerless(std::string_view command) {
    return static_cast<CommandKind>(command.front());
}
template <typename Command>
[[nodiscard]] std::string encode_headerless(const Command& command) {
    std::string encoded;
    encode(CommandHeader{}, command, encoded);
    return strip_header(encoded);
}

// The slot of a command or a read that stays with its set when the set splits.
inline constexpr Slot kNoSlot{kSlots};

// A command that is moving from one command channel to another.
struct UnnumberedCommand {
    CommandTag tag{};
    std::string command{};  // as strip_header() gives it
    Slot slot = kNoSlot;
    GroupId set{};
    // CommandHeader::behind reaches back to this command number.
    std::optional<std::uint64_t> first_pending_at_submit{};
};

// Reports that a command's result is lost, unless nobody waits for that result.
inline void report_lost(SubmitterEvents& events, const CommandTag& tag, bool sent) {
    if (tag.generation != 0) {
        events.on_result_lost(tag, sent);
    }
}

// A channel's unanswered commands, in the order of their numbers. Each message of a run has one.
class UnansweredCommands {
public:
    struct PendingCommand {
        CommandTag tag;
        std::uint32_t queued_ahead_count = 0;  // CommandHeader::behind
        std::uint16_t packet_id = 0;           // 0: the command is not part of a run
        std::uint16_t position_in_run = 0;
        // The command as strip_header() gives it. In a run only the last message has it, so that it
        // stays until all of them are answered.
        std::string command;
        Slot slot = kNoSlot;  // the command follows this slot at a split; not for a run
        bool is_from_withdrawn_run = false;  // A refusal has replaced its run.
        GroupId covered_set{};  // the set that the command is for, if sent to its partner
    };

    UnansweredCommands() = default;
    explicit UnansweredCommands(std::uint64_t first)
        : first_number_(first), highest_sent_number_(first - 1) {}

    void add(std::string&& command, const CommandTag& tag, Slot slot = kNoSlot,
             GroupId covered_set = {});
    void add(UnnumberedCommand one);
    // Visits each command with its number. The unanswered rest of a run is cut into runs of one
    // topic.
    using Visit = absl::FunctionRef<void(std::uint64_t seq, UnnumberedCommand one)>;
    void for_each(Visit visit) const;
    // Returns the command with this tag, or null if it has had its result.
    [[nodiscard]] const PendingCommand* find(const CommandTag& tag) const;
    // Takes out a command that is no run, or replaces it by a refusal. With `keep_numbers` it is
    // always replaced. Returns true if it was never sent.
    bool withdraw(const CommandTag& tag, bool keep_numbers);
    // Withdraws all commands that `chosen` picks, which sees a run as its last message and first
    // number. Returns them in order, with highest_sent_number() at the last of them that was sent.
    using CommandPredicate = absl::FunctionRef<bool(const PendingCommand&, std::uint64_t seq)>;
    UnansweredCommands withdraw_if(CommandPredicate chosen, bool keep_numbers);
    void report_lost(SubmitterEvents& events) const;

    // Appends frames of unsent commands, until `frames` has `bytes_max`.
    void encode_unsent(StreamId channel, std::size_t bytes_max, std::string& frames);
    void mark_unsent_after(std::uint64_t last_applied_number = 0);

    // Both take off the front: one command, or up to `count` messages of one run. The packet ids of
    // those are appended, as a u16 each.
    PendingCommand pop();
    void pop_run_messages(std::uint64_t count, std::string& packet_ids);
    // Removes the messages of a withdrawn run that the result is for. Returns whether it did.
    bool pop_messages_of_withdrawn_run(const CommandResult& result);

    [[nodiscard]] const std::deque<PendingCommand>& pending() const { return pending_commands_; }
    [[nodiscard]] std::size_t bytes() const { return bytes_; }
    [[nodiscard]] std::size_t unsent_count() const { return unsent_count_; }
    [[nodiscard]] std::uint64_t first_number() const { return first_number_; }
    [[nodiscard]] std::uint64_t next_number() const {
        return first_number_ + pending_commands_.size();
    }
    [[nodiscard]] std::uint64_t highest_sent_number() const { return highest_sent_number_; }

private:
    void for_each_of_run(std::uint64_t last, const PendingCommand& run, Visit visit) const;

    std::deque<PendingCommand> pending_commands_;
    std::uint64_t first_number_ = 1;
    std::uint64_t highest_sent_number_ = 0;
    std::size_t unsent_count_ = 0;  // The unsent commands are the last ones.
    std::size_t bytes_ = 0;
};

class UnsentAcks {
public:
    static constexpr std::size_t kRangesMax = 256;  // with this many ranges the command is urgent

    void add(const AckRange& range, bool urgent);
    [[nodiscard]] std::string take_as_command();  // without its header
    [[nodiscard]] bool empty() const { return acks_.ranges.empty(); }
    [[nodiscard]] bool is_urgent() const { return urgent_; }

private:
    Ack acks_;
    bool urgent_ = false;
};

// A channel's QoS 0 publishes that the set has not credited yet. Their bytes say nothing of the
// deliveries that they will become, so the window follows how long they take.
class InFlightQos0Publishes {
public:
    explicit InFlightQos0Publishes(std::size_t window_max = 0)
        : window_bytes_max_(window_max), window_bytes_(window_max) {}

    // Adds a publish that precedes the command with the number `before`.
    void add(const Publish& publish, std::uint64_t before);
    // Takes out the frames that come in front of the command `unsent`, or `all`.
    [[nodiscard]] std::string take_sendable_frames(std::uint64_t unsent, bool all, MonoMs now);
    // Takes out all frames, which then count as never added.
    [[nodiscard]] std::string withdraw_all_frames();
    void on_bytes_credited(std::size_t bytes, MonoMs now);

    [[nodiscard]] bool has_unsent() const { return !unsent_frames_.empty(); }
    [[nodiscard]] bool has_capacity() const { return bytes_ < window_bytes_; }

private:
    std::size_t window_bytes_max_;
    std::size_t window_bytes_;
    std::string unsent_frames_;
    std::size_t bytes_ = 0;                        // It includes the unsent frames.
    std::size_t round_trip_probe_bytes_left_ = 0;  // The round trip ends once these are credited.
    MonoMs round_trip_probe_sent_at_ = 0;
};

}  // namespace causeway::node
