// Moves messages through their queue. Every change of a mq::Standing goes through here, so that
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

// Each parked message counts this many extra bytes, for its client id, cause and source.
inline constexpr std::uint64_t kParkedMessageOverheadBytes = 256;

class QueueMessages {
public:
    enum class RemovalReason : std::uint8_t {
        kAcknowledged,
        kExpired,
        kDeadLetter,
        kRedriven,
        kPurged
    };

    QueueMessages(Context& context, QueueParts& parts, DueLists& due_lists, Blocks& blocks)
        : context_(context), queue_parts_(parts), due_lists_(due_lists), blocks_(blocks) {}

    // Adds a message, and returns its number. It counts at once, but is found only in a block.
    std::uint64_t stage_message(QueuePart& part, StoredMessage stored);
    // Stages the message in this set's part of the parking queue `queue`, ignoring its limits.
    void park_message(std::string_view queue, StoredMessage stored);
    [[nodiscard]] std::uint64_t take_newly_parked_bytes() {
        return std::exchange(newly_parked_bytes_, 0);
    }
    void write_staged_block(QueuePart& part);
    // Writes the staged messages of all parts as blocks, and calls Blocks::write_changes().
    void write_staged_blocks();

    // Returns the whole message. Its views last until the next call, and no longer than `ref`.
    mq::Held read_message(const MessageRef& ref);
    // Returns the message's uid, if this is the queue that it was first sent to.
    [[nodiscard]] std::uint64_t uid_of(const QueuePart& part, std::uint64_t number) const;
    // Returns a new uid for a message that is in no queue yet.
    std::uint64_t new_uid();

    // Precondition: the message is ready, or comes from next_in_key_backlog().
    void start_lease(const MessageRef& ref, SetMs until, std::string_view consumer);
    void record_delivery_attempt(const MessageRef& ref, mq::Attempt::End end,
                                 std::string_view note);
    // Makes a ready, leased or delayed message receivable from `at` on, in the order of its key.
    void requeue_message(const MessageRef& ref, SetMs at);
    // Hides a message without a running lease until `at`. Meanwhile it has a lease that no
    // consumer is given, unless it is ordered by a key.
    void hide_message_until(const MessageRef& ref, SetMs at);
    // Removes an unacknowledged message from its queue, and counts the reason.
    void remove_message(const MessageRef& ref, RemovalReason why);
    void restore_message_for_rewind(const MessageRef& ref, std::string_view consumer);

    // Returns the first message in the backlog of this message's key; nullopt if there is none, or
    // if a leased message lies between the number `last` and that one.
    std::optional<MessageRef> next_in_key_backlog(const MessageRef& ref, std::uint64_t last);
    // Returns whether a rewind has put an older message into the backlog of this message's key.
    [[nodiscard]] bool has_older_in_key_backlog(const MessageRef& ref);

    // Ends the leases, delays and retentions that are over, while `budget` is above 0.
    void run_due_work(QueuePart& part, std::int64_t& budget);
    [[nodiscard]] SetMs next_due_at(const QueuePart& part);

private:
    struct OrderingKeyBacklog {
        std::string row_key;
        OrderingKeyRow row;
    };

    void set_standing(const MessageRef& ref, mq::Standing standing);
    void enqueue_in_key_order(const MessageRef& ref);
    void make_ready_or_delayed(const MessageRef& ref);
    void end_lease_delay_or_keep_if_due(const MessageRef& ref);
    void expire_message(const MessageRef& ref);
    [[nodiscard]] SetMs next_expiry_at(const QueuePart& part);
    OrderingKeyBacklog backlog_of(const MessageRef& ref);
    MessageRef first_in_backlog(QueuePart& part, const OrderingKeyBacklog& backlog);
    void add_to_backlog(const MessageRef& ref, OrderingKeyBacklog& backlog);
    void leave_backlog(const MessageRef& ref, OrderingKeyBacklog& backlog);
    // Stores the key's backlog. Its first blocked message becomes available if no message of the
    // key is unblocked, and also if it was given back and only its leased successors are unblocked.
    void unblock_next_in_backlog(QueuePart& part, OrderingKeyBacklog& backlog);

    Context& context_;
    QueueParts& queue_parts_;
    DueLists& due_lists_;
    Blocks& blocks_;
    std::vector<QueuePart*> parts_with_staged_messages_;
    std::uint64_t newly_parked_bytes_ = 0;
    std::string shared_body_buffer_;
    std::string attempts_buffer_;
};

}  // namespace causeway::state
