// The life of a message in its queue. Every change of its mq::Standing goes through here, so that
// the counts and each key's backlog stay right (INV-key-order). Apply thread only.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/state/queue/blocks.h"

namespace causeway::state {

// What a parked message's client id, cause and source count towards parking's share of the disk.
inline constexpr std::uint64_t kParkedOverheadBytes = 256;

class QueueMessages {
public:
    enum class End : std::uint8_t { kAcknowledged, kExpired, kDeadLetter, kRedriven, kPurged };

    QueueMessages(Context& context, QueueParts& parts, DueLists& due_lists, Blocks& blocks)
        : context_(context), parts_(parts), due_lists_(due_lists), blocks_(blocks) {}

    // Adds a message, which counts at once and can be found after seal_block(). Returns its number.
    std::uint64_t stage(Part& part, Stored stored);
    // Stages the message in this set's part of the parking queue `queue`, ignoring its limits.
    void park(std::string_view queue, Stored stored);
    // Returns the bytes that were parked since the last call.
    [[nodiscard]] std::uint64_t take_parked_bytes() { return std::exchange(parked_bytes_, 0); }
    // Writes the part's staged messages as a block.
    void seal_block(Part& part);
    // Calls seal_block() for all parts, and then Blocks::write().
    void seal_blocks();

    // Returns the whole message. Its views last until the next call, and no longer than `place`.
    mq::Held read(const MessageRef& place);
    // Returns the uid of message `n`, if this is the queue that it was first sent to.
    [[nodiscard]] std::uint64_t uid_of(const Part& part, std::uint64_t n) const;
    // Returns a new uid for a message that is in no queue yet.
    std::uint64_t new_uid();

    // Leases the message to a consumer. It must be ready, or come from next_of_key().
    void lease(const MessageRef& place, SetMs until, std::string_view consumer);
    // Records how the message's lease ended.
    void note_attempt(const MessageRef& place, mq::Attempt::End end, std::string_view note);
    // Makes a ready, leased or delayed message receivable from `at` on, in the order of its key.
    void requeue(const MessageRef& place, SetMs at);
    // Hides a live message without a running lease until `at`. Meanwhile it has a lease that no
    // consumer is given, unless it is ordered by a key.
    void hide(const MessageRef& place, SetMs at);
    // Removes a live message (Mark::live()) from its queue, and counts the reason.
    void end(const MessageRef& place, End why);
    // Puts a message that was kept for a rewind back into its queue.
    void rewind(const MessageRef& place, std::string_view consumer);

    // Returns the first message in the backlog of this message's key; nullopt if there is none, or
    // if a leased message lies between the number `last` and that one.
    std::optional<MessageRef> next_of_key(const MessageRef& place, std::uint64_t last);
    // Returns whether a rewind has put an older message into the backlog of this message's key.
    [[nodiscard]] bool has_older_in_key(const MessageRef& place);

    // Ends the leases, delays and retentions that are over, while `budget` is above 0.
    void run_due_work(Part& part, std::int64_t& budget);
    [[nodiscard]] SetMs next_due(const Part& part);

private:
    struct KeyBacklog {
        std::string key;
        KeyRow row;
    };

    void set_standing(const MessageRef& place, mq::Standing standing);
    void enqueue(const MessageRef& place);
    void make_available(const MessageRef& place);
    void run_due_work(const MessageRef& place);
    void expire(const MessageRef& place);
    [[nodiscard]] SetMs next_expiry(const Part& part);
    KeyBacklog backlog_of(const MessageRef& place);
    MessageRef first_in_backlog(Part& part, const KeyBacklog& backlog);
    void add_to_backlog(const MessageRef& place, KeyBacklog& backlog);
    void leave_backlog(const MessageRef& place, KeyBacklog& backlog);
    // Stores the backlog. Its first waiting message becomes available if no other is out
    // (KeyRow::out), and also if it was given back and only its followers are out.
    void advance_backlog(Part& part, KeyBacklog& backlog);

    Context& context_;
    QueueParts& parts_;
    DueLists& due_lists_;
    Blocks& blocks_;
    std::vector<Part*> staging_;
    std::uint64_t parked_bytes_ = 0;
    std::string body_;
    std::string attempts_;
};

}  // namespace causeway::state
